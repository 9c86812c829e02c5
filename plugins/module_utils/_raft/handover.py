# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide when a server that cannot serve makes way for a quorum of others that can. No I/O.

oned sends heartbeats whatever its database does, and cannot transfer its leadership, so it is killed. It then misses
the election: the start guard waits for the database, and a new oned asks for no votes in its first 15 s.

A follower without a database is killed too. It could win an election without storing its vote, and it passes over the
records that the database refuses (RaftManager::request_vote and LogDB::apply_log_record in 7.4.0). A database
that hangs refuses nothing, so that kill backs off after any exit of oned, whichever actor has caused it.

A server that misses the probes' time limits but still makes progress is slow. Its restart would only add to the load.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import NamedTuple

from .._api.model import FailureKind, HostFacts, LogFacts, ServerState
from .leadership import MAX_READ_LAG, NEVER, Limits, Observation, min_free_bytes
from .stop_policy import Backoff, LeaderStops, Stop, has_quorum_without

# Seconds for which this server alone must have been unable to serve, without any progress.
FAULT_S = 10.0
# The same for a slow leader, to which the load balancers send no writes. Each second of service cancels one.
SLOW_S = 120.0
# A longer gap between two polls means that the observer was stalled, and the count starts again.
GAP_S = 5.0
# A successor needs this multiple of the minimum free space, so that it does not hand over in turn.
MARGIN = 2
READ_ONLY = re.compile("read[-_]only")
TIMED_OUT = "timed out"


class Progress(NamedTuple):
    """The times of the last test write within its limit, of the last slower one, and of oned's last slow response."""

    write: float = NEVER
    slow_write: float = NEVER
    slow_status: float = NEVER


def can_serve(view: Observation, host: HostFacts | None, commit: int, now: float, limits: Limits) -> bool:
    """Return whether a peer would accept writes as the leader. It may lack the last records of a leader that hangs."""
    raft = view.raft
    if raft is None or host is None or view.failure is not None or not view.within(now, limits.fresh):
        return False
    return (
        raft.state in (ServerState.FOLLOWER, ServerState.LEADER)
        and raft.log_index >= commit - MAX_READ_LAG
        and host.writable
        and not (host.log and host.log.skipped_count)
        and (host.disk_free or 0) >= MARGIN * min_free_bytes(host.disk_total or 0, limits)
    )


def works_off_backlog(before: LogFacts | None, after: LogFacts | None) -> bool:
    """Return whether oned is busy with its log. One whose API alone hangs still applies monitoring's writes at once."""
    if not (before and after) or before.applied == after.applied:
        return False
    return any(log.newest > log.applied for log in (before, after))


class HandoverRule:
    """The timers of one server."""

    def __init__(self, limits: Limits) -> None:
        self._limits = limits
        self._stops, self._exits = LeaderStops(Stop.HANDOVER), Backoff()
        self._polled = self._not_due = self._advanced = NEVER
        self._log: LogFacts | None = None
        self._unable_s = 0.0
        self._restarted = self._gone = False

    def update(
        self,
        own: Observation,
        host: HostFacts,
        peers: Sequence[tuple[Observation, HostFacts | None]],
        servers: int,
        progress: Progress,
        now: float,
    ) -> str:
        """Take in a poll of this server and the zone's other members. Return the reason if oned must be killed now."""
        raft = own.raft
        commit = raft.commit if raft else 0
        able = {
            view.name: view.raft
            for view, facts in peers
            if view.raft and can_serve(view, facts, commit, now, self._limits)
        }
        led = any(one.state is ServerState.LEADER for one in able.values())
        # An agent that has started during the fault does not know its server's role.
        leads = not led and (raft is None or raft.state is ServerState.LEADER)
        if leads and raft:
            able = {name: one for name, one in able.items() if one.term == raft.term}
        if works_off_backlog(self._log, host.log):
            self._advanced = self._polled
        self._log = host.log
        fault, progressed = self._find_fault(own, host, leads, progress)
        needed = not has_quorum_without(own.name, able, servers)
        due = bool(fault) and not own.gone and not needed
        elapsed, self._polled = now - self._polled, now
        if not due or elapsed > GAP_S:
            self._not_due = now
        if elapsed > GAP_S or own.gone or not leads:
            self._unable_s = 0.0
        else:
            self._unable_s = min(max(self._unable_s + (elapsed if due else -elapsed), 0.0), SLOW_S)
        self._stops.observe(leads and not fault and not own.gone, now)
        self._exits.observe(not fault and not own.gone, now)
        if own.gone and not self._gone:
            self._exits.count(now)
        self._restarted, self._gone = self._restarted and bool(fault), own.gone
        hangs = now - max(self._not_due, progressed) >= FAULT_S
        # Without another leader, this server may have been elected since its last response.
        follows = led and raft is not None and raft.state is ServerState.FOLLOWER
        if follows and TIMED_OUT in fault and self._exits.is_waiting(now):
            kills = False
        elif not leads:
            # A follower must restart before its database accepts a later record than one that it has refused.
            kills = due and not self._restarted and (hangs or bool(led and READ_ONLY.search(fault)))
        else:
            kills = (hangs or (due and self._unable_s >= SLOW_S)) and self._stops.grant(now, needed=needed)
            fault = fault if hangs else f"it has been too slow to serve for {SLOW_S:g} s"
        self._restarted = self._restarted or kills
        return fault if kills else ""

    def _find_fault(self, own: Observation, host: HostFacts, leads: bool, progress: Progress) -> tuple[str, float]:
        """Return why the server cannot serve in its role, if so, and when the faulty part last made progress."""
        if leads and host.disk_free is not None and host.disk_free < min_free_bytes(host.disk_total or 0, self._limits):
            return "its disk is full", NEVER
        if not host.writable:
            fault = f"its database does not accept writes ({host.database_detail})"
            return fault, max(progress.write, progress.slow_write)
        if leads and own.failure is not None and own.failure.kind is FailureKind.TIMEOUT:
            # oned may still be catching up with a database that was slow.
            progressed = max(own.seen, self._advanced, progress.slow_status, progress.slow_write)
            return "it does not report its state", progressed
        return "", NEVER
