# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide which gateways exist, and what the leader must change in the zone for them. No I/O.

A network's owner can edit its attributes, so only parsed values enter a gateway's description.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from ipaddress import IPv4Address, IPv4Interface

from ...module_utils._api.client import MERGE
from ...module_utils._api.model import template_text
from ...module_utils._inventory.errors import InvalidValueError
from ...module_utils._network.gateway import (
    PRIVATE_DRIVERS,
    UPLINK,
    UPLINK_DRIVERS,
    check_overlap,
    find_subnet,
    locate_gateway,
)
from ...module_utils._network.vm_filter import to_host_name
from .model import DOMAIN, Gateway, Segment, Side
from .pools import Lease, Network, count_free, select_ipv4

# Tells a network's owner the gateway's outside address, or why there is no gateway.
REPORT = "UPLINK_STATUS"
# A gateway's outside address is a reservation of oneadmin's. Its name is unique, so no retry takes a second address.
_RESERVATION = "nebula-gateway-"
_ONEADMIN = 0
_INTERFACE = re.compile(r"[A-Za-z0-9][A-Za-z0-9_.-]{0,14}")


@dataclass
class Plan:
    """The gateways, a message for each network that cannot have one, and the leader's calls with their arguments."""

    gateways: list[Gateway] = field(default_factory=list)
    rejected: list[str] = field(default_factory=list)
    calls: list[tuple[str, tuple[object, ...]]] = field(default_factory=list)


def list_private(networks: Mapping[int, Network]) -> dict[int, Network]:
    """Return the networks that ask for a gateway. A reservation copies UPLINK, but uses its parent's gateway."""
    return {number: one for number, one in sorted(networks.items()) if UPLINK in one.attributes and one.root == number}


def build_plan(networks: Mapping[int, Network], leases: Sequence[Lease], uplinks: Sequence[str]) -> Plan:
    """Compare the networks with their reservations. `uplinks` has the names or IDs that the operator allows."""
    plan, private = Plan(), list_private(networks)
    allowed = [
        one
        for one in networks.values()
        # Names are unique only for one owner.
        if one.root == one.id and (str(one.id) in uplinks or (one.name in uplinks and one.owner == _ONEADMIN))
    ]
    reserved = {
        one.name: one
        for one in networks.values()
        if re.fullmatch(rf"{_RESERVATION}\d+", one.name) and one.owner == _ONEADMIN and one.root != one.id
    }
    for network in private.values():
        reservation = reserved.pop(f"{_RESERVATION}{network.id}", None)
        try:
            changes = _plan_network(plan, network, _find_uplink(network, allowed), reservation, leases)
        except InvalidValueError as error:
            plan.rejected.append(f"The network {network.name} (ID {network.id}) has no gateway: {error}.")
            changes = {REPORT: f"No gateway: {error}"}
        if not changes.items() <= network.attributes.items():
            plan.calls.append(("one.vn.update", (network.id, template_text(changes), MERGE)))
    plan.calls += [("one.vn.delete", (one.id,)) for one in reserved.values()]
    for one in networks.values():
        if REPORT in one.attributes and UPLINK not in one.attributes:
            plan.calls.append(("one.vn.update", (one.id, template_text({REPORT: ""}), MERGE)))
    return plan


def _find_uplink(network: Network, allowed: Sequence[Network]) -> Network:
    wanted = network.attributes[UPLINK]
    for one in allowed:
        if wanted in (one.name, str(one.id)):
            return one
    names = " or ".join(one.name for one in allowed)
    raise InvalidValueError(
        f"{UPLINK} {wanted!r} is not a network in one_gateway_uplinks",
        f"use {names}" if names else "list it there, by ID unless oneadmin owns it",
    )


