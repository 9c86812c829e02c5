# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Zone health checks. Each function detects some of the problems defined in problems.py. No I/O.

Some problems show only in a second poll or in the health agents' facts. Where that data is missing, the checks draw no
conclusion from it.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from .._api.model import (
    Awaited,
    DatabaseState,
    FailureKind,
    HostFacts,
    LogFacts,
    RaftStatus,
    ServerResponse,
    ServerState,
    StartDelay,
    ZoneServer,
    endpoint_key,
)
from .._raft.gaps import is_complete
from .problems import Problem, Severity, counted, listed, plural, problem
from .zone_view import Key, Member, View

# Maximum number of skipped record indexes listed in a message.
MAX_LISTED_RECORDS = 5
# Problems of a follower that keep it from applying records, and have a remedy of their own.
STALL_CAUSES = ("database_dead", "out_of_window", "record_skipped", "server_unreachable")


# Leadership checks


def single(view: View) -> Iterator[Problem]:
    """Report a zone that has only one server."""
    if len(view.distinct) <= 1:
        name = view.only_name
        message = f"The zone {view.zone.name} has a single server: if {name} fails, the cloud is out of service."
        yield view.problem("single", name, message)


def elected(view: View) -> Iterator[Problem]:
    """Check that a quorum of servers responds and follows a leader."""
    if view.solo is not None:
        return
    total = len(view.zone.servers)
    if view.answering < view.quorum:
        yield view.problem(
            "no_quorum",
            None,
            (
                f"Only {view.answering} of {total} servers reported their state, and the quorum is {view.quorum}: "
                "writes may not commit."
            ),
        )
    if view.leader is not None or (view.claimants and view.answering < view.quorum):
        return
    if view.top is not None:
        yield view.problem(
            "no_leader",
            view.top.name,
            (
                f"The zone has no leader: {view.top.name} claims leadership in term {view.top.term}, "
                f"but has only {view.following} of {total} servers, and the quorum is {view.quorum}."
            ),
            1,
        )
    else:
        message = (
            f"The zone has no leader: {view.answering} of {total} servers respond, and none is in the leader state."
        )
        # No zone member claims leadership, but a server that was removed from the zone may still do so.
        for response in view.by_endpoint.values():
            if response.raft is not None and response.raft.state is ServerState.LEADER:
                name = view.name_of(response)
                message = (
                    f"The zone has no leader, but {name} ({response.endpoint}), which is not a member, "
                    f"claims leadership in term {response.raft.term}."
                )
                yield view.problem("no_leader", None, message, 2, name=name)
                return
        yield view.problem("no_leader", None, message)


def one_leader(view: View) -> Iterator[Problem]:
    """Report every additional server that claims to be the leader."""
    top = view.top
    for member in view.claimants:
        if top is None or member is top:
            continue
        if member.term == top.term:
            message = f"{top.server.name} and {member.server.name} both claim leadership in term {top.term}."
            step = 1
        else:
            newer = "is the leader" if view.leader is not None else "claims leadership"
            message = (
                f"{member.server.name} is a stale leader from term {member.term}: "
                f"{top.server.name} {newer} in term {top.term}."
            )
            step = 0
        yield view.problem("two_leaders", member.server.name, message, step)


def storing(view: View) -> Iterator[Problem]:
    """Check that the leader and a quorum of servers can store writes."""
    if view.solo is not None:
        name, facts = view.only_name, view.machines.get(endpoint_key(view.solo.endpoint))
    elif view.leader is not None:
        name, facts = view.leader.name, view.leader.machine
    else:
        return
    if facts is not None and not facts.writable:
        yield view.problem(
            "leader_unable",
            name,
            f"{name} is the leader, but its database {_database(facts)}: no write can commit.",
            0 if len(view.distinct) > 1 else 1,
        )
    elif view.leader is not None:
        failing = [
            member.name
            for member in view.distinct
            if member.state is ServerState.FOLLOWER
            and member.term == view.leader.term
            and (not member.writable or _out_of_window(member, view.leader))
        ]
        left = view.following - len(failing)
        if left < view.quorum:
            yield view.problem(
                "no_quorum",
                None,
                f"Only {left} of {len(view.zone.servers)} servers store the writes of the leader {name}, "
                f"and the quorum is {view.quorum}: {listed(failing)} {plural(failing, 'does', 'do')} not.",
                1,
                servers=listed(failing),
            )


