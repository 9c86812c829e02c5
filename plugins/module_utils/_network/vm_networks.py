# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The model of VM networks and of the hosts below them, for preflight, the gateways, DHCP and health. No I/O.

Tenants edit their networks and NICs, so any attribute may be malformed.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Mapping
from contextlib import suppress
from dataclasses import asdict, dataclass, field, replace
from functools import cached_property
from ipaddress import IPv4Address, IPv4Network
from typing import Any
from xml.etree.ElementTree import Element, fromstring

from .gateway import LAST_GATEWAY, PRIVATE_DRIVERS, UPLINK, Strings

ETHERNET_MTU, VXLAN_OVERHEAD = 1500, 50
# Linux's default, which OpenNebula's driver keeps.
VXLAN_PORT = 8472
DEFAULT_CLUSTER, NO_CLUSTER = "0", "-1"
WIRING = ("VN_MAD", "BRIDGE", "PHYDEV", "VLAN_ID")
GUEST_SETTINGS = ("NETWORK_MASK", "GATEWAY", "DNS", "SEARCH_DOMAIN", "GUEST_MTU", "MTU", "METRIC", "METHOD", "ROUTES")
IP6_PREFIXES = ("GLOBAL_PREFIX", "ULA_PREFIX")
_CHECKED = (
    *(*WIRING, *GUEST_SETTINGS, UPLINK, LAST_GATEWAY),
    *("IP", "SIZE", "SHARED", "NETWORK_ADDRESS", "IP_LINK_CONF", "VXLAN_MODE", "CVLANS", "NEBULA_HA_OWNER"),
    *("IP6", *IP6_PREFIXES),
)
# PoolObjectSQL::VM, which a lease's owner has above the 32 bits of its ID.
_VM, _ID_MASK = 1 << 36, (1 << 32) - 1
_VIRTUAL_ROUTER = 1 << 50
_DOMAIN = re.compile(r"([a-z0-9][a-z0-9-]{0,62}\.)*[a-z][a-z0-9-]{0,62}")
# A DHCP option and a DNS name have at most 255 bytes.
_MAX_SEARCH = 200

# A host's interfaces by name, each with its `addresses`, `master`, `parent` and `mtu`.
Interfaces = Mapping[str, Mapping[str, Any]]


@dataclass(frozen=True)
class Network:
    """A virtual network or, if `root` is another ID, a reservation from that one. A new one has a negative ID."""

    id: int
    root: int
    name: str
    owner: int
    attributes: dict[str, str]
    all_ranges: list[dict[str, str]]
    # The VM that leases each address on the network's own segment; the addresses on hold, reserved or of a router.
    leases: dict[str, int] = field(default_factory=dict)
    held: list[str] = field(default_factory=list)
    owner_name: str = ""
    # oned creates a network in the default cluster.
    clusters: list[str] = field(default_factory=lambda: [DEFAULT_CLUSTER])
    # The VMs whose NIC has another GATEWAY or DNS than its range. See note_deviations.
    deviating: list[int] = field(default_factory=list)
    # Those of `held` that a virtual router's VMs share.
    floating: list[str] = field(default_factory=list)

    @property
    def ranges(self) -> list[dict[str, str]]:
        """The IPv4 ranges on the network's own segment."""
        return [
            one
            for one in self.all_ranges
            if read_span(one) and all(one[key] == self.attributes.get(key) for key in WIRING if key in one)
        ]

    @cached_property
    def settings(self) -> list[dict[str, str]]:
        """The attributes that apply in each range."""
        return [inherit(self.attributes, one) for one in self.all_ranges or [{}]]

    def summarize(self) -> dict[str, Any]:
        """Return the fields as JSON, with only what the checks read."""
        own, *ranges = (
            {key: one[key][:1000] for key in _CHECKED if key in one} for one in (self.attributes, *self.all_ranges)
        )
        routers = {one.get("GATEWAY") for one in self.settings}
        leases = {address: vm for address, vm in self.leases.items() if address in routers}
        summary = asdict(replace(self, attributes=own, all_ranges=ranges, leases=leases))
        # Only preflight needs this, and during an update the health checks of an earlier release read the rest.
        del summary["floating"]
        return summary


