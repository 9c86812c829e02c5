# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide from oned's records whether a snapshot can be taken, and whether it fits the quotas. No I/O."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from xml.etree.ElementTree import Element

from ..lib.disks import snapshot_quota
from ..lib.disks.rbd import DiskError
from ..lib.disks.store import PREFIX

HOTPLUG_SNAPSHOT = "24"
HISTORY = "HISTORY_RECORDS/HISTORY[last()]"


def _read(element: Element, name: str) -> str:
    return element.findtext(name, "").upper()


def find_active(vm: Element) -> Element:
    """Return the snapshot on which oned works.

    A snapshot stays marked if its VM is resumed during its deletion. oned 7.4.0 then applies each result to the first
    marked snapshot, so only an operation on the remaining one ends the ambiguity.
    """
    found = vm.findall("TEMPLATE/SNAPSHOT[ACTIVE='YES']")
    if not found:
        raise DiskError("OpenNebula has ended the operation.")
    if len(found) > 1:
        remedy = "Repeat the revert to" if _read(found[-1], "ACTION") == "REVERT" else "Delete"
        raise DiskError(f"An earlier operation is unfinished. {remedy} snapshot {_read(found[-1], 'SNAPSHOT_ID')}.")
    return found[0]


def name_snapshot(vm: Element, snapshot: Element) -> str:
    """Return a snapshot's name in Ceph. oned reuses a snapshot's ID, and persistent images move between VMs."""
    return f"{PREFIX}{_read(vm, 'ID')}_{_read(snapshot, 'SNAPSHOT_ID')}_{_read(snapshot, 'TIME')}"


def is_unchanged(before: Element, now: Element) -> bool:
    """Return whether oned still waits for a snapshot operation, and has not stopped or moved the VM meanwhile."""
    same_run = now.findtext(f"{HISTORY}/SEQ") == before.findtext(f"{HISTORY}/SEQ")
    return same_run and now.findtext("LCM_STATE") == HOTPLUG_SNAPSHOT


def check_disks(vm: Element) -> None:
    """Refuse a snapshot that could not be reverted as a whole."""
    if vm.findtext(f"{HISTORY}/TM_MAD") != "shared":
        raise DiskError("Snapshots on Ceph need a shared system datastore. Take disk snapshots instead.")
    covered = snapshot_quota.list_disks(vm)
    for number, disk in snapshot_quota.list_writable(vm).items():
        if _read(disk, "SHAREABLE") == "YES":
            raise DiskError(f"Disk {number} is shared with other VMs. Detach it, or take disk snapshots instead.")
        # A revert boots the guest, which discards its swap space.
        if number not in covered and _read(disk, "TYPE") != "SWAP":
            raise DiskError(f"Disk {number} is not in Ceph, unlike the others. Take disk snapshots instead.")


def check_quota(vm: Element, account: Element, vms: Iterable[Element], rooms: Mapping[str, int]) -> None:
    """Refuse a new snapshot unless all VM snapshots of the account fit into `rooms` at their disks' full size.

    oned counts a disk snapshot so, but has no setting that charges a VM's snapshot to an image datastore.
    """
    others = (one for one in snapshot_quota.list_owned(account, vms) if one.findtext("ID") != vm.findtext("ID"))
    usage = snapshot_quota.count_usage([vm, *others])
    for key, room in rooms.items():
        if usage[key] > max(room, 0):
            raise DiskError(snapshot_quota.describe_lack(account, key, usage[key] - room))
