# SPDX-License-Identifier: Apache-2.0
"""The true state of a simulated zone: its servers' logs, databases, disks, credentials, connectivity and leader.

A world is in a steady state: every fault is older than an election timeout. Before that, no response would reveal a
partition.
"""

from __future__ import annotations

import random
from collections.abc import Callable
from dataclasses import dataclass, field

from ansible_collections.nebula.ha.plugins.module_utils._api.model import DatabaseState, ServerState

SOLO, CANDIDATE, FOLLOWER, LEADER = ServerState.SOLO, ServerState.CANDIDATE, ServerState.FOLLOWER, ServerState.LEADER
OK, DEAD, READ_ONLY = DatabaseState.OK, DatabaseState.DEAD, DatabaseState.REFUSES_WRITES

# How a follower's log behaves while the leader writes.
FOLLOWS, CATCHES_UP, STUCK = "follows", "catches up", "stuck"
RELEASE, OLD_RELEASE = "6.10.5", "6.10.4"
# An OpenNebula release whose oned stalls on a Raft record that the database rejects.
STANDING_RELEASE = "6.10.0.1"
GIB = 2**30


@dataclass
class Log:
    """Records from `oldest` to `newest`. Those above `applied` are not applied yet, and skipped ones never will be."""

    oldest: int = 1
    newest: int = 0
    term: int = 0
    applied: int = 0
    skipped: list[int] = field(default_factory=list)


@dataclass
class Server:
    number: int
    oned: str = "running"  # running, stopped, frozen, or other (another service has the port)
    link: str = "ok"  # from the poller: ok, cut (packets are dropped), or refused by the network
    side: int = 0  # network partition: servers on the same side reach each other
    server_id: int = -1  # SERVER_ID in its configuration
    wanted: bool = True  # whether it is in the inventory
    document: str = "current"  # its zone document: current, empty (as installed), or old (from before its removal)
    state: ServerState = FOLLOWER
    lasting: bool = True  # whether it was already in this state a second ago
    term: int = 0
    voted_for: int = -1
    commit_known: bool = True  # a server without contact since its start reports commit index 0
    log: Log = field(default_factory=Log)
    pace: str = FOLLOWS
    was_member: bool = False  # whether a solo server was a zone member before
    database: DatabaseState = OK
    disk_free: int = 40 * GIB
    disk_total: int = 100 * GIB
    credentials: str = "a"  # the credentials file on the host
    password: str = "a"  # the password that its oned accepts
    version: str = RELEASE
    agent: str = "none"  # none, fresh, stale
    held: str = ""  # what its start guard waits for: majority or leader
    refuses: bool = False  # whether the server's database rejects the last Raft log record
    overdue: bool = False  # whether it has stopped applying records, for a cause that no response shows

    @property
    def name(self) -> str:
        return f"fe{self.number + 1}"

    @property
    def endpoint(self) -> str:
        return f"http://10.0.0.{self.number + 1}:2633/RPC2"

    @property
    def stalled(self) -> bool:
        """Whether the server has stalled on a rejected record."""
        return self.refuses and self.version == STANDING_RELEASE and self.log.newest > self.log.oldest

    @property
    def alive(self) -> bool:
        """Whether the server takes part in Raft."""
        return self.oned == "running" and self.server_id >= 0


