# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probe the local oned: liveness often, Raft state when it may have changed, and the zone document rarely."""

from __future__ import annotations

import hashlib
import time
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace

from ...module_utils._api.client import CallError, Client
from ...module_utils._api.model import FailureKind, RaftStatus, ServerState
from ...module_utils._database.triggers import TERM_MARK
from ...module_utils._raft.handover import FAULT_S
from ...module_utils._raft.leadership import catching_up
from . import draining, guard_status
from .state import AgentState, ZoneReads
from .vote import Vote, VoteReader

# PBKDF2 iterations, which slow down password guessing by anyone who reads the digest.
ROUNDS = 100_000
# Seconds for which oned's version is cached, unless oned is seen to stop.
VERSION_AGE = 60.0
# Seconds for which the stored vote may stand in for a Raft status that oned is too busy to report.
BUSY_SECONDS = 20.0


def digest(session: str, zone: str) -> str:
    """Return a digest that allows credentials to be compared without revealing them."""
    return hashlib.pbkdf2_hmac("sha256", session.encode(), b"nebula.ha " + zone.encode(), ROUNDS).hex()


class OnedProbe:
    """Poll the local oned, one call at a time."""

    def __init__(self, agent: AgentState, session: str, changed: Callable[[], None]) -> None:
        config = agent.config
        self._agent = agent
        self._session = session
        self._changed = changed
        timeouts = config.timeouts
        self._client = Client(config.endpoint, session, timeouts.oned, timeouts.connect)
        self._fast_client = Client(config.endpoint, session, timeouts.first, timeouts.connect)
        self._refresh_client = Client(config.endpoint, session, timeouts.first / 4, timeouts.connect)
        self._zone_due = self._version_due = self._state_due = self._busy_until = 0.0
        self._votes = VoteReader(agent)
        # The vote stored in MariaDB and oned's start ID when oned last reported its Raft state.
        self._last_reported: tuple[Vote | None, str] = None, ""
        # The zone name with which the credentials digest was computed.
        self._digested: str | None = None
        self.refused_since: float | None = None
        self._shutdown_marker = draining.marker_path(config.held_file)

    def __call__(self) -> None:
        """Poll oned once and update the shared state."""
        agent, polled = self._agent, time.monotonic()
        before = agent.own
        try:
            raft = self._state(polled)
        except CallError as error:
            failed = before.failed(error.failure)
            # Set this first, so that load balancers see "draining" before they can see "down".
            agent.oned_draining = failed.gone and draining.announced(self._shutdown_marker)
            agent.own = failed
            agent.own_polled = polled
            agent.held = guard_status.read(agent.config.held_file) if agent.own.gone else None
            self._version_due = 0.0
            refused = error.failure.kind is FailureKind.CREDENTIALS
            self.refused_since = (self.refused_since or polled) if refused else None
            if before.failure is None:
                self._changed()
            return
        # Votes for a new term were cast after the last poll that showed the previous term.
        new_term = before.raft is not None and before.raft.term < raft.term
        entered = before.seen if new_term else before.entered
        agent.reporting_start = self._last_reported[1]
        agent.own = replace(before, raft=raft, seen=polled, failure=None, entered=entered)
        agent.own_polled = polled
        agent.held = None
        agent.oned_draining = False
        self.refused_since = None
        caught_up = bool(catching_up(before, polled)) and not catching_up(agent.own, polled)
        if caught_up or before.raft is None or (before.raft.state, before.raft.term) != (raft.state, raft.term):
            self._changed()
        if polled >= self._zone_due:
            self._read(polled)

    def _state(self, polled: float) -> RaftStatus:
        """Return oned's Raft status, reusing the previous one if the stored vote shows that it is still valid."""
        agent, own = self._agent, self._agent.own
        # Read the vote before calling oned, so that a vote cast in between is detected by the next poll.
        vote, start = self._votes.read(), agent.start
        agent.term_restarted = vote is not None and TERM_MARK in vote.body
        agent.requests += 1
        known = self._find_unchanged(vote, start, polled)
        if known is None:
            # Use the full timeout after a failure, or a slow oned would never be seen to respond.
            raft = (self._fast_client if own.failure is None else self._client).raft_status()
        elif refreshed := self._refresh(polled):
            raft = refreshed
        else:
            self._fast_client.knock()
            return known
        self._last_reported = vote, start
        self._state_due = polled + agent.config.intervals.state
        self._busy_until = self._state_due + BUSY_SECONDS
        return raft

    def _find_unchanged(self, vote: Vote | None, start: str, polled: float) -> RaftStatus | None:
        """Return the previous Raft status with the log's new end, unless the role or term may have changed."""
        own, (last_vote, last_start) = self._agent.own, self._last_reported
        if own.failure is not None or own.raft is None or vote is None or last_vote is None:
            return None
        settled = own.raft.state in (ServerState.LEADER, ServerState.FOLLOWER) and not catching_up(own, polled)
        if not settled or (last_vote.body, last_start) != (vote.body, start) or polled >= self._busy_until:
            return None
        if vote.log_index <= own.raft.log_index:
            return own.raft
        return replace(own.raft, log_index=vote.log_index, log_term=vote.log_term)

    def _refresh(self, polled: float) -> RaftStatus | None:
        """Request the Raft status if that is due. Return None if it is not, or if oned is busy with its log.

        The call waits for the log's mutex, which a purge or a slow commit holds. Heartbeats count meanwhile.
        """
        if polled < self._state_due:
            return None
        try:
            return self._refresh_client.raft_status()
        except CallError as error:
            if error.failure.kind is not FailureKind.TIMEOUT:
                raise
            self._state_due = polled + self._agent.config.intervals.state
            return None

    def _read(self, polled: float) -> None:
        agent = self._agent
        self._zone_due = polled + agent.config.intervals.zone
        reads = agent.reads
        try:
            agent.requests += 1
            zone = self._client.zone(agent.config.zone_id)
            agent.reads = reads = ZoneReads(reads.zone if zone == reads.zone else zone, reads.version, polled)
            if polled >= self._version_due:
                agent.requests += 1
                agent.reads = replace(reads, version=self._client.version())
                self._version_due = polled + VERSION_AGE
        except CallError:
            # oned does not report its version without a leader, and a failed document read shows in the document's age.
            # Request the Raft state in the next poll to detect rejected credentials.
            self._state_due = 0.0
            return
        if self._digested != zone.name:
            agent.credentials = digest(self._session, zone.name)
            self._digested = zone.name


class SlowStatusProbe:
    """Tell a slow leader from a hung one: while its polls time out, wait longer for one more response."""

    def __init__(self, agent: AgentState, session: str) -> None:
        self._agent = agent
        self._client = Client(agent.config.endpoint, session, FAULT_S, agent.config.timeouts.connect)

    def __call__(self) -> None:
        agent, own = self._agent, self._agent.own
        may_lead = own.raft is None or own.raft.state is ServerState.LEADER
        # Behind a database that hangs, the calls would pile up in oned.
        if may_lead and own.failure and own.failure.kind is FailureKind.TIMEOUT and not agent.database.fault:
            agent.requests += 1
            with suppress(CallError):
                self._client.raft_status()
                agent.slow_status = time.monotonic()