def applying(view: View) -> Iterator[Problem]:
    """Report a log record that the leader's database rejects and that blocks all later writes."""
    index = None if view.leader is None else view.leader.refuses
    if index is None or index == view.large_record:
        return
    logs = [(member.name, member.machine.log) for member in view.distinct if member.machine is not None]
    names = listed([name for name, log in logs if log is not None and log.waiting == index])
    change = f", {view.record.change}" if view.record is not None and view.record.index == index else ""
    yield view.problem(
        "record_refused",
        None,
        f"The database on {names} rejects log record {index}{change}, which blocks all later writes.",
    )


def find_stalls(view: View, known: Sequence[Problem]) -> Iterator[Problem]:
    """Report the servers that have stopped applying records, unless a known problem explains that."""
    if view.leader is None or any(item.severity is Severity.FATAL for item in known):
        return
    cause, step = "", 0
    if view.large_record:
        cause = f"log record {view.large_record} is too large for Raft's timeout or MariaDB's max_allowed_packet"
        step = 1
    stalls = {member.name: cause or member.stall for member in view.distinct if member.stall}
    if symptom := stalls.get(view.leader.name):
        message = f"The leader {view.leader.name} commits no writes: {symptom}."
        yield view.problem("commits_stalled", None, message, step)
        return
    explained = {item.server for item in known if item.code in STALL_CAUSES}
    for name, symptom in stalls.items():
        if name not in explained:
            yield view.problem("replication_stalled", name, f"{name} applies no new writes: {symptom}.", step)


# Membership checks


def entries(view: View) -> Iterator[Problem]:
    """Check that the zone lists each server once and has an odd number of servers."""
    total = len(view.zone.servers)
    seen: dict[Key, ZoneServer] = {}
    for server in view.zone.servers:
        first = seen.setdefault(endpoint_key(server.endpoint), server)
        if first is not server:
            yield view.problem(
                "duplicate_entry",
                server.name,
                (
                    f"The zone lists {server.endpoint} twice, as server {first.id} ({first.name}) and server "
                    f"{server.id} ({server.name}): both count towards the quorum."
                ),
            )
    if total and total % 2 == 0:
        yield view.problem(
            "even_servers",
            None,
            f"The zone has {total} servers, which tolerate no more failures than {total - 1}.",
        )


def inventory(view: View) -> Iterator[Problem]:
    """Check that the zone's servers match the front-ends in the inventory."""
    if not view.expected:
        return
    wanted = {endpoint_key(item.endpoint): item for item in view.expected}
    present = {endpoint_key(server.endpoint) for server in view.zone.servers}
    for member in view.distinct:
        if endpoint_key(member.server.endpoint) not in wanted:
            yield view.problem(
                "endpoint_unknown",
                member.server.name,
                f"The zone's server {member.server.name} ({member.server.endpoint}) is not in the inventory.",
                id=member.server.id,
            )
    for key, item in wanted.items():
        if key in present:
            continue
        response = view.by_endpoint.get(key)
        raft = None if response is None else response.raft
        message = f"{item.name} ({item.endpoint}) is in the inventory but not in the zone {view.zone.name}."
        step = 0
        if raft is not None and raft.state is not ServerState.SOLO:
            message = message[:-1] + (f", although it runs as {raft.state.name.lower()} in term {raft.term}.")
            step = 1
        yield view.problem("server_missing", item.name, message, step)


def enabled(view: View) -> Iterator[Problem]:
    """Report a disabled zone, which rejects all writes."""
    if not view.zone.enabled:
        yield view.problem("zone_disabled", None, f"The zone {view.zone.name} is disabled and rejects all writes.")


# Per-server checks


def servers(view: View) -> Iterator[Problem]:
    """Check that each server responds, has the right server ID and takes part in Raft."""
    for member in view.distinct:
        if member.raft is not None:
            yield from _state(view, member, member.raft)
        elif member.machine is not None and member.machine.held is not None:
            yield describe_start_delay(member.name, member.machine.held)
        else:
            yield _unresponsive(view, member.name, member.answer)


def _state(view: View, member: Member, raft: RaftStatus) -> Iterator[Problem]:
    name = member.name
    if member.answer.zone is None:
        yield view.problem(
            "no_document", name, f"{name} reports its Raft state but cannot read the zone's configuration."
        )
    if raft.state is ServerState.SOLO:
        if len(view.distinct) > 1:
            yield _classify_solo(view, member)
        return
    if raft.server_id != member.server.id:
        yield view.problem(
            "wrong_server_id",
            name,
            f"{name} has SERVER_ID {raft.server_id}, but the zone lists it as server {member.server.id}.",
            id=member.server.id,
        )
    duplicates = [
        other.name
        for other in view.distinct
        if other is not member and other.raft is not None and other.raft.server_id == raft.server_id
    ]
    if duplicates:
        yield view.problem(
            "duplicate_server_id",
            name,
            f"{name} has the same SERVER_ID ({raft.server_id}) as {', '.join(duplicates)}.",
        )
    # Elections are brief. If there are two polls, report only a server that is a candidate in both.
    if raft.state is ServerState.CANDIDATE and (member.before is None or member.before.state is ServerState.CANDIDATE):
        yield view.problem("candidate", name, f"{name} is a candidate in term {raft.term} and follows no leader.")