@dataclass
class World:
    seed: int
    servers: list[Server]
    entries: list[tuple[int, int]]  # the zone's server list: server ID and index in `servers`
    leader: int  # the leader before any fault
    term: int
    index: int  # that leader's last log index
    oldest: int
    writes: int  # records that the leader appends between two polls
    polls: int  # number of polls, 1 or 2
    enabled: bool = True
    expects: bool = True  # whether an inventory is given
    session: str = "a"  # the poller's password
    contested: bool = False  # whether split votes prevent every election
    faults: list[str] = field(default_factory=list)

    @property
    def members(self) -> list[Server]:
        """The servers in the zone's list, without duplicates."""
        return [self.servers[number] for number in dict.fromkeys(number for _id, number in self.entries)]

    @property
    def quorum(self) -> int:
        return len(self.entries) // 2 + 1

    def id_of(self, server: Server) -> int | None:
        return next((number for number, whose in self.entries if whose == server.number), None)

    def leads(self) -> Server | None:
        """Return the zone member that a quorum follows, if any."""
        for server in self.members:
            if server.alive and server.state is LEADER and len(self.connected_to(server)) >= self.quorum:
                return server
        return None

    def connected_to(self, leader: Server) -> list[Server]:
        """Return the servers that are in contact with this leader, including itself."""
        return [
            server
            for server in self.members
            if server.alive and server.side == leader.side and server.term == leader.term
        ]

    def stores(self, server: Server, leader: Server) -> bool:
        """Return whether the server could append the leader's next record."""
        return server.database is OK and (server is leader or server.log.newest >= leader.log.oldest)

    def commits(self) -> bool:
        """Whether a write would commit."""
        if not self.enabled:
            return False
        if len(self.members) <= 1:
            alone = self.members[0] if self.members else self.servers[0]
            if alone.server_id < 0:
                return alone.oned == "running" and alone.database is OK
        leader = self.leads()
        if leader is None or leader.stalled or leader.overdue or not self.stores(leader, leader):
            return False
        return sum(self.stores(server, leader) for server in self.connected_to(leader)) >= self.quorum


# Generation of simulated zones


def make_healthy(seed: int, rng: random.Random) -> World:
    """Generate a healthy zone."""
    count = rng.choices((1, 2, 3, 4, 5, 7), (3, 4, 56, 4, 25, 8))[0]
    term = rng.randint(1, 60)
    index = rng.choice((rng.randint(40, 900), rng.randint(300_000, 900_000)))
    oldest = 1 if index < 1000 else index - rng.randint(100_000, 250_000)
    first = rng.choice((0, 0, 0, 3))  # server IDs grow when servers rejoin
    leader = rng.randrange(count)
    servers = []
    for number in range(count):
        log = Log(oldest, index, term, index)
        servers.append(Server(number, server_id=first + number, term=term, log=log, voted_for=first + leader))
    if rng.random() < 0.7:
        for server in servers:
            server.agent = "fresh"
    entries = [(first + number, number) for number in range(count)]
    writes = rng.choice((0, 0, 1, 2, 10, 40))
    return World(seed, servers, entries, leader, term, index, oldest, writes, rng.choice((1, 2, 2)))


def settle(world: World, rng: random.Random) -> None:
    """Run the elections: a partition with a quorum gets a leader, and an isolated leader keeps claiming to lead."""
    voters = [server for server in world.members if server.alive]
    old = world.servers[world.leader]
    if old.alive and old not in world.members:
        # A leader that was removed from the zone but not stopped keeps leading.
        hearing = [server for server in voters if server.side == old.side]
        voters = [server for server in voters if server not in hearing]
        _keep_leader(world, hearing, old)
    for side in sorted({server.side for server in voters}):
        group = [server for server in voters if server.side == side]
        if old in group and not world.contested:
            _keep_leader(world, group, old)
            if len(group) < world.quorum and rng.random() < 0.5:
                # Records that the leader appended after the partition exist on no other server.
                old.log.newest += rng.randint(1, 4)
        elif len(group) >= world.quorum and not world.contested:
            _elect(world, group, rng)
        else:
            _fail_election(world, group, rng)
    _replicate(world, rng)


def _keep_leader(world: World, group: list[Server], leader: Server) -> None:
    for server in group:
        server.state, server.term, server.voted_for = FOLLOWER, world.term, leader.server_id
    leader.state, leader.pace = LEADER, FOLLOWS


def _elect(world: World, group: list[Server], rng: random.Random) -> None:
    leader = max(group, key=lambda server: (server.log.newest, rng.random()))
    term = world.term + rng.randint(1, 3)
    written = rng.choice((0, 3, 30)) if leader.database is OK else 0
    for server in group:
        server.state, server.term, server.voted_for = FOLLOWER, term, leader.server_id
    leader.state, leader.pace = LEADER, FOLLOWS
    leader.log.newest = leader.log.applied = leader.log.newest + written
    leader.log.term = term if written else leader.log.term


