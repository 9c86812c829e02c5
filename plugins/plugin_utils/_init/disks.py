# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Select the disks that Ceph may use, and explain why it may not use the others."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._ceph.disks import GIB, MIN_SIZE, Cluster, Device, plan_disks
from ansible_collections.nebula.ha.plugins.module_utils._ceph.layout import REPLICAS

from .model import Host


@dataclass
class Disks:
    """A host's disks by stable name: the usable ones, largest first, and the others with the reason."""

    usable: dict[str, Device] = field(default_factory=dict)
    unusable: dict[str, str] = field(default_factory=dict)
    rotational: bool = False


def select_disks(hosts: Mapping[str, Host], named: Sequence[str] = ()) -> dict[str, Disks]:
    """Return each host's blank local disks, or those that the user has named, which may hold data."""
    wwids = Counter(disk["wwid"] for host in hosts.values() for disk in host.hardware["disks"] if disk["wwid"])
    found = {name: _select(name, host, named, wwids, True) for name, host in hosts.items()}
    # A pool is as slow as its slowest disks.
    fast = {name: _select(name, host, named, wwids, False) for name, host in hosts.items()}
    return fast if not named and sum(bool(disks.usable) for disks in fast.values()) >= REPLICAS else found


def _select(name: str, host: Host, named: Sequence[str], wwids: Mapping[str, int], allow_rotational: bool) -> Disks:
    disks = Disks()
    present = sorted(host.hardware["disks"], key=lambda disk: -disk["device"]["size"])
    for path in named:
        if not any(path in disk["aliases"] for disk in present):
            disks.unusable[path] = "it is not a whole disk of this host"
    for disk in present:
        device = Device.load(disk["device"])
        if named and not set(named) & set(disk["aliases"]):
            continue
        reason = _find_obstacle(device) or ("" if named else _find_doubt(disk, device, wwids))
        if not reason and disk["rotational"] and not allow_rotational:
            reason = "it is a hard disk, which would slow down the SSDs"
        if reason:
            disks.unusable[disk["name"]] = reason
        else:
            disks.usable[disk["name"]] = device
            disks.rotational |= disk["rotational"]
    labelled = [Device.load(device) for device in host.hardware["labelled"]]
    for refusal in plan_disks(name, disks.usable, labelled, Cluster("new", ()), list(disks.usable)).refusals:
        del disks.usable[refusal.name]
        disks.unusable[refusal.name] = refusal.problem
    return disks


def _find_obstacle(device: Device) -> str:
    if device.error:
        return device.error
    if device.busy or device.holders:
        return "it is in use"
    return f"it is smaller than {MIN_SIZE // GIB} GiB" if device.size < MIN_SIZE else ""


def _find_doubt(disk: Mapping[str, Any], device: Device, wwids: Mapping[str, int]) -> str:
    """Return why a disk is used only if the user names it."""
    if disk["removable"]:
        return "it is a USB, removable or read-only device"
    if wwids.get(disk["wwid"], 0) > 1:
        return "it is visible on several hosts, or on several paths without multipathd"
    return f"it holds {device.contents}" if device.contents else ""
