# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The VM filter's traces on a node, which its program and the health check share."""

from __future__ import annotations

from pathlib import Path

TABLE = "nebula_ha_vm_filter"
# A file for each VM. The VMs do not outlive a reboot either.
STATE = Path("/run/nebula-vm-filter")
ENABLED = Path("/etc/systemd/system/multi-user.target.wants/nebula-vm-filter.service")
DEVICES = Path("/proc/net/dev")


def locate_record(vm: int) -> Path:
    """Return the file with a VM's NICs."""
    return STATE / f"{vm}.json"


def is_enabled() -> bool:
    """Return whether the node should filter its VMs, also if the unit has failed."""
    return ENABLED.is_symlink()


def list_connected_vms() -> list[int]:
    """Return the VMs that have a tap device on this node."""
    names = (line.partition(":")[0].strip().split("-") for line in DEVICES.read_text(errors="replace").splitlines())
    return sorted({int(name[1]) for name in names if name[0] == "one" and name[2:] and name[1].isdecimal()})
