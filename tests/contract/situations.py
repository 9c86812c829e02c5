"""The recorded situations, ordered to need few fresh starts: solo, one, two and three servers, faults, recovery."""

from __future__ import annotations

import re
import threading
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass, field

from .compare import Zone, compare
from .driver import Machine, Timers, each
from .listener import compare_call, listening
from .node import NAME, UNREACHABLE, Node
from .recording import Answer, Recording, Typed, call

SOLO, CANDIDATE, FOLLOWER, LEADER = 0, 1, 2, 3
SESSION = "oneadmin:throwaway-oneadmin"
ANSWER_TIMEOUT = 10.0
# Seconds after which a call counts as hung rather than slow. The recorded client gave up after 8 s and 10 s.
HANGS = 4.0
UNKNOWN_METHOD = -506
# A real leader takes 9 s to get a node's first response, and retries an unreachable node several times.
NODE_TIMEOUT = 150.0
IN_ERROR = "<STATE>3</STATE>"


class SituationError(Exception):
    """The zone did not reach the state that the next recordings need."""


@dataclass
class Raft:
    """A server's Raft status."""

    server_id: int
    state: int
    term: int
    voted_for: int
    commit: int
    index: int
    log_term: int


@dataclass
class Runner:
    """Replay and compare calls. Differences are collected instead of raised, so that one run shows them all."""

    servers: Sequence[Machine]
    recordings: Mapping[str, Recording]
    timers: Timers
    log: Callable[[str], None]
    gateway: str = ""
    node: Node | None = None
    differences: dict[str, list[str]] = field(default_factory=dict)
    sent: dict[str, list[str]] = field(default_factory=dict)

    def number(self, server: int) -> Machine:
        return self.servers[server - 1]

    def zone(self, bound: Mapping[str, str], exact: bool) -> Zone:
        return Zone(tuple(machine.address for machine in self.servers), bound, exact)

    def arguments(self, recording: Recording, bound: Mapping[str, str]) -> tuple[Typed, ...]:
        """Translate the recorded arguments to this zone's addresses and numbers."""

        def live(kind: str, value: str) -> Typed:
            if kind != "string":
                return kind, bound.get(value, value)
            return kind, re.sub(r"10\.98\.0\.([123])(?!\d)", lambda m: self.number(int(m[1])).address, value)

        return tuple(live(kind, value) for kind, value in recording.arguments)

    def check(
        self,
        name: str,
        at: int | None = None,
        *,
        bound: Mapping[str, str] | None = None,
        arguments: tuple[Typed, ...] | None = None,
        timeout: float | None = None,
        exact: bool = False,
    ) -> Answer:
        """Replay a recorded call on the recorded server, or on `at`, and compare the response."""
        recording = self.recordings[name]
        if name in self.differences:
            raise SituationError(f"{name} is compared twice")
        server = at or recording.server
        if not server or recording.answer is None:
            raise SituationError(f"{name}: specify the server to call")
        ids = bound or {}
        sent = self.arguments(recording, ids) if arguments is None else arguments
        wait = timeout or (HANGS if recording.answer.failed == "hung" else ANSWER_TIMEOUT)
        answer = call(self.number(server).url, recording.method, recording.session, sent, wait)
        self.record_differences(name, answer, ids, exact)
        return answer

    def record_differences(
        self, name: str, answer: Answer, bound: Mapping[str, str] | None = None, exact: bool = False
    ) -> None:
        recording = self.recordings[name]
        if recording.answer is None:
            raise SituationError(f"{name} has no recorded response")
        found = compare(recording.method, recording.answer, answer, self.zone(bound or {}, exact))
        self.differences[name] = found
        self.log(f"  {'differs' if found else 'equal  '}  {name}")
        for difference in found:
            self.log(f"             {difference}")

    def call_unchecked(self, server: int, method: str, *arguments: Typed, timeout: float = ANSWER_TIMEOUT) -> Answer:
        """Make a setup call, whose response is not compared."""
        return call(self.number(server).url, f"one.{method}", SESSION, arguments, timeout)

    def call_or_fail(self, server: int, method: str, *arguments: Typed) -> str:
        answer = self.call_unchecked(server, method, *arguments)
        if not answer.success:
            raise SituationError(f"{method} on ob{server}: {answer}")
        return answer.payload

    def raft(self, server: int) -> Raft | None:
        answer = self.call_unchecked(server, "zone.raftstatus", timeout=3)
        if not answer.success:
            return None
        found = dict(re.findall(r"<(\w+)>(-?\d+)</", answer.payload))
        names = ("SERVER_ID", "STATE", "TERM", "VOTEDFOR", "COMMIT", "LOG_INDEX", "LOG_TERM")
        return Raft(*(int(found[name]) for name in names))

    def wait_until(self, what: str, true: Callable[[], bool], timeout: float) -> None:
        end = time.monotonic() + timeout
        while not true():
            if time.monotonic() > end:
                states = {f"ob{machine.number}": self.raft(machine.number) for machine in self.servers}
                raise SituationError(f"{what}: timed out after {timeout:.0f} s; the servers report {states}")
            time.sleep(0.1)

    def in_state(self, server: int, state: int) -> bool:
        raft = self.raft(server)
        return raft is not None and raft.state == state

    def await_state(self, server: int, state: int) -> None:
        names = {SOLO: "solo", CANDIDATE: "candidate", FOLLOWER: "follower", LEADER: "leader"}
        self.wait_until(f"ob{server} is {names[state]}", lambda: self.in_state(server, state), self.timers.leader())

    def leader(self, servers: Sequence[int]) -> int | None:
        """Return the only leader among these servers, provided that all others follow it in the same term."""
        rafts = {server: self.raft(server) for server in servers}
        known = {server: raft for server, raft in rafts.items() if raft is not None}
        if len(known) < len(servers):
            return None
        term = max(raft.term for raft in known.values())
        leaders = [server for server, raft in known.items() if raft.state == LEADER and raft.term == term]
        settled = all(raft.term == term and raft.state in {FOLLOWER, LEADER} for raft in known.values())
        return leaders[0] if len(leaders) == 1 and settled else None

    def await_leader(self, servers: Sequence[int]) -> int:
        self.wait_until(f"one of {servers} leads", lambda: self.leader(servers) is not None, self.timers.leader())
        found = self.leader(servers)
        if found is None:
            return self.await_leader(servers)
        return found

    def wait_until_in_sync(self, servers: Sequence[int]) -> None:
        """Wait until all servers have committed the same last record. A write makes a lagging follower catch up."""

        def same() -> bool:
            found = [self.raft(server) for server in servers]
            known = [raft for raft in found if raft is not None]
            numbers = {number for raft in known for number in (raft.commit, raft.index)}
            return len(known) == len(found) and len(numbers) == 1

        leader = self.await_leader(servers)
        if not same():
            self.write(leader)
        self.wait_until(f"{servers} have the same log", same, self.timers.leader())

    def write(self, server: int) -> None:
        """Create and delete a document, which advances the log and leaves nothing behind."""
        made = self.call_or_fail(server, "document.allocate", ("string", 'NAME = "harmless"'), ("int", "4200"))
        self.call_or_fail(server, "document.delete", ("int", made), ("boolean", "0"))

    def make_leader(self, wanted: int, servers: Sequence[int]) -> None:
        """Make `wanted` the leader, by stopping servers whose shorter timeouts would win the election."""
        for _ in range(6):
            leader = self.await_leader(servers)
            if leader == wanted:
                return
            if wanted == min(servers):  # the lowest server ID has the shortest election timeout
                self.elect(servers)
                continue
            self.number(leader).stop()
            self.await_leader([server for server in servers if server != leader])
            self.number(leader).start()
        raise SituationError(f"ob{wanted} never led")

    def elect(self, servers: Sequence[int]) -> None:
        """Force an election without stopping a server: a vote request with a higher term deposes the leader."""
        leader = self.await_leader(servers)
        before = self.raft(leader)
        if before is None:
            raise SituationError(f"ob{leader} does not report its term")
        follower = next(server for server in servers if server != leader)
        request = (("int", str(before.term + 1)), ("int", str(before.server_id)), ("i8", "1"), ("int", "1"))
        self.call_unchecked(follower, "zone.voterequest", *request)

        def newer() -> bool:
            found = self.leader(servers)
            raft = self.raft(found) if found else None
            return raft is not None and raft.term > before.term

        self.wait_until("a new term has a leader", newer, self.timers.leader())

    def settled(self, servers: Sequence[int]) -> None:
        """Wait until every server has committed its whole log."""

        def all_committed() -> bool:
            found = [self.raft(server) for server in servers]
            return all(raft is not None and raft.commit == raft.index for raft in found)

        self.wait_until(f"{servers} have committed their logs", all_committed, self.timers.leader())

    def new_term(self, leader: int, servers: Sequence[int]) -> None:
        """Make `leader` win a new election without a later write, so that its log ends in an older term."""
        self.wait_until_in_sync(servers)
        if leader == 1:
            self.elect(servers)
        else:
            self.make_leader(1, servers)
        self.make_leader(leader, servers)
        self.settled(servers)


