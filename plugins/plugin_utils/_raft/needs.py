# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Determine from observed state what each front-end needs to become a working zone member. No I/O.

The bootstrap writes SERVER_ID in an order that makes any interruption recoverable. A follower gets its ID after its
database has been copied, and the seed, which ran in solo mode, gets its ID last. While the seed's ID is still -1, the
copies may be stale and are made again. Once the seed has its ID, the servers only need to be started.

Copying the zone's database to a front-end overwrites the local one. A database that may hold unique rows is therefore
compared with the zone's first (module database_compare). If it does hold some, it is replaced only if `replace` lists
its host.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import asdict, dataclass, field
from dataclasses import replace as replace_fields
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._api.model import ZoneServer, endpoint_key
from ansible_collections.nebula.ha.plugins.module_utils._raft.endpoints import find_moved_servers, find_named_servers
from ansible_collections.nebula.ha.plugins.module_utils._raft.member import RUNS, SOLO, Member

# The ways in which a server receives a copy of the zone's database.
JOIN = "join"  # not yet listed in the zone: add it
REJOIN = "rejoin"  # lost its database: remove its entry, then add it with a new ID
REFRESH = "refresh"  # keeps its entry and ID


@dataclass
class Plan:
    """The changes that the zone still needs. If it needs none, only the names and addresses are set."""

    steps: list[dict[str, Any]] = field(default_factory=list)
    """The fields below expressed as ordered steps. See plugin_utils/_raft/steps.py."""
    zone_name: str = ""
    zone_endpoint: str = ""
    leader: str = ""
    seed: str = ""
    """The front-end that is queried about the zone and whose database is copied to the others."""
    seed_address: str = ""
    credentials_from: str = ""
    """The front-end whose credential files are copied to the others."""
    bootstrap: bool = False
    solo: bool = False
    """Whether the seed must run in solo mode once, to create its database or add the servers to the zone."""
    together: list[str] = field(default_factory=list)
    """Front-ends that start with the seed. Only the seed if its database is in use, to keep its downtime short."""
    move: list[str] = field(default_factory=list)
    """Front-ends whose database has outdated addresses for most servers.

    The rest of the plan assumes that these have been updated.
    """
    relist: dict[str, str] = field(default_factory=dict)
    """The new endpoints of running servers that the zone lists by host name. The rest of the plan assumes them too."""
    stop: list[str] = field(default_factory=list)
    ids: dict[str, int] = field(default_factory=dict)
    """The SERVER_ID to restore, by front-end, where oned.conf was edited while oned runs with the right ID."""
    start: list[str] = field(default_factory=list)
    run: list[str] = field(default_factory=list)
    """Front-ends whose oned is running or is started before any other step."""
    again: bool = False
    """Whether a new plan must be made after these steps have run."""
    forget: list[dict[str, Any]] = field(default_factory=list)
    """Zone entries to delete (id, name, endpoint), each with the host on which to stop oned first, if reachable."""
    join: list[dict[str, Any]] = field(default_factory=list)
    """Front-ends that receive a database copy, in order: name, kind (join, rejoin, refresh) and current ID."""
    enable: list[str] = field(default_factory=list)
    """Front-ends whose oned is running but is not enabled at boot."""
    keep: list[str] = field(default_factory=list)
    """Front-ends whose database is dumped locally before it is replaced."""
    restart: list[str] = field(default_factory=list)
    restart_first: bool = False
    """Whether restarts precede joins.

    Otherwise a new server could become the leader before it has a health agent or is known to the load balancers.
    """
    credentials: list[str] = field(default_factory=list)
    compare: list[str] = field(default_factory=list)
    """Front-ends whose database must be compared with the zone's before the plan can be completed."""
    words: list[dict[str, str]] = field(default_factory=list)
    """Actions that need confirmation: name, word (`replace` a database or `forget` an entry), why, and loses."""
    gone: list[dict[str, Any]] = field(default_factory=list)
    """Zone entries (id, name, endpoint) with no host in the inventory. They are kept until `forget` lists them."""
    lost: bool = False
    """Whether quorum is lost: there is no leader, and too few servers can run to elect one."""
    refuse: list[str] = field(default_factory=list)
    why: list[str] = field(default_factory=list)
    postponed: list[str] = field(default_factory=list)
    """Front-ends whose restart waits until the unreachable servers are back."""

    def to_dict(self) -> dict[str, Any]:
        return asdict(self)


