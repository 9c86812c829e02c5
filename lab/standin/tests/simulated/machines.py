"""The Raft simulation with each server's host: its power, its health agent and oned's start guard.

The guard, the agent and the fence use the collection's own decision code. Relative to the Raft timers, an agent's data
is as old as in a real zone.
"""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from functools import partial

from ansible_collections.nebula.ha.plugins.module_utils._api.model import LogFacts, RaftStatus, ServerState
from ansible_collections.nebula.ha.plugins.module_utils._fencing.raft_peers import (
    Fence,
    PeerState,
    Snapshot,
    responsive_since,
)
from ansible_collections.nebula.ha.plugins.module_utils._raft.leadership import NEVER, Limits, Observation
from ansible_collections.nebula.ha.plugins.module_utils._raft.log_tail import Decision, Peer, Step, decide, outlived

from lab.standin.oned.raft import RECORDED, NotLeader, Raft, Send, VoteRequest
from lab.standin.tests.simulated.network import BROADCAST, CALL_TIMEOUT, ELECTION, MemoryDisk, Network, Violation

# How often an agent polls its peers and reads its log, and systemd's delay before it restarts oned.
POLL_S, LOG_READ_S, RESTART = 0.04, 0.12, 0.3
# The leader's lease, as the role computes it: within this time, the peers cannot have elected another leader.
OUTLIVED = ELECTION - BROADCAST - CALL_TIMEOUT
SILENCE = Limits(outlived=OUTLIVED).silence

Judge = Callable[[LogFacts, list[Peer], float], Decision]


def facts(disk: MemoryDisk) -> LogFacts:
    """Summarize a Raft log as the health agent does."""
    newest, _ = disk.last()
    terms: list[tuple[int, int]] = []
    for index in range(newest + 1):
        term = disk.term_at(index)
        if term is not None and (not terms or terms[-1][1] != term):
            terms.append((index, term))
    return LogFacts(0, newest, disk.applied, terms=tuple(terms))


