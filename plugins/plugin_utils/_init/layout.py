# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Assign blank hosts to groups, and disks to Ceph, as far as their memory allows."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from itertools import combinations, islice
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._ceph.layout import REPLICAS, reserve_memory, select_monitors
from ansible_collections.nebula.ha.plugins.module_utils._monitoring import settings as monitoring
from ansible_collections.nebula.ha.plugins.module_utils._network.ports import CEPH_HOSTS, map_host_groups

from .._preflight.hosts import MEMORY_MB, Limits
from .disks import Disks
from .model import Host, ProposalError

FRONTENDS, MAX_MONITORS = 3, 5
# Ceph's default, and the lowest value that it recommends.
OSD_MEMORY_MB = (4096, 2048)
# A host's services get at most this part of its memory, unless its first disk needs more.
SERVICE_SHARE = 0.75
# A Ceph host must have memory for one VM of the template `small`.
VM_MB = 1024
MAX_ATTEMPTS = 1000
_OTHER_STORAGE = "To use an NFS export instead of Ceph, pass -e one_datastore_source=SERVER:/PATH"


@dataclass(frozen=True)
class Layout:
    """The groups, each Ceph host's disks, and the memory target of an OSD."""

    groups: dict[str, list[str]]
    disks: dict[str, list[str]]
    osd_memory_mb: int = OSD_MEMORY_MB[0]
    # Whether some host's services exceed their share of its memory.
    cramped: bool = False


def has_kvm(host: Host) -> bool:
    """Return whether a host's CPU can run VMs without emulation."""
    return bool({"vmx", "svm"} & set(host.hardware["cpu_flags"]))


def _assign(hosts: Mapping[str, Host], frontends: Sequence[str]) -> dict[str, list[str]]:
    accelerated = [name for name, host in hosts.items() if has_kvm(host)]
    return {
        **{group: list(frontends) for group in ("frontends", "one_web_hosts", "caches")},
        "balancers": list(frontends[:2]),
        # Failover needs a second node.
        "nodes": accelerated if len(accelerated) > 1 else list(hosts),
    }


def _reserve(groups: Sequence[str], monitor: bool, disks: int, target: int, monitored: bool) -> int:
    extra = monitoring.MEMORY_MB if monitored and "frontends" in groups else 0
    return reserve_memory(groups, monitor, disks, target) + extra


def list_cramped_frontends(hosts: Mapping[str, Host], layout: Layout, monitored: bool) -> list[str]:
    """Return the front-ends whose services exceed their share of the memory."""
    parts, monitors = map_host_groups(layout.groups), select_monitors(list(layout.disks))
    return [
        name
        for name in layout.groups["frontends"]
        if _reserve(parts[name], name in monitors, len(layout.disks.get(name, ())), layout.osd_memory_mb, monitored)
        > hosts[name].facts["memory_mb"] * SERVICE_SHARE
    ]


def plan_without_ceph(hosts: Mapping[str, Host], monitored: bool) -> Layout:
    """Make the first hosts with enough memory the front-ends. Preflight's checks report a host that has too little."""
    needed = Limits.needed(MEMORY_MB, MEMORY_MB.keys() - {"system"}) + monitored * monitoring.MEMORY_MB
    frontends = sorted(hosts, key=lambda name: hosts[name].facts["memory_mb"] < needed)[:FRONTENDS]
    return Layout(_assign(hosts, frontends), {})


def plan_with_ceph(hosts: Mapping[str, Host], disks: Mapping[str, Disks], given: Mapping[str, Any]) -> Layout:
    """Return the best layout, with the earliest possible hosts as front-ends. Raise ProposalError if none fits."""
    targets = [given["one_ceph_osd_memory_mb"]] if "one_ceph_osd_memory_mb" in given else OSD_MEMORY_MB
    monitored = monitoring.runs_servers(given)
    layouts = [
        _fit(hosts, disks, _assign(hosts, frontends), target, monitored)
        for frontends in islice(combinations(hosts, FRONTENDS), MAX_ATTEMPTS)
        for target in targets
    ]
    if fitting := [layout for layout in layouts if len(layout.disks) >= REPLICAS]:
        return max(fitting, key=_rank)
    parts = map_host_groups(_assign(hosts, list(hosts)[:FRONTENDS]))
    lacking = [
        f"{host.target} {lack}."
        for name, host in hosts.items()
        for lack in _list_lacks(host, disks[name], parts.get(name, ()), True, targets[-1], monitored)
    ]
    advice = f"Ceph needs {REPLICAS} hosts with a blank disk and enough memory."
    if any(one.on_request and not one.usable for one in disks.values()):
        paths = ",".join(dict.fromkeys(path for one in disks.values() for path in one.usable or one.on_request[:1]))
        advice += " To use partitions, or disks that are removable or hold obsolete data, name all disks: "
        advice += f"`-e one_ceph_disks={paths}`."
    raise ProposalError(*lacking, f"{advice} {_OTHER_STORAGE}")


def _rank(layout: Layout) -> tuple[int, int]:
    """Prefer more disks, then the higher memory target unless the VMs' share pays for it."""
    return sum(map(len, layout.disks.values())), layout.osd_memory_mb * (-1 if layout.cramped else 1)


def _list_lacks(
    host: Host, disks: Disks, groups: Sequence[str], monitor: bool, target: int, monitored: bool
) -> list[str]:
    """Return why a host cannot run an OSD."""
    lacks = []
    if not disks.usable:
        reasons = ". ".join(f"{name}: {reason}" for name, reason in disks.unusable.items())
        lacks.append(f"has no blank disk ({reasons or 'no disk was found'})")
    needed = _reserve(groups, monitor, 1, target, monitored) + VM_MB
    if host.facts["memory_mb"] < needed:
        lacks.append(f"has {host.facts['memory_mb']} MiB of memory, and needs {needed} MiB with one disk and one VM")
    flags = host.hardware["cpu_flags"]
    if "sse2" in flags and "sse4_2" not in flags:
        lacks.append("has a CPU without SSE 4.2, on which Ceph crashes; if it is a VM, give it the host's CPU model")
    return lacks


def _fit(
    hosts: Mapping[str, Host], disks: Mapping[str, Disks], groups: dict[str, list[str]], target: int, monitored: bool
) -> Layout:
    parts = map_host_groups(groups)
    chosen: dict[str, list[str]] = {}
    cramped = False
    for name, host in hosts.items():
        own, monitor, usable = parts.get(name, ()), len(chosen) < MAX_MONITORS, list(disks[name].usable)
        if not _list_lacks(host, disks[name], own, monitor, target, monitored):
            budget = host.facts["memory_mb"] * SERVICE_SHARE
            fitting = sum(_reserve(own, monitor, n + 1, target, monitored) <= budget for n in range(len(usable)))
            chosen[name] = usable[: max(fitting, 1)]
            cramped |= not fitting
    return Layout({**groups, CEPH_HOSTS: list(chosen)}, chosen, target, cramped)
