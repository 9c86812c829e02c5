# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Evaluate the reports of nodes that respond but may not do their job, and which nodes take VMs. No I/O."""

from __future__ import annotations

from collections.abc import Collection, Mapping

from ....module_utils._placement.reservations import ALL_CPUS
from ....module_utils._placement.scheduler import Guest, Node
from ..agent.protocol import CEPH, SHARE, STALL_S, Report
from .state import BLOCKLISTED, BLOCKLISTING, ClusterState, Policy

# Seconds of errors after which the root disk counts as dead.
DISK_TIMEOUT_S = 30.0
# Seconds without any completed I/O after which a node has lost it. GlusterFS stalls for 42 s when a server fails.
STORAGE_TIMEOUT_S = 60.0
# After an outage for all, nodes reconnect minutes apart, because TCP and NFS back off.
STORAGE_RECOVERY_S = 300.0
STORAGE_NAMES = {SHARE: "the shared storage", CEPH: "Ceph"}


def has_lost(name: str, kind: str, reports: Mapping[str, Report], timeout: float = STORAGE_TIMEOUT_S) -> bool:
    """Return whether a node completes no I/O on a kind of storage, while the checks of all other nodes succeed."""
    outage = reports[name].outage(kind) if name in reports else 0.0
    if outage < timeout:
        return False
    uptime = min((one.storage.get(kind, 0.0) for other, one in reports.items() if other != name), default=0.0)
    # Ceph pauses for all nodes when a host with OSDs is cut off. A client reconnects within the length of that pause.
    recovery = timeout + max(outage - uptime, 0.0) if kind == CEPH else outage
    return uptime >= min(recovery, STORAGE_RECOVERY_S)


def lost_storage(node: Node, state: ClusterState) -> list[str]:
    """Return the kinds of storage that a node has lost while all other nodes have them."""
    return [kind for kind in STORAGE_NAMES if has_lost(node.name, kind, state.reports)]


def find_isolated(
    marks: Mapping[str, str],
    reports: Mapping[str, Report],
    last_reports: Mapping[str, Report],
    unresponsive: Collection[str],
) -> dict[str, float]:
    """Return the nodes that respond, but are blocklisted for lost storage, with the seconds for which they lack Ceph.

    The manager treats them as unresponsive until they reach Ceph, because their libvirt may hang with the storage.
    """
    found = {}
    for name, mark in marks.items():
        report = last_reports.get(name, Report())
        if mark in (BLOCKLISTING, BLOCKLISTED) and name not in unresponsive and report.storage.get(CEPH, 0.0) < 0:
            if report.held or (mark == BLOCKLISTING and has_lost(name, CEPH, reports)):
                found[name] = -report.storage[CEPH]
    return found


def has_dead_disk(node: Node, state: ClusterState) -> bool:
    """Return whether a node's root disk has failed."""
    report = state.reports.get(node.name)
    return report is not None and report.disk_failed >= DISK_TIMEOUT_S


def describe_fault(node: Node, state: ClusterState) -> str:
    """Return what is wrong with a node that responds, as a predicate; empty if nothing is."""
    if has_dead_disk(node, state):
        return "cannot write to its root disk"
    return " and ".join(f"has lost {STORAGE_NAMES[kind]}" for kind in lost_storage(node, state))


def has_disks_on(guest: Guest, kinds: list[str], state: ClusterState) -> bool:
    """Return whether a running VM cannot work without some kinds of storage."""
    on_share = guest.has_other_disks and guest.datastore in state.shared
    return (SHARE in kinds and on_share) or (CEPH in kinds and state.has_disks_in_ceph(guest))


def list_outages(node: Node, state: ClusterState) -> list[str]:
    """Return the kinds of storage on which a node has completed no I/O for so long that VMs hang."""
    report = state.reports.get(node.name)
    return [kind for kind in STORAGE_NAMES if report and report.outage(kind) >= STALL_S]


def _list_needed_storage(guest: Guest) -> tuple[str, ...]:
    return (SHARE, CEPH) if guest.images else (SHARE,)


def find_stalled_storage(guest: Guest, node: Node, state: ClusterState) -> list[str]:
    """Return the kinds of storage that a VM needs to start, and that a node reports as not working."""
    report = state.reports.get(node.name)
    return [kind for kind in _list_needed_storage(guest) if report and report.storage.get(kind, 0.0) < 0]


def storage_uptime(guest: Guest, node: Node, state: ClusterState) -> float:
    """Return for how long a node has had the storage that a VM needs to start; negative if it lacks any."""
    report = state.reports.get(node.name)
    needed = _list_needed_storage(guest)
    return min((report.storage[kind] for kind in needed if report and kind in report.storage), default=float("inf"))


def accepts_vms(node: Node, state: ClusterState, uptime: float = 0.0) -> bool:
    """Return whether VMs may move to a node. OpenNebula shows a node as monitored long after it has failed."""
    report = state.reports.get(node.name)
    if state.is_down(node) or state.is_revoked(node):
        return False
    if report is None:
        last = state.last_reports.get(node.name)
        return node.name not in state.closed and not (last and last.shutting_down)
    return not report.shutting_down and not report.disk_failed and report.storage.get(SHARE, uptime) >= uptime


def select_to_close(state: ClusterState, policy: Policy, reserved: Mapping[str, str]) -> list[Node]:
    """Return the nodes to close to OpenNebula's scheduler, which uses a node for minutes after its failure."""
    nodes = (node for node in state.nodes if reserved[node.name] != ALL_CPUS and not (policy.reports or state.paused))
    stopping = {name for name, report in state.reports.items() if report.shutting_down}
    return [node for node in nodes if state.is_down(node) or node.name in stopping or describe_fault(node, state)]


def select_to_open(state: ClusterState, closed: Collection[str]) -> list[Node]:
    """Return the closed nodes that work again. They are opened in every mode, and during a pause."""
    nodes = (node for node in state.nodes if node.name in closed)
    return [node for node in nodes if accepts_vms(node, state) and not describe_fault(node, state)]