@dataclass(frozen=True)
class Hosts:
    """The owner of each of the cloud's addresses, and the interfaces of each host that carries VM networks."""

    addresses: Strings = field(default_factory=dict)
    interfaces: Mapping[str, Interfaces] = field(default_factory=dict)
    # Each host's cluster ID, or NO_CLUSTER if it is no node. A host that is not listed may carry any network.
    clusters: Strings = field(default_factory=dict)
    frontends: Collection[str] = ()

    def carries(self, host: str, network: Network) -> bool:
        """Return whether a network's VMs or its gateway can run on a host."""
        gateway = UPLINK in network.attributes and host in self.frontends
        return gateway or host not in self.clusters or self.clusters[host] in network.clusters

    @cached_property
    def owners(self) -> dict[str, str]:
        """The owners of all IPv4 addresses, including those that only an interface shows."""
        found = {
            one: host for host, own in self.interfaces.items() for link in own.values() for one in link["addresses"]
        }
        return {address: owner for address, owner in {**found, **self.addresses}.items() if is_ipv4(address)}

    @cached_property
    def _carriers(self) -> dict[str, set[str]]:
        return {host: find_carriers(self.addresses, own) for host, own in self.interfaces.items()}

    def list_bridge_users(self, driver: str, bridge: str, port: str) -> list[str]:
        """Return the hosts whose own traffic uses a bridge, except where the VLAN `port` is what connects it."""
        return [
            host
            for host, own in self.interfaces.items()
            if bridge in self._carriers[host] and not (driver == "802.1Q" and own.get(port, {}).get("master") == bridge)
        ]

    def list_capacities(self, settings: Strings) -> dict[str, int]:
        """Return the largest MTU that the interface below a network carries, for each host that has it."""
        device = settings.get("PHYDEV") or settings.get("BRIDGE", "")
        overhead = VXLAN_OVERHEAD if settings.get("VN_MAD") == "vxlan" else 0
        return {
            host: mtu - overhead for host, own in self.interfaces.items() if (mtu := own.get(device, {}).get("mtu"))
        }


def inherit(*layers: Strings) -> dict[str, str]:
    """Combine the attributes of a network, a range and a NIC as the context does: the last value that is set counts."""
    return {key: value for layer in layers for key, value in layer.items() if value}


def name_port(settings: Strings) -> str:
    """Return the driver's name for a VLAN or VXLAN interface. An ID that oned has yet to assign is shown as N."""
    tagged = settings.get("VN_MAD") in PRIVATE_DRIVERS
    return f"{settings.get('PHYDEV')}.{settings.get('VLAN_ID') or 'N'}" if tagged else ""


def propose_mtu(settings: Strings) -> int:
    """Return the GUEST_MTU that a network gets from its gateway, if the hosts carry it."""
    return read_number(settings, "MTU") or ETHERNET_MTU - (VXLAN_OVERHEAD if settings.get("VN_MAD") == "vxlan" else 0)


def describe_interfaces(links: Iterable[Mapping[str, Any]]) -> Interfaces:
    """Read the output of `ip -json address`, without the ports of VMs and gateways."""
    return {
        link["ifname"]: {
            "addresses": [one["local"] for one in link.get("addr_info", ()) if "local" in one],
            "master": link.get("master"),
            "parent": link.get("link"),
            "mtu": link.get("mtu"),
        }
        for link in links
        if not re.fullmatch(r"|one-\d+-\d+|ngw\d+[io]", link.get("ifname", ""))
    }


def find_carriers(addresses: Iterable[str], interfaces: Interfaces) -> set[str]:
    """Return the interfaces that have the addresses and all below them: bridge ports, bond members and VLAN parents."""
    carriers: set[str] = set()
    wanted = set(addresses)
    layer = {name for name, interface in interfaces.items() if wanted.intersection(interface["addresses"])}
    while layer:
        carriers |= layer
        parents = {interfaces[name].get("parent") for name in layer}
        layer = {name for name, item in interfaces.items() if name in parents or item.get("master") in layer} - carriers
    return carriers


def parse_networks(pool: str) -> dict[int, Network]:
    """Parse one.vnpool.info."""
    networks = map(_parse_network, fromstring(pool).findall("VNET"))
    return {network.id: network for network in networks}


