# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find what does not fit between a VM network, the hosts and the other networks. No I/O."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Collection, Iterator
from contextlib import suppress
from dataclasses import dataclass, replace
from ipaddress import IPv4Address, IPv4Network

from .._inventory.errors import InvalidValueError
from .gateway import LAST_GATEWAY, UPLINK, UPLINK_DRIVERS, Strings, check_joinable, find_subnet, locate_gateway
from .vm_networks import (
    ETHERNET_MTU,
    NO_CLUSTER,
    VXLAN_PORT,
    Hosts,
    Network,
    name_port,
    propose_mtu,
    read_number,
    read_routes,
    read_span,
    select_ipv4,
)

_MAX_NAME, _MAX_VMS = 15, 20
# An existing network keeps its bridge when the attribute is removed.
OWN_BRIDGE = "remove BRIDGE or, if the network exists, set it to an unused name"


@dataclass(frozen=True)
class Flaw:
    """A network's problem. Preflight refuses to add any of its `causes`. One without causes may be intended."""

    problem: str
    fix: str
    causes: tuple[str, ...] = ()

    def __str__(self) -> str:
        return f"{self.problem}; {self.fix}"


def find_flaws(networks: Collection[Network], hosts: Hosts, for_tenants: bool = False) -> dict[int, list[Flaw]]:
    """Return the flaws of each network by its ID. Tenants are not told the names of conflicting networks."""
    flaws = {one.id: [*_check_nics(one), *_check_ranges(one, hosts)] for one in networks}
    roots = [one for one in networks if one.root == one.id and one.attributes.get("VN_MAD")]
    # Of equal names, only oneadmin's can be an uplink by its name.
    named = {key: one for one in sorted(roots, key=lambda one: -one.owner) for key in (one.name, str(one.id))}
    for network in roots:
        for one in network.settings:
            flaws[network.id] += [*_check_wiring(one, hosts), *_check_mtu(one, network, hosts)]
            flaws[network.id] += [*_check_subnet(one, network), *_check_guest_settings(one)]
        if UPLINK in network.attributes:
            flaws[network.id] += _check_gateway(network, named.get(network.attributes[UPLINK]))
    routed = [one for one in roots if UPLINK in one.attributes]
    joined = {side.id for one in routed for side in (one, named.get(one.attributes[UPLINK], one))}
    for number, flaw in _check_segments(_list_members(roots, joined, for_tenants)):
        flaws[number].append(flaw)
    return {number: list(dict.fromkeys(found)) for number, found in flaws.items()}


def _check_nics(network: Network) -> Iterator[Flaw]:
    if vms := sorted(set(network.deviating)):
        names = ", ".join(map(str, vms[:_MAX_VMS])) + (f" and {len(vms) - _MAX_VMS} more" if vms[_MAX_VMS:] else "")
        problem = f"these VMs get another GATEWAY or DNS than the network's, because their NICs have their own: {names}"
        kept = "with their addresses (--ip), aliases and security groups"
        yield Flaw(problem, f"unless that is intended, detach those NICs and attach them again {kept}")


def _check_ranges(network: Network, hosts: Hosts) -> Iterator[Flaw]:
    for one in filter(read_span, network.settings):
        # A VM may be the router, and no host is part of a VXLAN.
        routers = {router: "GATEWAY" for router in select_ipv4(one.get("GATEWAY", "")) if router not in network.leases}
        owners, span = {} if one.get("VN_MAD") == "vxlan" else hosts.owners, read_span(one)
        taken = {
            address: owner
            for address, owner in {**routers, **owners}.items()
            if int(IPv4Address(address)) in span and address not in network.held
        }
        if taken:
            names = ", ".join(f"{address} ({taken[address]})" for address in sorted(taken, key=IPv4Address))
            causes = tuple(address for address in taken if address in owners)
            yield Flaw(f"the range that starts at {one['IP']} includes {names}", _advise_on_range(network), causes)


def _advise_on_range(network: Network) -> str:
    hold = f" if it is new, or else detach any NIC with such an address and run onevnet hold {network.id} ADDRESS"
    return f"change the range's IP or SIZE{hold if network.id >= 0 else ''}"


