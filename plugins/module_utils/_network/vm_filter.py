# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The VM filter's names and its traces on a node, which its program shares with health and the inventory."""

from __future__ import annotations

import json
import re
from pathlib import Path
from typing import Any
from xml.etree.ElementTree import Element

TABLE = "nebula_ha_vm_filter"
# The drivers that put a tap device into a Linux bridge and run hooks.
DRIVERS = ("bridge", "fw", "802.1Q", "vxlan")
CONFIG = Path("/etc/nebula-ha/vm-filter.json")
# What a node enforces: nothing, that no VM uses a host's address, or that each VM uses only its leases.
OFF, HOSTS, LEASES = "off", "hosts", "leases"
# The zone's attribute with the mode that applies while one_vm_isolation is empty.
MODE_ATTRIBUTE = "NEBULA_HA_ISOLATION"
# A file for each VM. The VMs do not outlive a reboot either.
STATE = Path("/run/nebula-vm-filter")
ENABLED = Path("/etc/systemd/system/multi-user.target.wants/nebula-vm-filter.service")
DEVICES = Path("/proc/net/dev")
# In STATE: the messages about wrong addresses by VM, as of the leader's last call, and why DHCP could not be set up.
REPORT, DHCP_FAILURE = "report", "dhcp-failure"
# In STATE: why the security groups' rules could not be saved or restored.
GROUPS_FAILURE = "groups-failure"
DHCP_UNIT = "nebula-dhcp@{}.service"
# The values of a network's attribute DHCP.
DHCP_ON, DHCP_OFF, DHCP_SITE = "YES", "NO", "SITE"
_DHCP_MODES = {
    **dict.fromkeys((DHCP_ON, "TRUE", "ON", "1"), DHCP_ON),
    **dict.fromkeys((DHCP_OFF, "FALSE", "OFF", "0", ""), DHCP_OFF),
    DHCP_SITE: DHCP_SITE,
}


def read_dhcp_mode(text: str) -> str | None:
    """Read a network's attribute DHCP as people type it. Return None if it is invalid."""
    return _DHCP_MODES.get(text.strip().upper())


def to_host_name(name: str) -> str:
    """Return a VM's name as a DNS label, which may be empty."""
    return re.sub("[^a-z0-9]+", "-", name.lower())[:63].strip("-")


def name_network(network: Element) -> list[str]:
    """Return the ID and name by which a network can be exempted, or [] if its driver gets no filter.

    A reservation has only its ID, because any user can name one.
    """
    number, name = network.findtext("ID", ""), network.findtext("NAME", "")
    if network.findtext("VN_MAD") not in DRIVERS:
        return []
    return [number] if network.findtext("PARENT_NETWORK_ID") or name.isdigit() else [number, name]


def locate_dhcp_config(server: int) -> Path:
    """Return the configuration file of a dnsmasq instance."""
    return STATE / f"{server}.dnsmasq"


def list_dhcp_servers() -> list[int]:
    """Return the dnsmasq instances that should run."""
    return sorted(int(path.stem) for path in STATE.glob("*.dnsmasq"))


def locate_record(vm: int) -> Path:
    """Return the file with a VM's NICs."""
    return STATE / f"{vm}.json"


def is_enabled() -> bool:
    """Return whether the node should filter its VMs, also if the unit has failed."""
    return ENABLED.is_symlink()


def read_config() -> dict[str, Any]:
    """Return the node's settings, or {} if it has none."""
    try:
        return dict(json.loads(CONFIG.read_text()))
    except (FileNotFoundError, ValueError):
        return {}


def read_mode() -> str:
    """Return what the node enforces."""
    return str(read_config().get("mode", LEASES)) if is_enabled() else OFF


def list_devices() -> set[str]:
    """Return the node's network interfaces."""
    return {line.partition(":")[0].strip() for line in DEVICES.read_text(errors="replace").splitlines() if ":" in line}


def list_connected_vms() -> list[int]:
    """Return the VMs that have a tap device on this node."""
    names = (device.split("-") for device in list_devices())
    return sorted({int(name[1]) for name in names if name[0] == "one" and name[2:] and name[1].isdecimal()})
