# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse OpenNebula's host documents into the capacity and attributes that placement needs. No I/O."""

from __future__ import annotations

import math
import re
from collections import Counter
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from functools import lru_cache
from xml.etree import ElementTree

from .._api.model import HostState
from .memory import NEED_ATTRIBUTE, estimate_need
from .processors import Processor, parse_processor
from .qemu import Qemu, parse_qemu
from .requirements import HostAttributes
from .vm_pool import Guest

# The attributes that only one.hostpool.monitoring reports.
MONITORED = re.compile(r"(?:FREE|USED)_(?:CPU|MEMORY)|NET[RT]X|MONITORING")


@dataclass(frozen=True)
class HugePages:
    """The huge pages of one size on one NUMA node. The size and the free memory are in KiB.

    The size 0 stands for the NUMA node's ordinary memory, which a VM with NODE_AFFINITY needs.
    """

    numa_node: int
    size: int
    free: int


@dataclass(frozen=True)
class Core:
    """A CPU core: its NUMA node, the number of virtual CPUs that can still be pinned to it, and whether none is."""

    numa_node: int
    free: int
    unused: bool


@dataclass(frozen=True)
class Node:
    """A host and its free capacity: memory in KiB, CPU in hundredths of a core."""

    id: int
    name: str
    cluster: int
    serves: bool
    memory: int
    cpu: int
    # The IDs of the VMs that occupy the host, including stopped VMs.
    vms: frozenset[int] = field(default=frozenset(), compare=False)
    # The virtualization driver (VM_MAD).
    driver: str = field(default="", compare=False)
    huge_pages: tuple[HugePages, ...] = field(default=(), compare=False)
    attributes: HostAttributes | None = field(default=None, compare=False, repr=False)
    # The datastores and networks of other clusters that the host's cluster lacks, named as in Guest.resources. One that
    # no cluster lists is not among them, because it may be newer than the document of the clusters.
    foreign: frozenset[str] = field(default=frozenset(), compare=False)
    cores: tuple[Core, ...] = field(default=(), compare=False)
    processor: Processor = field(default_factory=Processor, compare=False, repr=False)
    # The KiB of physical memory that are left once the host's services, and its VMs with their overhead, have theirs.
    headroom: float = field(default=math.inf, compare=False)
    # Whether all of its CPUs are reserved, which is how operators and the drill keep VMs off a host.
    closed: bool = field(default=False, compare=False)
    qemu: Qemu = field(default_factory=Qemu, compare=False, repr=False)

    def lacks_only_cpu(self, guest: Guest) -> bool:
        """Return whether a VM would fit if the host's CPU limit were higher."""
        fits_numa = take_pages(self.huge_pages, guest) is not None and take_cores(self.cores, guest) is not None
        return not self.closed and self.cpu < guest.cpu and self.memory >= guest.memory and fits_numa

    def satisfies(self, expression: str, vms: frozenset[int] | set[int] | None = None) -> bool:
        """Evaluate placement requirements, optionally with other VMs on the host. Raise ExpressionError if invalid."""
        attributes = self.attributes or _describe(self.id, self.name, self.cluster)
        return attributes.satisfies(expression, self.vms if vms is None else vms)


def parse_nodes(text: str, clusters: str = "", monitoring: str = "") -> list[Node]:
    """Read the document of one.hostpool.info.

    Requirements can also refer to the cluster's attributes and to the host's load, which that document lacks.
    `clusters` is the document of one.clusterpool.info, and `monitoring` that of one.hostpool.monitoring(0).
    """
    cluster_items = _list_items(clusters, "CLUSTER")
    templates = {item.findtext("ID"): item.findall("TEMPLATE/*") for item in cluster_items}
    resources = {item.findtext("ID"): _list_resources(item) for item in cluster_items}
    known = frozenset(name for names in resources.values() for name in names)
    foreign = {cluster: known - names for cluster, names in resources.items()}
    samples = {item.findtext("ID"): item for item in _list_items(monitoring, "MONITORING")}
    root = ElementTree.fromstring(text)
    found = []
    for item in [root] if root.tag == "HOST" else root.findall("HOST"):
        if item.findtext("ID") in samples:
            item[:] = [*(child for child in item if child.tag != "MONITORING"), samples[item.findtext("ID")]]
        ElementTree.SubElement(item, "CLUSTER_TEMPLATE").extend(templates.get(item.findtext("CLUSTER_ID"), []))
        share = {
            name: int(item.findtext(f"HOST_SHARE/{name}") or 0)
            for name in ("TOTAL_MEM", "MAX_MEM", "MAX_CPU", "MEM_USAGE", "CPU_USAGE")
        }
        found.append(
            Node(
                id=int(item.findtext("ID", "")),
                name=item.findtext("NAME", ""),
                cluster=int(item.findtext("CLUSTER_ID", "")),
                serves=HostState(int(item.findtext("STATE", ""))).monitored,
                memory=share["MAX_MEM"] - share["MEM_USAGE"],
                cpu=share["MAX_CPU"] - share["CPU_USAGE"],
                vms=frozenset(int(number.text or "") for number in item.findall("VMS/ID")),
                driver=item.findtext("VM_MAD", ""),
                huge_pages=_parse_huge_pages(item),
                cores=_parse_cores(item),
                processor=parse_processor(item),
                attributes=HostAttributes(item),
                foreign=foreign.get(item.findtext("CLUSTER_ID"), frozenset()),
                headroom=_compute_headroom(item, share),
                closed=share["MAX_CPU"] <= 0,
                qemu=parse_qemu(item.findtext("TEMPLATE/KVM_MACHINES", "")),
            )
        )
    return found


