# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse VM groups, and find the affinity rules that a placement breaks. No I/O."""

from __future__ import annotations

import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from itertools import combinations
from xml.etree import ElementTree

from .host_pool import Node
from .vm_pool import ACTIVE, UNKNOWN, Guest

AFFINED = "AFFINED"
ANTI_AFFINED = "ANTI_AFFINED"
STRICT_ATTRIBUTE = "NEBULA_HA_STRICT"
# The number of VMs that a message names.
NAMED = 5


@dataclass(frozen=True)
class Role:
    """A role of a VM group: the policy among its VMs, and the hosts that they should use or avoid."""

    name: str
    vms: frozenset[int] = frozenset()
    policy: str = ""
    hosts: frozenset[int] = frozenset()
    avoided_hosts: frozenset[int] = frozenset()

    def allows(self, node: int) -> bool:
        """Return whether HOST_AFFINED and HOST_ANTI_AFFINED allow a host."""
        return node not in self.avoided_hosts and (not self.hosts or node in self.hosts)


@dataclass(frozen=True)
class VmGroup:
    """A VM group. Each rule in `affined` and `anti_affined` is a set of role names."""

    id: int
    name: str
    roles: tuple[Role, ...] = ()
    affined: tuple[frozenset[str], ...] = ()
    anti_affined: tuple[frozenset[str], ...] = ()
    # Whether a VM stays where it is rather than break a rule.
    strict: bool = False

    @cached_property
    def together(self) -> Mapping[str, frozenset[str]]:
        """For each role, the roles with whose VMs it shares a host. Rules that have a role in common are merged."""
        found = {role.name: frozenset([role.name] if role.policy == AFFINED else []) for role in self.roles}
        for rule in self.affined:
            merged = rule.union(*(found.get(name, ()) for name in rule))
            found.update(dict.fromkeys(merged, merged))
        return found

    @cached_property
    def apart(self) -> Mapping[str, frozenset[str]]:
        """For each role, the roles with whose VMs it shares no host."""
        return {
            role.name: frozenset([role.name] if role.policy == ANTI_AFFINED else []).union(
                *(rule - {role.name} for rule in self.anti_affined if role.name in rule)
            )
            for role in self.roles
        }


@dataclass(frozen=True)
class Conflict:
    """A broken rule. `weight` counts the pairs of VMs that break it, or the VMs on a wrong host."""

    group: str
    guests: tuple[Guest, ...]
    message: str
    weight: int = 1


class Locations:
    """The hosts of the VMs in groups, counted by role, so that rating a host does not depend on a group's size."""

    def __init__(self, groups: Iterable[VmGroup], guests: Iterable[Guest]) -> None:
        self.members = {number: (group, role) for group in groups for role in group.roles for number in role.vms}
        self._active: dict[tuple[int, str], dict[int, int]] = defaultdict(dict)
        self._stopped: dict[tuple[int, str], dict[int, int]] = defaultdict(dict)
        for guest in guests if self.members else ():
            self.add(guest, guest.node, stopped=guest.vm_state != ACTIVE)

    def add(self, guest: Guest, node: int, count: int = 1, stopped: bool = False) -> None:
        """Count a VM on a host. A count of -1 removes it."""
        if guest.id in self.members:
            group, role = self.members[guest.id]
            hosts = (self._stopped if stopped else self._active)[group.id, role.name]
            hosts[node] = hosts.get(node, 0) + count

    def rate(self, guest: Guest, nodes: Iterable[int]) -> dict[int, tuple[int, int]]:
        """Return the conflicts that an uncounted VM would have on each host: with active VMs, and with stopped VMs.

        The hosts that a strict group forbids are left out.
        """
        if guest.id not in self.members:
            return dict.fromkeys(nodes, (0, 0))
        group, role = self.members[guest.id]
        partners = _add_up(self._active, group.id, group.together[role.name])
        rivals = _add_up(self._active, group.id, group.apart[role.name])
        stopped = _add_up(self._stopped, group.id, group.apart[role.name])
        total = sum(partners.values())
        found = {}
        for node in nodes:
            broken = rivals.get(node, 0) + (not role.allows(node))
            dormant, near = stopped.get(node, 0), partners.get(node, 0)
            # Like the scheduler, accept the host of any affine VM if they are already split.
            if not group.strict or not (broken or dormant or (total and not near)):
                found[node] = (broken + total - near, dormant)
        return found

    def count_conflicts(self, guest: Guest) -> int:
        """Return the conflicts that an uncounted member of a group has with active VMs on its current host."""
        group, role = self.members[guest.id]
        partners = _add_up(self._active, group.id, group.together[role.name])
        rivals = _add_up(self._active, group.id, group.apart[role.name])
        away = sum(partners.values()) - partners.get(guest.node, 0)
        return away + rivals.get(guest.node, 0) + (not role.allows(guest.node))