class Machines(Network):
    """Simulated servers with the real oned's bug: a heartbeat makes them apply stale, uncommitted records."""

    def __init__(
        self,
        seed: int,
        judge: Judge | None = decide,
        outlived: float = OUTLIVED,
        rough: bool = False,
        fenced: bool = True,
    ) -> None:
        self._judge, self._outlived, self._rough, self._fenced = judge, outlived, rough, fenced
        # Powered-off hosts; running start guards with their start times; paused oneds with their resume times.
        self._off: set[int] = set()
        self._guards: dict[int, float] = {}
        self._paused: dict[int, float] = {}
        # The paused servers whose whole host is frozen, including the agent.
        self._frozen: set[int] = set()
        self._logs: dict[int, LogFacts] = {}
        self._rafts: dict[int, RaftStatus] = {}
        # Per host: the peers that it has fenced, and the peer processes that it reports as having to stop.
        self._fences: dict[int, dict[str, Fence]] = {}
        self._overtaken: dict[int, tuple[str, ...]] = {}
        # The server and index of each wrongly applied record, and the applied term by server and index.
        self.skipped: list[tuple[int, int]] = []
        self._applied: dict[tuple[int, int], int | None] = {}
        super().__init__(seed, partial(Raft, quirks=RECORDED))
        if not rough:
            self.loss = self.late = 0.0
        self._heard: list[dict[int, tuple[float, Peer]]] = [{} for _ in self.members]
        self._since: list[dict[int, float]] = [{} for _ in self.members]
        self._starts: list[dict[int, str]] = [{} for _ in self.members]
        self._quorum_at = [0.0 for _ in self.members]
        for me in self.members:
            self._read(me)
            self.at(self.random.uniform(0, POLL_S), partial(self._agent, me))

    # The simulated health agents

    def _read(self, me: int) -> None:
        self._logs[me] = facts(self.disks[me])
        self.at(LOG_READ_S * self.random.uniform(0.8, 1.2), partial(self._read, me))

    def _peer_status(self, me: int) -> Peer:
        server = self.servers[me]
        if server is None or me in self._paused:
            return Peer(f"one{me}", True, None, self._logs[me])
        told = server.status()
        state, end = ServerState(told["STATE"]), (told["LOG_INDEX"], told["LOG_TERM"])
        self._rafts[me] = RaftStatus(me, state, told["TERM"], -1, told["COMMIT"], *end, -1)
        return Peer(f"one{me}", True, self._rafts[me], self._logs[me])

    def _agent(self, me: int) -> None:
        """Poll the peers. Stop an oned that leads without a quorum and has records that the peers may lack."""
        self.at(POLL_S * self.random.uniform(0.8, 1.2), partial(self._agent, me))
        if me in self._off | self._frozen:
            return
        for peer in self.members:
            if peer == me or peer in self._off | self._frozen or not self._reaches(me, peer):
                continue
            heard, _ = self._heard[me].get(peer, (float("-inf"), None))
            since = self._since[me].get(peer, self.now)
            self._since[me][peer] = responsive_since(since, heard, self.now, SILENCE)
            self._heard[me][peer] = self.now, self._peer_status(peer)
            self._starts[me][peer] = f"{peer} {self.lives[peer]}"
        self._peer_status(me)
        if self._fenced:
            self._fence(me)
        server = self.servers[me]
        if server is None:
            return
        term = self.disks[me].term
        moments = [
            moment
            for moment, peer in self._heard[me].values()
            if peer.raft is not None and (peer.raft.state, peer.raft.term) == (ServerState.FOLLOWER, term)
        ]
        if 1 + len(moments) >= server.quorum:
            self._quorum_at[me] = max(
                self._quorum_at[me], sorted([*moments, self.now], reverse=True)[server.quorum - 1]
            )
        own = Observation("", "", self._rafts.get(me), self.now)
        told = any(
            f"{me} {self.lives[me]}" in self._overtaken.get(peer, ())
            for peer, (moment, _) in self._heard[me].items()
            if moment == self.now
        )
        if told or outlived(own, self._logs[me], self._quorum_at[me], self.now, self._outlived):
            self.counts["ended by its agent"] += 1
            self._end(me)
            self.at(RESTART, partial(self._restart, me))

    def _fence(self, me: int) -> None:
        """Block all traffic to and from an unresponsive leader."""

        def summarize(peer: int) -> PeerState:
            if peer not in self._heard[me]:
                return PeerState(str(peer), None, NEVER, "", NEVER, NEVER)
            moment, status = self._heard[me][peer]
            start, since = self._starts[me][peer], self._since[me][peer]
            overtaken = self._overtaken.get(peer, ()) if moment == self.now else ()
            return PeerState(str(peer), status.raft, moment, start, moment, since, overtaken=overtaken)

        peer_states = [summarize(peer) for peer in self.members if peer != me]
        snapshot = Snapshot(self._rafts.get(me), self.now, peer_states, len(self.members) // 2 + 1, self.now, SILENCE)
        before = self._fences.get(me, {})
        self._fences[me] = snapshot.fences(before)
        self._overtaken[me] = snapshot.overtaken(self._fences[me])
        self.counts["fenced"] += len(set(self._fences[me]) - set(before))

    def _end(self, me: int) -> None:
        self.servers[me] = None
        self.lives[me] += 1
        self._awake(me)
        self._guards.pop(me, None)

    # Starting oned, and its start guard

    def start(self, me: int) -> None:
        self._awake(me)
        self._rafts.pop(me, None)
        super().start(me)
        if self.now:
            self._quorum_at[me] = self.now

    def _restart(self, me: int) -> None:
        self._off.discard(me)
        if self.servers[me] is None and me not in self._guards:
            self._guards[me] = self.now
            self._guard(me, self.now)

    def _guard(self, me: int, since: float) -> None:
        if self._guards.get(me) != since:
            return
        own = facts(self.disks[me])
        step = Step.START
        if self._judge is not None:
            heard = {
                peer: status
                for peer, (moment, status) in self._heard[me].items()
                if moment > max(since, self.now - 3 * POLL_S)
            }
            peers = [heard.get(peer, Peer(f"one{peer}")) for peer in self.members if peer != me]
            decision = self._judge(own, peers, self.now - since)
            step = decision.step
            if step is Step.REMOVE:
                self._remove(me, decision.last)
        if step is Step.START:
            self.counts["started with a tail"] += own.newest > own.applied
            del self._guards[me]
            self.start(me)
        else:
            self.at(POLL_S, partial(self._guard, me, since))

    def _remove(self, me: int, last: int) -> None:
        """Truncate a server's log, and check that it loses no record that the server helped to commit."""
        self.counts["removed"] += 1
        disk = self.disks[me]
        for index in range(last + 1, disk.last()[0] + 1):
            if index in self.checks.committed and self.checks.committed[index][0] == disk.term_at(index):
                raise Violation("commit forgotten", f"server {me} removes record {index}, which is committed")
        disk.cut(last + 1)

    # Tracking of applied Raft records

    def _apply(self, me: int, server: Raft) -> None:
        disk = self.disks[me]
        first = disk.applied + 1
        while True:
            try:
                super()._apply(me, server)
                break
            except Violation:
                if not self._rough:
                    raise
                disk.applied += 1
                self.skipped.append((me, disk.applied))
        for index in range(first, disk.applied + 1):
            self._applied[me, index] = disk.term_at(index)

    def unapplied(self, me: int) -> list[int]:
        """Return the indexes below the highest applied one that the log's `applied` column shows as not applied.

        A record that replaces another gets a new row, which is not marked as applied.
        """
        disk = self.disks[me]
        return [index for index in range(1, disk.applied) if self._applied.get((me, index)) != disk.term_at(index)]

    # Fault injection

    def _fault(self) -> None:
        if not self._faults:
            return
        choice = self.random.random()
        if choice < 0.15:
            self.counts["outages"] += 1
            self.groups = {}
            for me in self.members:
                self._end(me)
                self._off.add(me)
                # After a power cut, one host in five takes four times as long to boot.
                self.at(
                    self.random.uniform(0.05, 0.6) * self.random.choice((1, 1, 1, 1, 4)), partial(self._restart, me)
                )
        elif choice < 0.3:
            self._pause()
        else:
            before = {me for me in self.members if self.servers[me] is None}
            super()._fault()
            fell = {me for me in self.members if self.servers[me] is None} - before
            # A crash takes down either the whole host or only oned.
            self._off |= {me for me in fell if self.random.random() < 0.5}
            return
        self.at(self.random.uniform(0.1, 1.0), self._fault)

    def _pause(self) -> None:
        """Pause an oned, which receives its messages late. In half of the cases, freeze its whole host."""
        self.sleep(self.random.choice(self.members), self.random.uniform(0.05, 1.5), self.random.random() < 0.5)

    def sleep(self, me: int, seconds: float, machine: bool) -> None:
        if self.servers[me] is not None and me not in self._paused:
            self.counts["pauses"] += 1
            if machine:
                self._frozen.add(me)
            self._paused[me] = self.now + seconds
            self.at(seconds, partial(self._awake, me))

    def _awake(self, me: int) -> None:
        self._paused.pop(me, None)
        self._frozen.discard(me)

    def _step(self, me: int, event: Callable[[], object]) -> object:
        if me not in self._paused:
            return super()._step(me, event)
        self.at(self._paused[me] - self.now, partial(self._later, me, self.lives[me], event))
        return None

    def _later(self, me: int, life: int, event: Callable[[], object]) -> None:
        if life == self.lives[me]:
            # The server may have lost leadership before a client's write runs.
            with suppress(NotLeader):
                self._step(me, event)

    def _arrive(self, me: int, life: int, action: VoteRequest | Send, over: list[bool]) -> None:
        if str(action.peer) in self._fences.get(me, ()) or str(me) in self._fences.get(action.peer, ()):
            return
        if action.peer in self._paused:
            self.at(self._paused[action.peer] - self.now, partial(self._arrive, me, life, action, over))
        else:
            super()._arrive(me, life, action, over)


class FrozenLeaders(Machines):
    """A simulation with one fault: each leader's host in turn is frozen for longer than an election takes."""

    def _fault(self) -> None:
        leader = self.leader()
        if leader is not None:
            self.sleep(leader, self.random.uniform(1.0, 1.5), machine=True)
        self.at(3.0, self._fault)


class FrozenBesideADeadHost(Machines):
    """A follower's host loses power, and then the leader's is frozen until the follower has returned."""

    def _fault(self) -> None:
        leader = self.leader()
        if leader is not None:
            dead = self.random.choice([me for me in self.members if me != leader])
            self._end(dead)
            self._off.add(dead)
            self._heard[dead].clear()
            self.at(self.random.uniform(0.0, 0.3), partial(self.sleep, leader, self.random.uniform(0.8, 3.0), True))
            self.at(1.0, partial(self._restart, dead))
        self.at(5.0, self._fault)