def _check_wiring(settings: Strings, hosts: Hosts) -> Iterator[Flaw]:
    driver, bridge, port = settings["VN_MAD"], settings.get("BRIDGE", ""), name_port(settings)
    shorter = "use a PHYDEV with a shorter name, such as a bond from one_interfaces, or a shorter VLAN_ID"
    for name, fix in ((port, shorter), (bridge, "shorten BRIDGE")):
        if len(name) > _MAX_NAME and driver in UPLINK_DRIVERS:
            yield Flaw(f"the interface name {name} exceeds {_MAX_NAME} characters", fix, (f"name {name}",))
    if port and (users := hosts.list_bridge_users(driver, bridge, port)):
        problem = f"BRIDGE {bridge} joins {port} to the own network of {', '.join(users)}"
        left = any(hosts.interfaces[host].get(port, {}).get("master") == bridge for host in users)
        fix = OWN_BRIDGE + (f", and run there: ip link delete {port}" if left else "")
        yield Flaw(problem, fix, (f"{port} in {bridge}",))
    given = re.search(r"\bdstport\s*=\s*(\d+)", settings.get("IP_LINK_CONF", ""))
    if driver == "vxlan" and given and given[1] not in ("0", str(VXLAN_PORT)):
        problem = f"its tunnels use port {given[1]}, but the gateways and the rules that guard tunnels use {VXLAN_PORT}"
        yield Flaw(problem, f"set dstport={VXLAN_PORT} in IP_LINK_CONF", ("port",) if UPLINK in settings else ())


def _check_mtu(settings: Strings, network: Network, hosts: Hosts) -> Iterator[Flaw]:
    everywhere = hosts.list_capacities(settings)
    capacities = {host: limit for host, limit in everywhere.items() if hosts.carries(host, network)}
    if not capacities or settings["VN_MAD"] not in UPLINK_DRIVERS:
        return
    host = min(capacities, key=capacities.__getitem__)
    limit, mtu, given = capacities[host], read_number(settings, "MTU"), read_number(settings, "GUEST_MTU")
    guest = given or (min(propose_mtu(settings), max(capacities.values())) if UPLINK in settings else ETHERNET_MTU)
    tagged = bool(name_port(settings))
    # Linux lowers a tunnel's MTU to what fits, but refuses to create such a VLAN.
    needed = max(guest, mtu or ETHERNET_MTU) if settings["VN_MAD"] == "802.1Q" else guest
    carried = min(limit, mtu or ETHERNET_MTU) if tagged else limit
    if needed > carried:
        problem = f"it carries packets of only {carried} bytes on {host}, not {needed}, so large transfers fail"
        fix = f"set {'MTU and ' if tagged else ''}GUEST_MTU to {min(limit, needed, mtu or needed)}"
        causes = tuple(f"MTU {size}" for size in (given, mtu) if tagged and size > limit)
        if needed > limit:
            device = settings.get("PHYDEV") or settings["BRIDGE"]
            size = hosts.interfaces[host][device]["mtu"] + needed - limit
            fix += f", or raise the MTU of {device} on the hosts and switches to {size}"
            fix += f" and set the network's MTU to {needed}" if tagged and needed > (mtu or ETHERNET_MTU) else ""
        others = (one for one in everywhere.keys() - capacities.keys() if hosts.clusters[one] != NO_CLUSTER)
        # A network can be moved only once it exists.
        if network.id < 0 and any(everywhere[one] >= needed > limit for one in others):
            fix, causes = f"{fix}, or move the network to a cluster that carries it", ()
        yield Flaw(problem, fix, causes)


