# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide from oned's records which disks a snapshot covers, and whether it fits the quotas. No I/O."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable
from xml.etree.ElementTree import Element

from ..lib.disks.rbd import DiskError
from ..lib.disks.store import PREFIX

HOTPLUG_SNAPSHOT = "24"
HISTORY = "HISTORY_RECORDS/HISTORY[last()]"
DEFAULT_LIMIT = -1


def _read(element: Element, name: str) -> str:
    return element.findtext(name, "").upper()


def _is_volatile(disk: Element) -> bool:
    return _read(disk, "TYPE") in ("FS", "SWAP")


def _is_in_ceph(disk: Element) -> bool:
    return "RBD" in (_read(disk, "TYPE"), _read(disk, "DISK_TYPE"))


def _list_writable(vm: Element) -> dict[str, Element]:
    disks = (one for one in vm.findall("TEMPLATE/DISK") if _read(one, "READONLY") != "YES")
    return {_read(one, "DISK_ID"): one for one in disks if not _read(one, "TYPE").endswith("CDROM")}


def list_disks(vm: Element) -> dict[str, Element]:
    """Return the disks that a snapshot covers, by ID."""
    return {number: disk for number, disk in _list_writable(vm).items() if _is_in_ceph(disk)}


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


def uses_ceph(vm: Element, snapshot: Element) -> bool:
    """Return whether a snapshot is ours, and not libvirt's. The VM's disks may have changed since it was taken."""
    name = snapshot.findtext("HYPERVISOR_ID", "")
    return name.startswith(PREFIX) or (not name.startswith("snap-") and bool(list_disks(vm)))


def is_unchanged(before: Element, now: Element) -> bool:
    """Return whether oned still waits for a snapshot operation, and has not stopped or moved the VM meanwhile."""
    same_run = now.findtext(f"{HISTORY}/SEQ") == before.findtext(f"{HISTORY}/SEQ")
    return same_run and now.findtext("LCM_STATE") == HOTPLUG_SNAPSHOT


def check_disks(vm: Element) -> None:
    """Refuse a snapshot that could not be reverted as a whole."""
    if vm.findtext(f"{HISTORY}/TM_MAD") != "shared":
        raise DiskError("Snapshots on Ceph need a shared system datastore. Take disk snapshots instead.")
    for number, disk in _list_writable(vm).items():
        if _read(disk, "SHAREABLE") == "YES":
            raise DiskError(f"Disk {number} is shared with other VMs. Detach it, or take disk snapshots instead.")
        # A revert boots the guest, which discards its swap space.
        if not _is_in_ceph(disk) and _read(disk, "TYPE") != "SWAP":
            raise DiskError(f"Disk {number} is not in Ceph, unlike the others. Take disk snapshots instead.")


def count_usage(vms: Iterable[Element]) -> Counter[str]:
    """Return the MiB to which snapshots can grow, by image datastore. Volatile disks have the key ""."""
    usage: Counter[str] = Counter()
    for vm in vms:
        count = sum(uses_ceph(vm, one) for one in vm.findall("TEMPLATE/SNAPSHOT"))
        for disk in list_disks(vm).values():
            usage["" if _is_volatile(disk) else _read(disk, "DATASTORE_ID")] += count * int(float(_read(disk, "SIZE")))
    return usage


def _read_quota(quotas: Iterable[Element], datastore: str, suffix: str = "") -> int:
    """Return the first value that does not defer to the default. VM quotas for single clusters are left out."""
    path = f"DATASTORE_QUOTA/DATASTORE[ID='{datastore}']" if datastore else "VM_QUOTA/VM"
    name = "SIZE" if datastore else "SYSTEM_DISK_SIZE"
    rows = (row for one in quotas for row in one.findall(path) if not row.findtext("CLUSTER_IDS"))
    values = (int(float(row.findtext(name + suffix) or DEFAULT_LIMIT)) for row in rows)
    return next((value for value in values if value != DEFAULT_LIMIT), DEFAULT_LIMIT)


def find_room(vm: Element, account: Element) -> dict[str, int]:
    """Return the MiB that are left by oned's count, for each quota of a USER or GROUP that limits the VM's disks."""
    quotas = [account, *account.findall(f"DEFAULT_{account.tag}_QUOTAS")]
    limits = {key: _read_quota(quotas, key) for key in count_usage([vm])}
    return {key: limit - max(_read_quota([account], key, "_USED"), 0) for key, limit in limits.items() if limit >= 0}


def check_quota(vm: Element, account: Element, vms: Iterable[Element]) -> None:
    """Refuse a VM's new snapshot unless all snapshots of the account fit at their disks' full size.

    oned counts a disk snapshot so, but has no setting that charges a VM's snapshot to an image datastore.
    """
    owned = (one for one in vms if one.findtext(f"{account.tag[0]}ID") == account.findtext("ID"))
    usage = count_usage([vm, *(one for one in owned if one.findtext("ID") != vm.findtext("ID"))])
    for datastore, room in find_room(vm, account).items():
        if usage[datastore] > room:
            quota = f"SIZE of datastore {datastore}" if datastore else "SYSTEM_DISK_SIZE"
            lacking = usage[datastore] - room
            raise DiskError(f"The {account.tag.lower()}'s quota {quota} lacks {lacking} MiB. Delete a snapshot.")
