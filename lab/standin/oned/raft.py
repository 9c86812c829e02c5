"""Raft as a state machine without clock, network or disk access: it takes timed events and returns responses and
actions.

It behaves like the recorded servers: votes are requested sequentially in ID order, each request carries one record, and
the leader steps back one record per request for a lagging follower. A new leader appends a record only if its log has a
tail that it does not know to be committed. Raft's safety properties hold, except for the enabled `Quirks`.
"""

from __future__ import annotations

import enum
import math
from collections.abc import Callable, Iterable
from dataclasses import dataclass, fields
from typing import Protocol

# A no-op. A leader commits the records of older terms by committing this record of its own term after them.
NO_OP = "DO 0"
# The only replication error that a leader can fix by sending an older record. A response identifies it by its text
# alone.
LACKS_PREVIOUS = "Error loading previous log record"
RETRY_S = 1.0
LOST_RECORD_RETRY_S = 3.0
TERMS = 2**32
# How often a deposed leader sends a record in the newer term: 1 of 31 real leaders did after a freeze.
BORROWED_TERM_RATE = 1 / 31


class State(enum.IntEnum):
    SOLO = 0
    CANDIDATE = 1
    FOLLOWER = 2
    LEADER = 3


@dataclass(frozen=True)
class Record:
    index: int
    term: int
    sql: str


class Disk(Protocol):
    """Durable storage. Each method returns once the data is persisted, or raises without changing anything."""

    @property
    def term(self) -> int: ...
    @property
    def voted_for(self) -> int: ...
    @property
    def applied(self) -> int: ...
    def save_vote(self, term: int, voted_for: int) -> None: ...
    def last(self) -> tuple[int, int]:
        """Return the index and term of the last record. Every log has record 0 of term 0."""

    def term_at(self, index: int) -> int | None: ...
    def record(self, index: int) -> Record | None: ...
    def append(self, record: Record) -> None: ...
    def cut(self, index: int) -> None:
        """Remove the record at this index and all later ones."""


@dataclass(frozen=True)
class Timers:
    """Timers in seconds. A follower checks its timeout only every `poll`, so equal timeouts do not always expire
    together.
    """

    election: float
    broadcast: float
    warmup: float
    poll: float = 0.0


@dataclass(frozen=True)
class Quirks:
    """Raft bugs of the real oned that can be emulated. Each is off by default; the oned test double enables all."""

    stale_tail: bool = False
    """A heartbeat does not identify the log that its commit index refers to. A follower commits up to its own last
    record, whatever that is. The leader's record at that index then replaces it in the log and is never applied.
    """
    hanging_writes: bool = False
    """A leader without a quorum stays leader. Writes to it block indefinitely and may be committed later."""
    colliding_elections: bool = False
    """The first election timeout is not randomized, and granting a vote does not reset it."""
    deleted_servers: bool = False
    """A deleted server that keeps running can depose the leader with its elections. A deleted leader stays leader."""
    any_server_id: bool = False
    """A server starts even with another server's ID or an unknown one, and counts as an additional member."""
    solo_writes: bool = False
    """A solo server in a multi-server zone writes without log records, and also accepts the leader's records."""
    added_twice: bool = False
    """Adding an existing server creates a second entry, and the call returns the ID of the zone."""
    purged_log: bool = False
    """Old records are purged even if a server still lacks them. That server's index then stops advancing."""
    refused_credentials: bool = False
    """A server that rejects the caller's password is treated as having the highest possible term."""
    borrowed_term: bool = False
    """A leader that learns of a newer term may send one of its own records under that term. A follower that accepts it
    drops all records that the zone has committed since.
    """


RECORDED = Quirks(*[True for _ in fields(Quirks)])


@dataclass(frozen=True)
class VoteRequest:
    peer: int
    term: int
    log_index: int
    log_term: int


