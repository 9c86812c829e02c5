# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Restart a leader that gets no writes because its disk is full, so that a server with free space is elected."""

from __future__ import annotations

import time

from ...module_utils._api.model import RaftStatus, ServerState
from ...module_utils._raft.leadership import NEVER, Limits, min_free_bytes
from ..lib.journal import WARNING, log
from . import files
from .state import AgentState, PeerStatus

# A disk that is full for less than this causes no election.
FULL_SECONDS = 10.0
# Raft may elect a server with a full disk again, which then waits this long since its last handover.
REPEAT_SECONDS = 300.0
# A successor needs this multiple of the minimum free space, so that it does not hand over in turn.
MARGIN = 2


def can_succeed(peer: PeerStatus, leader: RaftStatus, now: float, limits: Limits) -> bool:
    """Return whether a peer is an up-to-date follower that would accept writes as the leader."""
    raft, host = peer.view.raft, peer.machine
    if raft is None or host is None or peer.view.failure is not None or not peer.view.within(now, limits.fresh):
        return False
    follows = (raft.state, raft.term) == (ServerState.FOLLOWER, leader.term) and raft.log_index >= leader.commit
    return follows and host.writable and (host.disk_free or 0) >= MARGIN * min_free_bytes(host.disk_total or 0, limits)


class Handover:
    """Have systemd kill oned, as after a loss of quorum, if the possible successors are a quorum without it."""

    def __init__(self, agent: AgentState) -> None:
        self._agent = agent
        self._last_usable = time.monotonic()
        self._last_request = NEVER
        # The start ID of the oned that is to be killed.
        self._stopping: str | None = None

    def __call__(self) -> None:
        agent, now = self._agent, time.monotonic()
        own, disk, limits = agent.own, agent.disk, agent.limits
        if self._stopping is not None and (own.gone or agent.start != self._stopping):
            files.remove(agent.config.outlived_file)
            self._stopping = None
        full = disk.free is not None and disk.free < min_free_bytes(disk.total or 0, limits)
        if not full or own.raft is None or own.raft.state is not ServerState.LEADER or own.gone:
            self._last_usable = now
            return
        if now - self._last_usable < FULL_SECONDS or now - self._last_request < REPEAT_SECONDS:
            return
        members = agent.members()
        successors = [one for one in agent.peers if members.has(one.view) and can_succeed(one, own.raft, now, limits)]
        if len(successors) >= members.quorum:
            log("The leader's disk is full: restarting oned, so that another front-end leads.", WARNING)
            self._last_request, self._stopping = now, agent.start
            files.write(agent.config.outlived_file, "oned is the leader but its disk is full")