def solo(runner: Runner) -> None:
    """The first start: one server, with only its database configured."""
    first = runner.number(1)
    each(runner.servers, "fresh")
    first.configure(-1)
    first.start()
    runner.await_state(1, SOLO)
    for name in ("zone.info", "zone.raftstatus"):
        runner.check(f"solo.{name}", exact=True)
    for name in ("zonepool.info", "system.version", "system.config", "user.info", "userpool.info", "grouppool.info"):
        runner.check(f"solo.{name}")
    for name in ("datastorepool.info", "hostpool.info", "clusterpool.info"):
        runner.check(f"solo.{name}")
    for name in ("bad-auth", "unknown-user", "unknown-method", "wrong-arity", "zone-not-found", "host-not-found"):
        runner.check(f"err.{name}")
    runner.check("solo.zone.resetserver.unknown")
    runner.check("solo.zone.addserver.first")
    runner.check("solo1.zone.info", exact=True)
    runner.check("solo1.zone.raftstatus", exact=True)
    for name in ("bare-SERVER-xml", "wrong-zone", "duplicate-name"):
        runner.check(f"err.zone.addserver.{name}")
    runner.check("err.zone.delserver.unknown")
    runner.check("solo.zone.delserver.1")
    runner.check("solo.zone.resetserver.0")
    # Delete the datastores, or a new leader would monitor them and write the results in a term that must have no write.
    # The test double neither monitors datastores nor implements their deletion.
    for datastore in ("2", "1", "0"):
        gone = runner.call_unchecked(1, "datastore.delete", ("int", datastore))
        if not gone.success and (gone.fault is None or gone.fault[0] != UNKNOWN_METHOD):
            raise SituationError(f"datastore {datastore} cannot be deleted: {gone}")


def one(runner: Runner) -> None:
    """A single server that leads its zone."""
    first = runner.number(1)
    first.stop()
    first.configure(0)
    first.start()
    runner.await_state(1, LEADER)
    runner.check("ha1.zone.info", exact=True)
    runner.check("ha1.zone.raftstatus.leader")


