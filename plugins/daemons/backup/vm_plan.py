# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide which VMs to back up, and which chains have expired. No I/O.

Chains are renewed and deleted whole. OpenNebula's KEEP_LAST would download and rewrite each full backup every day, and
blocks a VM's backups for good if the leader fails meanwhile.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass

from ...module_utils._backup.schedule import DAY_S
from ...module_utils._placement.vm_pool import POWEROFF
from ..lib.cloud.model import FULL, INCREMENT, LOCKED, Disk, Image, Vm
from .catalog import select_periodic
from .restic import Snapshot

# The age at which a chain is renewed even if there is no time for it, so that old backups can expire.
LONGEST_CHAIN_S = 42 * DAY_S
# How far the front-ends' clocks may differ.
SKEW_S = 60
# The virtual size from which a VM is backed up beside the others, and how many such backups run at once.
LARGE_MB, PARALLEL = 256 * 1024, 3
# The tag of a snapshot that is not from one of the service's jobs.
UNSCHEDULED = "unscheduled"


@dataclass(frozen=True)
class Support:
    """What the patched drivers can back up."""

    # Volatile disks, which may be files beside a VM's Ceph disks.
    volatile: bool
    # Ceph disks of a VM whose system datastore is a file system.
    ceph_on_files: bool
    # Only the changes of Ceph disks, without staging, in the mode FULL.
    changed_blocks: bool = False

    def disks_of(self, vm: Vm) -> list[Disk]:
        """Return the disks that a VM's backup contains."""
        return [disk for disk in vm.disks if self.volatile or not disk.volatile]


def find_obstacle(vm: Vm, support: Support) -> str:
    """Return why OpenNebula cannot back a VM up; empty if it can."""
    disks = support.disks_of(vm)
    in_ceph = {disk.in_ceph for disk in disks}
    if not disks:
        return "has only volatile disks, and the workaround ceph_export is not in place"
    if vm.has_filesystem:
        return "has a virtiofs disk"
    if len(in_ceph) > 1 and not support.volatile:
        return "has disks both in Ceph and in files, and the workaround ceph_export is not in place"
    if True in in_ceph and vm.driver != "ceph" and not support.ceph_on_files:
        return "has disks in Ceph, and the workaround ceph_backup is not in place"
    return "" if vm.is_on_node else "is not running or powered off: resume it for one backup"


def select_members(vms: Iterable[Vm], jobs: Collection[int], support: Support) -> list[Vm]:
    """Return the VMs for these jobs. A VM can be in only one job, so those in an operator's own stay there."""
    return [vm for vm in vms if vm.wanted and vm.job in (-1, *jobs) and not find_obstacle(vm, support)]


def settings_of(vm: Vm, incremental: bool) -> tuple[str, str]:
    """Return a VM's MODE and FS_FREEZE. A job imposes its own on its VMs, so each combination has a job."""
    if len({disk.in_ceph for disk in vm.disks}) > 1:
        return FULL, vm.freeze
    return vm.mode or (INCREMENT if incremental else FULL), vm.freeze


def is_large(vm: Vm, incremental: bool, support: Support) -> bool:
    """Return whether a VM gets its own job. Backups that are staged would compete for space."""
    is_direct = support.changed_blocks and settings_of(vm, incremental)[0] == FULL
    return is_direct and all(disk.in_ceph for disk in vm.disks) and sum(disk.size_mb for disk in vm.disks) >= LARGE_MB


def format_label(vm: Vm, job: int, repository: int) -> str:
    """Return the LABEL of a running backup. Its data is taken just after its operation began."""
    values = {"t": vm.at_rest_since, "j": job, "r": repository}
    return "".join(f"_{key}{value}" for key, value in values.items() if value >= 0)


def has_slot(vm: Vm, running: Collection[Vm]) -> bool:
    """Return whether a large VM may begin. oned's default limits, 5 in all and 2 on a node, leave room for the rest."""
    return len(running) < PARALLEL and all(other.node != vm.node for other in running)