def _replicate(world: World, rng: random.Random) -> None:
    """Advance each follower's log as far as it can follow the leader."""
    leader = world.leads()
    if leader is None:
        return
    if (
        sum(world.stores(server, leader) and server.pace != STUCK for server in world.connected_to(leader))
        < world.quorum
    ):
        # A follower with an old dump or a dead database falls behind. Without agents, only writes reveal that.
        world.polls, world.writes = 2, max(world.writes, 1)
    if leader.database is not OK:
        world.writes = 0
    for server in world.connected_to(leader):
        if server is leader or server.state is not FOLLOWER:
            continue
        lost = not world.stores(server, leader)
        if lost:
            server.pace = STUCK
        if server.pace == FOLLOWS:
            server.log.newest = leader.log.newest - rng.randint(0, 1)
            server.log.term = leader.log.term
        elif server.pace == STUCK:
            server.log.newest = min(server.log.newest, leader.log.newest - world.writes - rng.randint(lost, 3))
        server.log.applied = min(server.log.applied, server.log.newest)


def _fail_election(world: World, group: list[Server], rng: random.Random) -> None:
    term = world.term + rng.randint(1, 12)
    for server in group:
        first = server is group[0]
        server.state = CANDIDATE if first or rng.random() < 0.6 else FOLLOWER
        server.term = term if server.state is FOLLOWER else term + rng.randint(0, 1) * (not first)
        server.voted_for = server.server_id if server.state is CANDIDATE else group[0].server_id
        server.lasting = server.state is not CANDIDATE or len(group) == 1 or rng.random() < 0.8
        server.commit_known = rng.random() < 0.6


# Faults that can be applied to a simulated zone


def any_member(world: World, rng: random.Random) -> Server:
    return rng.choice(world.members or world.servers)


def any_follower(world: World, rng: random.Random) -> Server:
    """Choose a server other than the original leader."""
    rest = [server for server in world.members if server.number != world.leader]
    return rng.choice(rest or world.servers)


def stop(world: World, rng: random.Random) -> None:
    for server in rng.sample(world.members, min(len(world.members), rng.choice((1, 1, 1, 2)))):
        server.oned = rng.choice(("stopped", "stopped", "frozen", "other"))


def hold_back(world: World, rng: random.Random) -> None:
    """The start guard delays a server's oned. Its agent, if it has one, reports that."""
    server = any_member(world, rng)
    server.oned, server.held = "stopped", rng.choice(("majority", "leader"))
    server.agent = rng.choice(("fresh", "fresh", "fresh", "none"))


def vanish(world: World, rng: random.Random) -> None:
    """Power off one or two hosts."""
    for server in rng.sample(world.members, min(len(world.members), rng.choice((1, 2)))):
        server.oned, server.link, server.side = "stopped", rng.choice(("cut", "refused")), 20 + server.number


def cut_leader(world: World, rng: random.Random) -> None:
    """Partition the leader from its peers but not from the poller. In a larger zone it may keep a follower."""
    world.servers[world.leader].side = 1
    if len(world.members) >= 5 and rng.random() < 0.4:
        any_follower(world, rng).side = 1


def cut_follower(world: World, rng: random.Random) -> None:
    for server in (any_follower(world, rng), any_follower(world, rng)):
        server.side = 2 + server.number


def blind(world: World, rng: random.Random) -> None:
    """Make some servers unreachable for the poller but not for their peers."""
    for server in rng.sample(world.members, min(len(world.members), rng.choice((1, 1, 2, 3)))):
        server.link = rng.choice(("cut", "refused"))


def collide(world: World, rng: random.Random) -> None:
    world.contested = True


def lose_database(world: World, rng: random.Random) -> None:
    server = rng.choice((any_member(world, rng), world.servers[world.leader]))
    server.database = rng.choice((DEAD, READ_ONLY))


def lose_databases(world: World, rng: random.Random) -> None:
    for server in rng.sample(world.members, min(len(world.members), world.quorum)):
        server.database = rng.choice((DEAD, READ_ONLY))


def fill_disk(world: World, rng: random.Random) -> None:
    server = any_member(world, rng)
    server.disk_free = rng.choice((0, 10 * 2**20, GIB - 1))
    if server.disk_free < 2**20:
        server.database = READ_ONLY


