# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide which gateways exist, and what the leader must change in the zone for them. No I/O.

A network's owner can edit its attributes, so only parsed values enter a gateway's description.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from ipaddress import IPv4Address, IPv4Interface

from ...module_utils._api.client import MERGE
from ...module_utils._api.model import template_text
from ...module_utils._inventory.errors import InvalidValueError
from ...module_utils._network.gateway import (
    LAST_GATEWAY,
    PRIVATE_DRIVERS,
    UPLINK,
    check_joinable,
    check_overlap,
    find_subnet,
    locate_gateway,
)
from ...module_utils._network.vm_filter import to_host_name
from ...module_utils._network.vm_network_checks import OWN_BRIDGE, find_flaws
from ...module_utils._network.vm_networks import (
    Hosts,
    Network,
    inherit,
    propose_mtu,
    read_domains,
    read_span,
    select_ipv4,
)
from ...module_utils._opennebula import import_mark
from .model import DOMAIN, Gateway, Segment, Side
from .pools import Lease

# Tells a network's owner the gateway's outside address, or why there is no gateway.
REPORT = "UPLINK_STATUS"
_MAX_REPORT = 1000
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
    # By network: the status that the active host reports unless the gateway has failed, and the one in the zone.
    reports: dict[int, str] = field(default_factory=dict)
    reported: dict[int, str] = field(default_factory=dict)


def list_private(networks: Mapping[int, Network]) -> dict[int, Network]:
    """Return the networks that ask for a gateway. A reservation copies UPLINK, but uses its parent's gateway."""
    return {number: one for number, one in sorted(networks.items()) if UPLINK in one.attributes and one.root == number}


def build_plan(networks: Mapping[int, Network], leases: Sequence[Lease], uplinks: Sequence[str], hosts: Hosts) -> Plan:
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
    flaws = find_flaws(networks.values(), hosts, for_tenants=True)
    for network in private.values():
        reservation = reserved.pop(f"{_RESERVATION}{network.id}", None)
        try:
            changes = _plan_network(plan, network, _find_uplink(network, allowed), reservation, leases, hosts)
        except InvalidValueError as error:
            plan.rejected.append(f"The network {network.name} (ID {network.id}) has no gateway: {error}.")
            changes = {REPORT: shorten_report(f"No gateway: {error}")}
        if network.id in plan.reports:
            warnings = "".join(f". Warning: {flaw}" for flaw in flaws[network.id])
            plan.reports[network.id] = shorten_report(plan.reports[network.id] + warnings)
            plan.reported[network.id] = network.attributes.get(REPORT, "")
        if not changes.items() <= network.attributes.items():
            plan.calls.append(("one.vn.update", (network.id, template_text(changes), MERGE)))
    plan.calls += [("one.vn.delete", (one.id,)) for one in reserved.values()]
    for one in networks.values():
        if REPORT in one.attributes and UPLINK not in one.attributes:
            plan.calls.append(("one.vn.update", (one.id, template_text({REPORT: ""}), MERGE)))
    return plan


def shorten_report(text: str) -> str:
    """Limit a status, which may quote the owner's attributes."""
    return text if len(text) <= _MAX_REPORT else f"{text[: _MAX_REPORT - 3]}..."


def _find_uplink(network: Network, allowed: Sequence[Network]) -> Network:
    wanted = network.attributes[UPLINK]
    for one in allowed:
        if wanted in (one.name, str(one.id)):
            return one
    names = " or ".join(one.name if one.owner == _ONEADMIN else str(one.id) for one in allowed)
    raise InvalidValueError(
        f"{UPLINK} {wanted!r} is not a network in one_gateway_uplinks",
        f"use {names}" if names else "list it there, by ID unless oneadmin owns it",
    )