def two(runner: Runner) -> None:
    """A second server is added but not started, so there is no quorum. It then joins from a dump."""
    runner.check("ha2.zone.addserver")
    runner.check("ha2.zone.info.second-not-started")
    runner.check("ha2.write-no-quorum.group.allocate")
    runner.check("ha2.read-no-quorum.hostpool")
    join(runner, 2, 1, runner.number(1).dump())
    runner.await_leader([1, 2])
    runner.make_leader(1, [1, 2])
    runner.wait_until_in_sync([1, 2])


def join(runner: Runner, server: int, server_id: int, dump: bytes) -> None:
    """Load a dump and the first server's credentials on a server, set its ID, and start it."""
    machine = runner.number(server)
    machine.stop()
    machine.restore(dump)
    machine.take_keys(runner.number(1).keys())
    machine.configure(server_id)
    machine.start()


def three(runner: Runner) -> None:
    """The third server joins from a dump taken before it was added, so it stays one record behind."""
    runner.write(1)
    runner.wait_until_in_sync([1, 2])
    dump = runner.number(1).dump()
    endpoint = runner.number(3).url
    runner.call_or_fail(1, "zone.addserver", ("int", "0"), ("string", f'SERVER=[NAME="ob3",ENDPOINT="{endpoint}"]'))
    runner.check("ha3.zone.info.third-not-started")
    join(runner, 3, 2, dump)
    runner.await_leader([1, 2, 3])
    runner.check("ha3.zone.info.from-leader-ob1")
    runner.check("ha3.zone.info.from-follower-ob2")
    runner.check("ha3.zone.info.from-follower-ob3")
    runner.make_leader(1, [1, 2, 3])
    runner.write(1)
    runner.settled([1, 2, 3])
    runner.check("ha3.zone.raftstatus.leader-ob1")
    runner.check("ha3.zone.raftstatus.follower-ob2")
    runner.check("ha3.zone.raftstatus.follower-ob3")
    runner.check("ha3.zonepool.info")
    runner.check("ha3.user.info")
    runner.check("ha3.system.config")
    runner.check("ha3.system.config.follower")
    runner.check("follower.system.version")
    runner.check("ha3.follower.resetserver")


def new_id(runner: Runner, name: str, at: int | None = None, **more: Mapping[str, str]) -> dict[str, str]:
    """Replay an allocate call, and return a mapping from the recorded ID to this zone's."""
    recording = runner.recordings[name]
    wanted = recording.answer.payload if recording.answer else ""
    server = at or recording.server or 1
    bound = dict(more.get("bound", {}))
    answer = call(
        runner.number(server).url, recording.method, recording.session, runner.arguments(recording, bound), 15
    )
    got = answer.payload if answer.success else wanted
    runner.record_differences(name, answer, {wanted: got})
    return {wanted: got}


def calls(runner: Runner) -> None:
    """Users, groups and documents on a healthy zone. Calls recorded at the virtual IP go to the leader."""
    runner.wait_until_in_sync([1, 2, 3])
    new_id(runner, "ha3.follower-write.group.allocate", 2)
    group = new_id(runner, "ha3.group.allocate", 1)
    runner.check("err.group.allocate.duplicate", 1, bound=group)
    runner.check("err.group.allocate.empty", 1)
    runner.check("ha3.group.info", 1, bound=group)
    runner.check("ha3.group.update", 1, bound=group)
    runner.check("ha3.group.delete", 1, bound=group)
    runner.check("err.group.delete.again", 1, bound=group)

    token = token_password(runner)
    runner.check("ha3.user.update.merge", 1)
    runner.check("ha3.user.info.after-update", 1)
    runner.check("ha3-accepted.user.update.syntax", 1)
    runner.call_or_fail(1, "user.update", ("int", "0"), ("string", f'TOKEN_PASSWORD="{token}"'), ("int", "0"))
    user = new_id(runner, "ha3.user.allocate", 1)
    runner.check("err.user.allocate.duplicate", 1, bound=user)
    runner.check("ha3.user.update.replace", 1, bound=user)
    runner.check("ha3.user.info.probeuser", 1, bound=user)
    runner.check("ha3.user.delete", 1, bound=user)
    runner.check("err.user.update.not-found", 1)

    passwords(runner)
    runner.check("ha3.cluster.update.nothing")
    runner.check("err.cluster.update.not-found")

    document = new_id(runner, "ha3.document.allocate", 1)
    runner.check("ha3.document.info", 1, bound=document)
    runner.check("ha3.document.update", 1, bound=document)
    runner.check("ha3.document.info.updated", 1, bound=document)
    runner.check("ha3.document.rename", 1, bound=document)
    runner.check("ha3.document.lock", 1, bound=document)
    runner.check("ha3.document.unlock", 1, bound=document)
    runner.check("ha3.documentpool.info", 1, bound=document)
    made = [
        new_id(runner, "ha3-accepted.document.allocate.no-name", 1),
        new_id(runner, "ha3-accepted.document.allocate.same-name", 1),
        new_id(runner, "ha3-accepted.document.allocate.syntax", 1),
        new_id(runner, "ha3.follower-write.document.allocate", 2),
    ]
    runner.check("ha3.document.delete", 1, bound=document)
    runner.check("err.document.info.deleted", 1, bound=document)
    runner.check("err.document.delete.again", 1, bound=document)
    runner.check("err.document.info.not-found", 1)
    for ids in made:
        for number in ids.values():
            runner.call_or_fail(1, "document.delete", ("int", number), ("boolean", "0"))
    runner.wait_until_in_sync([1, 2, 3])
    runner.check("ha3.zone.raftstatus.after-writes", 1)


