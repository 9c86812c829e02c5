# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide which destinations a tenant's download may reach. No I/O."""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import dataclass
from ipaddress import IPv4Address, IPv6Address, ip_address, ip_network
from urllib.parse import urlsplit

from .proxy import parse_network

PORTS = {"http": 80, "https": 443}
# The mirror of an administrator's download. parse_mirror refuses it.
ANY_HOST = "*"
NAT64 = ip_network("64:ff9b::/96")
GLOBAL_UNICAST = ip_network("2000::/3")
# Python calls most of this network global before 3.11.10.
PROTOCOL_ASSIGNMENTS = ip_network("192.0.0.0/24")


def is_address(text: str) -> bool:
    """Return whether a text is an IPv4 or IPv6 address."""
    try:
        ip_address(text)
    except ValueError:
        return False
    return True


def format_endpoint(host: str, port: int) -> str:
    """Return a host and a port as in a URL."""
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"


def normalize_host(host: str) -> str:
    """Return the one spelling of a name or an address. Raise ValueError if it is neither."""
    if network := parse_network(host):
        return str(network.network_address)
    name = host.rstrip(".").encode("idna").decode().lower()
    if not re.fullmatch(r"[\w-]+(\.[\w-]+)*", name):
        raise ValueError(host)
    return name


def parse_mirror(entry: str) -> str:
    """Return a network, a host, or a host with a port, which a URL implies. Raise ValueError for anything else."""
    if network := parse_network(entry):
        return str(network if network.num_addresses > 1 else network.network_address)
    parts = urlsplit(entry if "://" in entry else f"//{entry}")
    if (parts.scheme and parts.scheme not in PORTS) or re.fullmatch(r"[\d.]+/\d+", entry):
        raise ValueError(entry)
    host, port = normalize_host(parts.hostname or ""), parts.port or PORTS.get(parts.scheme)
    return format_endpoint(host, port) if port else host


def _unwrap(address: IPv4Address | IPv6Address) -> IPv4Address | IPv6Address:
    """Return the IPv4 address to which an IPv6 address leads, if there is one."""
    if isinstance(address, IPv4Address):
        return address
    translated = IPv4Address(address.packed[-4:]) if address in NAT64 else None
    return address.ipv4_mapped or address.sixtofour or translated or address


def _is_public(address: IPv4Address | IPv6Address) -> bool:
    is_unicast = address in GLOBAL_UNICAST if address.version == 6 else not address.is_multicast
    return is_unicast and address.is_global and address not in PROTOCOL_ASSIGNMENTS


def _contains(entries: Iterable[str], address: IPv4Address | IPv6Address) -> bool:
    return any(address in network for network in map(parse_network, entries) if network)


@dataclass(frozen=True)
class Destinations:
    """The addresses of the cloud's hosts, the networks that are internal even if public, and the exceptions."""

    hosts: tuple[str, ...] = ()
    internal: tuple[str, ...] = ()
    mirrors: tuple[str, ...] = ()

    def is_mirror(self, host: str, port: int) -> bool:
        """Return whether the operator has listed this very name or address, or all hosts are open."""
        return any(one in self.mirrors for one in (ANY_HOST, host, format_endpoint(host, port)))

    def admits(self, address: str, port: int, is_local: bool = False) -> bool:
        """Return whether an address may be reached. A listed network never opens the cloud's own hosts."""
        found = _unwrap(ip_address(address))
        if self.is_mirror(str(found), port):
            return True
        if is_local or found.is_loopback or found.is_link_local or found.is_unspecified or _contains(self.hosts, found):
            return False
        return _contains(self.mirrors, found) or (_is_public(found) and not _contains(self.internal, found))