def find_needs(
    found: Sequence[Member],
    replace: Collection[str] = (),
    forget: Collection[str] = (),
    missing: Collection[str] = (),
) -> Plan:
    """Build the plan, without its steps, for all front-ends of the inventory, given in rank order.

    - `replace`: hosts whose database is replaced regardless of its contents.
    - `forget`: servers to remove from the zone, whether or not their hosts still exist.
    - `missing`: servers that are unreachable.
    """
    endpoints = {member.name: member.endpoint for member in found}
    named = _find_named_servers(found, endpoints)
    found = [_apply_new_endpoints(member, named) for member in found]
    moved = [member.name for member in found if find_moved_servers(member.servers, endpoints)]
    found = [_apply_new_endpoints(member, endpoints) if member.name in moved else member for member in found]
    members = [member for member in found if member.name not in forget]
    authority = _select_authority(members)
    if authority is None or not _is_formed(members, authority):
        plan = _bootstrap(members, authority, replace)
        if missing:
            plan.refuse.append(f"A new zone needs all front-ends: start {', '.join(missing)}, then run this again.")
    else:
        plan = _ZonePlanner(found, members, authority, replace, forget, missing).plan
    plan.move, plan.relist = moved, named
    if named:
        plan.why.insert(0, f"The zone lists {', '.join(named)} by host name: the entries will get the addresses.")
    if moved:
        names = ", ".join(moved)
        plan.why.insert(0, f"The servers' addresses have changed and will be updated in the databases of {names}.")
    plan.zone_name, plan.zone_endpoint = (authority.zone_name, authority.zone_endpoint) if authority else ("", "")
    plan.refuse.extend(_find_name_conflicts(members, authority))
    if plan.seed:
        _plan_credentials(members, plan)
    plan.restart_first = authority is not None and _can_restart_first(plan, len(authority.servers))
    return plan


def _find_named_servers(found: Sequence[Member], endpoints: Mapping[str, str]) -> dict[str, str]:
    """Return the endpoints to change through Raft. Without a running quorum, the servers count as moved instead."""
    named: dict[str, str] = {}
    for member in found:
        running = sum(other.alive and other.born == member.born for other in found)
        if 2 * running > len(member.servers):
            named.update(find_named_servers(member.servers, endpoints))
    return named


def _apply_new_endpoints(member: Member, endpoints: Mapping[str, str]) -> Member:
    """Return the member as it will be once its database has the servers' current addresses."""
    servers = (
        replace_fields(server, endpoint=endpoints.get(server.name, server.endpoint)) for server in member.servers
    )
    return replace_fields(member, servers=tuple(servers))


def _can_restart_first(plan: Plan, servers: int) -> bool:
    """Return whether only new servers are missing and the zone keeps its quorum while one server restarts."""
    only_new = bool(plan.join) and all(item["kind"] == JOIN for item in plan.join)
    return bool(plan.restart) and only_new and not plan.gone and servers - len(plan.forget) > 2


def _select_authority(members: Sequence[Member]) -> Member | None:
    """Select the member with the authoritative zone document.

    Prefer the database that most members share, because a joining host may bring another zone with its own leader and a
    longer log. Then prefer the highest term, because a zone recovered from one survivor may meet its former members,
    which still have a leader in an obsolete term. Then prefer the longest log.
    """
    populated = [member for member in members if member.populated]

    def weight(member: Member) -> tuple[int, int, bool, int, int]:
        return (
            sum(other.born == member.born for other in populated),
            max(member.running.term if member.leads and member.running else -1, member.term),
            member.leads,
            member.index,
            sum(_find_entry(other, member.servers) is not None for other in members),
        )

    return max(populated, key=weight, default=None)


def _is_formed(members: Sequence[Member], authority: Member) -> bool:
    """Return whether solo mode is no longer safe: a leader has been elected, or every server has its ID."""
    related = [member for member in members if member.born == authority.born or not member.populated]
    if any(member.formed or member.alive for member in related):
        return True
    if not authority.servers:
        return False
    if any(member.populated and member.server_id == SOLO for member in related):
        return False  # the seed is the last to get its id
    return all(
        member.server_id == entry.id
        for member in related
        for entry in [_find_entry(member, authority.servers)]
        if entry and member.populated
    )


