# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the gateway service, preflight and health share: the addressing of a private network, and the status file."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from ipaddress import IPv4Address, IPv4Interface, IPv4Network
from pathlib import Path

from .._inventory.errors import InvalidValueError

UPLINK = "UPLINK"
# The gateway's inside address as the service last saw it, so that DNS can follow a new GATEWAY.
LAST_GATEWAY = "NEBULA_HA_GATEWAY"
# The drivers that give a network a segment of its own.
PRIVATE_DRIVERS = ("vxlan", "802.1Q")
UPLINK_DRIVERS = ("bridge", "fw", "dummy", *PRIVATE_DRIVERS)
STATUS = Path("/run/nebula-gateway/status.json")
ENABLED = Path("/etc/systemd/system/multi-user.target.wants/nebula-gateway.service")
SEGMENTS_READY = Path("/run/nebula-segments/ready")
SEGMENTS_ENABLED = ENABLED.with_name("nebula-segments.service")
# What OpenNebula's context package assumes.
_DEFAULT_MASK = "255.255.255.0"

Strings = Mapping[str, str]


def find_subnet(attributes: Strings) -> IPv4Network:
    """Return the subnet of an address range, given its attributes on top of its network's."""
    mask = attributes.get("NETWORK_MASK", _DEFAULT_MASK)
    try:
        return IPv4Network(f"{attributes['IP']}/{mask.lstrip('/')}", strict=False)
    except ValueError:
        raise InvalidValueError(f"NETWORK_MASK {mask!r} is invalid", f"write it like {_DEFAULT_MASK}") from None


def locate_gateway(network: Strings, ranges: Sequence[Strings]) -> IPv4Interface:
    """Return a private network's GATEWAY, by default the first address of its subnet. `ranges` are those with IPv4."""
    if network.get("VN_MAD") not in PRIVATE_DRIVERS:
        raise InvalidValueError("its driver gives it no segment of its own", "use VN_MAD vxlan or 802.1Q")
    if not ranges:
        raise InvalidValueError("it has no IPv4 addresses", "add an address range of the type IP4")
    attributes = {**network, **ranges[0]}
    subnet = find_subnet(attributes)
    given = attributes.get("GATEWAY")
    try:
        address = IPv4Address(given or subnet.network_address + 1)
    except ValueError:
        raise InvalidValueError(f"GATEWAY {given!r} is not an IPv4 address", "correct or remove it") from None
    if not subnet.network_address < address < subnet.broadcast_address:
        raise InvalidValueError(f"GATEWAY {address} is outside its subnet {subnet}", "correct it or NETWORK_MASK")
    if address.is_loopback or address.is_multicast or address.is_reserved:
        raise InvalidValueError(f"its subnet {subnet} cannot be routed", "use private addresses, as in 10.0.0.0/8")
    for one in ranges:
        first, size = IPv4Address(one["IP"]), int(one.get("SIZE", 1))
        if 0 <= int(address) - int(first) < size:
            raise InvalidValueError(
                f"the range that starts at {first} includes GATEWAY {address}", "move the range or GATEWAY"
            )
        if first not in subnet or int(first) + size - 1 > int(subnet.broadcast_address):
            raise InvalidValueError(
                f"the range that starts at {first} exceeds its subnet {subnet}", "correct it or NETWORK_MASK"
            )
    return IPv4Interface((address, subnet.prefixlen))


def check_overlap(private: IPv4Network, uplink: IPv4Network) -> None:
    """Raise InvalidValueError if a gateway could not tell its two sides apart."""
    if private.overlaps(uplink):
        raise InvalidValueError(f"its subnet {private} overlaps the uplink's, {uplink}", "choose other addresses")


def check_joinable(name: str, network: Strings) -> None:
    """Raise InvalidValueError if the gateways cannot build a network's interfaces."""
    evpn = network.get("VXLAN_MODE", "").lower() == "evpn"
    if network.get("VN_MAD") not in UPLINK_DRIVERS or evpn or "CVLANS" in network:
        raise InvalidValueError(f"gateways cannot join {name}", "use a Linux bridge without EVPN or QinQ")
