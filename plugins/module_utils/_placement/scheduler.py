# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choose hosts for the VMs of another host, by capacity, requirements, CPU model, VM groups and priority. No I/O.

OpenNebula's scheduler applies VM groups strictly: a third anti-affine VM would stay down on two surviving nodes, and
affine VMs would stay tied to their failed node. It also knows neither priorities nor which nodes are fenced.
"""

from __future__ import annotations

import heapq
import re
from collections import Counter
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from types import MappingProxyType

from .affinity import Conflict, Locations, Role, VmGroup, find_conflicts, parse_groups, select_running
from .host_pool import HugePages, Node, estimate_footprint, needs_monitoring, parse_nodes, take_cores, take_pages
from .processors import PASSTHROUGH, find_missing_features, find_missing_model
from .requirements import CURRENT_VMS, ExpressionError, parse_expression
from .vm_pool import (
    ACTIVE,
    DEFAULT_POOL,
    MOVES,
    POWEROFF,
    RUNNING,
    START_FAILED,
    STARTS,
    SUSPENDED,
    UNKNOWN,
    Guest,
    HistoryRecord,
    Lock,
    parse_guests,
    parse_lock,
    parse_own_images,
)

__all__ = [
    "ACTIVE",
    "BOUND",
    "CAPACITY",
    "CLUSTER",
    "CPU_MODEL",
    "DEFAULT_POOL",
    "GROUP",
    "MOVES",
    "OWN_CLUSTER",
    "POWEROFF",
    "QEMU",
    "REQUIREMENTS",
    "RUNNING",
    "STARTS",
    "START_FAILED",
    "SUSPENDED",
    "UNKNOWN",
    "Conflict",
    "Guest",
    "HistoryRecord",
    "Lock",
    "Node",
    "Plan",
    "Role",
    "VmGroup",
    "after",
    "evacuate",
    "find_conflicts",
    "needs_monitoring",
    "parse_groups",
    "parse_guests",
    "parse_lock",
    "parse_nodes",
    "parse_own_images",
    "place",
    "plan_repair",
]

# The causes for which a VM stays.
BOUND = "bound"
CLUSTER = "cluster"
REQUIREMENTS = "requirements"
CPU_MODEL = "cpu_model"
QEMU = "qemu"
CAPACITY = "capacity"
GROUP = "group"
# These drivers boot each other's VMs, but cannot exchange running VMs.
QEMU_DRIVERS = frozenset({"kvm", "qemu"})
# The number of characters of an expression that a message quotes.
QUOTED = 120
# Matches requirements that only name clusters. Kept for code outside this collection.
OWN_CLUSTER = re.compile(r'(?:[\s()|&]|CLUSTER_ID\s*=\s*"?\d+"?)*')


@dataclass(frozen=True)
class Plan:
    """An ordered list of migrations, and the reason and the kind of cause for each VM that cannot migrate."""

    moves: tuple[tuple[Guest, Node], ...]
    stays: Mapping[Guest, str]
    causes: Mapping[Guest, str] = field(default_factory=dict)
    # The moving VMs that OpenNebula accepts on their target, although its memory does not cover their overhead.
    cramped: frozenset[Guest] = frozenset()

    @property
    def sentence(self) -> str:
        """A message that lists the VMs that cannot migrate, with reasons."""
        return "; ".join(f"{guest} {why}" for guest, why in self.stays.items())


class _Target:
    """A host whose capacity shrinks while a plan is made."""

    __slots__ = ("cores", "cpu", "headroom", "id", "memory", "node", "pages", "vms")

    def __init__(self, node: Node) -> None:
        self.node, self.id, self.vms = node, node.id, node.vms
        self.memory, self.cpu, self.headroom = node.memory, node.cpu, node.headroom
        self.pages: tuple[HugePages, ...] = node.huge_pages
        self.cores = node.cores

    def fits_numa(self, unit: Sequence[Guest]) -> bool:
        """Return whether the free huge pages and cores suffice for all the given VMs."""
        pages, cores = self.pages, self.cores
        for guest in unit:
            pages_left, cores_left = take_pages(pages, guest), take_cores(cores, guest)
            if pages_left is None or cores_left is None:
                return False
            pages, cores = pages_left, cores_left
        return True

    def take(self, guest: Guest) -> None:
        """Reserve capacity for a VM."""
        self.memory -= guest.memory
        self.cpu -= guest.cpu
        self.headroom -= estimate_footprint(guest)
        self.pages = take_pages(self.pages, guest) or self.pages
        self.cores = take_cores(self.cores, guest) or self.cores
        self.vms |= {guest.id}

    def describe(self) -> Node:
        """Return the host with the capacity that is left."""
        return replace(
            self.node,
            memory=self.memory,
            cpu=self.cpu,
            headroom=self.headroom,
            vms=self.vms,
            huge_pages=self.pages,
            cores=self.cores,
        )


class _Planner:
    """One greedy pass over the VMs of a host."""

    def __init__(
        self,
        source: Node,
        nodes: Iterable[Node],
        locations: Locations,
        avoid: Mapping[int, Collection[int]],
        live: bool,
        overcommit: bool = False,
    ) -> None:
        others = {one.id: one for one in nodes if one.serves and one.id != source.id and one.cluster == source.cluster}
        self._source, self._locations, self._avoid, self._live = source, locations, avoid, live
        self._overcommit = overcommit
        self._others = [_Target(one) for _number, one in sorted(others.items())]
        self._targets = [one for one in self._others if _runs_vms_of(one.node, source, live)]
        self._other_qemus = [one for one in self._targets if one.node.qemu != source.qemu]
        self._matches: dict[tuple[str, str], list[_Target]] = {}
        self._missing: dict[tuple[str | None, str | None, bool], dict[int, str]] = {}

    def run(self, units: Iterable[Sequence[Guest]], pack: bool) -> Plan:
        """Place each unit of VMs on one host. With `pack`, fit as many as possible instead of spreading the load."""
        queue = sorted((self._rank(unit, pack), unit) for unit in units)
        moves: list[tuple[Guest, Node]] = []
        left: list[Sequence[Guest]] = []
        cramped: set[Guest] = set()
        while queue:
            unit = heapq.heappop(queue)[1]
            target = self._choose(unit, pack)
            if target:
                for guest in unit:
                    target.take(guest)
                    self._locations.add(guest, target.id)
                    moves.append((guest, target.node))
                    if target.headroom < 0:
                        cramped.add(guest)
                # A VM that requires another VM on its host may have a target now.
                for waiting in [one for one in left if any(CURRENT_VMS in guest.requirements for guest in one)]:
                    left.remove(waiting)
                    heapq.heappush(queue, (self._rank(waiting, pack), waiting))
            elif len(unit) > 1 and not self._locations.members[unit[0].id][0].strict:
                for guest in unit:
                    heapq.heappush(queue, (self._rank([guest], pack), [guest]))
            else:
                left.append(unit)
        reasons = {guest: self._explain(guest) for unit in left for guest in unit}
        for guest, node in moves:
            self._locations.add(guest, node.id, -1)
        return Plan(
            tuple(sorted(moves, key=lambda move: _order(move[0]))),
            {guest: why for guest, (_cause, why) in reasons.items()},
            {guest: cause for guest, (cause, _why) in reasons.items()},
            frozenset(cramped),
        )

    def find_hosts(self, unit: Sequence[Guest]) -> list[_Target]:
        """Return the hosts that can take all the given VMs, regardless of VM groups."""
        found = self._find_allowed(unit[0])
        for guest in unit[1:]:
            allowed = set(self._find_allowed(guest))
            found = [one for one in found if one in allowed]
        memory, cpu = sum(guest.memory for guest in unit), sum(guest.cpu for guest in unit)
        found = [one for one in found if one.memory >= memory and (one.cpu >= cpu or self._may_exceed_cpu(one))]
        return [one for one in found if one.fits_numa(unit)] if any(guest.needs_numa for guest in unit) else found

    def _may_exceed_cpu(self, target: _Target) -> bool:
        return self._overcommit and not target.node.closed

    def _rank(self, unit: Sequence[Guest], pack: bool) -> tuple[int, int, int, int]:
        """Return a unit's position in the queue. When packing, VMs with few possible hosts choose first."""
        choices = min(len(self._find_allowed(guest)) for guest in unit) if pack else 0
        return -max(guest.priority for guest in unit), choices, -sum(guest.memory for guest in unit), unit[0].id

    def _choose(self, unit: Sequence[Guest], pack: bool) -> _Target | None:
        """Return the host with the fewest conflicts, and among those the emptiest, or the fullest when packing."""
        found = self.find_hosts(unit)
        if found and unit[0].id in self._locations.members:
            costs = self._locations.rate(unit[0], [one.id for one in found])
            for guest in unit[1:]:
                more = self._locations.rate(guest, costs)
                costs = {node: (costs[node][0] + cost[0], costs[node][1] + cost[1]) for node, cost in more.items()}
            least = min(costs.values(), default=(0, 0))
            found = [one for one in found if costs.get(one.id) == least]
        if not found:
            return None
        if pack:
            return min(found, key=lambda one: one.memory)
        footprint, cpu = sum(map(estimate_footprint, unit)), sum(guest.cpu for guest in unit)
        return max(found, key=lambda one: (one.headroom >= footprint, one.cpu >= cpu, one.memory))

    def _find_allowed(self, guest: Guest) -> list[_Target]:
        """Return the hosts that a VM may use, regardless of capacity and VM groups."""
        if _find_binding(guest, self._live) or guest.resources & self._source.foreign:
            return []
        avoided = {*self._avoid.get(guest.id, ()), *self._find_missing_models(guest), *self._find_unfit_qemus(guest)}
        return [one for one in self._match(guest) if one.id not in avoided] if avoided else self._match(guest)

    def _find_unfit_qemus(self, guest: Guest) -> dict[int, str]:
        """Return the IDs of the hosts whose QEMU cannot take a VM, each with what the VM needs."""
        source, keeps_state = self._source.qemu, self._live or guest.vm_state == SUSPENDED
        found = {}
        for one in self._other_qemus:
            if keeps_state and one.node.qemu.is_older_than(source):
                found[one.id] = f"{source} or later"
            elif one.node.qemu.lacks(guest.machine, source):
                found[one.id] = f"the machine type {guest.machine}"
        return found

    def _find_missing_models(self, guest: Guest) -> dict[int, str]:
        """Return the IDs of the hosts whose CPU cannot run a VM, each with the model that it lacks."""
        source, keeps_state = self._source.processor, self._live or guest.vm_state == SUSPENDED
        key = guest.cpu_model, guest.cpu_features, keeps_state
        if key not in self._missing:
            self._missing[key] = {
                one.id: model
                for one in self._targets
                if (
                    model := find_missing_model(guest.cpu_model, source, one.node.processor, keeps_state)
                    or find_missing_features(
                        guest.cpu_model, guest.cpu_features, source, one.node.processor, keeps_state
                    )
                )
            }
        return self._missing[key]

    def _match(self, guest: Guest) -> list[_Target]:
        """Return the hosts that meet a VM's requirements."""
        texts = (guest.requirements, guest.automatic_requirements)
        if texts not in self._matches or CURRENT_VMS in guest.requirements:
            found = self._targets
            try:
                for text in filter(None, texts):
                    found = [one for one in found if one.node.satisfies(text, one.vms)]
            except ExpressionError:
                found = []
            self._matches[texts] = found
        return self._matches[texts]

    def _explain(self, guest: Guest) -> tuple[str, str]:
        """Return the cause and the reason why a VM has no target."""
        if _find_binding(guest, self._live):
            return BOUND, _find_binding(guest, self._live)
        if foreign := guest.resources & self._source.foreign:
            return CLUSTER, f"uses {' and '.join(sorted(foreign))}, which the cluster of its node lacks"
        unmet = "" if self._match(guest) else self._explain_requirements(guest)
        if unmet:
            return REQUIREMENTS, unmet
        missing = [self._find_missing_models(guest).get(one.id, "") for one in self._match(guest)]
        if missing and all(missing):
            if missing[0] == PASSTHROUGH:
                return CPU_MODEL, f"uses {PASSTHROUGH}, and the other nodes' CPUs lack some of its features"
            return CPU_MODEL, f"needs the CPU model {missing[0]}, which no other node that it may use supports"
        unfit = [self._find_unfit_qemus(guest).get(one.id, "") for one in self._match(guest)]
        if unfit and all(unfit):
            return QEMU, f"needs {unfit[0]}, which no other node that it may use has"
        if self._match(guest) and not self._find_allowed(guest):
            return CAPACITY, "has no suitable node left to try"
        if self.find_hosts([guest]):
            name = self._locations.members[guest.id][0].name
            return GROUP, f"cannot move without breaking a rule of the strict VM group {name}"
        pages = f" in huge pages of {guest.page_size // 1024} MiB" if guest.page_size else ""
        numa = f" on NUMA node {guest.numa_node}" if guest.numa_node >= 0 else ""
        demand = (
            f"{guest.memory // 1024} MiB{pages}{numa} and {guest.cpu / 100:g}{' pinned' if guest.pinning else ''} CPU"
        )
        which = "in its cluster" if len(self._find_allowed(guest)) == len(self._others) else "that it may use"
        which += f" with {max(unfit)}" if any(unfit) else ""
        reason = f"needs {demand}, and no other node {which} has that capacity"
        if any(one.describe().lacks_only_cpu(guest) for one in self._find_allowed(guest)):
            reason += " (only CPU is short: raise kvm_node_cpu_ratio and run nebula.ha.site)"
        return CAPACITY, reason

    def _explain_requirements(self, guest: Guest) -> str:
        """Return why no host matches a VM, or an empty string if there is no other host at all."""
        if self._others and not self._targets:
            return f"needs the driver {self._source.driver}, which no other node in its cluster uses"
        found = self._targets
        texts = {"SCHED_REQUIREMENTS": guest.requirements, "AUTOMATIC_REQUIREMENTS": guest.automatic_requirements}
        for name, text in texts.items():
            try:
                parse_expression(text)
            except ExpressionError as error:
                return f"has {name} that cannot be evaluated ({_quote(text)}): {error}"
            found = [one for one in found if one.node.satisfies(text, one.vms)]
            if self._targets and not found:
                return f"has {name} that no other node in its cluster meets ({_quote(text)})"
        return ""