def passwords(runner: Runner) -> None:
    """A user's login token and passwords: a new password invalidates the token and the old password."""
    user = new_id(runner, "ha3-passwd.user.allocate")
    runner.check("ha3-passwd.old.before")
    for name in ("user.passwd.space", "user.passwd.empty", "user.passwd.not-found", "user.login.other-group"):
        runner.check(f"err.{name}", bound=user)
    runner.check("err.user.login.unknown")
    for name in ("user.login", "token", "user.passwd", "old.leader", "token.after", "new.leader", "user.delete"):
        runner.check(f"ha3-passwd.{name}", bound=user)


def token_password(runner: Runner) -> str:
    found = re.search(
        r"<TOKEN_PASSWORD><!\[CDATA\[(.*?)\]\]>", runner.call_or_fail(1, "user.info", ("int", "0"), ("boolean", "0"))
    )
    if found is None:
        raise SituationError("oneadmin has no TOKEN_PASSWORD")
    return found[1]


def down(runner: Runner) -> None:
    """One server down, then two, then a restart of the remaining one."""
    runner.new_term(1, [1, 2, 3])
    runner.number(3).stop()
    runner.check("ha3-down1.zone.info")
    runner.check("ha3-down1.zone.raftstatus.leader")
    runner.check("ha3-down1.zone.raftstatus.follower")
    runner.check("ha3-down1.zone.raftstatus.down")
    new_id(runner, "ha3-down1.write")
    runner.wait_until_in_sync([1, 2])
    runner.number(2).stop()
    runner.check("ha3-down2.zone.raftstatus.leader-alone")
    runner.check("ha3-down2.write")
    runner.number(1).stop()
    runner.number(1).start()
    runner.await_state(1, CANDIDATE)
    runner.check("ha3-noleader.zone.raftstatus")
    runner.check("ha3-noleader.zone.info")
    runner.check("ha3-noleader.user.info")
    runner.check("ha3-noleader.system.version")
    runner.check("ha3-noleader.write")
    runner.number(2).start()
    runner.number(3).start()
    runner.await_leader([1, 2, 3])
    runner.make_leader(1, [1, 2, 3])
    runner.wait_until_in_sync([1, 2, 3])


def wrong_id(runner: Runner) -> None:
    """A server with the wrong ID either looks healthy, or runs solo and diverges."""
    third = runner.number(3)
    for server_id in (7, 1):
        follow_as(runner, server_id)
        runner.check(f"mismatch-server-id.{server_id}.raftstatus")
        new_id(runner, f"mismatch-server-id.{server_id}.write")
        runner.wait_until_in_sync([1, 2, 3])
    third.stop()
    runner.check("mismatch-server-id.-1.write")
    third.configure(-1)
    third.start()
    runner.await_state(3, SOLO)
    runner.check("mismatch-server-id.-1.raftstatus")
    new_id(runner, "mismatch-server-id.-1.write-on-solo")
    new_id(runner, "mismatch-server-id.-1.write-on-leader")
    rebuild(runner, 3, 2, 1)


def follow_as(runner: Runner, server_id: int) -> None:
    """Make the third server follow the first under another ID. Retry if an election gives two leaders in one term."""
    third = runner.number(3)
    runner.wait_until_in_sync([1, 2, 3])
    for attempt in range(3):
        third.stop()
        if server_id == 7:
            runner.new_term(1, [1, 2])
        else:
            runner.make_leader(1, [1, 2])
        third.configure(server_id)
        third.start()
        try:
            runner.wait_until(
                f"ob3 follows as {server_id}",
                lambda: committed(runner, 3) and follows(runner, 3, 1),
                runner.timers.leader(),
            )
            return
        except SituationError:
            if attempt == 2:
                raise


def follows(runner: Runner, server: int, leader: int) -> bool:
    mine, its = runner.raft(server), runner.raft(leader)
    if mine is None or its is None:
        return False
    return (mine.state, its.state) == (FOLLOWER, LEADER) and mine.term == its.term


def committed(runner: Runner, server: int) -> bool:
    raft = runner.raft(server)
    return raft is not None and raft.commit == raft.index


def rebuild(runner: Runner, server: int, server_id: int, leader: int) -> None:
    """Rebuild a server from the leader's database."""
    join(runner, server, server_id, runner.number(leader).dump())
    runner.await_leader([1, 2, 3])
    runner.wait_until_in_sync([1, 2, 3])


def wrong_credentials(runner: Runner) -> None:
    """A follower with a different one_auth: the zone works, but that server's local clients do not."""
    third = runner.number(3)
    third.stop()
    third.credentials("another-password")
    third.start()
    runner.await_leader([1, 2, 3])
    runner.check("mismatch-one_auth.raftstatus-bad-pw")
    runner.wait_until_in_sync([1, 2, 3])
    runner.check("mismatch-one_auth.raftstatus-good-pw")
    new_id(runner, "mismatch-one_auth.write-leader")
    new_id(runner, "mismatch-one_auth.write-follower")
    third.stop()
    third.credentials(SESSION.partition(":")[2])
    third.start()
    runner.await_leader([1, 2, 3])
    runner.make_leader(1, [1, 2, 3])


@contextmanager
def partitioned(runner: Runner, server: int) -> Iterator[None]:
    """Partition a server from its peers, while the test can still reach it."""
    peers = [machine.address for machine in runner.servers if machine.number != server]
    runner.number(server).cut(*peers)
    try:
        yield
    finally:
        runner.number(server).heal(*peers)


