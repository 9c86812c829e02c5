# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide when a follower must not start an election: Raft's pre-vote, which oned lacks. No I/O.

A follower that misses the leader's heartbeats raises its term, and its next contact with any server deposes the leader.
Its agent therefore stands in for those heartbeats until a quorum has lost the leader too. No term or vote is changed,
so a wrong decision costs time or an election, but never safety.

A follower with a sound link gets no heartbeat from its agent. It campaigns as usual, and gets the others' votes.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Sequence

from .._api.model import ServerState
from .leadership import NEVER, Observation

# Seconds without news of the leader after which it counts as lost. Its agent is polled four times in that time.
LOST_S = 1.0
# The other servers get until then to report the same loss, so that a dead leader's replacement is not delayed. The
# shortest election timeout of a timing profile is 2 s.
DEFER_S = 1.5
# A link that drops packets also drops heartbeats between two losses of the leader, so it is doubted for this long.
DOUBT_S = 30.0
# With this many losses in that time a server stops vouching for the leader. Otherwise the followers of a leader with a
# bad link would keep each other from replacing it.
UNSTEADY = 3


class PreVote:
    """One server's contact with the leader of its term."""

    def __init__(self) -> None:
        self._term: int | None = None
        self._seen = NEVER
        self._lost = True
        # When the leader was heard again after each of the last losses.
        self._returns: deque[float] = deque([NEVER] * UNSTEADY, maxlen=UNSTEADY)
        # The term has risen and has no known leader. The server may have the only log that can win that election.
        self._contested = False
        # The leader's server ID, if it is known and another server's.
        self.leader: int | None = None
        # What the server reports to its peers: its term if it has steady contact with that term's leader, or else 0.
        self.led_term = 0

    def update(
        self, own: Observation, peers: Sequence[Observation], led_terms: Sequence[int], quorum: int, now: float
    ) -> bool:
        """Take in a poll of the zone, and return whether the local oned needs a heartbeat.

        `led_terms` has the reports of the peers whose agents respond, and 0 for one whose agent is not running.
        """
        if own.raft is None:
            return False
        term = own.raft.term
        if term != self._term:
            self._enter(term)
        self._observe(own, peers, term, now)
        if self._seen > NEVER or max(led_terms, default=0) >= max(term, 1):
            self._contested = False
        if own.gone or own.raft.state is not ServerState.FOLLOWER or self._contested:
            return False
        if 1 + sum(led < max(term, 1) for led in led_terms) >= quorum:
            return False
        return now - self._seen > DEFER_S if self._lost else now - self._returns[-1] <= DOUBT_S

    def _enter(self, term: int) -> None:
        self._contested = self._term is not None
        self._term, self._seen, self.leader = term, NEVER, None
        self._returns.extend([NEVER] * UNSTEADY)

    def _observe(self, own: Observation, peers: Sequence[Observation], term: int, now: float) -> None:
        was_lost, self._lost = self._lost, True
        for server in (own, *peers):
            raft = server.raft
            if raft and raft.state is ServerState.LEADER and raft.term == term and server.within(now, LOST_S):
                if was_lost and self._seen > NEVER:
                    self._returns.append(now)
                self._lost, self._seen = False, server.seen
                self.leader = None if server is own else raft.server_id
        self.led_term = 0 if self._lost or now - self._returns[0] <= DOUBT_S else term