def place(
    node: Node,
    nodes: Iterable[Node],
    guests: Sequence[Guest],
    *,
    residents: Iterable[Guest] = (),
    groups: Iterable[VmGroup] = (),
    avoid: Mapping[int, Collection[int]] = MappingProxyType({}),
    live: bool = False,
    overcommit: bool = False,
) -> Plan:
    """Assign VMs, by priority and then largest first, to the other serving hosts in the cluster of `node`.

    `residents` are the zone's other VMs, for the group rules. `avoid` maps a VM's ID to the hosts that it must not use.
    `live` adds the restrictions of live migration. With `overcommit`, VMs that would otherwise stay may exceed a host's
    CPU limit, which is only bookkeeping: QEMU gets a VM's CPU as a relative weight.
    """
    nodes, guests = list(nodes), sorted({guest.id: guest for guest in guests}.values(), key=_order)
    moving = {guest.id for guest in guests}
    groups = [group for group in groups if any(not moving.isdisjoint(role.vms) for role in group.roles)]
    locations = Locations(groups, (guest for guest in residents if guest.id not in moving))
    units = _form_units(guests, locations, strict_only=False)
    best = _Planner(node, nodes, locations, avoid, live).run(units, pack=False)
    # Running more VMs goes before an even load, and before affinity that is not strict.
    split = _form_units(guests, locations, strict_only=True)
    packings = [(attempt, True) for attempt in ([units] if len(split) == len(units) else [units, split])]
    attempts = [(attempt, pack, False) for attempt, pack in packings]
    demand = sum(guest.cpu for guest in guests)
    if overcommit and any(one.cpu < demand for one in nodes if one.id != node.id):
        attempts += [(attempt, pack, True) for attempt, pack in [(units, False), *packings]]
    for attempt, pack, beyond in attempts:
        if CAPACITY in best.causes.values() or GROUP in best.causes.values():
            other = _Planner(node, nodes, locations, avoid, live, beyond).run(attempt, pack)
            best = other if _places_more(other, best) else best
    return best