def _plan_network(
    plan: Plan, network: Network, uplink: Network, reservation: Network | None, leases: Sequence[Lease]
) -> dict[str, str]:
    """Add a network's gateway to the plan, or the next call towards it. Return the attributes that it should get."""
    address = locate_gateway(network.attributes, network.ranges)
    inside, outside = _read_segment(network), _read_segment(uplink)
    for one in uplink.ranges:
        check_overlap(address.network, find_subnet({**uplink.attributes, **one}))
    changes = _list_missing(network, address)
    if reservation is None:
        request = {"NAME": f"{_RESERVATION}{network.id}", "SIZE": "1", "AR_ID": _find_free_range(uplink)}
        plan.calls.append(("one.vn.reserve", (uplink.id, template_text(request))))
        return changes
    if reservation.root != uplink.id or not reservation.ranges:
        plan.calls.append(("one.vn.delete", (reservation.id,)))
        return changes
    own = reservation.ranges[0]
    # A reservation keeps the attributes that its parent had at the time.
    source = next((one for one in uplink.ranges if one["AR_ID"] == own.get("PARENT_NETWORK_AR_ID")), own)
    attributes = {**uplink.attributes, **source}
    plan.gateways.append(
        Gateway(
            network.id,
            Side(inside, _derive_mac(str(address.ip)), str(address)),
            Side(outside, own["MAC"], f"{own['IP']}/{find_subnet(attributes).prefixlen}"),
            router=next(iter(select_ipv4(attributes.get("GATEWAY", ""))), ""),
            resolvers=select_ipv4(attributes.get("DNS", "")),
            public={
                one.address: one.parent.address
                for one in leases
                if one.network == uplink.id and one.parent and one.parent.network == network.id
            },
            names={one.address: to_host_name(one.vm_name) for one in leases if one.network == network.id},
        )
    )
    return {**changes, REPORT: f"NAT to {own['IP']}"}


def _find_free_range(uplink: Network) -> str:
    for one in uplink.ranges:
        # An imported VM's range is for that VM, and oned reserves nothing from a shared one.
        if count_free(one) > 0 and "NEBULA_HA_IMPORT" not in one and one.get("SHARED", "").upper() != "YES":
            return one["AR_ID"]
    raise InvalidValueError(f"the uplink {uplink.name} has no free address", "add an address range to it")


def _list_missing(network: Network, address: IPv4Interface) -> dict[str, str]:
    """Return the attributes that guests need in order to use the gateway, unless the network has its own."""
    defaults = {
        "GATEWAY": str(address.ip),
        "NETWORK_MASK": str(address.netmask),
        "DNS": str(address.ip),
        "SEARCH_DOMAIN": DOMAIN,
        "GUEST_MTU": network.attributes.get("MTU", "1450" if network.attributes["VN_MAD"] == "vxlan" else "1500"),
        "DHCP": "YES",
    }
    return {key: value for key, value in defaults.items() if key not in network.attributes}


def _derive_mac(address: str) -> str:
    """Return a locally administered MAC address outside OpenNebula's prefix 02:00."""
    return f"06:00:{IPv4Address(address).packed.hex(':')}"


def _read_segment(network: Network) -> Segment:
    """Describe the interfaces that OpenNebula's driver creates for a network (vlan.rb and vxlan.rb of 7.4.0)."""
    given = network.attributes
    driver = given["VN_MAD"]
    if driver not in UPLINK_DRIVERS or given.get("VXLAN_MODE", "").lower() == "evpn" or "CVLANS" in given:
        raise InvalidValueError(f"gateways cannot join {network.name}", "use a Linux bridge without EVPN or QinQ")
    segment = Segment(driver, given["BRIDGE"])
    if driver in PRIVATE_DRIVERS:
        try:
            vlan, mtu = int(given["VLAN_ID"]), int(given.get("MTU", Segment.mtu))
            group = IPv4Address(given.get("VXLAN_MC", "239.0.0.0")) + vlan
            valid = 0 < vlan < (2**24 if driver == "vxlan" else 4095) and 576 <= mtu < 2**16 and group.is_multicast
        except ValueError:
            valid = False
        if not valid:
            raise InvalidValueError(f"VLAN_ID, MTU or VXLAN_MC of {network.name} is invalid", "correct it")
        segment = Segment(driver, given["BRIDGE"], given["PHYDEV"], vlan, mtu, str(group))
    for name in (segment.bridge, segment.port or segment.bridge):
        if not _INTERFACE.fullmatch(name):
            raise InvalidValueError(f"{name!r} is not a valid interface name", "shorten BRIDGE, PHYDEV or VLAN_ID")
    return segment
