# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Derive a host's firewall rules from the port table and the inventory's addresses. No I/O.

The first matching rule wins. Public ports come first, because another service may use the same port on a different
address. Single ports come next, and then ranges, which may contain them. Ports without a rule stay open.
"""

from __future__ import annotations

import ipaddress
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import asdict, dataclass
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._network.ports import (
    GROUPS,
    LOOPBACK,
    OWN,
    SCRAPERS,
    SYSTEM,
    USERS,
    VIRTUAL_IP,
    Port,
    listening,
    map_host_groups,
    number_of,
)

Network = ipaddress.IPv4Network | ipaddress.IPv6Network
# These trust whoever connects from one of the cloud's hosts, and so does whatever the loopback proxy leads to.
TRUSTING = ("oned", "API gate", "OneFlow", "memcached")


@dataclass(frozen=True)
class Rule:
    """A firewall rule. An open rule accepts all sources; any other accepts only the listed ones."""

    purpose: str
    protocol: str
    # A port or port range. Empty for a protocol without ports.
    ports: str
    open: bool
    # The destination address of an open rule. Empty means all addresses.
    to: str = ""
    to_family: str = ""
    # The allowed sources of a restricted rule.
    ip: tuple[str, ...] = ()
    ip6: tuple[str, ...] = ()


def networks(sources: Iterable[str]) -> tuple[tuple[str, ...], tuple[str, ...]]:
    """Return sorted IPv4 and IPv6 networks without nested ones, because nftables rejects overlaps in a set."""
    ipv4: set[ipaddress.IPv4Network] = set()
    ipv6: set[ipaddress.IPv6Network] = set()
    for source in sources:
        network = ipaddress.ip_network(str(source).strip(), strict=False)
        if isinstance(network, ipaddress.IPv4Network):
            ipv4.add(network)
        else:
            ipv6.add(network)
    return (
        tuple(
            _format_network(net)
            for net in sorted(ipv4)
            if not any(net != other and net.subnet_of(other) for other in ipv4)
        ),
        tuple(
            _format_network(net)
            for net in sorted(ipv6)
            if not any(net != other and net.subnet_of(other) for other in ipv6)
        ),
    )


def _format_network(network: Network) -> str:
    return str(network.network_address if network.prefixlen == network.max_prefixlen else network)


def rules(
    table: Sequence[Port],
    name: str,
    groups: Mapping[str, Sequence[str]],
    addresses: Mapping[str, str],
    values: Mapping[str, Any],
    floating: str = "",
    leaving: Sequence[str] = (),
    dedicated: Mapping[str, Mapping[str, str]] | None = None,
) -> list[dict[str, Any]]:
    """Return a host's rules as dicts, in evaluation order.

    `addresses` maps every host to its address, and `dedicated` does so for each dedicated network. Hosts in `leaving`
    get no access.
    """
    staying = {group: [host for host in groups.get(group, ()) if host not in leaving] for group in GROUPS}
    parts = set(map_host_groups(groups).get(name, ()))
    opened: list[Rule] = []
    closed: dict[tuple[str, str], tuple[Port, list[str], list[str]]] = {}
    for port in table:
        if not listening(port, parts) or port.service in SYSTEM or not port.is_enabled(values):
            continue
        numbers = _format_ports(port, values)
        if USERS in port.sources:
            destination = (floating or addresses[name]) if port.listens == VIRTUAL_IP else ""
            opened += [_build_open_rule(port, protocol, numbers, destination) for protocol in port.protocols]
        elif set(port.sources) & set(GROUPS):
            for protocol in port.protocols:
                _port, purposes, sources = closed.setdefault((protocol, numbers), (port, [], []))
                purposes.append(f"{port.service}: {port.purpose}")
                hosts = [host for group in port.sources for host in staying.get(group, ()) if host != name]
                # A host without a route on the dedicated network connects from its main address.
                for book in (addresses, (dedicated or {}).get(port.network, addresses)):
                    sources += [book[host] for host in hosts]
                sources += values.get(SCRAPERS, ()) if SCRAPERS in port.sources else ()
    # Ranges come last, because they may contain single ports.
    ordered = sorted(closed.items(), key=lambda item: item[1][0].last is not None)
    restricted = [
        _build_restricted_rule(protocol, numbers, "; ".join(dict.fromkeys(purposes)), sources)
        for (protocol, numbers), (_port, purposes, sources) in ordered
    ]
    return [asdict(rule) for rule in [*opened, *restricted]]


def local_rules(
    table: Sequence[Port],
    name: str,
    groups: Mapping[str, Sequence[str]],
    addresses: Mapping[str, str],
    values: Mapping[str, Any],
    floating: str = "",
) -> list[dict[str, Any]]:
    """Return the rules for the connections of a host's ordinary accounts, in evaluation order.

    A rule without addresses applies to all, because oned listens on every address of a front-end.
    """
    parts, opened, closed = set(map_host_groups(groups).get(name, ())), [], []
    for port in table:
        listeners = sorted({addresses[host] for group in port.groups for host in groups.get(group, ())})
        if port.listens == VIRTUAL_IP and listeners:
            opened.append({"open": True, "port": number_of(port, values), "to": [floating] if floating else listeners})
        elif port.service in TRUSTING or port.role == "loopback_proxy":
            is_reachable = listening(port, parts) or (port.listens != LOOPBACK and parts & set(port.sources))
            if listeners and is_reachable:
                to = {LOOPBACK: ["127.0.0.1"], OWN: listeners}.get(port.listens, [])
                closed.append({"open": False, "port": number_of(port, values), "to": to})
    return [*(rule for rule in opened if any(one["port"] == rule["port"] and not one["to"] for one in closed)), *closed]


def _format_ports(port: Port, values: Mapping[str, Any]) -> str:
    number: int | None = number_of(port, values)
    if number is None:
        if port.number is None:
            return ""
        raise ValueError(f"{port.variable} is '{values.get(port.variable)}', which is not a valid port")
    return f"{number}-{port.last}" if port.last is not None else str(number)


def _build_open_rule(port: Port, protocol: str, numbers: str, destination: str) -> Rule:
    family = "ip6" if destination and ipaddress.ip_address(destination).version == 6 else "ip"
    return Rule(
        f"{port.service}, for users: {port.purpose}",
        protocol,
        numbers,
        True,
        destination,
        family if destination else "",
    )


def _build_restricted_rule(protocol: str, numbers: str, purpose: str, sources: Sequence[str]) -> Rule:
    ipv4, ipv6 = networks(sources)
    return Rule(purpose, protocol, numbers, False, ip=ipv4, ip6=ipv6)
