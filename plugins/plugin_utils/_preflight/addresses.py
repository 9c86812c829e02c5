# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate the inventory's host addresses, subnet, virtual IP and trusted sources."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

try:
    import netaddr  # type: ignore[import-untyped]

    HAS_NETADDR = True
except ImportError:
    HAS_NETADDR = False

from .cloud import Cloud
from .findings import Finding, Unrenderable, format_value

# Minimum prefix length of a trusted network, by IP version.
MIN_TRUSTED_PREFIX = {4: 8, 6: 16}


def check_addresses(cloud: Cloud, names: Sequence[str]) -> list[Finding]:
    """Return all errors in the addresses of the given hosts and in the cloud's network settings."""
    if not HAS_NETADDR:
        fix = "install it in Ansible's Python environment: pip install netaddr"
        return [Finding("netaddr", "", None, "the controller needs this library to validate addresses", fix)]
    findings: list[Finding] = []
    network = None
    subnet = cloud.values.get("one_subnet")
    if not subnet:
        if "one_subnet" not in cloud.unresolved:
            fix = "set it to the network that contains every one_address, such as 192.0.2.0/24"
            findings.append(Finding("one_subnet", "", None, "it is not set", fix))
    else:
        network = _parse_network(subnet)
        if network is None:
            fix = "use CIDR notation, such as 192.0.2.0/24"
            findings.append(Finding("one_subnet", format_value("", subnet), None, "it is not a valid network", fix))
        elif network.version == 6:
            problem, fix = "traffic between the hosts supports only IPv4", "set it to the hosts' IPv4 network"
            findings.append(Finding("one_subnet", format_value("", subnet), None, problem, fix))
        elif network.ip != network.cidr.ip:
            fix = f"write {network.cidr}"
            findings.append(Finding("one_subnet", format_value("", subnet), None, "it has host bits set", fix))
    seen: dict[Any, str] = {}
    for name in names:
        value = cloud.hosts[name].get("one_address")
        if isinstance(value, Unrenderable):
            problem, fix = f"it cannot be rendered ({value.reason})", "fix the expression in the inventory"
            findings.append(Finding("one_address", "", name, problem, fix))
            continue
        address = parse_address(value)
        if address is None:
            fix = "set one_address (or ansible_host) to the IP address at which other hosts reach this host"
            findings.append(Finding("one_address", format_value("", value), name, "it is not an IP address", fix))
            continue
        findings += _check_host_address("one_address", name, address, network)
        if address in seen:
            fix = "give each host a unique address"
            findings.append(
                Finding(
                    "one_address", format_value("", str(address)), name, f"{seen[address]} has the same address", fix
                )
            )
        seen.setdefault(address, name)
    return findings + _check_virtual_ip(cloud, network, seen) + _check_trusted_sources(cloud)


def _check_virtual_ip(cloud: Cloud, network: Any, taken: dict[Any, str]) -> list[Finding]:
    value = cloud.values.get("one_virtual_ip")
    if not value:
        return []
    variable = "one_virtual_ip"
    address = parse_address(value)
    if address is None:
        fix = "use an unused address in one_subnet, without a prefix length"
        return [Finding(variable, format_value("", value), None, "it is not an IP address", fix)]
    if address in taken:
        fix = "choose an unused address in one_subnet"
        return [Finding(variable, format_value("", value), None, f"it is the address of {taken[address]}", fix)]
    return _check_host_address(variable, None, address, network)


def _check_trusted_sources(cloud: Cloud) -> list[Finding]:
    """Check that each trusted source is a valid address or a reasonably small network."""
    variable = "one_trusted_sources"
    findings = []
    for source in cloud.values.get(variable, ()):
        network = _parse_source(source)
        if network is None:
            fix = "use the form 192.0.2.200 or 198.51.100.0/24, because host names are not resolved"
            findings.append(
                Finding(variable, format_value("", source), None, "it is not an IP address or network", fix)
            )
        elif network.prefixlen < MIN_TRUSTED_PREFIX[network.version]:
            problem = "it would open all ports, including oned's, to a very large network"
            shortest = MIN_TRUSTED_PREFIX[network.version]
            fix = f"list single hosts, or trusted networks with a prefix of /{shortest} or longer"
            findings.append(Finding(variable, format_value("", source), None, problem, fix))
        elif network.ip != network.cidr.ip:
            fix = f"write {network.cidr}, or {network.ip} for the single address"
            findings.append(Finding(variable, format_value("", source), None, "it has host bits set", fix))
    return findings


def _parse_source(source: Any) -> Any:
    """Parse a network, or an address as a single-host network. Return None if it is neither."""
    address = parse_address(source)
    return _parse_network(source) if address is None else netaddr.IPNetwork(address)


def _check_host_address(variable: str, name: Any, address: Any, network: Any) -> list[Finding]:
    value = format_value("", str(address))
    if address.is_loopback() or address.is_multicast() or int(address) == 0:
        fix = "use a routable unicast address"
        return [Finding(variable, value, name, "other hosts cannot reach this address", fix)]
    if network is None:
        return []
    if address not in network:
        fix = "choose an address in one_subnet, or widen the subnet"
        return [Finding(variable, value, name, f"it is outside one_subnet ({network.cidr})", fix)]
    if network.version == 4 and network.prefixlen < 31:
        special = {network.network: "network", network.broadcast: "broadcast"}
        if address in special:
            fix = "choose another address in one_subnet"
            return [Finding(variable, value, name, f"it is the {special[address]} address of {network.cidr}", fix)]
    return []


def _parse_network(value: Any) -> Any:
    if not isinstance(value, str) or "/" not in value:
        return None
    try:
        return netaddr.IPNetwork(value)
    except (netaddr.AddrFormatError, ValueError):
        return None


def parse_address(value: Any) -> Any:
    """Parse an IP address. Return None if it is invalid."""
    if not isinstance(value, str) or "/" in value:
        return None
    try:
        # INET_PTON rejects abbreviations such as '10.1', which are almost certainly typos.
        return netaddr.IPAddress(value, flags=netaddr.INET_PTON)
    except (netaddr.AddrFormatError, ValueError):
        return None