def small_disk(world: World, rng: random.Random) -> None:
    """Give a server a small disk with proportionate free space, which is not a problem."""
    server = any_member(world, rng)
    server.disk_total, server.disk_free = GIB // 2, GIB // 4


def change_credentials(world: World, rng: random.Random) -> None:
    any_member(world, rng).credentials = rng.choice(("b", "b", "c"))


def change_password(world: World, rng: random.Random) -> None:
    any_member(world, rng).password = "b"


def lose_session(world: World, rng: random.Random) -> None:
    world.session = "z"


def wrong_id(world: World, rng: random.Random) -> None:
    if world.entries:
        any_follower(world, rng).server_id = rng.choice((9, 12, max(any_member(world, rng).server_id, 0)))


def fall_behind(world: World, rng: random.Random) -> None:
    server = any_follower(world, rng)
    if server.number != world.leader and server.log.newest > server.log.oldest:
        server.log.newest -= min(rng.choice((20, 150, 4000)), server.log.newest - world.oldest)
        server.log.applied = min(server.log.applied, server.log.newest)
        server.pace = CATCHES_UP if rng.random() < 0.6 else STUCK


def leave_window(world: World, rng: random.Random) -> None:
    """Purge the leader's log beyond the last record of one or more followers."""
    rest = [server for server in world.members if server.number != world.leader]
    if world.index < 35 or not rest:
        return
    purged = world.index - rng.choice((1, 5, 30))
    for member in world.members:
        member.log.oldest = purged
    count = min(len(rest), rng.choices((1, world.quorum), (5, 1))[0])
    for server in rng.sample(rest, count):
        end = max(purged - rng.choice((0, 1, 1, 20, 200)), 1)
        server.log = Log(1, end, max(world.term - 1, 1), end)
        server.pace = STUCK


def skip_records(world: World, rng: random.Random) -> None:
    server = any_member(world, rng)
    top = server.log.applied - 1
    if top - server.log.oldest < 31:
        return
    server.log.skipped = sorted(rng.sample(range(max(server.log.oldest, top - 60), top), rng.choice((1, 1, 3, 30))))


def refuse_record(world: World, rng: random.Random) -> None:
    """Make databases reject a record, as when a VM gets an invalid name."""
    few = rng.random() < 0.2
    for server in world.members:
        server.version, server.refuses = STANDING_RELEASE, not few or server.number != world.leader


def run_solo(world: World, rng: random.Random) -> None:
    """Overwrite a member's server ID with -1."""
    server = any_member(world, rng)
    server.server_id, server.was_member = -1, server.log.newest > 0
    if rng.random() < 0.3:
        server.password = "b"


def break_bootstrap(world: World, rng: random.Random) -> None:
    """Interrupt a bootstrap: the first server runs solo and lists the others, and nothing was replicated."""
    if not world.entries:
        return
    for server in world.members:
        server.oned, server.log, server.pace = "stopped", Log(1, 0, 0, 0), FOLLOWS
        server.server_id, server.term = world.id_of(server) or 0, 0
    seed = world.members[0]
    seed.oned, seed.server_id = "running", -1
    for server in world.members[1:]:
        chance = rng.random()
        if chance < 0.2:
            server.oned = "running"  # it has its ID and an empty log, and requests votes
        elif chance < 0.4:
            server.oned, server.server_id, server.document = "running", -1, "empty"
        elif chance < 0.5:
            server.oned, server.server_id = "running", -1  # a copy that also runs solo
        elif chance < 0.6:
            server.log = Log(1, 30, 2, 30)  # it was a working member before
        elif chance < 0.7:
            server.link = "cut"
    world.term, world.index, world.oldest, world.writes, world.contested = 0, 0, 1, 0, True


def upgrade(world: World, rng: random.Random) -> None:
    for server in world.members:
        server.version = rng.choice((RELEASE, OLD_RELEASE))


def disable(world: World, rng: random.Random) -> None:
    world.enabled = False


def forget(world: World, rng: random.Random) -> None:
    any_member(world, rng).wanted = False