def after(nodes: Iterable[Node], residents: Iterable[Guest], plan: Plan) -> tuple[list[Node], list[Guest]]:
    """Return the hosts and VMs as they are once a plan is carried out. Huge pages that it frees are not counted."""
    hosts = {node.id: node for node in nodes}
    guests = {guest.id: guest for guest in residents}
    for guest, target in plan.moves:
        if guest.node in hosts:
            old = hosts[guest.node]
            hosts[old.id] = replace(
                old,
                memory=old.memory + guest.memory,
                cpu=old.cpu + guest.cpu,
                headroom=old.headroom + estimate_footprint(guest),
                vms=old.vms - {guest.id},
            )
        new = _Target(hosts[target.id])
        new.take(guest)
        hosts[new.id] = new.describe()
        state = RUNNING if guest.state == UNKNOWN else guest.state
        guests[guest.id] = replace(guest, node=target.id, before=guest.node, state=state)
    return list(hosts.values()), list(guests.values())


def evacuate(name: str, nodes: Sequence[Node], guests: Iterable[Guest], groups: Iterable[VmGroup] = ()) -> Plan:
    """Plan the live migration of all active VMs off a working host."""
    node = next(one for one in nodes if one.name == name)
    guests = list(guests)
    own = [one for one in guests if one.node == node.id and one.vm_state == ACTIVE]
    blocked = {one: f"is locked (onevm unlock {one.id})" for one in own if one.lock}
    blocked.update({one: "is unresponsive (state UNKNOWN)" for one in own if one.state == UNKNOWN})
    residents = [one for one in guests if one.node != node.id]
    movable = [one for one in own if one not in blocked]
    found = place(node, nodes, movable, residents=residents, groups=groups, live=True)
    return replace(found, stays={**found.stays, **blocked}, causes={**found.causes, **dict.fromkeys(blocked, BOUND)})


