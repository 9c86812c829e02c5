# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep the local oned from starting an election that a quorum does not want (`_raft/pre_vote.py`)."""

from __future__ import annotations

import time
from contextlib import suppress

from ...module_utils._api.client import CallError, Client
from ...module_utils._api.heartbeat import NO_LEADER, send_heartbeat
from ...module_utils._raft.leadership import NEVER
from ...module_utils._raft.pre_vote import DOUBT_S, PreVote
from ..lib.journal import log
from .state import AgentState


class PreVoteProbe:
    """Report the contact with the leader to the peers, and stand in for its heartbeats."""

    def __init__(self, agent: AgentState, session: str) -> None:
        self._agent = agent
        self._rule = PreVote()
        self._oned = Client(agent.config.endpoint, session, agent.config.timeouts.first)
        self._sent = NEVER

    def __call__(self) -> None:
        agent, rule = self._agent, self._rule
        own, members = agent.own, agent.members()
        peers = [peer for peer in agent.peers if members.has(peer.view)]
        led_terms = [peer.machine.led_term if peer.machine else 0 for peer in peers if peer.machine or peer.refused]
        # A server that the inventory lacks has no agent to ask.
        led_terms += [0] * (members.total - 1 - len(peers))
        now = time.monotonic()
        due = rule.update(own, [peer.view for peer in peers], led_terms, members.quorum, now)
        agent.led_term = rule.led_term
        # Behind a database that hangs, the calls would pile up in oned.
        if not (due and own.raft and agent.config.pre_vote) or agent.database.fault:
            return
        if now - self._sent > DOUBT_S:
            log(f"The leader is hard to reach. oned stays in term {own.raft.term} until a quorum has lost it too.")
        self._sent = now
        with suppress(CallError):
            send_heartbeat(self._oned, own.raft.term, NO_LEADER if rule.leader is None else rule.leader)
