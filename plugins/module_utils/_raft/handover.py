# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide when a server that cannot serve makes way for a quorum of others that can. No I/O.

oned sends heartbeats whatever its database does, and cannot transfer its leadership, so it is killed. It then misses
the election: the start guard waits for the database, and a new oned asks for no votes in its first 15 s.

A follower without a database is killed too. It could win an election without storing its vote, and it passes over the
records that the database refuses (RaftManager::request_vote and LogDB::apply_log_record in 7.4.0).
"""

from __future__ import annotations

import re
from collections.abc import Sequence

from .._api.model import FailureKind, HostFacts, ServerState
from .leadership import MAX_READ_LAG, NEVER, Limits, Observation, min_free_bytes

# Seconds for which this server alone must have been unable to serve.
FAULT_S = 10.0
# A longer gap between two polls means that the observer was stalled, and the count starts again.
GAP_S = 5.0
# A fault may follow the leadership. The wait between a server's handovers doubles until it has led for SERVED_S.
REPEAT_S = 300.0
SERVED_S = 60.0
# A successor needs this multiple of the minimum free space, so that it does not hand over in turn.
MARGIN = 2
READ_ONLY = re.compile("read[-_]only")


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


def describe_fault(own: Observation, host: HostFacts, leads: bool, limits: Limits) -> str:
    """Return why the local server cannot serve in its role, or an empty string."""
    if not host.writable:
        return f"its database does not accept writes ({host.database_detail})"
    if leads and host.disk_free is not None and host.disk_free < min_free_bytes(host.disk_total or 0, limits):
        return "its disk is full"
    if leads and own.failure is not None and own.failure.kind is FailureKind.TIMEOUT:
        return "its oned does not report its state"
    return ""


class HandoverRule:
    """The timers of one server."""

    def __init__(self, limits: Limits) -> None:
        self._limits = limits
        self._polled = self._not_due = self._not_serving = self._next_handover = NEVER
        self._wait = REPEAT_S
        self._restarted = False

    def update(
        self,
        own: Observation,
        host: HostFacts,
        peers: Sequence[tuple[Observation, HostFacts | None]],
        quorum: int,
        now: float,
    ) -> str:
        """Take in a poll of this server and the zone's other members. Return the reason if oned must be killed now."""
        raft = own.raft
        commit = raft.commit if raft else 0
        able = [view.raft for view, facts in peers if view.raft and can_serve(view, facts, commit, now, self._limits)]
        led = any(one.state is ServerState.LEADER for one in able)
        # An agent that has started during the fault does not know its server's role.
        leads = not led and (raft is None or raft.state is ServerState.LEADER)
        if leads and raft:
            able = [one for one in able if one.term == raft.term]
        fault = describe_fault(own, host, leads, self._limits)
        due = bool(fault) and not own.gone and len(able) >= quorum
        if not due or now - self._polled > GAP_S:
            self._not_due = now
        self._polled = now
        if fault or own.gone or not leads:
            self._not_serving = now
        elif now - self._not_serving >= SERVED_S:
            self._next_handover, self._wait = NEVER, REPEAT_S
        self._restarted = self._restarted and bool(fault)
        # A follower must restart before its database accepts a later record than one that it has refused.
        urgent = led and READ_ONLY.search(fault)
        if not due or (now - self._not_due < FAULT_S and not urgent):
            return ""
        if now < self._next_handover if leads else self._restarted:
            return ""
        if leads:
            self._next_handover, self._wait = now + self._wait, 2 * self._wait
        self._restarted = True
        return fault
