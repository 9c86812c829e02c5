# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What oned 6.10 and 7.4 require of a virtual network's driver and VLAN IDs."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from .._inventory.errors import InvalidValueError
from .attributes import Attributes, get_string, is_enabled

VLAN_IDS = ("VLAN_ID", "OUTER_VLAN_ID")
_REQUIRED = {
    "dummy": ("BRIDGE",),
    "802.1Q": ("PHYDEV", "VLAN_ID"),
    "vxlan": ("PHYDEV", "VLAN_ID"),
    "ovswitch_vxlan": ("OUTER_VLAN_ID",),
}
_ADVICE = {
    "BRIDGE": "set BRIDGE to a bridge that exists on the nodes",
    "PHYDEV": "set PHYDEV to the nodes' interface, such as bond0",
    **{key: f"set {key}, or AUTOMATIC_{key}: true" for key in VLAN_IDS},
}
_MAX_VLAN_ID = {"802.1Q": 4094, "vxlan": 2**24 - 1}


def check_driver(name: str, network: Attributes) -> Iterator[InvalidValueError]:
    """Yield an error for each attribute that the network's driver lacks or cannot use."""
    driver = get_string(network, "VN_MAD")
    for key in _REQUIRED.get(driver, ()):
        if key not in network and not is_enabled(network, f"AUTOMATIC_{key}"):
            yield InvalidValueError(f"{name} has no {key}, which the driver {driver} requires", _ADVICE[key])
    vlan, limit = get_string(network, "VLAN_ID"), _MAX_VLAN_ID.get(driver)
    if limit and vlan.isdigit() and int(vlan) > limit:
        yield InvalidValueError(
            f"VLAN_ID of {name} is {vlan}, which is too large for {driver}", f"use an ID up to {limit}"
        )


def find_vlan_conflict(wanted: Attributes, properties: Mapping[str, str]) -> str:
    """Describe a declared VLAN setting that no update can reach, or return an empty string."""
    for key in VLAN_IDS:
        automatic, flag = properties.get(f"{key}_AUTOMATIC") == "1", f"AUTOMATIC_{key}"
        if key in wanted:
            # An explicit ID takes precedence over the flag.
            if automatic and get_string(wanted, key) != properties.get(key):
                return f"oned assigned {key} {properties.get(key)} automatically and does not change it"
        elif flag in wanted and is_enabled(wanted, flag) != automatic:
            return f"it was created {'with' if automatic else 'without'} {flag}, which oned reads only at creation"
    return ""