def plan_repair(
    nodes: Iterable[Node], guests: Iterable[Guest], groups: Iterable[VmGroup], movable: Collection[int]
) -> tuple[Guest, Node] | None:
    """Choose one live migration of a VM in `movable` that lowers the total weight of the conflicts.

    Strict groups come first, then the largest gain, then the VM with the lowest priority and the least memory.
    """
    hosts, guests, groups = {node.id: node for node in nodes}, list(guests), list(groups)
    involved = {guest.id: guest for one in find_conflicts(hosts.values(), guests, groups) for guest in one.guests}
    if not involved:
        return None
    locations = Locations(groups, [*select_running(guests), *(one for one in guests if one.vm_state != ACTIVE)])
    planners: dict[int, _Planner] = {}
    options = []
    for guest in involved.values():
        if guest.id not in movable or not guest.runs or guest.lock or guest.node not in hosts:
            continue
        if guest.node not in planners:
            planners[guest.node] = _Planner(hosts[guest.node], hosts.values(), locations, {}, live=True)
        locations.add(guest, guest.node, -1)
        now = locations.count_conflicts(guest)
        costs = locations.rate(guest, [one.id for one in planners[guest.node].find_hosts([guest])])
        locations.add(guest, guest.node)
        better = [(cost, -hosts[node].memory, node) for node, cost in costs.items() if cost[0] < now]
        if better:
            cost, _memory, target = min(better)
            strict = locations.members[guest.id][0].strict
            options.append((not strict, cost[0] - now, guest.priority, guest.memory, guest.id, target))
    if not options:
        return None
    *_rank, number, target = min(options)
    return involved[number], hosts[target]