def want(world: World, rng: random.Random) -> None:
    """Add a host that is not in the zone: stopped, newly installed, or removed but still running."""
    server = Server(len(world.servers), oned=rng.choice(("stopped", "running", "running")))
    server.document = "empty"
    server.agent = rng.choice(("none", "fresh"))
    if server.oned == "running" and rng.random() < 0.6:
        server.server_id, server.document, server.side = 40, "old", 30
        server.state, server.term = rng.choice((FOLLOWER, CANDIDATE)), max(world.term - 1, 1)
        server.log = Log(1, max(world.index - 300, 1), 1, max(world.index - 300, 1))
    world.servers.append(server)


def delete_leader(world: World, rng: random.Random) -> None:
    """Remove the leader from the zone. It keeps leading, and the others follow it."""
    if len(world.members) < 3:
        return
    world.entries = [entry for entry in world.entries if entry[1] != world.leader]


def enter_twice(world: World, rng: random.Random) -> None:
    if not world.entries:
        return
    world.entries.append((max(number for number, _whose in world.entries) + 1, any_member(world, rng).number))


def silence_agents(world: World, rng: random.Random) -> None:
    for server in rng.sample(world.members, rng.choice((min(1, len(world.members)), len(world.members)))):
        server.agent = rng.choice(("none", "stale"))


def forget_inventory(world: World, rng: random.Random) -> None:
    world.expects = False


def as_installed(world: World, rng: random.Random) -> None:
    """Reduce the zone to one solo server, whose zone document lists only itself or no server."""
    server = world.servers[0]
    world.servers, world.entries, world.leader = [server], world.entries[:1], 0
    server.server_id, server.log, server.term = -1, Log(1, 0, 0, 0), 0
    if rng.random() < 0.5:
        world.entries, server.document = [], "empty"
    world.index, world.oldest, world.term = 0, 1, 0


Fault = Callable[[World, random.Random], None]

FAULTS: dict[Fault, int] = {
    stop: 9,
    hold_back: 8,
    vanish: 5,
    cut_leader: 8,
    cut_follower: 7,
    blind: 6,
    collide: 5,
    lose_database: 9,
    lose_databases: 3,
    fill_disk: 7,
    small_disk: 2,
    change_credentials: 7,
    change_password: 5,
    lose_session: 3,
    wrong_id: 10,
    fall_behind: 12,
    leave_window: 9,
    skip_records: 7,
    refuse_record: 7,
    run_solo: 8,
    break_bootstrap: 12,
    upgrade: 7,
    disable: 5,
    forget: 6,
    want: 8,
    delete_leader: 3,
    enter_twice: 5,
    silence_agents: 7,
    forget_inventory: 5,
    as_installed: 5,
}
# Faults that rebuild the zone come first. leave_window comes last, because it depends on the final members.
ORDER: dict[Fault, int] = {as_installed: 0, break_bootstrap: 1, leave_window: 3}


def make(seed: int) -> World:
    """Generate the world for a seed."""
    rng = random.Random(seed)
    world = make_healthy(seed, rng)
    chosen = rng.choices(list(FAULTS), list(FAULTS.values()), k=rng.choices((0, 1, 2, 3, 4), (6, 34, 30, 20, 10))[0])
    for fault in sorted(dict.fromkeys(chosen), key=lambda fault: ORDER.get(fault, 2)):
        fault(world, rng)
        world.faults.append(fault.__name__)
    settle(world, rng)
    for server in world.servers:
        if server.server_id < 0:
            server.state, server.voted_for = SOLO, -1
    _remove_undetectable_faults(world)
    if rng.random() < 0.2:
        stop_applying(world, rng)
    return world


def stop_applying(world: World, rng: random.Random) -> None:
    """Stall the elected leader or one of its followers. Only that server's agent can tell."""
    if leader := world.leads():
        server = leader if rng.random() < 0.25 else rng.choice(world.connected_to(leader))
        server.overdue = server.agent == "fresh"
        world.faults.append("stop_applying")


def _remove_undetectable_faults(world: World) -> None:
    """Remove the faults that are undetectable when no agent responds.

    No response of oned shows which records were applied, or that the database of an idle zone rejects writes.
    """
    if any(server.agent == "fresh" and server.link == "ok" for server in world.members):
        return
    for server in world.members:
        server.refuses = False
        if server.database is READ_ONLY:
            server.database = DEAD