def _unresponsive(view: View, name: str, response: ServerResponse) -> Problem:
    failure = response.failure
    if failure is not None and failure.kind is FailureKind.CREDENTIALS:
        message = f"{name} ({response.endpoint}) rejects the credentials that the other servers accept."
        return view.problem("credentials_refused", name, message)
    why = "no Raft state was reported" if failure is None else failure.detail
    message, step = f"{name} ({response.endpoint}) does not respond: {why}.", 0
    if failure is not None and failure.kind.answered:
        message, step = f"{name} ({response.endpoint}) responds without its Raft state: {why}.", 2
    elif failure is not None and failure.kind is FailureKind.REFUSED:
        step = 1
    return view.problem("server_unreachable", name, message, step)


def _classify_solo(view: View, member: Member) -> Problem:
    """Classify a server in solo mode whose zone has other servers.

    An interrupted bootstrap may be resumed only if no server holds a log record.
    """
    name = member.name
    others = [other for other in view.distinct if other is not member]
    message = f"{name} runs in solo mode although the zone has {counted(len(others), 'other server')}"
    # Two copies of the zone in solo mode write independently. A fresh installation's own zone is not a copy.
    copies = [item for item in view.distinct if item.copies_the_zone]
    holding = [other.name for other in others if other.recorded or (member in copies and other in copies)]
    unknown = [other.name for other in others if other.unclear]
    if view.leader is not None:
        return view.problem("diverged", name, f"{message}: its data diverges from theirs.")
    if member.recorded or holding:
        why = (
            f"{listed(holding)} {plural(holding, 'has', 'have')} log records"
            if holding
            else "it was a Raft member before"
        )
        return view.problem("diverged", name, f"{message}, and {why}: its writes are not replicated.", 1)
    if unknown:
        names = listed(unknown)
        return view.problem(
            "solo_with_others",
            name,
            f"{message}, and it is unknown whether {names} {plural(unknown, 'has', 'have')} log records.",
            servers=names,
        )
    return view.problem("unfinished_bootstrap", name, f"{message}, and no server reports a log record.")


def replication_lag(view: View) -> Iterator[Problem]:
    """Check that each server's log is up to date or catching up with the leader's."""
    if view.leader is None:
        return
    for member in view.distinct:
        if member.index is not None:
            yield from _behind(view, member, view.leader, member.index)


def _behind(view: View, member: Member, leader: Member, index: int) -> Iterator[Problem]:
    newest = leader.index or 0
    stalled = _is_stalled(member, leader)
    if _out_of_window(member, leader):
        log = None if leader.machine is None else leader.machine.log
        why = (
            f"has stalled at index {index} while the leader's advances"
            if log is None
            else f"ends at index {index}, but the leader's begins at {log.oldest}"
        )
        yield view.problem("out_of_window", member.name, f"The log of {member.name} {why}: it cannot catch up.")
    elif view.large_record and member.stall:
        # find_stalls() has the cause.
        return
    elif member.state is ServerState.FOLLOWER and (newest - index > view.max_lag or stalled):
        yield view.problem(
            "lagging",
            member.name,
            f"{member.name} is {counted(newest - index, 'record')} behind the leader "
            f"(index {index}, the leader has {newest})" + (" and has stalled." if stalled else "."),
        )


def _is_stalled(member: Member, leader: Member) -> bool:
    """Return whether a follower lagged in the first poll and has not advanced since, while the leader has."""
    then, now, before, raft = leader.before, leader.raft, member.before, member.raft
    if then is None or now is None or before is None or raft is None:
        return False
    # The polls are comparable only if roles and term did not change between them.
    states = (then.state, before.state, raft.state)
    if states != (ServerState.LEADER, ServerState.FOLLOWER, ServerState.FOLLOWER):
        return False
    if len({then.term, now.term, before.term, raft.term}) > 1:
        return False
    return before.log_index == raft.log_index < then.log_index < now.log_index