def parse_groups(text: str) -> tuple[VmGroup, ...]:
    """Read the document of one.vmgrouppool.info."""
    return tuple(
        VmGroup(
            id=int(item.findtext("ID", "")),
            name=item.findtext("NAME", ""),
            roles=tuple(
                Role(
                    name=role.findtext("NAME", ""),
                    vms=_parse_ids(role, "VMS"),
                    policy=role.findtext("POLICY", "").upper(),
                    hosts=_parse_ids(role, "HOST_AFFINED"),
                    avoided_hosts=_parse_ids(role, "HOST_ANTI_AFFINED"),
                )
                for role in item.findall("ROLES/ROLE")
            ),
            affined=_parse_rules(item, AFFINED),
            anti_affined=_parse_rules(item, ANTI_AFFINED),
            strict=item.findtext(f"TEMPLATE/{STRICT_ATTRIBUTE}", "").strip().upper() in ("YES", "TRUE", "ON", "1"),
        )
        for item in ElementTree.fromstring(text).findall("VM_GROUP")
    )


def select_running(guests: Iterable[Guest]) -> list[Guest]:
    """Return the VMs that can be in conflict: those that are neither stopped nor on an unresponsive host."""
    return [guest for guest in guests if guest.vm_state == ACTIVE and guest.state != UNKNOWN]


def find_conflicts(nodes: Iterable[Node], guests: Iterable[Guest], groups: Iterable[VmGroup]) -> list[Conflict]:
    """List the group rules that running VMs break."""
    names = {node.id: node.name for node in nodes}
    running = {guest.id: guest for guest in select_running(guests)}
    names.update({guest.node: f"host {guest.node}" for guest in running.values() if guest.node not in names})
    found: list[Conflict] = []
    for group in groups:
        members = [(running[vm], role) for role in group.roles for vm in sorted(role.vms) if vm in running]
        found += _find_split(group, members, names)
        by_node = defaultdict(list)
        for guest, role in members:
            by_node[guest.node].append((guest, role))
        for node, local in sorted(by_node.items()):
            found += _find_local(group, local, names[node])
    return found


def _find_split(group: VmGroup, members: Sequence[tuple[Guest, Role]], names: Mapping[int, str]) -> Iterator[Conflict]:
    """Find affine VMs on different hosts."""
    for roles in dict.fromkeys(group.together.values()):
        unit = tuple(guest for guest, role in members if role.name in roles)
        hosts = Counter(guest.node for guest in unit)
        if len(hosts) > 1:
            where = _enumerate([names[node] for node in sorted(hosts)])
            message = f"{_enumerate(unit)} run on {where}, but VM group {group.name} wants them on one node"
            yield Conflict(group.name, unit, message, sum(a * b for a, b in combinations(hosts.values(), 2)))


def _find_local(group: VmGroup, local: Sequence[tuple[Guest, Role]], node: str) -> Iterator[Conflict]:
    """Find the anti-affine VMs that share one host, and the VMs whose role excludes that host."""
    counts = Counter(role.name for _guest, role in local)
    rivals = {name: sum(counts[other] - (other == name) for other in group.apart[name]) for name in counts}
    crowded = tuple(guest for guest, role in local if rivals[role.name])
    if crowded:
        message = f"{_enumerate(crowded)} share {node}, but VM group {group.name} wants them on different nodes"
        yield Conflict(group.name, crowded, message, sum(counts[name] * rivals[name] for name in counts) // 2)
    for guest, role in local:
        if not role.allows(guest.node):
            message = f"{guest} runs on {node}, which VM group {group.name} excludes for the role {role.name}"
            yield Conflict(group.name, (guest,), message)


def _add_up(counts: Mapping[tuple[int, str], Mapping[int, int]], group: int, roles: Iterable[str]) -> dict[int, int]:
    """Return the number of VMs that the given roles have on each host."""
    found: dict[int, int] = {}
    for role in roles:
        for node, count in counts.get((group, role), {}).items():
            found[node] = found.get(node, 0) + count
    return found


def _enumerate(items: Sequence[object]) -> str:
    """Join two or more items for a message."""
    words = [str(item) for item in items[:NAMED]] + ([f"{len(items) - NAMED} more"] if len(items) > NAMED else [])
    return f"{', '.join(words[:-1])} and {words[-1]}"


def _parse_ids(role: ElementTree.Element, tag: str) -> frozenset[int]:
    return frozenset(int(number) for number in re.findall(r"-?[0-9]{1,18}", role.findtext(tag, "")))


def _parse_rules(item: ElementTree.Element, tag: str) -> tuple[frozenset[str], ...]:
    return tuple(
        frozenset(name.strip() for name in (rule.text or "").split(",") if name.strip())
        for rule in item.findall(f"TEMPLATE/{tag}")
    )
