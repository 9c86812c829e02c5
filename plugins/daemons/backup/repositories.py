# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choose the repository of a VM's backup, as an Image.repository. No I/O.

Each backup and restore loads its repository's whole index and lists all its snapshots. VMs therefore share one, and
the data of their common images, only up to a limit.
"""

from __future__ import annotations

import itertools
from collections.abc import Iterable, Mapping
from xml.etree.ElementTree import Element

from ...module_utils._backup.schedule import DAY_S
from ..lib.cloud.model import Image, Vm, number
from .vm_plan import LARGE_MB

# What a repository is filled with. A TiB is about 100 MB of restic's memory.
FULL_MB, FULL_VMS = 2**20, 32
# A VM leaves a repository in which the others have this many times as much.
CROWDED = 2
# A move uploads all of a VM's data, so each VM may change its repository on one day in this many.
MOVE_DAYS = 64
# The number of the first repository that is not named after a job.
FIRST_EXTRA = 1_000_000


def _sum_disks_mb(vm: Vm) -> int:
    return sum(disk.size_mb for disk in vm.disks)


def may_move(vm: Vm, datastore: Element, now: float) -> bool:
    """Return whether it is a VM's day to move, and a second copy leaves a quarter of the server free."""
    # OpenNebula reports a fixed size for a bucket.
    is_bucket = datastore.findtext("TEMPLATE/RESTIC_BACKEND") == "S3"
    has_room = is_bucket or number(datastore, "FREE_MB") - _sum_disks_mb(vm) >= number(datastore, "TOTAL_MB") / 4
    return has_room and vm.id % MOVE_DAYS == now // DAY_S % MOVE_DAYS


def _measure_others(vm: Vm, backups: Iterable[Image]) -> dict[int, dict[int, int]]:
    """Return the MiB of each other VM's largest backup, by repository."""
    sizes: dict[int, dict[int, int]] = {}
    for image in backups:
        if image.vm != vm.id and image.repository >= 0:
            own = sizes.setdefault(image.repository, {})
            own[image.vm] = max(own.get(image.vm, 0), image.size_mb)
    return sizes


def _is_crowded(others: Mapping[int, int]) -> bool:
    return len(others) > CROWDED * FULL_VMS or sum(others.values()) > CROWDED * FULL_MB


def _admits(others: Mapping[int, int], vm: Vm) -> bool:
    return not others or (len(others) < FULL_VMS and sum(others.values()) + _sum_disks_mb(vm) <= FULL_MB)


def select(vm: Vm, images: Iterable[Image], job: int, is_shared: bool, movable: bool = False) -> int:
    """Return the repository for a backup by a job, or -1 for none: if possible, the one that has the VM's data."""
    # An owner can write a job's ID into the others.
    backups = [one for one in images if one.is_usable_backup and (one.placed is not None or one.is_retained)]
    others = _measure_others(vm, backups)
    if own := [one for one in backups if one.vm == vm.id and vm.chain in (-1, one.id)]:
        current = max(own, key=lambda one: (one.is_retained, one.id)).repository
        if not (movable and vm.chain < 0 and _is_crowded(others.get(current, {}))):
            return current
    if vm.chain >= 0 or job < 0:
        return job
    # A prune would discard a long first upload that was interrupted. A repository without a backup is not pruned.
    if is_shared and _sum_disks_mb(vm) >= LARGE_MB:
        return -1
    return next(one for one in itertools.chain([job], itertools.count(FIRST_EXTRA)) if _admits(others.get(one, {}), vm))
