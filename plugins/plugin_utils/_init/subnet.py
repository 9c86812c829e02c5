# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the subnet that the hosts share, each host's address in it, and a name for the VMs' bridge."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from contextlib import suppress
from ipaddress import IPv4Address, IPv4Interface, IPv4Network
from itertools import combinations, count
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._host_network.declaration import MANAGEMENT, parse
from ansible_collections.nebula.ha.plugins.module_utils._host_network.links import BRIDGE

from .model import Host, ProposalError

# Longer prefixes are those of virtual IPs and point-to-point links.
MAX_PREFIX = 30
_VPN_KINDS = ("tun", "wireguard")
_TAILSCALE_RESOLVER = IPv4Address("100.100.100.100")


def list_addresses(hardware: Mapping[str, Any]) -> dict[IPv4Interface, str]:
    """Return a host's IPv4 addresses in the kernel's order, each with its interface."""
    return {
        IPv4Interface(address): name
        for name, link in hardware["links"].items()
        for address in (*link["addresses"], *link["leased"])
        if ":" not in address
    }


def is_on_vpn(address: IPv4Address, hardware: Mapping[str, Any]) -> bool:
    """Return whether the narrowest of a host's subnets that contains an address is that of a VPN."""
    links = {own.network.prefixlen: name for own, name in list_addresses(hardware).items() if address in own.network}
    return bool(links) and hardware["links"][links[max(links)]]["kind"] in _VPN_KINDS


def list_guest_resolvers(host: Host) -> list[str]:
    """Return a host's DNS servers, without those that only the host itself reaches."""
    own = {address.ip for address in list_addresses(host.hardware) if address.ip not in host.address.network}
    servers = []
    for text in host.hardware["dns"]:
        with suppress(ValueError):
            server = IPv4Address(text)
            local = server in (_TAILSCALE_RESOLVER, *own) or server.is_link_local or server.is_unspecified
            if not local and not is_on_vpn(server, host.hardware):
                servers.append(text)
    return servers


def list_shared(hardware: Sequence[Mapping[str, Any]]) -> list[IPv4Network]:
    """Return the subnets in which each host has an address of its own, unlike those of Docker or libvirt."""
    own = [list(list_addresses(one)) for one in hardware]
    shared = []
    for network in dict.fromkeys(address.network for address in own[0]):
        first = {next((address for address in addresses if address.network == network), None) for addresses in own}
        if network.prefixlen <= MAX_PREFIX and None not in first and len(first) == len(own):
            shared.append(network)
    return shared


def locate(found: Mapping[str, Mapping[str, Any]], given: Mapping[str, Any]) -> list[Host]:
    """Build the hosts from their other fields. Raise ProposalError if they share no subnet."""
    for (name, one), (other_name, other) in combinations(found.items(), 2):
        if list_addresses(one["hardware"]) == list_addresses(other["hardware"]) != {}:
            raise ProposalError(f"{name} and {other_name} are the same host: list each host once.")
    network = _parse_subnet(given["one_subnet"]) if given.get("one_subnet") else _choose_subnet(found)
    hosts = []
    for name, fields in found.items():
        own = list_addresses(fields["hardware"])
        inside = [address for address in own if address.ip in network and address.network.prefixlen <= MAX_PREFIX]
        if not inside:
            _refuse_routed({name: [address for address in own if address.ip in network]})
            listed = ", ".join(map(str, own)) or "none"
            raise ProposalError(f"{name} has no address in one_subnet ({network}). Its addresses are: {listed}.")
        address = next((address for address in inside if str(address.ip) == fields["target"]), inside[0])
        gateway = next((one for one in fields["hardware"]["gateways"] if IPv4Address(one) in address.network), "")
        hosts.append(Host(**fields, address=address, interface=own[address], gateway=gateway))
    return hosts


def _refuse_routed(addresses: Mapping[str, Sequence[IPv4Interface]]) -> None:
    """Raise ProposalError if a host's addresses all lack a subnet, as those of rented servers do."""
    routed = [
        f"{name} has {', '.join(map(str, own))}"
        for name, own in addresses.items()
        if own and all(address.network.prefixlen > MAX_PREFIX for address in own)
    ]
    if routed:
        raise ProposalError(
            f"A /31 or /32 address cannot carry a virtual IP or VMs ({'; '.join(routed)}). Connect the hosts to a "
            "private VLAN, give each an address in one subnet there, such as a /24, and retry without one_subnet."
        )


def _parse_subnet(value: str) -> IPv4Network:
    try:
        return IPv4Network(value)
    except ValueError as error:
        raise ProposalError(f"one_subnet is '{value}': write an IPv4 network, such as 192.0.2.0/24") from error


def _choose_subnet(found: Mapping[str, Mapping[str, Any]]) -> IPv4Network:
    """Prefer a LAN to a VPN, then the subnet of the addresses on the command line, then the default gateway's."""
    shared = list_shared([fields["hardware"] for fields in found.values()])
    if not shared:
        own = {name: list_addresses(fields["hardware"]) for name, fields in found.items()}
        # Docker and libvirt give every host the same address.
        counts = Counter(address for addresses in own.values() for address in addresses)
        _refuse_routed({name: [one for one in own[name] if counts[one] == 1] for name in own})
        listed = "; ".join(
            f"{name} has {', '.join(map(str, list_addresses(fields['hardware']))) or 'none'}"
            for name, fields in found.items()
        )
        raise ProposalError(
            f"The hosts share no IPv4 subnet ({listed}). Give each an address in one subnet. If only the first three "
            "share one, pass a network that contains all hosts: -e one_subnet=CIDR"
        )

    def rank(network: IPv4Network) -> tuple[bool, int, int]:
        targets = sum(
            address.network == network and str(address.ip) == fields["target"]
            for fields in found.values()
            for address in list_addresses(fields["hardware"])
        )
        gateways = (gateway for fields in found.values() for gateway in fields["hardware"]["gateways"])
        vpn = any(is_on_vpn(network[-1], fields["hardware"]) for fields in found.values())
        return (
            not vpn and not network.is_link_local,
            targets,
            sum(IPv4Address(gateway) in network for gateway in gateways),
        )

    return max(shared, key=rank)


def find_bridge(host: Host) -> str:
    """Return the bridge that has a host's address, or an empty string."""
    return host.interface if host.hardware["links"][host.interface]["kind"] == BRIDGE else ""


def name_bridge(hosts: Sequence[Host], given: Mapping[str, Any]) -> str:
    """Return the bridge that the user has named, else the one that has a host's address, else an unused name."""
    declared = parse(given.get("one_interfaces"))[0].items()
    names = [
        given.get("one_bridge"),
        *(name for name, interface in declared if interface.type == BRIDGE and MANAGEMENT in interface.networks),
        *map(find_bridge, hosts),
    ]
    existing = {name for host in hosts for name in host.hardware["links"]}
    return next(filter(None, names), "") or next(name for number in count() if (name := f"br{number}") not in existing)
