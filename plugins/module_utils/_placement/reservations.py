# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide each host's RESERVED_MEM and RESERVED_CPU, from the inventory and from what the zone's VMs use. No I/O."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from xml.etree import ElementTree

from .affinity import VmGroup
from .host_pool import Node, parse_nodes
from .memory import NEED_ATTRIBUTE, Services, compute_reserve
from .scheduler import place
from .vm_pool import Guest

# The host attribute with the RESERVED_MEM that the inventory last set, as opposed to an operator's.
OWN_ATTRIBUTE = "NEBULA_HA_RESERVED_MEM"
# The HA manager closes a node to new VMs by reserving all its CPUs, so that enabling and disabling it remain the
# operator's. The attribute keeps the former reservation, as in "RESERVED_CPU=-300%".
CLOSED_ATTRIBUTE, RESERVED_CPU, ALL_CPUS = "NEBULA_HA_CLOSED", "RESERVED_CPU", "100%"


@dataclass(frozen=True)
class Request:
    """A node's settings. Without `memory_mb`, its reserve is computed from `services`."""

    memory_mb: int | None = None
    services: Services | None = None
    cpu_ratio: float = 0


@dataclass(frozen=True)
class Load:
    """The VMs that have a host, their groups, and the MEMORY in KiB of each VM that has none."""

    guests: Sequence[Guest] = ()
    groups: Sequence[VmGroup] = ()
    waiting: Sequence[int] = ()


@dataclass
class Reservations:
    """The attributes to change, with their old and new values, and what the operator should know. By host name."""

    changes: dict[str, dict[str, tuple[str, str]]] = field(default_factory=dict)
    warnings: dict[str, str] = field(default_factory=dict)


