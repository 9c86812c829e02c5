# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Select the peers to fence from the local oned at the network level. No I/O.

A leader whose host was frozen resumes with log records that no other server has. That is dangerous in two ways:

- The new leader's first heartbeat carries an index but no term, so the old leader applies those records. This cannot be
  detected afterwards.
- While the old leader learns of the new term, it can send such a record under that term. The receiving follower then
  drops everything that the zone has committed since.

No process on the frozen host can intervene in time, because all of them were frozen. The other servers therefore block
traffic to and from an unresponsive leader. The fence goes up before a new leader can be elected, and stays until the
old leader's oned has restarted through the start guard.

If the leader froze while another server was down, the fence goes up some seconds after that server's return, or just
after the election if that comes first. A new agent has never seen the leader, and learns of it from the others.

If no successor was elected, the fence is lifted without a restart. That decision uses only polls sent after the old
leader responded again, because an older poll may have missed an election. One race remains: an election between that
poll and the lifting of the fence.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, replace

from .._api.model import RaftStatus, ServerState


@dataclass(frozen=True)
class PeerState:
    """The last known Raft status of a peer, and the start ID of the oned process that reported it."""

    name: str
    raft: RaftStatus | None
    asked: float  # time of the last poll of the peer's oned, successful or not
    start: str
    heard: float  # send time of the latest request that the peer's agent answered
    since: float  # start of the peer's current period of uninterrupted responsiveness
    refused: bool = False  # the host is up but its agent is down, so it cannot report an oned restart
    overtaken: tuple[str, ...] = ()  # the start IDs of the deposed leaders that the peer has fenced


def responsive_since(before: float, heard: float, asked: float, limit: float) -> float:
    """Return since when a peer that just responded has been responsive. Gaps up to `limit` are tolerated."""
    return before if asked - heard <= limit else asked


@dataclass(frozen=True)
class Fence:
    """A fenced leader: the start ID of its oned, the term it led, and the time it was seen to respond again.

    A fence that rests on a peer's report has the term 0, and no start ID while that of the fenced server is unknown.
    """

    start: str
    term: int
    awake: float | None = None


@dataclass(frozen=True)
class Snapshot:
    """A snapshot of the local server, polled at time `asked`, and of its peers.

    `limit` is the number of seconds after which a peer is considered unresponsive.
    """

    own: RaftStatus | None
    asked: float
    sights: Sequence[PeerState]
    quorum: int
    now: float
    limit: float

    def fences(self, before: Mapping[str, Fence]) -> dict[str, Fence]:
        """Compute the new fences from the previous ones, by server name."""
        after = {}
        successor = self._successor_term(before)
        reported = {start for peer in self.sights for start in peer.overtaken}
        for peer in self.sights:
            fence = before.get(peer.name)
            if peer.refused:
                # The agent is restarting, for example after a freeze. It must still be told to stop a deposed oned.
                if fence is not None and fence.start:
                    after.update(self._keep_while_needed(peer, fence, successor, before))
            elif fence is None:
                if self._unresponsive(peer) and (new := self._propose_fence(peer, reported)):
                    after[peer.name] = new
            elif self._unresponsive(peer):
                after[peer.name] = replace(fence, awake=None)
            elif not fence.start:
                if peer.start in reported:
                    after[peer.name] = Fence(peer.start, 0, self.now)
            elif peer.start == fence.start:
                after.update(self._keep_while_needed(peer, fence, successor, before))
        return after

    def _keep_while_needed(
        self, peer: PeerState, fence: Fence, successor: int, held: Mapping[str, Fence]
    ) -> dict[str, Fence]:
        """Return the fence of a host that is awake again, unless it is certain that its oned has no successor."""
        awake = self.now if fence.awake is None else fence.awake
        is_needed = successor > fence.term or not self._all_polled_after(awake, held)
        return {peer.name: replace(fence, awake=awake)} if is_needed else {}

    def overtaken(self, held: Mapping[str, Fence]) -> tuple[str, ...]:
        """Return the start IDs of fenced leaders that must stop because a successor is or may soon be elected."""
        successor = self._successor_term(held)
        return tuple(fence.start for fence in held.values() if fence.start and successor > fence.term)

    def _propose_fence(self, silent: PeerState, reported: Collection[str]) -> Fence | None:
        """Return the fence for an unresponsive peer that was the leader, or may be the one that others report."""
        # Older agents report no start ID, so their fence could never be lifted.
        if silent.start and silent.raft is not None and silent.raft.state is ServerState.LEADER:
            fence = Fence(silent.start, silent.raft.term)
        elif silent.start in reported or (reported and not silent.start):
            fence = Fence(silent.start, 0)
        else:
            return None
        is_successor = self.own is not None and self.own.state is ServerState.LEADER and self.own.term > fence.term
        return fence if is_successor or self._has_quorum_without(silent) else None

    def _unresponsive(self, peer: PeerState) -> bool:
        return self.now - peer.heard > self.limit

    def _has_quorum_without(self, silent: PeerState) -> bool:
        """Return whether the local server has been in contact with a quorum while a peer was unresponsive.

        To a server that was itself isolated, all peers look unresponsive. It returns with a newer term and must not
        stop the leader that the others kept following. A renewed contact therefore counts only after a poll that was
        lost before it has timed out, and the next one could have succeeded.
        """

        def outlasts(peer: PeerState) -> bool:
            is_renewed = peer.since > silent.heard
            return peer.heard > (peer.since + 2 * self.limit if is_renewed else silent.heard + self.limit / 2)

        return 1 + sum(map(outlasts, self.sights)) >= self.quorum

    def _all_polled_after(self, moment: float, held: Mapping[str, Fence]) -> bool:
        """Return whether the local oned and all responsive, unfenced peers were polled after `moment`."""
        return all(asked > moment for asked in (self.asked, *(peer.asked for peer in self._available(held))))

    def _available(self, held: Mapping[str, Fence]) -> list[PeerState]:
        """Return the peers that are responsive and not fenced."""
        return [peer for peer in self.sights if not self._unresponsive(peer) and peer.name not in held]

    def _successor_term(self, held: Mapping[str, Fence]) -> int:
        """Return the highest term that has a leader or may get one at any moment, or 0 if there is none.

        If the responsive, unfenced servers form a quorum, a newer term among them means that an election is in
        progress. An old leader that resumes during the election must not receive messages from the winner.
        """
        every = [raft for raft in (self.own, *(peer.raft for peer in self.sights)) if raft is not None]
        leading = [raft.term for raft in every if raft.state is ServerState.LEADER]
        here = (self.own, *(peer.raft for peer in self._available(held)))
        electing = [raft.term for raft in here if raft is not None]
        return max(leading + (electing if len(electing) >= self.quorum else []), default=0)
