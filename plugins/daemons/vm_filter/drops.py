# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Explain the traffic that the filter has dropped for a wrong source address. No I/O."""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from ipaddress import IPv6Address

from .nics import Nic, find_vm

PREFIX = "The network drops traffic of NIC "
# A guest may send rarely, and its message should not come and go.
REMEMBER_S = 600


@dataclass(frozen=True)
class Drop:
    """A wrong address of a tap device, and when it was last seen."""

    address: str
    seen: float


def parse_set(listing: str) -> Iterator[tuple[str, str]]:
    """Yield the tap devices and addresses in the output of `nft --json list set`."""
    for item in json.loads(listing)["nftables"]:
        for element in item.get("set", {}).get("elem", ()):
            tap, address = element.get("elem", {"val": element})["val"]["concat"]
            yield tap, address


def update(
    before: Mapping[str, Drop], seen: Iterable[tuple[str, str]], nics: Mapping[str, Nic], now: float
) -> dict[str, Drop]:
    """Keep one address for each NIC, the same while it recurs, so that a guest cannot cause a stream of messages."""
    found = {tap: drop for tap, drop in before.items() if now - drop.seen < REMEMBER_S}
    for tap, address in seen:
        if tap not in found or found[tap].address == address:
            found[tap] = Drop(address, now)
    return {tap: drop for tap, drop in found.items() if tap in nics and _list_expected(nics[tap], drop.address)}


def describe(drops: Mapping[str, Drop], nics: Mapping[str, Nic]) -> dict[str, str]:
    """Return a message for each VM."""
    messages: dict[str, str] = {}
    for tap, drop in sorted(drops.items()):
        expected = _list_expected(nics[tap], drop.address)[0]
        text = f"{PREFIX}{tap.rpartition('-')[2]}, which sends from {drop.address}. The guest must use {expected}."
        messages[find_vm(tap)] = f"{messages.get(find_vm(tap), '')} {text}".strip()
    return messages


def _list_expected(nic: Nic, address: str) -> list[str]:
    """Return the addresses to use instead, or none if the address is admitted by now."""
    if address in (nic.mac, *nic.ipv4, *nic.ipv6):
        return []
    if [len(part) for part in address.split(":")] == [2] * 6:
        return [nic.mac]
    if not nic.leased:
        return []
    # Guests try IPv6 wherever a router advertises it. Without an IPv6 lease, that is no mistake of their owners.
    return [one for one in nic.ipv6 if not IPv6Address(one).is_link_local] if ":" in address else nic.ipv4