def cut_leader(runner: Runner) -> None:
    """The leader is partitioned with pending writes, another server takes over, and the old leader rejoins."""
    before = {"247": runner.call_or_fail(1, "document.allocate", ("string", 'NAME = "before-cut"'), ("int", "4200"))}
    runner.wait_until_in_sync([1, 2, 3])
    runner.check("ha3-cut.raftstatus.before.leader", 1)
    pending: dict[str, Answer] = {}

    def hang(name: str) -> None:
        recording = runner.recordings[name]
        pending[name] = call(runner.number(1).url, recording.method, SESSION, runner.arguments(recording, {}), 90)

    names = [f"ha3-cut.pending-write.{number}" for number in range(3)]
    threads = [threading.Thread(target=hang, args=(name,)) for name in names]
    with partitioned(runner, 1):
        for thread in threads:
            thread.start()
        runner.wait_until("the partitioned leader has an uncommitted record", lambda: pending_record(runner, 1), 10)
        runner.await_leader([2, 3])
        runner.make_leader(2, [2, 3])
        runner.check("ha3-cut.raftstatus.cut.ex-leader", 1)
        runner.check("ha3-cut.raftstatus.cut.new-leader", 2)
        runner.check("ha3-cut.zone.info.cut.ex-leader", 1)
        made = dict(before)
        for number in range(4):
            made |= new_id(runner, f"ha3-cut.write-new-leader.{number}", 2)
    for thread in threads:
        thread.join()
    for name in names:
        runner.record_differences(name, pending[name])
    runner.await_leader([1, 2, 3])
    runner.make_leader(2, [1, 2, 3])
    runner.wait_until_in_sync([1, 2, 3])
    for server in (1, 2, 3):
        runner.check(f"ha3-cut.raftstatus.returned.fe{server}", server)
        runner.check(f"ha3-cut.documentpool.info.returned.fe{server}", server, bound=made)
    runner.check("ha3-cut.zone.info.returned", 1)
    new_id(runner, "ha3-cut.write-after-return", 2)


def pending_record(runner: Runner, server: int) -> bool:
    raft = runner.raft(server)
    return raft is not None and raft.state == LEADER and raft.index > raft.commit


def lag(runner: Runner) -> None:
    """A follower is partitioned, requests votes without success, and rejoins."""
    runner.new_term(1, [1, 2, 3])
    with partitioned(runner, 3):
        runner.await_state(3, CANDIDATE)
        runner.check("ha3-lag.raftstatus.cut.follower", 3)
        runner.write(1)
    runner.await_leader([1, 2, 3])
    runner.make_leader(1, [1, 2, 3])
    runner.write(1)
    runner.wait_until_in_sync([1, 2, 3])
    for server in (1, 2, 3):
        runner.check(f"ha3-lag.raftstatus.end.fe{server}", server)


def out_of_window(runner: Runner) -> None:
    """A follower's next record is purged from all other logs. The follower is rebuilt from a dump and reset."""
    runner.wait_until_in_sync([1, 2, 3])
    runner.number(3).stop()
    for _ in range(3):
        runner.write(2)
    runner.wait_until_in_sync([1, 2])
    last = runner.raft(2)
    if last is None:
        raise SituationError("ob2 does not report its last log index")
    for server in (1, 2):
        # Simulate oned's own purge with a retention of two records.
        runner.number(server).sql(
            f"DELETE FROM logdb WHERE log_index >= 0 AND log_index < {last.index - 1}", "opennebula"
        )
    runner.elect([1, 2])
    runner.number(3).start()
    runner.await_leader([1, 2, 3])
    runner.wait_until("ob3 has committed its log", lambda: committed(runner, 3), runner.timers.leader())
    new_id(runner, "ha3-out-of-window.write-via-stale")
    runner.check("ha3-out-of-window.raftstatus.follower")
    join(runner, 3, 2, runner.number(2).dump())
    runner.await_leader([1, 2, 3])
    new_id(runner, "ha3-recovered-before-reset.write")
    runner.check("ha3-recovered.resetserver")
    new_id(runner, "ha3-after-reset.write")
    runner.check("ha3.resetserver.unknown")
    runner.wait_until_in_sync([1, 2, 3])


def deleted(runner: Runner) -> None:
    """A server is removed through a follower and re-added. Then the leader removes itself and rejoins with a new ID."""
    runner.new_term(2, [1, 2, 3])
    runner.check("ha3.zone.delserver.via-follower")
    runner.wait_until(
        "ob1 no longer lists ob3",
        lambda: "ob3" not in runner.call_or_fail(1, "zone.info", ("int", "0"), ("boolean", "0")),
        10,
    )
    runner.check("ha3-deleted.raftstatus.removed-server")
    runner.check("ha3-deleted.zone.info.leader")
    runner.check("ha3-deleted.zone.info.removed-server")
    runner.await_state(3, CANDIDATE)
    runner.check("ha3-deleted.write-on-removed")
    runner.number(3).stop()
    runner.await_leader([1, 2])
    runner.check("ha3.zone.addserver.readd")
    runner.number(3).start()
    runner.await_leader([1, 2, 3])
    runner.make_leader(2, [1, 2, 3])
    runner.wait_until_in_sync([1, 2, 3])

    runner.check("ha3.zone.delserver.leader-itself")
    runner.write(2)
    runner.settled([1, 2, 3])
    for server in (1, 2, 3):
        runner.check(f"ha3-leader-deleted.raftstatus.ob{server}")
    runner.number(2).stop()
    runner.await_leader([1, 3])
    runner.make_leader(1, [1, 3])
    runner.check("ha3.zone.addserver.readd-new-id")
    runner.check("ha3.zone.info.readd-new-id")
    runner.number(2).configure(3)
    runner.number(2).start()
    runner.await_leader([1, 2, 3])
    runner.make_leader(1, [1, 2, 3])
    new_id(runner, "ha3.ids-0-2-3.write")
    runner.wait_until_in_sync([1, 2, 3])


