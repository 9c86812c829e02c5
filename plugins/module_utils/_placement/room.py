# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find how many new VMs fit while the VMs of any one node can restart on the others. Sizes are in KiB. No I/O.

New VMs are added where OpenNebula's scheduler puts them, and the failover's own placement judges the result. So the
figures allow for fragmentation, QEMU's overhead, requirements and VM groups.
"""

from __future__ import annotations

import heapq
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import lru_cache
from statistics import median_low
from typing import TypeVar

from .host_pool import estimate_footprint
from .scheduler import CAPACITY, RUNNING, Guest, Node, Plan, VmGroup, place

Result = TypeVar("Result")
# The memory and the node of each new VM.
Fill = list[tuple[int, int]]

# All sizes are multiples of the smallest. A cluster without VMs is filled with the size that docs/sizing.md uses.
SMALLEST, USUAL = 128 << 10, 4 << 20
# The time grows with the number of new VMs, so a cluster that has room for more is filled with larger ones.
MAX_VMS = 2000
# Above the ID of any real VM.
FIRST_ID = 1 << 31


@dataclass(frozen=True)
class Room:
    """The room in one cluster. `nodes` are those that get new VMs, and `cpu` is in hundredths of a core."""

    nodes: Sequence[str]
    # The memory and the number of the VMs that fill the cluster: its usual size first, then ever smaller ones.
    vms: Sequence[tuple[int, int]] = ()
    largest: int = 0
    cpu: int = 0


def takes_vms(node: Node) -> bool:
    """Return whether a node counts as spare."""
    return node.serves and not node.closed


def measure_room(
    nodes: Sequence[Node], plans: Mapping[int, Plan], guests: Iterable[Guest] = (), groups: Sequence[VmGroup] = ()
) -> list[Room]:
    """Return the room in each cluster that takes new VMs. `plans` has the plan for each node's failure, by its ID."""
    grouped = {vm for group in groups for role in group.roles for vm in role.vms}
    members = [guest for guest in guests if guest.id in grouped]
    clusters = sorted({node.cluster for node in nodes if takes_vms(node)})
    return [
        _Cluster([one for one in nodes if one.cluster == own], plans, members, groups).measure() for own in clusters
    ]


@lru_cache(maxsize=4 * MAX_VMS)
def _make_vm(number: int, memory: int) -> Guest:
    """Return a new VM with the least CPU that OpenNebula accepts, so that only its memory limits the room."""
    return Guest(FIRST_ID + number, "", -1, RUNNING, memory, 1)


