# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stop a leader that has lost its quorum before the other servers can elect a new one.

The agent writes a file that makes systemd kill oned, which then restarts through the start guard. Otherwise oned would
apply its uncommitted records when the partition heals.

A leader that a quorum follows is never stopped: after half the time limit, the peers' oned processes are queried
directly, regardless of what their agents report. A leader that was frozen learns from the peers that it has been
deposed (`fence.py`).

The leader of a zone of two is not stopped either, because its follower cannot be elected without it. Such a leader has
no quorum for as long as the second server takes to join.
"""

from __future__ import annotations

import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

from ...module_utils._api.client import CallError, Client
from ...module_utils._api.model import FailureKind, ServerState, endpoint_key
from ...module_utils._raft.leadership import leadership
from ...module_utils._raft.log_tail import outlived
from .kill_file import KillFile
from .state import AgentState


class QuorumProbe:
    """Track how long the local leader has gone without confirmation from a quorum."""

    def __init__(self, agent: AgentState, session: str, read_log: Callable[[], None], kills: KillFile) -> None:
        self._agent = agent
        self._session = session
        self._read_log = read_log
        self._kills = kills
        # The time of the last quorum confirmation is lost on restart, so count from now.
        self._last_confirmed = time.monotonic()
        self._stop_requested = False

    def __call__(self) -> None:
        """Decide whether oned must stop, and update the file that tells systemd."""
        agent, now = self._agent, time.monotonic()
        own, limit, start = agent.own, agent.limits.outlived, agent.start
        if any(start in peer.machine.overtaken for peer in agent.peers if peer.machine is not None):
            self._request_stop("the other servers have replaced it as the leader")
            return
        members = agent.members()
        if own.raft is None or own.raft.state is not ServerState.LEADER or own.gone or members.total <= members.quorum:
            self._last_confirmed = now
            self._request_stop("")
            return
        self._last_confirmed = max(
            self._last_confirmed, leadership(own, agent.views, members, now, agent.limits).confirmed
        )
        if now - self._last_confirmed > limit / 2:
            self._read_log()
            if self._quorum_follows(own.raft.term, limit / 2):
                self._last_confirmed = now
        log = agent.log if agent.log_read > self._last_confirmed else None
        is_due = outlived(own, log, self._last_confirmed, time.monotonic(), limit)
        self._request_stop("it leads without a quorum and has uncommitted records" if is_due else "")

    def _quorum_follows(self, term: int, timeout: float) -> bool:
        """Query the peers' oned directly and return whether a quorum follows in `term`.

        A peer that serves a document but not its Raft status is waiting for its log's mutex. It counts as following: it
        resets its election timer before it takes that mutex, and cannot vote without it (ZoneAPI.cc in 7.4.0).
        """
        agent = self._agent
        zone, own = agent.reads.zone, endpoint_key(agent.own.endpoint)
        listed = [server.endpoint for server in zone.servers] if zone is not None else []
        others = {endpoint_key(item): item for item in listed or [peer.endpoint for peer in agent.config.peers]}
        others.pop(own, None)

        def follows(endpoint: str) -> bool:
            client = Client(endpoint, self._session, timeout)
            with ThreadPoolExecutor(1) as pool:
                reading = pool.submit(client.zone, agent.config.zone_id)
                try:
                    raft = client.raft_status()
                except CallError as error:
                    return error.failure.kind is FailureKind.TIMEOUT and reading.exception() is None
            return (raft.state, raft.term) == (ServerState.FOLLOWER, term)

        with ThreadPoolExecutor(max(len(others), 1)) as pool:
            return 1 + sum(pool.map(follows, others.values())) >= agent.members().quorum

    def _request_stop(self, reason: str) -> None:
        if bool(reason) != self._stop_requested:
            if reason:
                self._kills.request(self, reason)
            else:
                self._kills.withdraw(self)
            self._stop_requested = bool(reason)
