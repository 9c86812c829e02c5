# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse oned's networks and the NICs that use them. No I/O."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from ipaddress import IPv4Address
from xml.etree.ElementTree import Element, fromstring

# PoolObjectSQL::VM, which a lease's owner has above the 32 bits of its ID.
_VM, _ID_MASK = 1 << 36, (1 << 32) - 1
_WIRING = ("VN_MAD", "BRIDGE", "PHYDEV", "VLAN_ID")


@dataclass(frozen=True)
class Network:
    """A virtual network or, if `root` is another ID, a reservation from that one."""

    id: int
    root: int
    name: str
    owner: int
    attributes: dict[str, str]
    # The IPv4 ranges on the network's own segment, and the VM that leases each of their addresses.
    ranges: list[dict[str, str]]
    leases: dict[str, int]


@dataclass(frozen=True)
class Lease:
    """A VM's address in a network or its reservations. That of an alias has the lease of its NIC as `parent`."""

    network: int
    address: str
    vm_name: str
    parent: Lease | None = None


def count_free(address_range: Mapping[str, str]) -> int:
    """Return how many addresses of a range are neither leased, reserved nor on hold."""
    return int(address_range["SIZE"]) - len(address_range.get("ALLOCATED", "").split()) // 2


def parse_networks(pool: str) -> dict[int, Network]:
    """Parse one.vnpool.info."""
    networks = map(_parse_network, fromstring(pool).findall("VNET"))
    return {network.id: network for network in networks}


def _parse_network(item: Element) -> Network:
    own = _read_strings(item)
    wiring = {key: own.get(key, "") for key in _WIRING}
    ranges = [
        one
        for one in map(_read_strings, item.findall("AR_POOL/AR"))
        if _is_ipv4(one.get("IP", ""))
        and one.get("SIZE", "").isdecimal()
        and all(one.get(key, value) == value for key, value in wiring.items())
    ]
    leases = {}
    for one in ranges:
        # Pairs of an index in the range and its owner (AddressRange::allocated_to_attr).
        numbers = [int(word) for word in one.get("ALLOCATED", "").split() if word.isdecimal()]
        for index, owner in zip(numbers[::2], numbers[1::2]):
            # An address on hold belongs to the VM -1.
            if owner & _VM and owner & _ID_MASK != _ID_MASK:
                leases[str(IPv4Address((int(IPv4Address(one["IP"])) + index) % 2**32))] = owner & _ID_MASK
    attributes = {**_read_strings(item, "TEMPLATE/*"), **wiring}
    root = int(own.get("PARENT_NETWORK_ID", own["ID"]))
    return Network(int(own["ID"]), root, own.get("NAME", ""), int(own["UID"]), attributes, ranges, leases)


def parse_leases(pool: str, networks: Mapping[int, Network]) -> Iterator[Lease]:
    """Parse an extended VM pool. A user can write any address into a NIC, so its network must confirm the lease."""
    by_id = {str(number): network for number, network in networks.items()}
    for vm in fromstring(pool).findall("VM"):
        nics: dict[str, Lease] = {}
        for item in (*vm.findall("TEMPLATE/NIC"), *vm.findall("TEMPLATE/NIC_ALIAS")):
            network, address = by_id.get(item.findtext("NETWORK_ID", "")), item.findtext("IP", "")
            if network and network.leases.get(address) == int(vm.findtext("ID", "")):
                parent = nics.get(item.findtext("PARENT_ID", "")) if item.tag == "NIC_ALIAS" else None
                lease = nics[item.findtext("NIC_ID", "")] = Lease(
                    network.root, address, vm.findtext("NAME", ""), parent
                )
                yield lease


def _read_strings(item: Element, path: str = "*") -> dict[str, str]:
    """Return the attributes that have a value. Of a repeated one, oned reads the first."""
    return {one.tag: text for one in reversed(item.findall(path)) if (text := (one.text or "").strip())}


def _is_ipv4(text: str) -> bool:
    try:
        IPv4Address(text)
    except ValueError:
        return False
    return True


def select_ipv4(text: str) -> list[str]:
    """Return the IPv4 addresses in an attribute."""
    return list(filter(_is_ipv4, text.replace(",", " ").split()))
