# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Restart an oned that cannot serve, so that the other servers do (`_raft/handover.py`, `_raft/gaps.py`)."""

from __future__ import annotations

import time
from collections.abc import Callable

from ...module_utils._api.model import HostFacts
from ...module_utils._raft.gaps import SETTLE_S, find_source
from ...module_utils._raft.handover import HandoverRule, Progress
from .kill_file import KillFile
from .state import AgentState

# Seconds that systemd has to kill oned. Behind a stalled system disk it cannot, and the peers must fence the leader.
KILL_SECONDS = 5.0


class Handover:
    """Have systemd kill oned, as after a loss of quorum."""

    def __init__(self, agent: AgentState, read_host: Callable[[], HostFacts], kills: KillFile) -> None:
        self._agent, self._read_host, self._kills = agent, read_host, kills
        self._rule = HandoverRule(agent.limits)
        # The start ID of the oned that is to be killed.
        self._stopping: str | None = None
        self._no_rebuild_due = time.monotonic()

    def __call__(self) -> None:
        agent, now = self._agent, time.monotonic()
        if self._stopping is not None and (agent.own.gone or agent.start != self._stopping):
            self._kills.withdraw(self)
            self._stopping, agent.kill_deadline = None, float("inf")
        members = agent.members()
        peers = [(peer.view, peer.machine) for peer in agent.peers if members.has(peer.view)]
        progress = Progress(agent.database.written, agent.slow_write, agent.slow_status)
        fault = self._rule.update(agent.own, self._read_host(), peers, members.total, progress, now)
        if fault := fault or self._find_lasting_fault(members.quorum, now):
            self._stopping, agent.kill_deadline = agent.start, now + KILL_SECONDS
            self._kills.request(self, fault)

    def _find_lasting_fault(self, quorum: int, now: float) -> str:
        """Return a fault that only the start guard can repair."""
        agent = self._agent
        is_running = not agent.own.gone and self._stopping is None
        is_due = is_running and agent.gap and agent.gaps_stored
        if not (is_due and agent.own.raft and find_source(agent.list_complete(now), quorum, agent.own.raft.term)):
            self._no_rebuild_due = now
        if now - self._no_rebuild_due >= SETTLE_S:
            return f"its database lacks log record {agent.gap}"
        return "a failed authentication has ended its Raft terms" if is_running and agent.term_restarted else ""
