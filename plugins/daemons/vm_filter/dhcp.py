# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the DHCP service of a node's VMs. No I/O.

nftables takes a request from the tap device before the bridge sees it, hands it to dnsmasq in a namespace of its own,
and puts the reply back. So no other server hears a VM, no other computer is heard, and no security group interferes.
One dnsmasq serves all networks. Further ones start only for NICs that share an address, as in two equal subnets.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from ipaddress import IPv4Address, IPv4Network

from ...module_utils._network.gateway import find_subnet
from ...module_utils._network.vm_filter import TABLE, to_host_name
from ...module_utils._network.vm_networks import (
    ETHERNET_MTU,
    Hosts,
    inherit,
    read_domains,
    read_number,
    read_routes,
    read_span,
    select_ipv4,
)
from .nics import Nic, find_vm
from .zone import Zone

SERVER, SERVER_MAC, SERVER_LINK = "169.254.67.67", "fe:00:a9:fe:43:43", "dhcp"
REQUEST = "udp sport 68 udp dport 67"
# The fields giaddr and chaddr of RFC 2131, counted in bits from the UDP header.
_RELAY, _CLIENT = "@th,256,32", "@th,288,48"
_MTUS = range(68, 2**16)
_ON_LINK = str(IPv4Address(0))
# An option has at most 255 bytes, and dnsmasq does not start with a longer one.
_MAX_ADDRESSES, _MAX_ROUTES = 8, 20
_PREAMBLE = (
    *("port=0", f"interface={SERVER_LINK}", "no-hosts", "no-resolv", "no-ping", "leasefile-ro", "dhcp-authoritative"),
    *("dhcp-ignore=tag:!known", "dhcp-ignore-clid", "dhcp-ignore-names", "dhcp-lease-max=65536"),
    # Two halves cover all addresses, because dnsmasq takes a mask of 0 as none. Each NIC gets its mask as an option.
    *(f"dhcp-range={half},static,128.0.0.0" for half in ("1.0.0.0", "128.0.0.1")),
    f"shared-network={SERVER},1.0.0.0",
)


@dataclass(frozen=True)
class Lease:
    """The answer for one NIC."""

    tap: str
    mac: str
    address: str
    host_name: str
    settings: Mapping[str, str]


def list_leases(zone: Zone, nics: Mapping[str, Nic]) -> Iterator[Lease]:
    """Yield each NIC's first address in its network. For a range of the type ETHER, that is an alias's."""
    for tap, nic in sorted(nics.items()):
        ranges = zone.ranges.get(nic.network[0], ())
        matches = [
            (address, one) for address in nic.ipv4 for one in ranges if int(IPv4Address(address)) in read_span(one)
        ]
        for address, inherited in matches[:1]:
            settings = inherit(inherited, nic.settings.get(address, {}))
            yield Lease(tap, nic.mac, address, to_host_name(zone.host_names.get(find_vm(tap), "")), settings)


def adapt(leases: Sequence[Lease], node: Hosts) -> Iterator[Lease]:
    """Limit each MTU to what the node carries. DHCP has no metric, so only a VM's preferred NICs get a router."""
    metrics: dict[str, list[int]] = {}
    for lease in leases:
        if select_ipv4(lease.settings.get("GATEWAY", "")) and lease.settings.get("METHOD") != "skip":
            metrics.setdefault(find_vm(lease.tap), []).append(read_number(lease.settings, "METRIC"))
    for lease in leases:
        settings = dict(lease.settings)
        if any(other < read_number(settings, "METRIC") for other in metrics.get(find_vm(lease.tap), ())):
            settings.pop("GATEWAY", None)
        for limit in node.list_capacities(settings).values():
            if limit < (_read_mtu(settings) or ETHERNET_MTU):
                settings["GUEST_MTU"] = str(limit)
        yield replace(lease, settings=settings)


def distribute(leases: Iterable[Lease]) -> list[list[Lease]]:
    """Return the leases of each dnsmasq, which can have an IP or MAC address only once."""
    servers: list[list[Lease]] = []
    for lease in leases:
        for server in servers:
            if all(lease.mac != other.mac and lease.address != other.address for other in server):
                server.append(lease)
                break
        else:
            servers.append([lease])
    return servers