def _plan_network(
    plan: Plan, network: Network, uplink: Network, reservation: Network | None, leases: Sequence[Lease], hosts: Hosts
) -> dict[str, str]:
    """Add a network's gateway to the plan, or the next call towards it. Return the attributes that it should get."""
    inside, outside = _plan_inside(network, uplink, hosts), _read_segment(uplink)
    taken = {*hosts.owners, *(router for one in uplink.settings for router in select_ipv4(one.get("GATEWAY", "")))}
    missing = _list_missing(network, IPv4Interface(inside.address), hosts)
    changes = {**missing, LAST_GATEWAY: inside.ip}
    own = reservation.ranges[0] if reservation and reservation.root == uplink.id and reservation.ranges else None
    if own is None or own["IP"] in taken:
        if reservation:
            plan.calls.append(("one.vn.delete", (reservation.id,)))
        else:
            request = {"NAME": f"{_RESERVATION}{network.id}", "SIZE": "1", **_find_free_address(uplink, taken)}
            plan.calls.append(("one.vn.reserve", (uplink.id, template_text(request))))
            uplink.held.append(request["IP"])
        plan.reports[network.id] = f"No gateway: it has no usable address of {uplink.name} yet"
        return changes
    # A reservation keeps the attributes that its parent had at the time.
    source = next((one for one in uplink.ranges if one["AR_ID"] == own.get("PARENT_NETWORK_AR_ID")), own)
    attributes = inherit(uplink.attributes, source)
    subnet, domains = find_subnet(attributes), read_domains(inherit(network.attributes, network.ranges[0]))
    public = {
        one.address: one.parent.address
        for one in leases
        if one.network == uplink.id and one.parent and one.parent.network == network.id
    }
    plan.gateways.append(
        Gateway(
            network.id,
            inside,
            Side(outside, own["MAC"], f"{own['IP']}/{subnet.prefixlen}"),
            router=next(iter(select_ipv4(attributes.get("GATEWAY", ""))), ""),
            resolvers=select_ipv4(attributes.get("DNS", "")),
            public={address: private for address, private in public.items() if address not in taken},
            names={one.address: to_host_name(one.vm_name) for one in leases if one.network == network.id},
            domains=[DOMAIN] if DOMAIN in domains else [DOMAIN, *domains[:1]],
        )
    )
    # Owners create their VMs when they see this, so the guests' settings come first.
    if not missing:
        plan.reports[network.id] = f"NAT to {own['IP']}" + "".join(
            f". Warning: {address} belongs to a host or router, so it is not published; attach another address"
            for address in sorted(taken.intersection(public))
        )
    return changes


def _plan_inside(network: Network, uplink: Network, hosts: Hosts) -> Side:
    address, segment = locate_gateway(network.attributes, network.ranges), _read_segment(network)
    if segment.bridge in (segment.device, uplink.attributes["BRIDGE"]):
        raise InvalidValueError(f"BRIDGE {segment.bridge} is also its PHYDEV or its uplink's bridge", OWN_BRIDGE)
    if segment.driver != "vxlan" and str(address.ip) in hosts.addresses:
        raise InvalidValueError(f"GATEWAY {address.ip} is a host's address", "choose an unused one")
    for one in uplink.ranges:
        check_overlap(address.network, find_subnet(inherit(uplink.attributes, one)))
    return Side(segment, _derive_mac(str(address.ip)), str(address))


def _find_free_address(uplink: Network, taken: Collection[str]) -> dict[str, str]:
    used = {*taken, *uplink.leases, *uplink.held}
    for one in uplink.ranges:
        # An imported VM's range is for that VM, and oned reserves nothing from a shared one.
        if import_mark.MARK in one or one.get("SHARED", "").upper() == "YES":
            continue
        subnet = find_subnet(inherit(uplink.attributes, one))
        edges = (subnet.network_address, subnet.broadcast_address) if subnet.num_addresses > 2 else ()
        for address in map(IPv4Address, read_span(one)):
            if str(address) not in used and address not in edges:
                return {"AR_ID": one["AR_ID"], "IP": str(address)}
    raise InvalidValueError(f"the uplink {uplink.name} has no free address", "add an address range to it")


def _list_missing(network: Network, address: IPv4Interface, hosts: Hosts) -> dict[str, str]:
    """Return the attributes that guests need in order to use the gateway, unless the network has its own."""
    given, own = network.attributes, str(address.ip)
    defaults = {
        "GATEWAY": own,
        "NETWORK_MASK": str(address.netmask),
        "DNS": own,
        "SEARCH_DOMAIN": DOMAIN,
        "GUEST_MTU": str(min([propose_mtu(given), *hosts.list_capacities(given).values()])),
        "DHCP": "YES",
    }
    missing = {key: value for key, value in defaults.items() if key not in given}
    if given.get("DNS") == given.get(LAST_GATEWAY) != own:
        missing["DNS"] = own
    return missing


def _derive_mac(address: str) -> str:
    """Return a locally administered MAC address outside OpenNebula's prefix 02:00."""
    return f"06:00:{IPv4Address(address).packed.hex(':')}"


def _read_segment(network: Network) -> Segment:
    """Describe the interfaces that OpenNebula's driver creates for a network (vlan.rb and vxlan.rb of 7.4.0)."""
    given = network.attributes
    driver = given["VN_MAD"]
    check_joinable(network.name, given)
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