def _check_subnet(settings: Strings, network: Network) -> Iterator[Flaw]:
    if not (span := read_span(settings)):
        return
    try:
        subnet = find_subnet(settings)
    except InvalidValueError as error:
        yield Flaw(error.problem, error.fix)
        return
    meant = subnet
    if "/" in settings.get("NETWORK_ADDRESS", "") and "NETWORK_MASK" not in settings:
        with suppress(ValueError):
            meant = IPv4Network(settings["NETWORK_ADDRESS"], strict=False)
    if meant.netmask != subnet.netmask:
        yield Flaw("guests ignore the prefix of NETWORK_ADDRESS", f"set NETWORK_MASK to {meant.netmask}", ("mask",))
    elif "." not in settings.get("NETWORK_MASK", "."):
        yield Flaw("not every guest takes a prefix length as its mask", f"set NETWORK_MASK to {subnet.netmask}")
    # Providers route single addresses through a gateway outside of them.
    elif subnet.num_addresses > 2:
        for router in select_ipv4(settings.get("GATEWAY", "")):
            if IPv4Address(router) not in subnet:
                yield Flaw(f"GATEWAY {router} is outside the guests' subnet {subnet}", "correct it or NETWORK_MASK")
        for edge in (subnet.network_address, subnet.broadcast_address):
            if int(edge) in span and str(edge) not in network.held:
                problem = f"a VM can get {edge}, which is unusable in the subnet {subnet}"
                yield Flaw(problem, f"correct NETWORK_MASK, or {_advise_on_range(network)}")


def _check_guest_settings(settings: Strings) -> Iterator[Flaw]:
    entries = (entry for entry in settings.get("ROUTES", "").split(",") if entry.strip() and ":" not in entry)
    if not all(map(read_routes, entries)):
        yield Flaw("ROUTES has an invalid entry", "write entries like 10.20.0.0/16 via 192.0.2.2, with commas between")
    for key in ("DNS", "SEARCH_DOMAIN"):
        if re.search("[,;]", settings.get(key, "")):
            yield Flaw(f"cloud-init splits {key} only at spaces", "write spaces between its entries")
    if any(IPv4Address(one).is_loopback for one in select_ipv4(settings.get("DNS", ""))):
        yield Flaw("DNS has a loopback address, which is the guest itself", "name a server that guests can reach")


def _check_gateway(network: Network, uplink: Network | None) -> Iterator[Flaw]:
    try:
        for side in filter(None, (network, uplink)):
            check_joinable(side.name, side.attributes)
        address = locate_gateway(network.attributes, network.ranges)
    except InvalidValueError as error:
        yield Flaw(error.problem, error.fix, (error.problem,))
        return
    own = {str(address.ip), network.attributes.get(LAST_GATEWAY)}
    servers = select_ipv4(network.attributes.get("DNS", str(address.ip)))
    for server in (IPv4Address(one) for one in servers if one not in own and network.attributes["VN_MAD"] == "vxlan"):
        if server in address.network and not any(int(server) in read_span(one) for one in network.ranges):
            yield Flaw(f"DNS {server} is neither the gateway nor a VM's address", f"set DNS to {address.ip}")
    if uplink:
        yield from _check_uplink(uplink, resolves=not own.isdisjoint(servers))


def _check_uplink(uplink: Network, resolves: bool) -> Iterator[Flaw]:
    if not name_port(uplink.attributes) and uplink.attributes.get("BRIDGE", "") in ("", f"onebr{uplink.id}"):
        problem = f"the bridge of its uplink {uplink.name} exists only where a VM uses it"
        yield Flaw(problem, f"give {uplink.name} a BRIDGE that every front-end has (see one_interfaces)", ("uplink",))
    for one in filter(read_span, uplink.settings):
        for key, effect in (("GATEWAY", "VMs reach only its subnet"), ("DNS", "no outside name resolves")):
            if not select_ipv4(one.get(key, "")) and (resolves or key != "DNS"):
                problem = f"its uplink {uplink.name} has no {key}, so {effect}"
                yield Flaw(problem, f"set {key} of {uplink.name} to an IPv4 address")


@dataclass(frozen=True)
class _Member:
    """An address range on a bridge or VLAN."""

    network: int
    name: str
    clusters: Collection[str]
    settings: Strings
    port: str
    span: range


def _list_members(networks: Collection[Network], joined: Collection[int], for_tenants: bool) -> list[_Member]:
    """Sort the ranges by address. Gateways build the `joined` networks on front-ends, which may be in any cluster."""
    everywhere = sorted({cluster for one in networks for cluster in one.clusters})
    members = []
    for network in networks:
        name = "another network" if for_tenants else network.name
        clusters = everywhere if network.id in joined else network.clusters
        members += [
            _Member(network.id, name, clusters, one, name_port(one), read_span(one)) for one in network.settings
        ]
    return sorted(members, key=lambda one: (one.span.start, one.network))