@dataclass(frozen=True)
class Replicate:
    """A request with one record, or a heartbeat if the index is 0.

    A heartbeat identifies the committed record in prev_*, because a follower may accept a commit index only if its log
    is known to match the leader's up to there. The recorded oned sends zeros in these fields.
    """

    leader: int
    commit: int
    term: int
    index: int
    record_term: int
    prev_index: int
    prev_term: int
    sql: str

    @property
    def heartbeat(self) -> bool:
        return self.index == 0


@dataclass(frozen=True)
class Send:
    peer: int
    message: Replicate


@dataclass(frozen=True)
class Role:
    """The notification that this server became leader or follower."""

    leader: bool


@dataclass(frozen=True)
class Note:
    severity: str
    text: str


Action = VoteRequest | Send | Role | Note


@dataclass(frozen=True)
class Response:
    """The response to a vote or replicate request. As in the real oned, it has the term from before the request."""

    ok: bool
    term: int
    error: str = ""


class NotLeader(Exception):
    """A record was proposed to a server that is not the leader."""


class Raft:
    def __init__(
        self,
        me: int,
        members: Iterable[int],
        timers: Timers,
        disk: Disk,
        now: float,
        random: Callable[[], float],
        quirks: Quirks = Quirks(),
    ) -> None:
        self.me, self.quirks = me, quirks
        self._set_peers(members)
        self.timers = timers
        self.disk = disk
        self.random = random
        self.state = State.FOLLOWER if me >= 0 else State.SOLO
        self.leader: int | None = None
        self.commit = disk.applied
        self.heard = False
        # A new leader accepts writes only after it has applied the record at this index, because writes read the state
        # that earlier records produce.
        self.ready_index = 0
        self.actions: list[Action] = []
        self._wait(now + timers.warmup)
        self._first_poll = now + timers.poll * random() if timers.poll else now
        self._votes: set[int] = set()
        self._to_ask: list[int] = []
        self._retry_at: float | None = None
        self._beat_at = now
        self._no_op_due = False
        self._next: dict[int, int] = {}
        self._match: dict[int, int] = {}
        self._in_flight: dict[int, Replicate] = {}
        self._pause: dict[int, float] = {}
        # When a follower last heard from its leader, or a leader from a quorum; and when each follower last responded.
        self._heard_at = now
        self._answered: dict[int, float] = {}

    # The Raft status that the API reports

    def _set_peers(self, members: Iterable[int]) -> None:
        self.members = frozenset(members)
        self.peers = tuple(sorted(self.members - {self.me}))
        self.quorum = len(self.members) // 2 + 1

    def status(self) -> dict[str, int]:
        index, log_term = self.disk.last()
        asking = self.state is State.CANDIDATE and self._retry_at is None
        return {
            "SERVER_ID": self.me,
            "STATE": int(self.state),
            "TERM": self.disk.term,
            # A candidate that lost the election reports no vote. Its stored vote remains, or it could vote twice in one
            # term.
            "VOTEDFOR": self.disk.voted_for if asking or self.state is not State.CANDIDATE else -1,
            "COMMIT": self.commit if self.heard else 0,
            "LOG_INDEX": index if self.state is not State.SOLO else -1,
            "LOG_TERM": log_term if self.state is not State.SOLO else -1,
        }

    def take(self) -> list[Action]:
        actions, self.actions = self.actions, []
        return actions

    def wakeup(self) -> float:
        """Return the time at which tick() next has work to do."""
        if self.me < 0:
            return float("inf")
        if self.state is State.FOLLOWER:
            due, poll = self._due, self.timers.poll
            return self._first_poll + math.ceil((due - self._first_poll) / poll) * poll if poll else due
        if self.state is State.CANDIDATE:
            return self._retry_at if self._retry_at is not None else float("inf")
        return min([self._beat_at, *self._pause.values()])

    # Timers and timeouts

    def tick(self, now: float) -> None:
        if now < self.wakeup():
            return
        if self.state is State.FOLLOWER:
            self._note("E", "No heartbeat from a leader within the election timeout: an election starts")
            self._start_election(now)
        elif self.state is State.CANDIDATE:
            self._start_election(now)
        else:
            if now >= self._beat_at:
                answered = [now, *(self._answered.get(peer, now) for peer in self.peers)]
                self._heard_at = sorted(answered, reverse=True)[self.quorum - 1]
                if not (self.quirks.hanging_writes or self._has_live_leader(now)):
                    self._note("E", "No majority answers: this server leads no more")
                    self._follow(now, None)
                    return
                self._beat_at = now + self.timers.broadcast
                for peer in self.peers:
                    self._send(peer, self._message(None))
                if self._no_op_due:
                    self.ready_index = self.propose(now, NO_OP)
                    self._no_op_due = False
            for peer in [peer for peer, until in self._pause.items() if now >= until]:
                del self._pause[peer]
                self._send_next(now, peer)

    def _wait(self, now: float) -> None:
        """Reset the election timeout, after which a follower starts an election."""
        spread = 0.0 if self.quirks.colliding_elections else self.random()
        self._due = now + self.timers.election * (1 + spread)

    def _has_live_leader(self, now: float) -> bool:
        return self.leader is not None and now < self._heard_at + self.timers.election

    # Leader elections

    def _start_election(self, now: float) -> None:
        self.disk.save_vote((self.disk.term + 1) % TERMS, self.me)
        self.state = State.CANDIDATE
        self.leader = None
        self._votes = {self.me}
        self._to_ask = list(self.peers)
        self._retry_at = None
        self._count(now)

    def _count(self, now: float) -> None:
        if len(self._votes) >= self.quorum:
            self._note("I", f"{len(self._votes)} of {len(self.members)} votes: a majority")
            self._lead(now)
        elif self._to_ask:
            index, term = self.disk.last()
            self.actions.append(VoteRequest(self._to_ask[0], self.disk.term, index, term))
        else:
            self._lose(now)

    def _lose(self, now: float) -> None:
        wait = self.random() * self.timers.election
        self._to_ask = []
        self._retry_at = now + wait
        self._note("I", f"No leader found, the next election starts in {int(wait * 1000)} ms")

    def vote(self, now: float, term: int, candidate: int, log_index: int, log_term: int) -> Response:
        """Handle a vote request from another server."""
        before = self.disk.term
        if term < before:
            return Response(False, before, "Candidate's term is outdated")
        if self._has_live_leader(now) and not self.quirks.deleted_servers:
            return Response(False, before, "This server hears a leader")
        if term > before:
            self._adopt(now, term)
        if self._outdated(log_index, log_term):
            return Response(False, before, "Candidate's log is outdated")
        if self._promised_to_another(candidate):
            return Response(False, before, "Already voted for another candidate")
        self.disk.save_vote(term, candidate)
        if not self.quirks.colliding_elections:
            self._wait(now)
        return Response(True, before)

    def _outdated(self, log_index: int, log_term: int) -> bool:
        index, term = self.disk.last()
        return (log_term, log_index) < (term, index)

    def _promised_to_another(self, candidate: int) -> bool:
        return self.disk.voted_for not in (-1, candidate)

    def vote_answered(self, now: float, request: VoteRequest, answer: Response) -> None:
        if not self._awaits_vote(request):
            return
        self._to_ask.remove(request.peer)
        if answer.ok:
            self._votes.add(request.peer)
            self._note("I", f"Server {request.peer} gave its vote, {len(self._votes)} votes")
        else:
            self._note("I", f"Server {request.peer} refused its vote: {answer.error}")
            if answer.term > self.disk.term:
                self._adopt(now, answer.term)
                return
        self._count(now)

    def vote_failed(self, now: float, request: VoteRequest, error: str) -> None:
        if self._awaits_vote(request):
            self._to_ask.remove(request.peer)
            self._note("I", f"Server {request.peer} could not be asked for its vote: {error}")
            self._count(now)

    def _awaits_vote(self, request: VoteRequest) -> bool:
        return self.state is State.CANDIDATE and request.term == self.disk.term and request.peer in self._to_ask

    def _adopt(self, now: float, term: int) -> None:
        """Adopt a higher term, which ends this server's leadership or candidacy."""
        self.disk.save_vote(term, -1)
        if self.state is State.LEADER:
            self._note("I", f"Term {term} is higher than this leader's")
            if self.quirks.borrowed_term and self.random() < BORROWED_TERM_RATE:
                self._send_pending_records()
            self._follow(now, None)
        elif self.state is State.CANDIDATE and self._retry_at is None:
            self._lose(now)
        elif self.state is State.SOLO:
            self.state = State.FOLLOWER

    def _follow(self, now: float, leader: int | None) -> None:
        self._heard_at = now
        self._wait(now)
        was, self.state, self.leader = self.state, State.FOLLOWER, leader
        self._to_ask, self._retry_at = [], None
        self._in_flight.clear()
        self._pause.clear()
        if was is not State.FOLLOWER:
            self._note("I", "oned is a follower now")
        if was is State.LEADER:
            self.actions.append(Role(leader=False))

    def _lead(self, now: float) -> None:
        index, _ = self.disk.last()
        self._note("I", f"Taking the lead of the zone; last record {index}, last applied record {self.disk.applied}")
        self.state, self.leader, self.heard = State.LEADER, self.me, True
        self._beat_at = now
        self._answered = dict.fromkeys(self.peers, now)
        self._next = dict.fromkeys(self.peers, index + 1)
        self._match = dict.fromkeys(self.peers, -1)
        self._in_flight, self._pause = {}, {}
        self.ready_index, self._no_op_due = index, index > self.commit
        self.actions.append(Role(leader=True))
        self.tick(now)

    def resign(self, now: float) -> None:
        """Step down, because this server is about to stop."""
        if self.state is State.LEADER:
            self._follow(now, None)

    # The leader's side of replication

    def propose(self, now: float, sql: str) -> int:
        """Append a record to the leader's log. It is committed when `commit` reaches the returned index in
        this term.
        """
        if self.state is not State.LEADER:
            raise NotLeader
        index = self.disk.last()[0] + 1
        self.disk.append(Record(index, self.disk.term, sql))
        self._advance()
        for peer in self.peers:
            self._send_next(now, peer)
        return index

    def set_members(self, members: Iterable[int]) -> None:
        self._set_peers(members)
        if self.state is State.LEADER:
            for peer in set(self._next) - self.members:
                self._next.pop(peer)
                self._match.pop(peer)
                self._in_flight.pop(peer, None)
                self._pause.pop(peer, None)
            for peer in self.members - set(self._next) - {self.me}:
                self._note("I", f"Replication to server {peer} starts")
                self._next[peer], self._match[peer] = self.disk.last()[0] + 1, -1
            self._advance()

    def reset(self, now: float, peer: int) -> None:
        """Restart replication to a peer whose database was replaced: begin after the last record and step back from
        there.
        """
        if self.state is State.LEADER and peer in self._next:
            self._next[peer], self._match[peer] = self.disk.last()[0] + 1, -1
            self._in_flight.pop(peer, None)
            self._send_next(now, peer)

    def _message(self, record: Record | None) -> Replicate:
        term = self.disk.term
        if record is None:
            prev, prev_term = (0, 0) if self.quirks.stale_tail else (self.commit, self.disk.term_at(self.commit))
            return Replicate(self.me, self.commit, term, 0, 0, prev, prev_term or 0, "")
        before = self.disk.term_at(record.index - 1)
        return Replicate(
            self.me, self.commit, term, record.index, record.term, record.index - 1, before or 0, record.sql
        )

    def _send(self, peer: int, message: Replicate) -> None:
        self.actions.append(Send(peer, message))

    def _send_next(self, now: float, peer: int) -> None:
        """Send the next record, if there is one and none is in flight."""
        if peer in self._in_flight or peer in self._pause or self._next[peer] > self.disk.last()[0]:
            return
        record = self.disk.record(self._next[peer])
        if record is None or self.disk.term_at(record.index - 1) is None:
            self._note("E", f"The log record of index {self._next[peer]}, which server {peer} needs, cannot be loaded")
            self._pause[peer] = now + LOST_RECORD_RETRY_S
            return
        self._in_flight[peer] = self._message(record)
        self._send(peer, self._in_flight[peer])

    def _send_pending_records(self) -> None:
        for peer in self.peers:
            record = self.disk.record(self._next[peer])
            if record is not None:
                self._send(peer, self._message(record))

    def replicate_answered(self, now: float, send: Send, answer: Response) -> None:
        peer, message = send.peer, send.message
        if answer.term > self.disk.term:
            self._adopt(now, answer.term)
        if self.state is not State.LEADER or message.term != self.disk.term or peer not in self._next:
            return
        self._answered[peer] = now
        if message.heartbeat:
            self._pause.pop(peer, None)
            self._send_next(now, peer)
            return
        if answer.ok:
            self._match[peer] = max(self._match[peer], message.index)
            self._advance()
        if self._in_flight.get(peer) is not message:
            return
        del self._in_flight[peer]
        if answer.ok:
            self._next[peer] = message.index + 1
        elif message.index > 1 and answer.error.endswith(LACKS_PREVIOUS):
            self._next[peer] = message.index - 1
        else:
            self._note("E", f"Server {peer} refuses record {message.index}: {answer.error}")
            self._pause[peer] = now + LOST_RECORD_RETRY_S
        self._send_next(now, peer)

    def replicate_failed(self, now: float, send: Send, error: str) -> None:
        if self._in_flight.get(send.peer) is send.message:
            del self._in_flight[send.peer]
            self._pause[send.peer] = now + RETRY_S
            self._note("D", f"Record {send.message.index} did not reach server {send.peer}: {error}")

    def _advance(self) -> None:
        """Commit the records that a quorum has. Records of older terms are committed only with one of this term."""
        held = [self.disk.last()[0], *(self._match[peer] for peer in self.peers)]
        index = sorted(held, reverse=True)[self.quorum - 1]
        if index > self.commit and self._may_commit(index):
            self.commit = index

    def _may_commit(self, index: int) -> bool:
        return self.disk.term_at(index) == self.disk.term

    # The follower's side of replication

    def replicate(self, now: float, message: Replicate) -> Response:
        before = self.disk.term
        if message.term < before:
            return Response(False, before, f"Leader term ({message.term}) is outdated ({before})")
        if self.state is State.SOLO and not self.quirks.solo_writes:
            return Response(False, before, "This server is solo")
        if message.term > before:
            self._adopt(now, message.term)
        # A solo server, or a leader of the same term with a duplicate ID, keeps its state but accepts the request.
        if self.state not in {State.SOLO, State.LEADER}:
            self._follow(now, message.leader)
        self.heard = True
        if message.heartbeat:
            self._raise_commit(min(message.commit, self._matched(message)))
            return Response(True, self.disk.term)
        if not self._fits(message):
            return Response(False, self.disk.term, LACKS_PREVIOUS)
        record = Record(message.index, message.record_term, message.sql)
        present = self.disk.term_at(message.index)
        if present != message.record_term:
            if message.index <= self.commit and not self.quirks.stale_tail:
                return Response(False, self.disk.term, f"Record {message.index} is committed here with another term")
            if present is not None:
                self.disk.cut(message.index)
            self.disk.append(record)
        self._raise_commit(min(message.commit, message.index))
        return Response(True, self.disk.term)

    def _fits(self, message: Replicate) -> bool:
        return self.disk.term_at(message.prev_index) == message.prev_term

    def _matched(self, heartbeat: Replicate) -> int:
        """Return the index up to which this log is known to match the leader's."""
        if self.quirks.stale_tail:
            return self.disk.last()[0]
        return heartbeat.prev_index if self.disk.term_at(heartbeat.prev_index) == heartbeat.prev_term else 0

    def _raise_commit(self, commit: int) -> None:
        self.commit = max(self.commit, commit)

    def _note(self, severity: str, text: str) -> None:
        self.actions.append(Note(severity, text))