def is_idle(vm: Vm) -> bool:
    """Return whether OpenNebula would begin a VM's backup now."""
    return vm.is_running or vm.state == POWEROFF


def find_latest(backups: Iterable[Image], now: float) -> dict[int, int]:
    """Return the end of each VM's latest backup. One that a wrong clock has dated ahead would hold up the next."""
    points = sorted((point.time + point.upload_s, image.vm) for image in backups for point in image.points)
    return {vm: time for time, vm in points if time <= now + SKEW_S}


def find_expired(images: Iterable[Image], ended: Mapping[int, int], keep_days: int, now: float) -> list[Image]:
    """Return the chains whose last increment is too old. `ended` has the times at which deleted VMs ended.

    A VM's latest chain counts from the end of the VM, so it is kept while the VM exists.
    """
    backups = sorted((image for image in images if image.points), key=lambda image: image.latest)
    latest = {image.vm: image.id for image in backups if image.is_usable_backup}

    def age(image: Image) -> float:
        return now - max(image.latest, ended.get(image.vm, now) if latest.get(image.vm) == image.id else 0)

    return [image for image in backups if age(image) >= keep_days * DAY_S]


def find_periodic(images: Iterable[Image], now: float, weeks: int, months: int) -> set[int]:
    """Return the chains with each VM's weekly and monthly backups, among those that its owner cannot delete."""
    chains: dict[int, dict[float, int]] = {}
    for image in images:
        if image.is_retained:
            chains.setdefault(image.vm, {}).update({point.time: image.id for point in image.points})
    return {own[moment] for own in chains.values() for moment in select_periodic(own, now, weeks, months)}


def find_needed(images: Iterable[Image], ended: Mapping[int, int], moments: Iterable[float]) -> set[int]:
    """Return the chains from which a whole cloud's restore takes its VMs, for control planes saved at these moments."""
    backups = sorted((image for image in images if image.is_usable_backup), key=lambda image: image.created)
    needed: set[int] = set()
    for moment in moments:
        known = (image for image in backups if image.created <= moment <= ended.get(image.vm, moment))
        needed.update({image.vm: image.id for image in known}.values())
    return needed


def _list_unknown(snapshots: Iterable[Snapshot], images: Iterable[Image]) -> list[Snapshot]:
    """Return the snapshots that belong to no backup. Two VMs' short IDs may be equal."""
    vms: dict[str, list[int]] = {}
    for image in images:
        for point in image.points:
            vms.setdefault(point.snapshot, []).append(image.vm)
    # A backup that names no VM may have any snapshot.
    return [one for one in snapshots if not any(vm < 0 or one.may_be_of(vm) for vm in vms.get(one.id, ()))]


def find_orphans(snapshots: Sequence[Snapshot], images: Iterable[Image], keep_days: int, now: float) -> set[str]:
    """Return the old snapshots that OpenNebula does not know, which interrupted backups and restores leave."""
    unknown = _list_unknown(snapshots, images)
    return {one.full_id for one in unknown if now - one.time >= keep_days * DAY_S + LONGEST_CHAIN_S}


def find_deleted(snapshots: Iterable[Snapshot], vms: Iterable[Vm], images: Sequence[Image], since: int) -> set[str]:
    """Return the snapshots of the backups that owners have deleted. The arguments must be read in this order.

    oned learns of a snapshot when its backup or merger ends. A control plane restored at `since` may lack older ones.
    """
    busy = [*(vm.id for vm in vms if vm.is_backing_up), *(image.vm for image in images if image.state == LOCKED)]
    unknown = (one for one in _list_unknown(snapshots, images) if UNSCHEDULED in one.tags and one.time > since)
    return {one.full_id for one in unknown if not any(f"one-{vm}" in one.tags for vm in busy)}