def administration(runner: Runner) -> None:
    """The zone is disabled, renamed, and given a virtual IP as its endpoint."""
    runner.check("ha3.zone.enable-false")
    runner.check("ha3-disabled.write")
    runner.check("ha3-disabled.zone.info")
    runner.check("ha3.zone.enable-true")
    runner.check("ha3.zone.rename")
    runner.check("ha3.zone.update.endpoint-vip")
    runner.check("ha3.zone.info.vip-endpoint")
    runner.check("ha3.zone.rename.back")


def raft_calls(runner: Runner) -> None:
    """Raft calls between servers, sent by the test. Those that disturb the zone come last."""
    leader, follower, other = 1, 2, 3
    runner.make_leader(leader, [1, 2, 3])
    runner.write(leader)
    runner.wait_until_in_sync([1, 2, 3])
    now = runner.raft(leader)
    if now is None:
        raise SituationError("ob1 does not report its term")
    term, index = now.term, now.index
    recorded = {"21": str(term), "17": str(term), "20": str(term), "16": str(term)}
    low = {"21": str(term)}
    runner.check("raft.voterequest.by-hand.lower-term", follower, bound=low)
    runner.check("raft.voterequest.by-hand.to-leader-lower-term", leader, bound=low)
    runner.check("raft.voterequest.by-hand.wrong-arity", follower)
    runner.check("raft.voterequest.by-hand.i4-log-index", follower)
    runner.check("raft.voterequest.by-hand.wrong-secret", follower)
    runner.check("raft.replicate.by-hand.lower-term", follower, bound=low)
    runner.check("raft.replicate.by-hand.server-id-not-in-zone.lower-term", follower, bound=low)
    runner.check("raft.replicate.by-hand.to-leader-lower-term", leader, bound=low)
    runner.check("raft.replicate.by-hand.wrong-secret", follower)
    runner.check("raft.fedreplicate.by-hand.standalone", follower)

    def replicate(name: str, server: int, *, at: int, before: int, age: int = 0) -> None:
        """Replay the call with this zone's numbers. `before` is the term claimed for the preceding record."""
        mine = str(term - age)
        sql = runner.recordings[name].arguments[-1][1]
        entry, entry_term = (str(at), mine) if sql else ("0", "0")
        previous, previous_term = (str(at - 1), str(before)) if sql else ("0", "0")
        kinds = [kind for kind, _ in runner.recordings[name].arguments]
        # Use a harmless statement, because the recorded one depends on the recorded zone's data.
        statement = "REPLACE INTO pool_control (tablename, last_oid) VALUES ('contract', 1)" if sql else ""
        values = [str(now.server_id), str(index), mine, entry, entry_term, previous, previous_term, "-1", statement]
        numbers = dict(recorded) if not age else {"16": mine, "17": str(term)}
        arguments = tuple(zip(kinds, values, strict=True))
        runner.check(name, server, arguments=arguments, bound=numbers)

    replicate("raft.replicate.heartbeat.ok", follower, at=0, before=0)
    replicate("raft.replicate.heartbeat.leader-term-n-is-outdated-n", other, at=0, before=0, age=1)
    replicate("raft.replicate.record.leader-term-n-is-outdated-n", other, at=index + 1, before=term, age=1)
    replicate("raft.replicate.record.error-loading-previous-log-record", other, at=index + 50, before=term)
    # Raft records that the test injects stay in a follower's log, because the leader's next records have the same
    # indexes and term.
    replicate("raft.replicate.record.ok", other, at=index + 1, before=term)
    replicate("raft.replicate.record.ok.2", follower, at=index + 1, before=term)
    replicate("raft.replicate.record.ok.3", other, at=index + 2, before=term)
    runner.write(leader)
    runner.wait_until_in_sync([1, 2, 3])

    votes(runner)


def votes(runner: Runner) -> None:
    """Vote requests sent by the test. A granted vote or a higher term triggers a new election."""
    # A server that is down during an election has not voted in that term.
    runner.number(3).stop()
    runner.new_term(1, [1, 2])
    runner.number(3).start()
    runner.await_leader([1, 2, 3])
    now, third = runner.raft(1), runner.raft(3)
    if now is None or third is None:
        raise SituationError("the servers do not report their terms")
    term = now.term
    candidate = str(read_server_id(runner, 2))
    high_index = ("i8", "1000000000")
    already = (("int", str(term)), ("int", candidate), high_index, ("int", str(term)))
    runner.check("raft.voterequest.by-hand.same-term-already-led", 3, arguments=already, bound={"21": str(term)})
    old = (("i4", str(term - 1)), ("i4", candidate), high_index, ("i4", str(term)))
    runner.check("raft.voterequest.vote.candidate-s-term-is-outdated", 3, arguments=old, bound={"20": str(term)})
    outdated = (("int", str(term + 1)), ("int", candidate), ("i8", "1"), ("int", "1"))
    runner.check("raft.voterequest.by-hand.higher-term-outdated-log", 2, arguments=outdated, bound={"21": str(term)})
    runner.await_leader([1, 2, 3])
    runner.make_leader(1, [1, 2, 3])
    now = runner.raft(1)
    if now is None:
        raise SituationError("ob1 does not report its term")
    granted = (("i4", str(now.term + 1)), ("i4", candidate), high_index, ("i4", str(now.term)))
    runner.check("raft.voterequest.vote.ok", 3, arguments=granted, bound={"16": str(now.term)})
    runner.await_leader([1, 2, 3])
    runner.make_leader(1, [1, 2, 3])