def _find_entry(member: Member, servers: Sequence[ZoneServer]) -> ZoneServer | None:
    """Return a host's zone entry. Among duplicates, prefer the one that matches its running or configured ID."""
    found = [server for server in servers if endpoint_key(server.endpoint) == endpoint_key(member.endpoint)]
    ids = (member.running.server_id if member.running else None, member.server_id)
    return next((server for wanted in ids for server in found if server.id == wanted), found[0] if found else None)


def _bootstrap(members: Sequence[Member], authority: Member | None, replace: Collection[str]) -> Plan:
    plan = Plan(bootstrap=True)
    # After an interruption, keep the database that was created first, even if the inventory order has changed.
    solo = [m for m in members if authority and m.populated and m.server_id == SOLO and m.born == authority.born]
    seed = solo[0] if solo else members[0]
    others = [member for member in members if member is not seed]
    plan.seed = seed.name
    alone = seed.used and not any(_find_entry(member, seed.servers) for member in others)
    plan.together = [seed.name] if alone else [member.name for member in members]
    plan.run, plan.again = plan.together, alone
    plan.solo = not seed.populated or any(
        _find_entry(m, seed.servers) is None for m in members if m.name in plan.together
    )
    plan.stop = [member.name for member in others if member.unit in RUNS]
    plan.why.append(
        f"This is a new zone: {seed.name} creates it, and the others get its database and credentials."
        if authority is None
        else f"{seed.name} has a database in use: it becomes the first server of its zone, and the others join."
        if alone
        else f"The zone that {seed.name} created was never started with all its servers: the bootstrap resumes."
    )
    for member in others:
        if member.name in plan.together and member.used and member.born != seed.born:
            if member.name in replace:
                plan.keep.append(member.name)
            else:
                _require_confirmation(plan, member, "has the database of another zone")
    return plan


def _require_confirmation(plan: Plan, member: Member, why: str) -> None:
    """Make the plan refuse to replace a database with unique rows until the operator confirms."""
    rows = "; ".join(
        f"{own.count} in {own.table} ({', '.join(own.keys)}{', ...' if own.count > len(own.keys) else ''})"
        for own in member.own or ()
    )
    changes = "all of its data" if member.own is None else "changes that the zone never had"
    loses = f"rows that the zone never had: {rows}" if rows else changes
    plan.words.append({"name": member.name, "word": "replace", "why": f"{member.name} {why}.", "loses": loses})
    plan.refuse.append(
        f"{member.name} {why}, and a copy of the zone's database would overwrite {loses}. To allow that, run "
        f'nebula.ha.site with -e \'{{"frontend_replace_databases": ["{member.name}"]}}\'; '
        "it saves a dump on that host first."
    )