def _order(guest: Guest) -> tuple[int, int, int]:
    return -guest.priority, -guest.memory, guest.id


def _form_units(guests: Iterable[Guest], locations: Locations, strict_only: bool) -> list[list[Guest]]:
    """Divide VMs into units that move to one host: affine VMs together, and every other VM alone."""
    units: dict[object, list[Guest]] = {}
    for guest in guests:
        key: object = guest.id
        if guest.id in locations.members:
            group, role = locations.members[guest.id]
            if group.together[role.name] and (group.strict or not strict_only):
                key = (group.id, group.together[role.name])
        units.setdefault(key, []).append(guest)
    return list(units.values())


def _places_more(plan: Plan, other: Plan) -> bool:
    """Return whether a plan leaves fewer VMs behind than another, at the highest priority at which they differ."""
    first, second = (Counter(guest.priority for guest in one.stays) for one in (plan, other))
    levels = sorted({*first, *second}, reverse=True)
    return [first[level] for level in levels] < [second[level] for level in levels]


def _find_binding(guest: Guest, live: bool) -> str:
    """Return the reason why a VM cannot leave its host for any other, or an empty string."""
    if live and guest.pinning and not guest.bound:
        return "is pinned to CPUs of the node, which prevents live migration"
    if live and guest.has_filesystem_disk and not guest.bound:
        return "has a FILESYSTEM disk, which prevents live migration"
    return guest.bound


def _runs_vms_of(target: Node, source: Node, live: bool) -> bool:
    """Return whether the drivers of two hosts are compatible, which one.vm.migrate does not check."""
    drivers = {target.driver, source.driver} - {""}
    return len(drivers) < 2 or (not live and drivers == QEMU_DRIVERS)


def _quote(expression: str) -> str:
    """Shorten an expression to one line for a message."""
    line = " ".join(expression.split())
    return line if len(line) <= QUOTED else f"{line[:QUOTED]}..."