def plan_reservations(
    hosts: str, clusters: str, requests: Mapping[str, Request], read_load: Callable[[], Load]
) -> Reservations:
    """Plan from the documents of one.hostpool.info and one.clusterpool.info.

    The computed reserve is postponed in a cluster whose VMs need that memory, on their own node or after a failover.
    """
    items = {item.findtext("NAME", ""): item for item in ElementTree.fromstring(hosts).findall("HOST")}
    inherited = {
        item.findtext("ID"): item.findtext("TEMPLATE/RESERVED_MEM", "") for item in ElementTree.fromstring(clusters)
    }
    found = Reservations()
    wanted: dict[str, dict[str, str]] = {}
    # The least and the whole computed reserve in KiB, where they differ.
    growing: dict[str, tuple[int, int]] = {}
    for name in requests.keys() & items.keys():
        item, request, attributes = items[name], requests[name], wanted.setdefault(name, {})
        if request.cpu_ratio:
            attributes.update(_reserve_cpus(item, f"{round(100 * (1 - request.cpu_ratio))}%"))
        if request.memory_mb or (request.memory_mb == 0 and request.services is None):
            attributes["RESERVED_MEM"] = str(request.memory_mb * 1024)
        if request.services is None:
            continue
        total, current = int(item.findtext("HOST_SHARE/TOTAL_MEM") or 0), item.findtext("TEMPLATE/RESERVED_MEM", "")
        reserve = compute_reserve(total // 1024, request.services)
        attributes[NEED_ATTRIBUTE] = str(reserve.host)
        if request.memory_mb is not None:
            continue
        effective = current or inherited.get(item.findtext("CLUSTER_ID"), "")
        if request.services.minimum or effective in ("", item.findtext(f"TEMPLATE/{OWN_ATTRIBUTE}")):
            least = max(request.services.minimum * 1024, int(current) if current.isdecimal() else 0)
            attributes["RESERVED_MEM"] = str(reserve.total * 1024)
            if least < reserve.total * 1024:
                growing[name] = least, reserve.total * 1024
        elif total - int(item.findtext("HOST_SHARE/MAX_MEM") or 0) < reserve.total * 1024:
            found.warnings[name] = (
                f"{name} keeps RESERVED_MEM={effective}, which was set in OpenNebula, but needs {reserve.total} MiB. "
                "To use the computed reserve, delete that attribute from the host and its cluster, and run this again."
            )
    for name in _find_postponed(parse_nodes(hosts), items, growing, read_load) if growing else ():
        least, whole = growing[name]
        wanted[name]["RESERVED_MEM"] = str(least)
        found.warnings[name] = (
            f"{name} reserves {least // 1024} MiB instead of {whole // 1024}, because its cluster's VMs need that "
            "memory. A full node can run out of memory: add a node or undeploy VMs, and run this again."
        )
    for name, attributes in sorted(wanted.items()):
        if requests[name].services and "RESERVED_MEM" in attributes:
            attributes[OWN_ATTRIBUTE] = attributes["RESERVED_MEM"]
        pairs = {key: (items[name].findtext(f"TEMPLATE/{key}", ""), new) for key, new in attributes.items()}
        if changed := {key: (old, new) for key, (old, new) in pairs.items() if old != new}:
            found.changes[name] = changed
    return found


def _reserve_cpus(host: ElementTree.Element, value: str) -> dict[str, str]:
    """Return the attribute that sets a host's RESERVED_CPU. A closed host gets the value when it is opened."""
    closed = host.findtext(f"TEMPLATE/{CLOSED_ATTRIBUTE}") and host.findtext(f"TEMPLATE/{RESERVED_CPU}") == ALL_CPUS
    return {CLOSED_ATTRIBUTE: f"{RESERVED_CPU}={value}"} if closed else {RESERVED_CPU: value}


def parse_waiting(text: str) -> list[int]:
    """Return the MEMORY in KiB of the pending, held, stopped and undeployed VMs in one.vmpool.infoextended."""
    waiting = (item for item in ElementTree.fromstring(text) if item.findtext("STATE") in ("1", "2", "4", "9"))
    return [int(item.findtext("TEMPLATE/MEMORY") or 0) * 1024 for item in waiting]


def _find_postponed(
    nodes: Sequence[Node],
    items: Mapping[str, ElementTree.Element],
    growing: Mapping[str, tuple[int, int]],
    read_load: Callable[[], Load],
) -> list[str]:
    """Return the growing hosts of the clusters in which the whole reserve would leave a VM without a place."""

    def reserve(node: Node, side: int) -> Node:
        if node.name not in growing:
            return replace(node, serves=True)
        total, used = (int(items[node.name].findtext(f"HOST_SHARE/{key}") or 0) for key in ("TOTAL_MEM", "MEM_USAGE"))
        return replace(node, serves=True, memory=total - growing[node.name][side] - used)

    load, found = read_load(), []
    for cluster in {node.cluster for node in nodes if node.name in growing}:
        before, after = ([reserve(node, side) for node in nodes if node.cluster == cluster] for side in (0, 1))
        # Each waiting VM on its own, and all of them together, as after an undeployment of the whole cloud.
        starts = [*([memory] for memory in load.waiting), load.waiting]
        if (
            any(node.memory < 0 and node.name in growing for node in after)
            or any(_fit(vms, before) and not _fit(vms, after) for vms in starts)
            or not _find_stranded(after, load) <= _find_stranded(before, load)
        ):
            found += [node.name for node in after if node.name in growing]
    return found


def _fit(vms: Sequence[int], nodes: Sequence[Node]) -> bool:
    """Return whether VMs of these sizes all find memory, when each goes to the emptiest node."""
    free = [node.memory for node in nodes]
    for memory in sorted(vms, reverse=True):
        if memory > max(free):
            return False
        free[free.index(max(free))] -= memory
    return True


def _find_stranded(nodes: Sequence[Node], load: Load) -> set[int]:
    """Return the IDs of the VMs that would stay down after the failure of their node."""
    found: set[int] = set()
    for node in nodes:
        own = [guest for guest in load.guests if guest.node == node.id]
        plan = place(node, nodes, own, residents=load.guests, groups=load.groups, overcommit=True)
        found.update(guest.id for guest in plan.stays)
    return found
