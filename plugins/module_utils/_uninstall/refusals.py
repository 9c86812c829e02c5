# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether a cloud may be uninstalled, and which of its data is erased. No I/O."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

DATABASE, IMAGES, CEPH, BACKUPS = KINDS = ("database", "images", "ceph", "backups")
# Data that the collection has not created, with the kind that holds it. `all` leaves these out.
ADOPTION, OTHER_POOLS = "adoption", "other_pools"
CONSENTS = {ADOPTION: BACKUPS, OTHER_POOLS: CEPH}
OPTION = "uninstall_erase"
LISTED_VMS = 10


@dataclass(frozen=True)
class HostState:
    """What a host has, as far as it can prevent an uninstallation."""

    # Whether the host has OpenNebula's packages without having been deployed by this collection.
    foreign: bool = False
    # libvirt's running domains, and the stopped ones of OpenNebula.
    running: Sequence[str] = ()
    stopped: Sequence[str] = ()
    # The VMs in the local database, and the last Raft record that it has applied. None if no database was read.
    vms: Sequence[str] = ()
    log_index: int | None = None
    database_error: str = ""
    # Mounts in oneadmin's home directory that the collection has not made.
    other_mounts: Sequence[str] = ()
    watchdog_at_risk: bool = False
    network_unconfirmed: bool = False
    # Whether the host has a monitor of the cloud's Ceph, and the pools that the collection has not created, if known.
    ceph_monitor: bool = False
    other_pools: Sequence[str] | None = None


def parse_erase(value: Any) -> tuple[list[str], list[str]]:
    """Return the kinds of data that uninstall_erase selects, and its errors."""
    items = value if isinstance(value, (list, tuple)) else [value]
    words = re.findall(r"[^\s,\[\]'\"]+", " ".join(str(item) for item in items if item is not None).lower())
    if unknown := [word for word in words if word not in (*KINDS, *CONSENTS, "all")]:
        return [], [f"{OPTION} has '{unknown[0]}': write all, or any of {', '.join((*KINDS, *CONSENTS))}."]
    kinds = [kind for kind in KINDS if kind in words or "all" in words]
    if DATABASE in kinds and IMAGES not in kinds:
        return [], [f"{OPTION} has database without images, which cannot be used without it: add images."]
    consents = [word for word in CONSENTS if word in words]
    if alone := [word for word in consents if CONSENTS[word] not in kinds]:
        return [], [f"{OPTION} has {alone[0]}, which is erased only with {CONSENTS[alone[0]]}: add that."]
    return kinds + consents, []


def _list(names: Sequence[str]) -> str:
    more = f" and {len(names) - LISTED_VMS} more" if len(names) > LISTED_VMS else ""
    return ", ".join(names[:LISTED_VMS]) + more


def find_refusals(hosts: Mapping[str, HostState], erase: Sequence[str], discard_vms: bool) -> list[str]:
    """Return one message for each reason why the cloud must stay."""
    found = [message for name, host in hosts.items() for message in _check_host(name, host, erase)]
    if CEPH in erase and OTHER_POOLS not in erase:
        found += _check_pools([host for host in hosts.values() if host.ceph_monitor])
    return found if discard_vms else found + list(_check_stopped_vms(hosts))


def _check_host(name: str, host: HostState, erase: Sequence[str]) -> Iterator[str]:
    if host.foreign:
        yield f"{name} has an OpenNebula that this collection has not deployed: take the host out of the inventory."
    if host.running:
        yield f"VMs run on {name} ({_list(host.running)}): terminate them, or without oned use `virsh destroy`."
    if host.watchdog_at_risk:
        yield (
            f"The shared storage is unresponsive on {name}, so stopping its watchdog could reset the host: repair the "
            "storage, or reboot the host."
        )
    if host.network_unconfirmed:
        yield f"{name} has an unconfirmed network change: wait until it is rolled back."
    if host.other_mounts and DATABASE in erase:
        yield (
            f"{name} has a mount of your own at {_list(host.other_mounts)}, where purging OpenNebula's packages could "
            "delete files: unmount it."
        )


def _check_pools(monitors: Sequence[HostState]) -> Iterator[str]:
    consent = f"To erase all pools, add {OTHER_POOLS} to {OPTION}."
    if pools := sorted({pool for host in monitors for pool in host.other_pools or ()}):
        yield f"Ceph has pools that this collection has not created ({_list(pools)}): move or delete them. {consent}"
    elif monitors and all(host.other_pools is None for host in monitors):
        yield f"Cannot list Ceph's pools, which may include your own: start its monitors. {consent}"


def _check_stopped_vms(hosts: Mapping[str, HostState]) -> Iterator[str]:
    discard = "To give up all VMs that do not run, pass -e uninstall_discard_vms=true"
    for name, host in hosts.items():
        if host.database_error:
            yield f"Cannot list the VMs in the database of {name} ({host.database_error}): start MariaDB. {discard}"
        if host.stopped:
            yield f"libvirt on {name} has stopped VMs ({_list(host.stopped)}): terminate them. {discard}"
    # A follower that was down still lists VMs that have been terminated since.
    newest = max((host.log_index for host in hosts.values() if host.log_index is not None), default=None)
    vms = list(dict.fromkeys(vm for host in hosts.values() if host.log_index == newest for vm in host.vms))
    if vms:
        yield f"The cloud has VMs ({_list(vms)}): terminate them with `onevm terminate --hard`. {discard}"