def render_config(leases: Iterable[Lease]) -> str:
    """Return the configuration of one dnsmasq."""
    lines = list(_PREAMBLE)
    for lease in leases:
        options = _read_options(lease)
        # A guest without a default route could not reach the server's address to renew its lease.
        duration = "24h" if options["option:router"] else "infinite"
        lines.append(f"dhcp-host={lease.mac},set:{lease.tap},{lease.address},{duration}")
        lines += [",".join([f"dhcp-option=tag:{lease.tap}", name, *values]) for name, values in options.items()]
    return "\n".join([*lines, ""])


def _read_options(lease: Lease) -> dict[str, list[str]]:
    """Leave out malformed values, because tenants edit their networks. An empty option suppresses dnsmasq's default."""
    settings = lease.settings
    subnet = find_subnet({"IP": lease.address})
    with suppress(ValueError):
        subnet = find_subnet({**settings, "IP": lease.address})
    options = {
        "option:netmask": [str(subnet.netmask)],
        # dnsmasq has no public names for the broadcast address and the host name.
        "28": [str(subnet.broadcast_address)],
        "option:router": select_ipv4(settings.get("GATEWAY", ""))[:_MAX_ADDRESSES],
        "option:dns-server": select_ipv4(settings.get("DNS", ""))[:_MAX_ADDRESSES],
    }
    if lease.host_name:
        options["12"] = [f'"{lease.host_name}"']
    if domains := read_domains(settings):
        options.update({"option:domain-name": domains[:1], "option:domain-search": domains})
    if (mtu := _read_mtu(settings)) in _MTUS:
        options["option:mtu"] = [str(mtu)]
    if routes := _list_routes(settings, subnet, options["option:router"][:1]):
        options["option:classless-static-route"] = routes
    return options


def _read_mtu(settings: Mapping[str, str]) -> int:
    """MTU is the bridge's. Its jumbo frames are not passed on, because the gateway may not take them."""
    return read_number(settings, "GUEST_MTU") or min(read_number(settings, "MTU"), ETHERNET_MTU)


def _list_routes(settings: Mapping[str, str], subnet: IPv4Network, routers: Sequence[str]) -> list[str]:
    """A client that gets routes ignores the option router (RFC 3442), so they include the default route."""
    routes = {f"{one}/32": _ON_LINK for one in routers if IPv4Address(one) not in subnet}
    routes.update(list(read_routes(settings.get("ROUTES", "")).items())[:_MAX_ROUTES])
    if routes and routers:
        routes.setdefault("0.0.0.0/0", routers[0])
    return [word for route in routes.items() for word in route]


def name_link(server: int) -> str:
    """Return the node's end of the link to a dnsmasq."""
    return f"ndhcp{server}"


def match_client(mac: str) -> str:
    """Return the nft expression for the DHCP messages of one client."""
    return f"{_CLIENT} 0x{mac.replace(':', '')}"


def render_rules(servers: Sequence[Sequence[Lease]]) -> str:
    """Return a script that connects the tap devices to their servers. All of the devices must exist."""
    chains = []
    for number, leases in enumerate(servers):
        link, replies = name_link(number), []
        for lease in leases:
            client = match_client(lease.mac)
            request = f"ether type ip {REQUEST} {client} {_RELAY} 0 limit rate 2/second burst 20 packets"
            chains.append(
                _define_chain(lease.tap, "accept", [f'{request} ether daddr set {SERVER_MAC} fwd to "{link}"'])
            )
            # The server's link has no ARP, so a unicast reply is addressed to the server itself.
            replies.append(f"udp dport 68 {client} ether daddr {SERVER_MAC} ether daddr set {lease.mac}")
            replies.append(f'udp dport 68 {client} fwd to "{lease.tap}"')
        chains.append(_define_chain(link, "drop", replies))
    table = f"table netdev {TABLE}"
    return f"{table}\ndelete {table}\n" + (f"{table} {{\n{''.join(chains)}}}\n" if chains else "")


def _define_chain(device: str, policy: str, rules: Iterable[str]) -> str:
    hook = f'type filter hook ingress device "{device}" priority 0; policy {policy};'
    return "\n".join([f"chain {device} {{", hook, *rules, "}\n"])