class _ZonePlanner:
    """Build the plan for a zone that has had a leader before."""

    def __init__(
        self,
        found: Sequence[Member],
        members: Sequence[Member],
        authority: Member,
        replace: Collection[str],
        forget: Collection[str],
        missing: Collection[str],
    ) -> None:
        self.plan = Plan()
        self.authority = authority
        self.replace = replace
        leaders = [m for m in found if m.leads and m.born == authority.born and _find_entry(m, authority.servers)]
        self.leader = max(leaders, key=lambda member: member.running.term if member.running else -1, default=None)
        # A follower catches up from the leader's log, which must still contain the follower's last record.
        self.oldest = (self.leader or authority).oldest
        self.healthy: list[Member] = []
        self.available = 0
        for member in members:
            self._evaluate_member(member)
        self._evaluate_entries(found, members, forget)
        self._evaluate_quorum(members, missing)
        self._order(members)

    def _evaluate_member(self, member: Member) -> None:
        entry = _find_entry(member, self.authority.servers)
        if entry is not None and member.running is not None and member.running.server_id == entry.id:
            self.available += 1
        wrong = self._find_copy_reason(member, entry)
        if wrong:
            # A zone of two has no quorum to delete an entry with, and its leader has every committed record.
            keeps_entry = member.populated or len(self.authority.servers) == 2
            kind = JOIN if entry is None else REFRESH if keeps_entry else REJOIN
            self.plan.join.append({"name": member.name, "kind": kind, "id": entry.id if entry else None})
            self.plan.why.append(f"{member.name} {wrong}: it gets a fresh copy of the zone's database.")
            self._protect_local_data(member, entry, wrong)
        elif member.running is None:
            self.available += 1
            self.plan.start.append(member.name)
            self.plan.why.append(f"{member.name} does not respond (its unit is {member.unit}): oned will be started.")
        else:
            self.healthy.append(member)
            if not member.enabled:
                self.plan.enable.append(member.name)
            if entry is not None and member.server_id != entry.id:
                self.plan.ids[member.name] = entry.id
                self.plan.restart.append(member.name)
                self.plan.why.append(
                    f"{member.name} runs as server {entry.id}, but its oned.conf has SERVER_ID {member.server_id}: "
                    "the file will be corrected."
                )
            elif member.stale or member.staged or member.database_stale:
                self.plan.restart.append(member.name)

    def _find_copy_reason(self, member: Member, entry: ZoneServer | None) -> str:
        """Return why a front-end needs a new database copy, or an empty string if it does not."""
        if entry is None:
            return "is not a server of the zone yet"
        listed = f"is server {entry.id} of the zone"
        if not member.populated:
            return f"{listed}, but has no copy of its database"
        if member.born != self.authority.born:
            return f"{listed}, but has the database of another zone"
        if member.solo:
            return f"runs in solo mode although it {listed}"
        if member.running is not None and member.running.server_id != entry.id:
            return f"runs as server {member.running.server_id}, but its endpoint is that of server {entry.id}"
        if member.running is None and member.server_id != entry.id:
            return f"{listed}, but is configured as {member.server_id} and is not running"
        if member.running is None and _find_entry(member, member.servers) is None:
            return f"{listed}, but its copy of the database is older than that entry"
        if self.authority.admits and not member.admits:
            # Its authentication error is misread as a term that no server can follow, which would leave the zone
            # without a leader.
            return f"{listed}, but has an outdated oneadmin password"
        if member.skipped:
            return f"skipped {member.skipped} records of the Raft log"
        if member.name in self.replace:
            return f"{listed}, and is listed in frontend_replace_databases"
        # oned recreates record 0 at each start.
        if max(member.index, 1) < self.oldest:
            return f"has a log that ends at record {member.index}, while the leader's begins at {self.oldest}"
        return ""

    def _protect_local_data(self, member: Member, entry: ZoneServer | None, wrong: str) -> None:
        """Plan a comparison, a dump or a refusal if the copy could overwrite rows that no other server has.

        Only a server that ran in solo mode or in another zone has such rows. Writes in solo mode are not logged.
        """
        alone = member.born != self.authority.born or member.solo or member.server_id == SOLO
        if not member.used or not (alone or entry is None or member.name in self.replace):
            return
        if member.name in self.replace:
            self.plan.keep.append(member.name)
        elif member.own is None:
            self.plan.compare.append(member.name)
        elif (member.own and (alone or member.apart)) or member.acted:
            _require_confirmation(self.plan, member, wrong)
        elif member.own or member.apart:
            self.plan.keep.append(member.name)

    def _evaluate_entries(self, found: Sequence[Member], members: Sequence[Member], forget: Collection[str]) -> None:
        hosts = {endpoint_key(member.endpoint): member for member in found}
        leaving: list[tuple[Member | None, dict[str, Any]]] = []
        for server in self.authority.servers:
            entry = {"id": server.id, "name": server.name, "endpoint": server.endpoint}
            host = hosts.get(endpoint_key(server.endpoint))
            if host is None and any(_has_moved(member, server, self.authority) for member in members):
                leaving.append((None, entry))
                self.plan.why.append(
                    f"{server.name} is no longer at {server.endpoint}: that entry will be removed, and it rejoins at "
                    "its new address."
                )
            elif host is None and server.name not in forget:
                self.plan.gone.append(entry)
                why = f"The zone lists {server.name} ({server.endpoint}), but no such host was found."
                loses = f"{server.name} as a server of this zone, if it returns"
                self.plan.words.append({"name": server.name, "word": "forget", "why": why, "loses": loses})
            elif host is None or host not in members:
                leaving.append((host, entry))
            elif _find_entry(host, self.authority.servers) != server:
                leaving.append((None, entry))
                self.plan.why.append(
                    f"The zone lists {host.name} twice: its entry as server {server.id} will be removed."
                )
        # Remove the leader last, so that only one election is needed.
        leaving.sort(key=lambda item: (item[0] is not None, item[0] is not None and item[0].leads))
        for host, entry in leaving:
            self.plan.forget.append({**entry, "machine": host.name if host else ""})

    def _evaluate_quorum(self, members: Sequence[Member], missing: Collection[str]) -> None:
        count = len(self.authority.servers)
        need = count // 2 + 1
        unreachable = [entry["name"] for entry in self.plan.gone if entry["name"] in missing]
        # A leader that has lost its quorum still claims leadership.
        if (self.leader is None or unreachable) and self.available + len(self.plan.gone) - len(unreachable) < need:
            others = ", ".join([*unreachable, *(item["name"] for item in self.plan.join)]) or "the others"
            self.plan.lost = True
            self.plan.refuse.append(
                f"Only {self.available} of the zone's {count} servers can run, and a quorum needs {need}: "
                f"bring {others} back with their data. If they are permanently lost, use nebula.ha.recover to "
                "recover the zone from one server."
            )
        elif self.plan.join and not self.healthy and not self.plan.start:
            names = ", ".join(member.name for member in members if member.skipped)
            self.plan.refuse.append(
                f"No server has an intact copy of the zone's database ({names or 'none'} skipped Raft log records). "
                "Recover the zone from the server with the correct data; see ansible-doc nebula.ha.zone_survivor."
            )

    def _order(self, members: Sequence[Member]) -> None:
        """Choose the seed and order the copies: servers that are down, followers, the leader, then new servers."""
        known = {member.name: member for member in members}
        self.plan.run = [name for name in known if name not in {item["name"] for item in self.plan.join}]
        self.plan.again = bool(self.plan.start and self.plan.join)

        def join_order(item: Mapping[str, Any]) -> tuple[bool, bool, bool]:
            member = known[item["name"]]
            return (item["kind"] == JOIN, member.leads, member.alive)

        self.plan.join.sort(key=join_order)
        self.plan.leader = self.leader.name if self.leader else ""
        sources = [member for member in self.healthy if member is self.leader] or self.healthy
        self.plan.seed = (sources[0] if sources else self.authority).name