def requests(runner: Runner) -> None:
    """Add a fourth, passive server that captures the requests of the others."""
    with listening(runner.gateway) as listener:

        def expect_request(name: str, statement: str | None = None, bound: Mapping[str, str] | None = None) -> None:
            recording = runner.recordings[name]
            runner.wait_until(
                f"{name} is received", lambda: listener.first(recording, statement) is not None, runner.timers.leader()
            )
            call = listener.first(recording, statement)
            found = compare_call(recording, call, bound or {}) if call else ["was not received"]
            runner.sent[name] = found
            runner.log(f"  {'differs' if found else 'equal  '}  sent {name}")
            for difference in found:
                runner.log(f"             {difference}")

        server = ("string", f'SERVER=[NAME="ear",ENDPOINT="{listener.url}"]')
        runner.call_or_fail(1, "zone.addserver", ("int", "0"), server)
        expect_request("raft.replicate.heartbeat.ok", "")
        template = ("string", 'NAME = "write-probe"\nPROBE = "1"')
        made = runner.call_or_fail(1, "document.allocate", template, ("int", "4200"))
        expect_request("raft.replicate.record.ok", "REPLACE INTO pool_control", {"242": made})
        expect_request("raft.replicate.record.ok.3", "INSERT INTO document_pool", {"242": made})
        runner.call_or_fail(1, "document.delete", ("int", made), ("boolean", "0"))
        runner.number(1).stop()
        expect_request("raft.voterequest.vote.ok")


def read_server_id(runner: Runner, server: int) -> int:
    raft = runner.raft(server)
    if raft is None:
        raise SituationError(f"ob{server} does not report its id")
    return raft.server_id


def new_zone(runner: Runner) -> None:
    """Recreate the zone with all three servers at once, led by the first."""
    each(runner.servers, "fresh")
    first = runner.number(1)
    first.configure(-1)
    first.start()
    runner.await_state(1, SOLO)
    for machine in runner.servers:
        server = f'SERVER=[NAME="ob{machine.number}",ENDPOINT="{machine.url}"]'
        runner.call_or_fail(1, "zone.addserver", ("int", "0"), ("string", server))
    first.stop()
    dump = first.dump()
    with ThreadPoolExecutor() as pool:
        joined = [pool.submit(join, runner, number, number - 1, dump) for number in (2, 3)]
        first.configure(0)
        first.start()
        for each_one in joined:
            each_one.result()
    runner.await_leader([1, 2, 3])
    runner.make_leader(1, [1, 2, 3])


def datastores(runner: Runner) -> None:
    """Datastores switch to shared drivers and back. Some invalid updates are accepted but ignored."""
    new_zone(runner)
    runner.check("ha3.datastorepool.info.fresh", 1)
    runner.check("ha3.datastorepool.info", 1)
    runner.check("ha3.datastore.info.0.fresh", 1)
    for number in range(3):
        runner.check(f"ha3.datastore.update.{number}.tm-shared", 1)
    runner.check("ha3.datastore.update.0.again-same", 1)
    runner.check("ha3.datastorepool.info.shared", 1)
    for number in range(3):
        runner.check(f"ha3.datastore.info.{number}.shared", 1)
    runner.check("ha3.datastore.update.1.tm-qcow2", 1)
    for name in ("tm-unknown", "ds-unknown", "not-found", "syntax", "wrong-type-arg"):
        runner.check(f"err.datastore.update.{name}", 1)
    for name in ("type-wrong", "system-ds-mad", "type-change-shared-system-to-image", "tm-empty", "replace-without-tm"):
        runner.check(f"ha3-accepted.datastore.update.{name}", 1)
    runner.check("ha3.datastore.update.0.shared-no-by-hand", 1)
    for number in range(3):
        runner.check(f"ha3.datastore.update.{number}.tm-ssh", 1)
    runner.check("ha3.datastorepool.info.back-to-ssh", 1)
    runner.check("follower.datastore.update")


def hooks(runner: Runner) -> None:
    """Hooks of both types are stored. One is updated, replaced, renamed and deleted."""
    runner.check("solo.hookpool.info")
    for name in ("allocate.host-state", "allocate.vm-state", "allocate.api"):
        runner.check(f"ha3.hook.{name}")
    runner.check("err.hook.allocate.duplicate")
    runner.check("err.hook.allocate.no-type")
    runner.check("ha3.hook.info")
    runner.check("ha3.hookpool.info")
    for hook in ("0", "1", "2"):
        runner.call_or_fail(1, "hook.delete", ("int", hook))
    for machine in runner.servers:  # restart hook IDs at 0, as in the next recording
        machine.sql("DELETE FROM pool_control WHERE tablename = 'hook_pool'", "opennebula")
    runner.check("ha3.hook.allocate.probe", 1)
    runner.check("ha3.hook.info.probe", 1)
    runner.check("ha3.hook.update.merge", 1)
    runner.check("ha3.hook.info.probe-updated", 1)
    runner.check("ha3.hook.update.replace", 1)
    runner.check("ha3.hook.info.probe-replaced", 1)
    runner.check("err.hook.update.replace-without-command", 1)
    runner.check("ha3.hook.info.probe-after-bad-replace", 1)
    runner.check("err.hook.update.call-change", 1)
    runner.check("ha3-accepted.hook.update.type-change", 1)
    runner.check("err.hook.update.not-found", 1)
    runner.check("ha3.hook.rename", 1)
    runner.check("ha3.hook.delete", 1)
    runner.check("err.hook.info.deleted", 1)