def needs_monitoring(guests: Iterable[Guest]) -> bool:
    """Return whether the requirements of any VM refer to the load of hosts, as FREE_CPU > 100 does."""
    return any(MONITORED.search(text) for text in {guest.requirements for guest in guests})


def take_pages(pages: tuple[HugePages, ...], guest: Guest) -> tuple[HugePages, ...] | None:
    """Return the huge pages that a VM leaves free, or None if no single NUMA node has enough for the VM."""
    if not guest.needs_numa:
        return pages
    for memory in [cell[1] for cell in guest.pinning.cells] if guest.pinning else [guest.memory]:
        usable = [one for one in pages if one.size == guest.page_size and guest.numa_node in (-1, one.numa_node)]
        best = max(usable, key=lambda one: one.free, default=None)
        if best is None or best.free < memory:
            return None
        pages = tuple(replace(one, free=one.free - memory) if one is best else one for one in pages)
    return pages


def take_cores(cores: tuple[Core, ...], guest: Guest) -> tuple[Core, ...] | None:
    """Return the cores as a VM leaves them, or None if its pinned CPUs do not fit.

    As in HostShareNUMA::make_topology, each NUMA node of the VM takes its CPUs from the host's emptiest one.
    """
    pinning = guest.pinning
    if pinning is None:
        return cores

    def count(core: Core) -> int:
        return int(core.unused) if pinning.whole_cores else core.free - core.free % pinning.threads

    left = list(cores)
    for wanted, _memory in pinning.cells:
        free: Counter[int] = Counter()
        for core in left:
            free[core.numa_node] += count(core)
        if max(free.values(), default=0) < wanted:
            return None
        best, missing = free.most_common(1)[0][0], wanted
        for index, core in enumerate(left):
            if core.numa_node == best and (taken := min(count(core), missing)):
                left[index] = Core(best, 0 if pinning.whole_cores else core.free - taken, unused=False)
                missing -= taken
    return tuple(left)


def estimate_footprint(guest: Guest) -> float:
    """Return the KiB of physical memory that a VM needs."""
    return estimate_need(guest.memory / 1024) * 1024


def _compute_headroom(item: ElementTree.Element, share: Mapping[str, int]) -> float:
    need, total = item.findtext(f"TEMPLATE/{NEED_ATTRIBUTE}", ""), share["TOTAL_MEM"]
    if not need.isdecimal():
        return math.inf
    # An operator's lower reserve is trusted where the estimate is most of a small host, or memory is overcommitted.
    reserved = total - share["MAX_MEM"]
    own = reserved if reserved < 0 else min(int(need) * 1024, max(reserved, total // 2))
    return total - own - estimate_need(share["MEM_USAGE"] / 1024, len(item.findall("VMS/ID"))) * 1024


def _list_items(text: str, tag: str) -> list[ElementTree.Element]:
    return ElementTree.fromstring(text).findall(tag) if text else []


def _list_resources(cluster: ElementTree.Element) -> set[str]:
    paths = {"datastore": "DATASTORES/ID", "network": "VNETS/ID"}
    return {f"{kind} {number.text}" for kind, path in paths.items() for number in cluster.findall(path)}


def _parse_cores(item: ElementTree.Element) -> tuple[Core, ...]:
    """Read the cores. CPUS pairs each hardware thread with a VM's ID, -1 if it is free, or -2 if it is isolated."""
    found = []
    for numa_node in item.findall("HOST_SHARE/NUMA_NODES/NODE"):
        for core in numa_node.findall("CORE"):
            users = {thread.partition(":")[2] for thread in core.findtext("CPUS", "").split(",")}
            free = int(core.findtext("FREE") or 0)
            found.append(Core(int(numa_node.findtext("NODE_ID") or 0), free, free > 0 and users <= {"-1", "-2"}))
    return tuple(found)


def _parse_huge_pages(item: ElementTree.Element) -> tuple[HugePages, ...]:
    found = []
    for numa_node in item.findall("HOST_SHARE/NUMA_NODES/NODE"):
        for pages in numa_node.findall("HUGEPAGE"):
            size, total, used = (int(pages.findtext(name) or 0) for name in ("SIZE", "PAGES", "USAGE"))
            found.append(HugePages(int(numa_node.findtext("NODE_ID") or 0), size, (total - used) * size))
        total, used = (int(numa_node.findtext(f"MEMORY/{name}") or 0) for name in ("TOTAL", "USAGE"))
        found.append(HugePages(int(numa_node.findtext("NODE_ID") or 0), 0, total - used))
    return tuple(found)


@lru_cache(maxsize=256)
def _describe(number: int, name: str, cluster: int) -> HostAttributes:
    """Build the attributes of a Node that was not parsed from a document."""
    document = ElementTree.Element("HOST")
    for tag, value in (("ID", number), ("NAME", name), ("CLUSTER_ID", cluster)):
        ElementTree.SubElement(document, tag).text = str(value)
    return HostAttributes(document)