def _out_of_window(member: Member, leader: Member) -> bool:
    """Return whether the leader has purged the records that a member needs next.

    If the range of the leader's log is unknown, a stalled index is taken as the sign.
    """
    if member is leader or member.index is None or member.state is ServerState.SOLO:
        return False
    if leader.machine is not None and leader.machine.log is not None:
        return member.index < leader.machine.log.oldest
    return member.writable and _is_stalled(member, leader)


def versions(view: View) -> Iterator[Problem]:
    """Check that all servers run the same OpenNebula version."""
    running: dict[str, list[str]] = {}
    for member in view.distinct:
        if member.answer.version:
            running.setdefault(member.answer.version, []).append(member.server.name)
    leader_version = None if view.leader is None else view.leader.answer.version
    common = leader_version or max(running, key=lambda item: len(running[item]), default="")
    for version, names in running.items():
        if version == common:
            continue
        for name in names:
            yield view.problem(
                "version_differs",
                name,
                f"{name} runs OpenNebula {version}, but the version on {', '.join(running[common])} is {common}.",
            )


# Checks of the facts reported by the health agents


def check_hosts(view: View) -> Iterator[Problem]:
    """Check that each front-end has free disk space, a writable database and no skipped log records."""
    if view.solo is not None and view.only is None and (facts := view.machines.get(endpoint_key(view.solo.endpoint))):
        yield from find_host_problems(view.only_name, facts)
    for member in view.distinct:
        if member.machine is not None:
            yield from find_host_problems(member.name, member.machine)
            yield from _skipped(view, member, member.machine.log)
        # If no agent responded at all, the agents are not installed yet or were not queried.
        elif view.machines and member.raft is not None:
            message = f"The health agent on {member.name} does not respond, although oned does."
            yield view.problem("agent_silent", member.name, message)


def _skipped(view: View, member: Member, log: LogFacts | None) -> Iterator[Problem]:
    name = member.name
    if log is None or log.skipped_count == 0:
        return
    if member.stall and log.waiting == min(log.skipped, default=0) == view.large_record:
        # The record is overdue, not skipped, and find_stalls() reports it.
        return
    if log.waiting is not None and view.leader is not None and view.leader.refuses is not None:
        # applying() reports this once for the whole zone.
        return
    if member.refuses is not None:
        message = f"The database on {name} rejects log record {member.refuses}, so no later record is applied there."
        yield view.problem("record_skipped", name, message, 2)
    else:
        complete = sum(other.raft is not None and is_complete(other.machine) for other in view.distinct)
        named = [str(index) for index in log.skipped[:MAX_LISTED_RECORDS]]
        more = ", ..." if log.skipped_count > len(named) else ""
        yield view.problem(
            "record_skipped",
            name,
            f"{name} skipped {counted(log.skipped_count, 'record')} of its log (index {', '.join(named)}{more}): "
            "its data differs from the zone's.",
            0 if complete >= view.quorum else 1 if complete else 3,
        )


def credentials(view: View) -> Iterator[Problem]:
    """Check that all front-ends have the same credentials."""
    known: dict[str, list[Member]] = {}
    for member in view.distinct:
        if member.machine is not None and member.machine.credentials is not None:
            known.setdefault(member.machine.credentials, []).append(member)
    common = max(known.values(), key=lambda members: (len(members), view.leader in members), default=[])
    for members in known.values():
        if members is common:
            continue
        for member in members:
            yield view.problem(
                "credentials_differ",
                member.name,
                f"The credentials on {member.name} differ from those on {listed([item.name for item in common])}.",
            )


def find_host_problems(name: str, machine: HostFacts) -> list[Problem]:
    """Return a host's database and disk problems, which do not depend on the state of the zone."""
    found = []
    if not machine.writable:
        found.append(problem("database_dead", name, f"The database on {name} {_database(machine)}."))
    if machine.disk_full:
        left = (machine.disk_free or 0) / 2**20
        found.append(problem("disk_full", name, f"The disk on {name} is full: {left:.1f} MiB free."))
    return found


def describe_start_delay(name: str, held: StartDelay) -> Problem:
    message = f"The start guard on {name} is delaying oned. {held.sentence}"
    return problem("held_back", name, message, list(Awaited).index(held.awaited))


def _database(facts: HostFacts) -> str:
    what = "does not respond" if facts.database is DatabaseState.DEAD else "does not accept writes"
    return f"{what} ({facts.database_detail})" if facts.database_detail else what


CHECKS = (
    single,
    elected,
    one_leader,
    storing,
    applying,
    entries,
    inventory,
    enabled,
    servers,
    replication_lag,
    versions,
    check_hosts,
    credentials,
)