def _parse_network(item: Element) -> Network:
    own = read_strings(item)
    attributes = {**read_strings(item, "TEMPLATE/*"), **{key: own.get(key, "") for key in WIRING}}
    root, ranges = int(own.get("PARENT_NETWORK_ID", own["ID"])), list(map(read_strings, item.findall("AR_POOL/AR")))
    network = Network(int(own["ID"]), root, own.get("NAME", ""), int(own.get("UID", 0)), attributes, ranges)
    local = network.ranges
    for one in filter(read_span, ranges):
        # Pairs of an index in the range and its owner (AddressRange::allocated_to_attr).
        numbers = [int(word) for word in one.get("ALLOCATED", "").split() if word.isdecimal()]
        first = read_span(one).start
        for index, owner in zip(numbers[::2], numbers[1::2], strict=False):
            address = str(IPv4Address((first + index) % 2**32))
            # An address on hold belongs to the VM -1.
            if not owner & _VM or owner & _ID_MASK == _ID_MASK:
                network.held.append(address)
                network.floating.extend([address] if owner & _VIRTUAL_ROUTER else [])
            elif one in local:
                network.leases[address] = owner & _ID_MASK
    clusters = [one.text or "" for one in item.findall("CLUSTERS/ID")]
    return replace(network, owner_name=own.get("UNAME", ""), clusters=clusters or network.clusters)


def note_deviations(networks: Mapping[int, Network], vm_pool: str) -> None:
    """Fill `deviating` from an extended VM pool.

    oned 7.4.0 copies GATEWAY and DNS into a new NIC and never updates them. Nothing tells a copy from a user's choice.
    """
    ranges = {number: [(read_span(one), one) for one in network.settings] for number, network in networks.items()}
    for vm in fromstring(vm_pool).findall("VM"):
        number = int(vm.findtext("ID", ""))
        for nic in map(read_strings, (*vm.findall("TEMPLATE/NIC"), *vm.findall("TEMPLATE/NIC_ALIAS"))):
            network = networks.get(read_number(nic, "NETWORK_ID"))
            if network and network.leases.get(nic.get("IP", "")) == number and nic.get("EXTERNAL") != "YES":
                address = int(IPv4Address(nic["IP"]))
                own = next((one for span, one in ranges[network.id] if address in span), {})
                keys = {"GATEWAY", "DNS"} & own.keys() & nic.keys()
                if any(select_ipv4(nic[key]) != select_ipv4(own[key]) for key in keys):
                    network.deviating.append(number)


def read_strings(item: Element, path: str = "*") -> dict[str, str]:
    """Return the attributes that have a value. Of a repeated one, oned reads the first."""
    return {one.tag: text for one in reversed(item.findall(path)) if (text := (one.text or "").strip())}


def read_number(settings: Strings, key: str) -> int:
    """Return a whole number, or 0."""
    return int(settings[key]) if re.fullmatch("[0-9]{1,20}", settings.get(key, "")) else 0


def read_span(settings: Strings) -> range:
    """Return a range's IPv4 addresses as numbers."""
    if not is_ipv4(settings.get("IP", "")):
        return range(0)
    first = int(IPv4Address(settings["IP"]))
    return range(first, min(first + read_number(settings, "SIZE"), 2**32))


def read_domains(settings: Strings) -> list[str]:
    """Return the valid names of SEARCH_DOMAIN."""
    words = (word.rstrip(".") for word in settings.get("SEARCH_DOMAIN", "").lower().replace(",", " ").split())
    domains = list(filter(_DOMAIN.fullmatch, words))
    return domains if sum(len(domain) + 2 for domain in domains) <= _MAX_SEARCH else []


def read_routes(text: str) -> dict[str, str]:
    """Return the router of each destination in ROUTES, without the entries that are not "NETWORK via ADDRESS"."""
    routes = {}
    for entry in text.split(","):
        with suppress(ValueError):
            destination, via, router = entry.split()
            if via == "via":
                routes[str(IPv4Network(destination))] = str(IPv4Address(router))
    return routes


def is_ipv4(text: str) -> bool:
    """Return whether a text is one IPv4 address."""
    try:
        IPv4Address(text)
    except ValueError:
        return False
    return True


def select_ipv4(text: str) -> list[str]:
    """Return the IPv4 addresses in an attribute."""
    return list(filter(is_ipv4, text.replace(",", " ").split()))
