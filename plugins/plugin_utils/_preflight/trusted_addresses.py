# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the trusted addresses that a VM can get. That is no error, because a portal may itself be a VM."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from ipaddress import IPv6Address, ip_address, ip_network
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._network.vm_networks import (
    IP6_PREFIXES,
    Network,
    read_number,
    read_span,
)

# What each variable allows its addresses.
RIGHTS = {
    "one_server_accounts": "act as an administrator",
    "one_trusted_sources": "reach all ports of the hosts",
    "one_prometheus_servers": "read the cloud's metrics",
}
_INTERFACE_IDS = 2**64


def warn_about_trusted(trusted: Mapping[str, Any], networks: Iterable[Network]) -> Iterator[str]:
    """Name each entry of the variables in RIGHTS, with each network that can lease an address of it."""
    accounts = trusted.get("one_server_accounts", {})
    sources = {**trusted, "one_server_accounts": [source for own in accounts.values() for source in own]}
    for network in networks:
        for variable, right in RIGHTS.items():
            for source in dict.fromkeys(sources.get(variable, ())):
                if _can_lease(network, source):
                    yield (
                        f"Warning: {variable} trusts {source}, so a VM that leases an address there from the network "
                        f"{network.name} can {right}: list only addresses outside the network's ranges, or put an "
                        "IPv4 address on hold with onevnet hold."
                    )


def _can_lease(network: Network, source: str) -> bool:
    try:
        trusted = ip_network(source, strict=False)
    except ValueError:
        # The check of the inventory reports it.
        return False
    held = {int(ip_address(address)) for address in {*network.held} - {*network.floating} if trusted.version == 4}
    for one in network.all_ranges:
        for span in [read_span(one)] if trusted.version == 4 else _list_ipv6_spans(one):
            shared = range(max(span.start, int(trusted[0])), min(span.stop, int(trusted[-1]) + 1))
            if any(address not in held for address in shared):
                return True
    return False


def _list_ipv6_spans(one: Mapping[str, str]) -> Iterator[range]:
    """Count a whole prefix, because its addresses follow from MAC addresses that oned may have yet to choose."""
    with suppress(ValueError):
        first = int(IPv6Address(one.get("IP6", "")))
        yield range(first, first + (read_number(one, "SIZE") or _INTERFACE_IDS))
    for key in IP6_PREFIXES:
        with suppress(ValueError):
            first = int(IPv6Address(one.get(key, "").partition("/")[0])) // _INTERFACE_IDS * _INTERFACE_IDS
            yield range(first, first + _INTERFACE_IDS)
