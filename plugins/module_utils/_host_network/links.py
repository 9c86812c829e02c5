# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The model of a host's interfaces, as the kernel has them or should have them."""

from __future__ import annotations

import ipaddress
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from .bonds import LACP, OPTIONS

BOND, BRIDGE, VLAN, TAP, OVS = "bond", "bridge", "vlan", "tun", "openvswitch"
DEFAULT_MTU = 1500


@dataclass(frozen=True)
class Link:
    """A network interface. `kind` is empty for a NIC."""

    kind: str = ""
    master: str = ""
    parent: str = ""
    id: int = 0
    mode: str = ""
    mtu: int = DEFAULT_MTU
    mac: str = ""
    up: bool = True
    # Permanent addresses with their prefix lengths, and IPv4 addresses that expire.
    addresses: tuple[str, ...] = ()
    leased: tuple[str, ...] = ()
    # In a planned bond, an empty option is left to the host's configuration.
    lacp_rate: str = ""
    xmit_hash_policy: str = ""

    @property
    def bond_options(self) -> dict[str, str]:
        """The bond options that have a value, by the kernel's name."""
        return {option: getattr(self, option) for option in OPTIONS if getattr(self, option)}

    @property
    def identity(self) -> tuple[str, str, int]:
        """The properties that cannot change without deleting the interface."""
        return self.kind, self.parent, self.id


Links = Mapping[str, Link]


@dataclass(frozen=True)
class Target:
    """What the system's network configuration should say about one interface."""

    link: Link
    # Whether the inventory defines the device, and which device it is a port of. Otherwise these settings are kept.
    defined: bool = False
    rewired: bool = False
    ports: tuple[str, ...] = ()
    # The interfaces whose current IP settings this one gets, and the addresses that the inventory adds.
    sources: tuple[str, ...] = ()
    added: tuple[str, ...] = ()
    # Empty keeps the current setting.
    mac: str = ""


def strip_prefix(address: str) -> str:
    """Return an address without its prefix length."""
    return address.partition("/")[0]


def map_moves(targets: Mapping[str, Target]) -> dict[str, str]:
    """Map each interface whose IP settings move to the interface that gets them."""
    return {source: name for name, target in targets.items() for source in target.sources if source != name}


def list_foreign(target: Target, declared: Iterable[str]) -> set[str]:
    """Return the declared addresses, without prefix lengths, that are withdrawn or belong to another interface."""
    return set(map(strip_prefix, declared)) - set(map(strip_prefix, target.added))


def parse_links(document: Iterable[Mapping[str, Any]]) -> dict[str, Link]:
    """Convert the output of `ip -json -details address show`."""
    links = {}
    for item in document:
        kind, data = item.get("linkinfo", {}).get("info_kind", ""), item.get("linkinfo", {}).get("info_data", {})
        found = [
            (f"{info['local']}/{info['prefixlen']}", info.get("dynamic", False))
            for info in item.get("addr_info", ())
            if info.get("scope") == "global"
        ]
        links[item["ifname"]] = Link(
            kind=kind,
            master=item.get("master", ""),
            parent="" if kind == "veth" else item.get("link") or data.get("link", ""),
            id=data.get("id", 0) if kind == VLAN else 0,
            mode=data.get("mode", "") if kind == BOND else "",
            mtu=item["mtu"],
            mac=item.get("address", ""),
            up="UP" in item["flags"],
            addresses=tuple(address for address, dynamic in found if not dynamic),
            leased=tuple(address for address, dynamic in found if dynamic and ":" not in address),
            lacp_rate=data.get("ad_lacp_rate", "") if data.get("mode") == LACP else "",
            xmit_hash_policy=data.get("xmit_hash_policy", ""),
        )
    return links


def find_carrier(address: str, links: Links) -> str:
    """Return the interface that has an address, or an empty string."""
    found = (name for name, link in links.items() if address in map(strip_prefix, link.addresses + link.leased))
    return next(found, "")


def is_on_link(address: str, link: Link) -> bool:
    """Return whether an address is in one of an interface's subnets."""
    subnets = (ipaddress.ip_interface(own).network for own in link.addresses + link.leased)
    return any(ipaddress.ip_address(address) in subnet for subnet in subnets)


def list_lower(name: str, links: Links) -> list[str]:
    """Return the interfaces directly below an interface."""
    return [other for other, link in links.items() if link.master == name or other == links[name].parent]


def list_stack(name: str, links: Links) -> set[str]:
    """Return an interface and everything below it."""
    return {name}.union(*(list_stack(lower, links) for lower in list_lower(name, links)))


def sort_for_start(names: Iterable[str], links: Links) -> list[str]:
    """Sort interfaces from the bottom up, except that a bond precedes its ports, which may add themselves to it."""

    def rank(name: str) -> tuple[int, bool, str]:
        bonded = links.get(links[name].master, Link()).kind == BOND
        return measure_height(links[name].master if bonded else name), bonded, name

    def measure_height(name: str) -> int:
        lower = [other for other in list_lower(name, links) if links[other].kind != TAP]
        return 1 + max(map(measure_height, lower), default=0)

    return sorted(names, key=rank)


def compare(name: str, wanted: Link, links: Links) -> Iterator[str]:
    """Describe how an interface differs from the wanted one."""
    link = links.get(name)
    if link is None or link.identity != wanted.identity:
        yield f"{name} is missing"
        return
    for label, value, expected in (
        ("master", link.master, wanted.master),
        ("bond mode", link.mode, wanted.mode),
        ("MTU", link.mtu, wanted.mtu),
        *((option, getattr(link, option), value) for option, value in wanted.bond_options.items()),
    ):
        if value != expected:
            yield f"the {label} of {name} is {value or 'none'} instead of {expected or 'none'}"
    if wanted.up and not link.up:
        yield f"{name} is down"
    present = link.addresses + link.leased
    yield from (f"{name} lacks {address}" for address in wanted.addresses + wanted.leased if address not in present)
