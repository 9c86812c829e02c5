# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide what to do with the unapplied log records of a server that is about to rejoin its zone. No I/O.

A leader that was isolated holds records that no other server has. When it rejoins, oned applies them anyway, because a
heartbeat carries an index but no term. These records must be removed before oned starts, without removing any committed
record.

A Raft leader has every committed record. A log is therefore authoritative if it contains a record of a newer term or
belongs to the leader of a newer term. Records missing from that log were never committed. Records present in it are
kept, because the local server may be part of the quorum that committed them. One such log is sufficient evidence and
stays valid, whichever server is the leader by now.
"""

from __future__ import annotations

import enum
from collections.abc import Sequence
from dataclasses import dataclass

from .._api.model import Awaited, LogFacts, RaftStatus, ServerState, StartDelay
from .leadership import Observation

# Seconds to wait for the peers to elect a leader or report their logs. Running peers that cannot do so must not block
# the start forever.
WAIT_TIMEOUT = 60.0


@dataclass(frozen=True)
class Peer:
    """The latest poll of another zone member.

    `raft` is None if its oned is not running, and `log` is None if its agent does not report the log.
    """

    name: str
    heard: bool = False
    raft: RaftStatus | None = None
    log: LogFacts | None = None

    @property
    def authoritative_term(self) -> int:
        """The newest term for which the peer's whole log is known to match that term's leader."""
        if self.log is None:
            return 0
        end = (self.log.newest, self.log.last_term)
        if self.leads and self.raft is not None and (self.raft.log_index, self.raft.log_term) == end:
            # A new leader may not have written a record in its term yet.
            return self.raft.term
        return self.log.last_term

    @property
    def leads(self) -> bool:
        """Whether the peer claims leadership, which an isolated leader also does."""
        return self.raft is not None and self.raft.state is ServerState.LEADER


class Step(enum.Enum):
    """The next action of the start guard."""

    START = "start"
    REMOVE = "remove"
    WAIT = "wait"


@dataclass(frozen=True)
class Decision:
    """The start guard's next action and its reason. For REMOVE, `last` is the index of the last record to keep."""

    step: Step
    sentence: str
    last: int = 0
    awaited: Awaited = Awaited.MAJORITY

    @property
    def held(self) -> StartDelay:
        """The status that the health agent reports while the start guard waits."""
        return StartDelay(self.awaited, self.sentence)


def decide(own: LogFacts, peers: Sequence[Peer], waited: float) -> Decision:
    """Choose the start guard's next action from the local log and the peers.

    `waited` is the number of seconds since the first poll.
    """
    if own.newest <= own.applied:
        return Decision(Step.START, "All log records are applied.")
    heard = [peer for peer in peers if peer.heard]
    witness = max(heard, key=lambda peer: peer.authoritative_term, default=None)
    if witness is not None and witness.log is not None and witness.authoritative_term > own.last_term:
        last = _last_common_index(own, witness.log)
        if last < own.newest:
            gone = f"{_records(last + 1, own.newest)} of term {own.last_term}"
            message = (
                f"Removing uncommitted {gone}: not in the log of {witness.name} from term {witness.authoritative_term}."
            )
            return Decision(Step.REMOVE, message, last)
    return _start(own, peers, heard, waited)


def outlived(own: Observation, log: LogFacts | None, confirmed: float, now: float, limit: float) -> bool:
    """Return whether oned must be stopped because it leads without a quorum and holds unapplied records.

    The next leader lacks those records, and oned would apply them if the partition healed first. `confirmed` is the
    time of the last quorum confirmation.
    """
    leads = own.raft is not None and own.raft.state is ServerState.LEADER and not own.gone
    return leads and log is not None and log.newest > log.applied and now - confirmed > limit


def _last_common_index(own: LogFacts, other: LogFacts) -> int:
    """Return the index up to which the unapplied local records agree with the other log."""
    for index in range(own.applied + 1, own.newest + 1):
        term = other.term(index)
        # A record that the peer has already purged is no evidence of a conflict.
        if term != own.term(index) and (term is not None or index > other.newest):
            return index - 1
    return own.newest


def _start(own: LogFacts, peers: Sequence[Peer], heard: Sequence[Peer], waited: float) -> Decision:
    """Decide whether oned may start with the unapplied records that remain in its log."""
    quorum = (len(peers) + 1) // 2 + 1
    kept = f"unapplied {_records(own.applied + 1, own.newest)}"
    if len(heard) + 1 < quorum:
        silent = _listed([peer.name for peer in peers if not peer.heard])
        return Decision(
            Step.WAIT,
            f"Waiting for a quorum to verify {kept}: {silent} {'does' if len(peers) - len(heard) == 1 else 'do'} not "
            "respond.",
        )
    running = [peer for peer in heard if peer.raft is not None]
    leader = _leader(running)
    if leader is not None and leader.raft is not None:
        # Records of the current leader's term were written by that leader.
        if own.last_term == leader.raft.term or leader.authoritative_term >= leader.raft.term > own.last_term:
            return Decision(
                Step.START, f"Starting oned with {kept}: the log of the leader {leader.name} does not conflict."
            )
    if len(running) < quorum:
        return Decision(Step.START, f"Starting oned with {kept}: the zone has no quorum without this server.")
    if waited >= WAIT_TIMEOUT:
        return Decision(Step.START, f"Starting oned with {kept}: verification timed out after {waited:.0f} s.")
    if leader is None:
        why = f"{_listed([peer.name for peer in running])} are electing a leader"
    else:
        why = f"the health agent of the leader {leader.name} has not reported its log yet"
    return Decision(Step.WAIT, f"Waiting to verify {kept}: {why}.", awaited=Awaited.LEADER)


def _leader(running: Sequence[Peer]) -> Peer | None:
    """Return the leader of the highest term, if it has one. The terms of candidates are ignored."""
    rafts = [(peer.raft.term, peer.leads, peer) for peer in running if peer.raft is not None and _settled(peer.raft)]
    _term, leads, peer = max(rafts, key=lambda item: item[:2], default=(0, False, None))
    return peer if leads else None


def _settled(raft: RaftStatus) -> bool:
    return raft.state in (ServerState.LEADER, ServerState.FOLLOWER)


def _records(first: int, last: int) -> str:
    return f"record {first}" if first == last else f"records {first} to {last}"


def _listed(names: Sequence[str]) -> str:
    return " and ".join(filter(None, [", ".join(names[:-1]), *names[-1:]]))