def _has_moved(member: Member, server: ZoneServer, authority: Member) -> bool:
    """Return whether a front-end is the given server at a new address, and not another host with the same name."""
    return (
        (member.name, member.server_id, member.born) == (server.name, server.id, authority.born)
        and member.populated
        and endpoint_key(server.endpoint) != endpoint_key(member.endpoint)
    )


def _find_name_conflicts(members: Sequence[Member], authority: Member | None) -> list[str]:
    """Return an error for each front-end whose name the zone lists at another address.

    Adding such a front-end would create two entries for one host.
    """
    errors = []
    for member in members:
        for server in authority.servers if authority else ():
            has_moved = authority is not None and _has_moved(member, server, authority)
            same_place = endpoint_key(server.endpoint) == endpoint_key(member.endpoint)
            if server.name == member.name and not same_place and not has_moved:
                errors.append(
                    f"{member.name} has the endpoint {member.endpoint} in the inventory, but the zone lists it at "
                    f"{server.endpoint} (server {server.id}): restore its one_address, or remove the old server with "
                    "the zone_server module (state absent)."
                )
    return errors


def _plan_credentials(members: Sequence[Member], plan: Plan) -> None:
    """Plan to distribute the credential files that most servers share.

    Joining servers are not counted and receive the files when they join.
    """
    if plan.bootstrap:
        plan.credentials_from = plan.seed
        return
    joining = {j["name"] for j in plan.join}
    voters = [m for m in members if m.name not in joining and m.credentials]
    if not voters:
        return

    def weight(member: Member) -> tuple[int, bool]:
        return (sum(member.credentials == other.credentials for other in voters), member.name == plan.seed)

    source = max(voters, key=weight)
    plan.credentials_from = source.name
    for member in members:
        wrong = sorted(name for name, digest in source.credentials.items() if member.credentials.get(name) != digest)
        if wrong and member.name not in joining:
            plan.credentials.append(member.name)
            if ".one/one_key" in wrong and member.running is not None and member.name not in plan.restart:
                plan.restart.append(member.name)  # oned reads one_key only at startup
            plan.why.append(
                f"{', '.join(wrong)} of {member.name} differ from those of {source.name}: they will be copied again."
            )
