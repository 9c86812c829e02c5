# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse Ceph's blocklist and match addresses against it. Shared by VM failover and the health report."""

from __future__ import annotations

import re
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass
from ipaddress import ip_address, ip_network

# Plain text, because with --format json Ceph 16.2 prints two documents in a row.
LIST_COMMAND = ("osd", "blocklist", "ls")
# ADDRESS:PORT/NONCE. In a range, the prefix length takes the place of the nonce.
_CLIENT = re.compile(r"(?:(?P<type>v1|v2|any|cidr):)?\[?(?P<ip>[0-9a-f.:]+)\]?:(?P<port>\d+)/(?P<nonce>\d+)")


def client_ip(client: str) -> str:
    """Return the IP address of a client such as 192.0.2.41:0/1234. Other strings are returned unchanged."""
    match = _CLIENT.fullmatch(client)
    return match["ip"] if match else client


@dataclass(frozen=True)
class Blocklist:
    """Entries for whole addresses or CIDR ranges, and for single clients, which Ceph adds when it breaks a lock."""

    networks: tuple[str, ...] = ()
    clients: tuple[str, ...] = ()

    @classmethod
    def parse(cls, text: str) -> Blocklist:
        """Parse the output of LIST_COMMAND."""
        networks, clients = [], []
        for match in filter(None, map(_CLIENT.match, text.splitlines())):
            if match["type"] == "cidr":
                networks.append(f"{match['ip']}/{match['nonce']}")
            elif match["port"] == match["nonce"] == "0":
                networks.append(match["ip"])
            else:
                clients.append(match[0])
        return cls(tuple(networks), tuple(clients))

    def covering(self, addresses: Iterable[str]) -> list[str]:
        """Return the entries that block every client at one of the addresses."""
        found = set()
        for address in addresses:
            for network in self.networks:
                with suppress(ValueError):
                    if ip_address(address) in ip_network(network, strict=False):
                        found.add(network)
        return sorted(found)

    def blocks(self, client: str) -> bool:
        """Return whether Ceph rejects a client."""
        return client in self.clients or bool(self.covering([client_ip(client)]))