def await_host(runner: Runner, host: int, what: str) -> None:
    """Wait until the leader's document for a host contains `what`."""

    def there() -> bool:
        return what in runner.call_or_fail(1, "host.info", ("int", str(host)), ("boolean", "0"))

    runner.wait_until(f"host {host} shows {what}", there, NODE_TIMEOUT)


def unresolvable_hosts(runner: Runner) -> None:
    """Hosts with unresolvable names are stored and go to ERROR. One is disabled, set offline and enabled."""
    runner.check("ha3.follower-read.hostpool")
    for name in ("no-name", "empty-im", "cluster-not-found"):
        runner.check(f"err.host.allocate.{name}", 1)
    runner.check("ha3.follower-write.host.allocate")
    runner.check("ha3.host.allocate")
    runner.check("err.host.allocate.duplicate")
    runner.check("ha3.clusterpool.info")
    for host in (0, 1):
        await_host(runner, host, IN_ERROR)
    runner.check("ha3.host.info")
    runner.check("ha3.hostpool.info")
    runner.check("ha3.host.status.disable")
    runner.check("ha3.host.info.disabled")
    runner.check("ha3.host.status.offline")
    runner.check("ha3.host.info.offline")
    runner.check("ha3.host.status.enable")
    for host in (0, 1):
        runner.call_or_fail(1, "host.delete", ("int", str(host)))


def nodes(runner: Runner) -> None:
    """Nodes that lack lspci, are unreachable, are unresolvable or have an unknown driver, and then a working one."""
    node, first = runner.node, runner.number(1)
    if node is None:
        raise SituationError("there is no node")
    runner.wait_until_in_sync([1, 2, 3])
    for machine in runner.servers:  # restart host IDs at 0, as in the next recordings
        machine.sql("DELETE FROM pool_control WHERE tablename = 'host_pool'", "opennebula")
    blocked = [node.addresses[name] for name in (NAME, UNREACHABLE)]
    node.hide_lspci()
    first.cut(*blocked)
    runner.check("ha3.host.allocate.kvm1", 1)
    runner.check("ha3.host.allocate.unreachable", 1)
    runner.check("ha3.host.allocate.unresolvable", 1)
    runner.check("ha3-accepted.host.allocate.im-unknown", 1)
    await_host(runner, 2, IN_ERROR)
    for name in ("hostpool.info.kvm1.01-init", "host.info.nohost.invalid.01-error"):
        runner.check(f"ha3.{name}", 1)
    for name in (NAME, UNREACHABLE, "kvm9"):
        runner.check(f"ha3.host.info.{name}.01-init", 1, exact=True)
    first.heal(node.addresses[NAME])
    await_host(runner, 0, IN_ERROR)
    runner.check("ha3.hostpool.info.kvm1.02-error", 1)
    runner.check("ha3.host.info.kvm1.02-error", 1)
    first.heal(node.addresses[UNREACHABLE])
    await_host(runner, 1, IN_ERROR)
    runner.check("ha3.host.info.kvm2.02-error", 1)
    runner.check("ha3.host.status.enable-retry", 1)
    runner.check("ha3.hostpool.info.kvm1.03-init", 1)
    runner.check("ha3.host.info.kvm1.03-init", 1)
    node.show_lspci()
    for kind in ("kvm1", "kvm1q"):
        runner.check(f"ha3-{kind}.host.delete", 1)
        if kind == "kvm1":
            runner.check("ha3.host.monitoring.kvm1", 1)
        first.cut(node.addresses[NAME])
        runner.check(f"ha3-{kind}.host.allocate", 1)
        runner.check(f"ha3-{kind}.host.info.01-init", 1, exact=True)
        runner.check(f"ha3-{kind}.hostpool.info.01-init", 1)
        first.heal(node.addresses[NAME])
        host = 4 if kind == "kvm1" else 5
        await_host(runner, host, "<STATE>2</STATE>")
        await_host(runner, host, "<MONITORING><TIMESTAMP>")
        for name in ("host.info.02-monitored", "host.info.last", "hostpool.info.02-monitored"):
            runner.check(f"ha3-{kind}.{name}", 1)
        for name in ("host.monitoring", "hostpool.monitoring"):
            runner.check(f"ha3-{kind}.{name}", 1)
    runner.check("ha3.hostpool.monitoring", 1)


SITUATIONS: tuple[tuple[str, Callable[[Runner], None]], ...] = (
    ("one server, solo", solo),
    ("one server as leader", one),
    ("two servers", two),
    ("three servers", three),
    ("users, groups, documents", calls),
    ("servers down, no leader", down),
    ("a wrong SERVER_ID", wrong_id),
    ("other credentials on a follower", wrong_credentials),
    ("the leader cut off", cut_leader),
    ("a follower cut off", lag),
    ("a follower behind the purged log", out_of_window),
    ("servers deleted and added", deleted),
    ("the zone disabled and renamed", administration),
    ("calls between servers", raft_calls),
    ("requests that servers send", requests),
    ("a new zone with its datastores", datastores),
    ("hooks", hooks),
    ("hosts with unresolvable names", unresolvable_hosts),
    ("a node", nodes),
)
