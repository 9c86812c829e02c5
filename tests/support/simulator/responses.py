# SPDX-License-Identifier: Apache-2.0
"""Simulate the responses of a world's oneds and health agents, without evaluating them."""

from __future__ import annotations

from dataclasses import dataclass, replace

from ansible_collections.nebula.ha.plugins.module_utils._api.model import (
    Awaited,
    ExpectedServer,
    Failure,
    FailureKind,
    HostFacts,
    LogFacts,
    RaftStatus,
    ServerResponse,
    StartDelay,
    Zone,
    ZoneServer,
)

from .world import CANDIDATE, CATCHES_UP, DEAD, FOLLOWER, FOLLOWS, LEADER, SOLO, STUCK, Server, World

NAMED = 20


@dataclass(frozen=True)
class Responses:
    """The arguments of the health evaluation."""

    answers: list[ServerResponse]
    expected: list[ExpectedServer]
    earlier: list[ServerResponse]
    machines: dict[str, HostFacts]


def poll(world: World) -> Responses:
    """Poll as zone_health does: the first server, those in the inventory, and those in the zone documents."""
    wanted = [server for server in world.servers if world.expects and server.wanted]
    numbers = {0} | {server.number for server in wanted}
    if any(respond(world, world.servers[number], True).zone is not None for number in numbers):
        numbers |= {server.number for server in world.members}
    polled = [world.servers[number] for number in sorted(numbers)]
    answers = [respond(world, server, True) for server in polled]
    earlier = [respond(world, server, False) for server in polled] if world.polls == 2 else []
    machines = {}
    for server in polled:
        if server.link == "ok" and server.agent == "fresh":
            machines[server.endpoint] = facts(server)
    return Responses(
        answers,
        [ExpectedServer(server.name, server.endpoint) for server in wanted],
        [item for item in earlier if item.raft is not None],
        machines,
    )


def respond(world: World, server: Server, later: bool) -> ServerResponse:
    """Return the response of one server's oned to the first or the second poll."""
    failure = _failure(world, server)
    if failure is not None:
        return ServerResponse(server.endpoint, failure=failure)
    raft = RaftStatus(
        server_id=server.server_id,
        state=server.state if later or server.lasting else FOLLOWER,
        term=server.term if later or server.lasting else server.term - 1,
        voted_for=server.voted_for,
        commit=_commit(server),
        log_index=-1 if server.state is SOLO else index(world, server, later),
        log_term=-1 if server.state is SOLO else server.log.term,
        fedlog_index=-1,
    )
    if server.database is DEAD:
        return ServerResponse(server.endpoint, raft, seconds=0.01)
    return ServerResponse(server.endpoint, raft, document(world, server), _version(world, server), seconds=0.01)


def _failure(world: World, server: Server) -> Failure | None:
    if server.link == "cut" or (server.oned == "frozen" and server.link == "ok"):
        return Failure(FailureKind.TIMEOUT, "no answer within 5 s")
    if server.link == "refused":
        return Failure(FailureKind.UNREACHABLE, "No route to host")
    if server.oned == "stopped":
        return Failure(FailureKind.REFUSED, "connection refused")
    if server.oned == "other":
        return Failure(FailureKind.HTTP, "HTTP status 404 Not Found")
    if server.password != world.session:
        return Failure(FailureKind.CREDENTIALS, "User couldn't be authenticated, aborting call.", 256)
    return None


def _commit(server: Server) -> int:
    if server.state is SOLO:
        return server.log.newest if server.was_member else 0
    return server.log.newest if server.commit_known else 0


def index(world: World, server: Server, later: bool) -> int:
    """Return the last log index. Between polls the leader appends records, and followers replicate what they can."""
    leader = world.leads()
    newest = server.log.newest
    if later or leader is None or server.term != leader.term or server.side != leader.side or server.pace == STUCK:
        return newest
    if server is leader:
        return newest - world.writes
    if server.state is FOLLOWER and server.pace == FOLLOWS:
        return newest - world.writes
    return newest - 7 if server.pace == CATCHES_UP and server.state is FOLLOWER else newest


def document(world: World, server: Server) -> Zone:
    entries = list(world.entries)
    if server.document == "empty":
        entries = []
    elif server.document == "old":
        entries.append((server.server_id, server.number))
    listed = (ZoneServer(number, world.servers[whose].name, world.servers[whose].endpoint) for number, whose in entries)
    return Zone(0, "OpenNebula", world.enabled, "http://localhost:2633/RPC2", tuple(listed))


def _version(world: World, server: Server) -> str | None:
    """Return oned's version, or None if the server knows no leader and so rejects the call."""
    if server.state is CANDIDATE:
        return None
    if server.state is FOLLOWER and not any(
        other.alive and other.state is LEADER and other.term == server.term and other.side == server.side
        for other in world.servers
    ):
        return None
    return server.version


def facts(server: Server) -> HostFacts:
    """Return the host facts that a server's agent reports. With a dead database it reports no log."""
    log = server.log
    if server.stalled:
        log = replace(log, applied=log.newest - 1, skipped=[log.newest])
    return HostFacts(
        database=server.database,
        database_detail="" if server.database.value == "ok" else "the server said no",
        disk_free=server.disk_free,
        disk_total=server.disk_total,
        log=None
        if server.database is DEAD
        else LogFacts(log.oldest, log.newest, log.applied, tuple(log.skipped[:NAMED]), len(log.skipped)),
        credentials=server.credentials,
        held=StartDelay(Awaited(server.held), "It waits.") if server.held and server.oned == "stopped" else None,
        stall="a record is overdue" if server.overdue else "",
    )
