# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hold a VM's snapshots on Ceph against the quotas. oned cannot charge them to an image datastore. No I/O.

A quota's key is the ID of an image datastore, or VOLATILE.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping
from xml.etree.ElementTree import Element

from .store import PREFIX

VOLATILE = ""
DEFAULT_LIMIT = -1
DONE = 6


def _read(element: Element, name: str) -> str:
    return element.findtext(name, "").upper()


def is_volatile(disk: Element) -> bool:
    """Return whether a disk has no image."""
    return _read(disk, "TYPE") in ("FS", "SWAP")


def find_quota(disk: Element, becomes_image: bool = False) -> str:
    """Return the quota to which oned charges a disk, or an image that is saved from it."""
    is_image = becomes_image or "RBD" in map(disk.findtext, ("TYPE", "DISK_TYPE"))
    return disk.findtext("DATASTORE_ID", "") if is_image and not is_volatile(disk) else VOLATILE


def list_writable(vm: Element) -> dict[str, Element]:
    """Return the disks to which a guest can write, by ID."""
    disks = (one for one in vm.findall("TEMPLATE/DISK") if _read(one, "READONLY") != "YES")
    return {_read(one, "DISK_ID"): one for one in disks if not _read(one, "TYPE").endswith("CDROM")}


def list_disks(vm: Element) -> dict[str, Element]:
    """Return the disks that a snapshot covers, by ID."""
    disks = list_writable(vm).items()
    return {number: disk for number, disk in disks if "RBD" in (_read(disk, "TYPE"), _read(disk, "DISK_TYPE"))}


def uses_ceph(vm: Element, snapshot: Element) -> bool:
    """Return whether a snapshot is ours, and not libvirt's. The VM's disks may have changed since it was taken."""
    name = snapshot.findtext("HYPERVISOR_ID", "")
    return name.startswith(PREFIX) or (not name.startswith("snap-") and bool(list_disks(vm)))


def count_usage(vms: Iterable[Element]) -> Counter[str]:
    """Return the MiB to which snapshots can grow, by quota."""
    usage: Counter[str] = Counter()
    for vm in vms:
        count = sum(uses_ceph(vm, one) for one in vm.findall("TEMPLATE/SNAPSHOT"))
        for disk in list_disks(vm).values():
            key = VOLATILE if is_volatile(disk) else _read(disk, "DATASTORE_ID")
            usage[key] += count * int(float(_read(disk, "SIZE")))
    return usage


def write_query(owners: Mapping[str, int]) -> str:
    """Return the SQL for the IDs (N) of the VMs with snapshots of a "user" or a "group". The API has no such filter."""
    owned = " OR ".join(f"{kind[0]}id = {number}" for kind, number in owners.items())
    return f"SELECT oid AS N FROM vm_pool WHERE state <> {DONE} AND ({owned}) AND INSTR(body, '<SNAPSHOT_ID>') > 0"


def list_owned(account: Element, vms: Iterable[Element]) -> list[Element]:
    """Return the VMs that count for a USER or GROUP."""
    return [vm for vm in vms if vm.findtext(f"{account.tag[0]}ID") == account.findtext("ID")]


def _read_quota(quotas: Iterable[Element], key: str, suffix: str = "") -> int:
    """Return the first value that does not defer to the default. VM quotas for single clusters are left out."""
    path = f"DATASTORE_QUOTA/DATASTORE[ID='{key}']" if key else "VM_QUOTA/VM"
    name = "SIZE" if key else "SYSTEM_DISK_SIZE"
    rows = (row for one in quotas for row in one.findall(path) if not row.findtext("CLUSTER_IDS"))
    values = (int(float(row.findtext(name + suffix) or DEFAULT_LIMIT)) for row in rows)
    return next((value for value in values if value != DEFAULT_LIMIT), DEFAULT_LIMIT)


def find_room(account: Element, keys: Iterable[str]) -> dict[str, int]:
    """Return the MiB that are left by oned's count, for those quotas of a USER or GROUP that have a limit."""
    quotas = [account, *account.findall(f"DEFAULT_{account.tag}_QUOTAS")]
    limits = {key: _read_quota(quotas, key) for key in keys}
    return {key: limit - max(_read_quota([account], key, "_USED"), 0) for key, limit in limits.items() if limit >= 0}


def describe_lack(account: Element, key: str, lacking: int) -> str:
    """Return the message for a quota that snapshots would exceed."""
    quota = f"SIZE of datastore {key}" if key else "SYSTEM_DISK_SIZE"
    return f"The {account.tag.lower()}'s quota {quota} lacks {lacking} MiB. Delete a snapshot."
