# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide which requests use the site's HTTP proxy. No I/O."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field
from ipaddress import IPv4Network, IPv6Network, collapse_addresses, ip_network
from urllib.parse import urlsplit

LOOPBACK = ("localhost", "127.0.0.0/8", "::1")
# Runs a command with the proxy. Exists on front-ends and nodes while one_http_proxy is set.
RUNNER = "/usr/local/lib/nebula-ha/with-proxy"


def parse_network(entry: str) -> IPv4Network | IPv6Network | None:
    """Return the network of an address or a CIDR, and None for a name."""
    try:
        return ip_network(entry, strict=False)
    except ValueError:
        return None


def _covers(entry: str, host: str) -> bool:
    network, address = parse_network(entry), parse_network(host)
    if network is None or address is None:
        return network is address and f".{host}".endswith(f".{entry}")
    return address.network_address in network


@dataclass(frozen=True)
class Proxy:
    """A proxy's URL, which may contain a password, and the destinations that bypass it.

    As in no_proxy for curl and Go, a name includes its subdomains, and a network matches only URLs with an address.
    """

    url: str = field(default="", repr=False)
    direct: tuple[str, ...] = LOOPBACK

    @classmethod
    def build(cls, url: str, direct: Iterable[str]) -> Proxy:
        """Add loopback, and merge the addresses so that a new host in a listed network changes nothing."""
        parsed = {entry.lower(): parse_network(entry) for entry in (*LOOPBACK, *direct) if entry}
        networks: list[IPv4Network | IPv6Network] = [
            *collapse_addresses(found for found in parsed.values() if isinstance(found, IPv4Network)),
            *collapse_addresses(found for found in parsed.values() if isinstance(found, IPv6Network)),
        ]
        names = sorted(entry for entry, found in parsed.items() if found is None)
        return cls(url, (*names, *(str(one if one.num_addresses > 1 else one.network_address) for one in networks)))

    def for_url(self, url: str) -> str:
        """Return the proxy's URL for a request, or an empty string if the request is direct."""
        try:
            parts = urlsplit(url)
        except ValueError:
            return ""
        host = (parts.hostname or "").rstrip(".")
        if parts.scheme not in ("http", "https") or not host or any(_covers(entry, host) for entry in self.direct):
            return ""
        return self.url