def _check_segments(members: Collection[_Member]) -> Iterator[tuple[int, Flaw]]:
    """Yield one flaw, with all causes, for each network that conflicts with others on a bridge or VLAN."""
    segments: dict[tuple[str, str], list[_Member]] = defaultdict(list)
    wires: dict[tuple[str, str], list[_Member]] = defaultdict(list)
    for one in members:
        driver, vlan, bridge = (one.settings.get(key, "") for key in ("VN_MAD", "VLAN_ID", "BRIDGE"))
        if one.port and vlan:
            # Equal interfaces may connect clusters. Within a cluster, a VXLAN's ID counts on all interfaces.
            for scope in (one.port, *(one.clusters if driver == "vxlan" else ())):
                segments[f"VLAN_ID {vlan}", scope].append(one)
        if driver in UPLINK_DRIVERS and bridge and (one.port or one.span):
            wires[f"BRIDGE {bridge}", vlan].append(one)
            for scope in one.clusters:
                segments[f"BRIDGE {bridge}", scope].append(one)
    found: dict[int, list[Flaw]] = defaultdict(list)
    for groups, check in ((segments, _check_privacy), (wires, _check_overlaps)):
        for (common, _scope), group in groups.items():
            for number, flaw in check(group, common):
                found[number].append(flaw)
    for number, flaws in found.items():
        causes = tuple(cause for flaw in flaws for cause in flaw.causes)
        yield number, replace(max(flaws, key=lambda flaw: bool(flaw.causes)), causes=causes)


def _pair_overlaps(group: Collection[_Member]) -> Iterator[tuple[_Member, _Member]]:
    """Pair each of the sorted ranges, in both orders, with the earlier one that reaches furthest into it."""
    furthest: _Member | None = None
    for one in (one for one in group if one.span):
        if furthest and one.span.start < furthest.span.stop and one.network != furthest.network:
            yield from ((one, furthest), (furthest, one))
        if not furthest or one.span.stop > furthest.span.stop:
            furthest = one


def _check_privacy(group: Collection[_Member], common: str) -> Iterator[tuple[int, Flaw]]:
    overlapping = {own.network: other for own, other in _pair_overlaps(group)}
    # Sites divide the addresses of one VLAN among several networks, which then have the same key.
    keys = [
        (one.port, one.settings.get("BRIDGE"))
        if one.settings["VN_MAD"] == "802.1Q" and UPLINK not in one.settings
        else one.network
        for one in group
    ]
    kinds, networks = dict(zip(keys, group, strict=False)), {one.network: one for one in group}
    for key, own in zip(keys, group, strict=False):
        strangers = (one for kind, one in kinds.items() if kind != key and one.network != own.network)
        conflict = overlapping.get(own.network) or next(strangers, None)
        other = conflict or next((one for one in networks.values() if one.network != own.network), None)
        if own.port and other:
            fix, vlan = OWN_BRIDGE, own.settings.get("VLAN_ID")
            if vlan is not None and vlan == other.settings.get("VLAN_ID"):
                fix = "give it another VLAN_ID and, if the network exists, an unused name as BRIDGE"
                if own.port != other.port and own.settings["VN_MAD"] == "802.1Q":
                    fix = "set BRIDGE to an unused name and, if both PHYDEVs reach the same VLAN, change VLAN_ID"
            problem = f"it shares one segment with {other.name} ({common}), so it is not private"
            yield own.network, Flaw(problem, fix, (common,) if conflict else ())


def _check_overlaps(group: Collection[_Member], common: str) -> Iterator[tuple[int, Flaw]]:
    for own, other in _pair_overlaps(group):
        if not own.port and own.settings.get("SHARED", "").upper() != "YES":
            problem = f"the range that starts at {own.settings['IP']} overlaps one of {other.name} on {common}"
            cause = f"{common} {max(own.span.start, other.span.start)}-{min(own.span.stop, other.span.stop)}"
            fix = "give each network its own addresses"
            yield own.network, Flaw(f"{problem}, so VMs get equal addresses", fix, (cause,))