def _bisect(fits: Callable[[int], bool], limit: int) -> int:
    """Return a number from 0 to `limit` that fits, and whose successor does not."""
    low, high = 0, limit + 1
    while high - low > 1:
        # Most searches are for a remainder, and end at 0 or 1.
        middle = min((low + high) // 2, 2 * low + 1) if low < 2 else (low + high) // 2
        low, high = (middle, high) if fits(middle) else (low, middle)
    return low


class _Cluster:
    """The search in one cluster."""

    def __init__(
        self, nodes: Sequence[Node], plans: Mapping[int, Plan], members: Sequence[Guest], groups: Sequence[VmGroup]
    ) -> None:
        self._nodes = {node.id: node for node in nodes}
        self._spare = [node for node in nodes if takes_vms(node)]
        self._plans = {node.id: plans.get(node.id, Plan((), {})) for node in nodes}
        self._guests = {node: [*(vm for vm, _to in one.moves), *one.stays] for node, one in self._plans.items()}
        self._members, self._groups = members, groups
        # The nodes whose failure has limited the room so far. The search tries only these.
        self._critical = [max(nodes, key=self._estimate_loss).id]

    def measure(self) -> Room:
        """Return the room, which is none if a VM already lacks it."""
        names = [node.name for node in self._spare]
        if any(plan.cramped or CAPACITY in plan.causes.values() for plan in self._plans.values()):
            return Room(names)
        vms = self._confirm(self._find_fill)
        if not vms:
            return Room(names)
        return Room(names, vms, self._confirm(self._find_largest) or SMALLEST, self._count_cpu())

    def _estimate_loss(self, node: Node) -> int:
        return sum(guest.memory for guest in self._guests[node.id]) + (node.memory if takes_vms(node) else 0)

    def _count_cpu(self) -> int:
        """Return the CPU that is left within the nodes' limits. A failover exceeds them, but `maintain` does not."""
        free = {node.id: max(node.cpu, 0) for node in self._spare}
        lost = max(free.get(node, 0) + sum(vm.cpu for vm in guests) for node, guests in self._guests.items())
        return max(sum(free.values()) - lost, 0)

    def _confirm(self, search: Callable[[], tuple[Result, Fill]]) -> Result:
        """Repeat a search until its result also survives the failure of each node that it has not tried."""
        while True:
            result, fill = search()
            failed = self._find_failure(fill, [node for node in self._nodes if node not in self._critical])
            if failed is None:
                return result
            self._critical.insert(0, failed)

    def _find_fill(self) -> tuple[list[tuple[int, int]], Fill]:
        sizes = [guest.memory for guests in self._guests.values() for guest in guests]
        size = max(median_low(sizes or [USUAL]) // SMALLEST, 1) * SMALLEST
        while sum(max(node.memory, 0) for node in self._spare) > MAX_VMS * size:
            size *= 2
        fill: Fill = []
        vms = []
        while size:
            if added := self._add_most(fill, size):
                fill += added
                vms.append((size, len(added)))
            size = size // (2 * SMALLEST) * SMALLEST
        return vms, fill

    def _add_most(self, fill: Fill, size: int) -> Fill:
        more = self._schedule(fill, size, MAX_VMS)
        return more[: _bisect(lambda count: self._fits(fill + more[:count]), len(more))]

    def _find_largest(self) -> tuple[int, Fill]:
        def fits(steps: int) -> bool:
            fill = self._schedule([], steps * SMALLEST, 1)
            return bool(fill) and self._fits(fill)

        size = _bisect(fits, max(node.memory for node in self._spare) // SMALLEST) * SMALLEST
        return size, self._schedule([], size, 1) if size else []

    def _schedule(self, fill: Fill, size: int, count: int) -> Fill:
        """Place further VMs as OpenNebula's default policy does: on the node with the fewest, then the highest ID."""
        free = {node.id: [len(node.vms), -node.id, node.memory, node.cpu] for node in self._spare}
        for memory, number in fill:
            vms, rank, left, cpu = free[number]
            free[number] = [vms + 1, rank, left - memory, cpu - 1]
        queue = sorted(free.values())
        found: Fill = []
        while queue and len(found) < count:
            vms, rank, left, cpu = heapq.heappop(queue)
            if left >= size and cpu > 0:
                found.append((size, -rank))
                heapq.heappush(queue, [vms + 1, rank, left - size, cpu - 1])
        return found

    def _fits(self, fill: Fill) -> bool:
        return self._find_failure(fill, self._critical) is None

    def _find_failure(self, fill: Fill, tried: Iterable[int]) -> int | None:
        """Return the first of some nodes whose failure would, because of the new VMs, leave a VM without room."""
        new: dict[int, list[Guest]] = {}
        for index, (memory, number) in enumerate(fill):
            new.setdefault(number, []).append(_make_vm(index, memory))
        nodes = dict(self._nodes)
        for number, guests in new.items():
            node = nodes[number]
            nodes[number] = replace(
                node,
                memory=node.memory - sum(guest.memory for guest in guests),
                cpu=node.cpu - len(guests),
                headroom=node.headroom - sum(map(estimate_footprint, guests)),
            )
        for number in tried if fill else ():
            guests = self._guests[number] + new.get(number, [])
            plan = place(
                nodes[number], nodes.values(), guests, residents=self._members, groups=self._groups, overcommit=True
            )
            if plan.cramped or any(guest not in self._plans[number].stays for guest in plan.stays):
                return number
        return None
