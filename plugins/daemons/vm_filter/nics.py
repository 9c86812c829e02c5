# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the addresses that a VM may use from the document that the network drivers get. No I/O.

A VM's owner can add attributes to a NIC. Only those that oned overwrites or checks against a lease decide here.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from ipaddress import IPv4Address, IPv6Address
from xml.etree.ElementTree import Element

from ...module_utils._network.vm_filter import DRIVERS
from ...module_utils._network.vm_networks import GUEST_SETTINGS

_LINK_LOCAL = 0xFE80 << 112
_INTERFACE_ID = 2**64 - 1


@dataclass(frozen=True)
class Nic:
    """The addresses of a tap device. Without a lease, as in a range of the type ETHER, its IP addresses are unknown."""

    mac: str
    # The network's ID, and its name unless it is a reservation, which any user can name.
    network: list[str] = field(default_factory=list)
    leased: bool = True
    ipv4: list[str] = field(default_factory=list)
    ipv6: list[str] = field(default_factory=list)
    # The attributes of the NIC or alias with each IPv4 address. They affect only what DHCP tells this guest.
    settings: dict[str, dict[str, str]] = field(default_factory=dict)

    @property
    def detached(self) -> bool:
        """Every attached NIC has a link-local address."""
        return not self.ipv6


def find_vm(tap: str) -> str:
    """Return the ID of a tap device's VM."""
    return tap.split("-")[1]


def read_nics(vm: Element, detaching: bool = False) -> dict[str, Nic]:
    """Return a VM's NICs by tap device. Raise ValueError for one that cannot be filtered.

    With `detaching`, the NIC or alias that oned has marked is left out.
    """

    def select(tag: str) -> list[Element]:
        return [one for one in vm.findall(f"TEMPLATE/{tag}") if not (detaching and _text(one, "ATTACH") == "YES")]

    nics = {}
    for nic in select("NIC"):
        if _text(nic, "VN_MAD") not in DRIVERS or not _text(nic, "BRIDGE"):
            continue
        tap = f"one-{int(_text(vm, 'ID'))}-{int(_text(nic, 'NIC_ID'))}"
        if _text(nic, "TARGET") != tap:
            raise ValueError(f"NIC {_text(nic, 'NIC_ID')} has a TARGET other than {tap}: attach it without TARGET")
        nics[tap] = _read_nic(nic, [alias for alias in select("NIC_ALIAS") if _is_alias_of(alias, nic)])
    return nics


def merge_nics(before: Mapping[str, Nic], now: Mapping[str, Nic]) -> dict[str, Nic]:
    """Keep detached NICs without their addresses, because reverting to a snapshot can bring their devices back."""
    return {**{tap: replace(nic, leased=True, ipv4=[], ipv6=[]) for tap, nic in before.items()}, **now}


def _text(element: Element, name: str) -> str:
    return element.findtext(name, "").strip()


def _is_alias_of(alias: Element, nic: Element) -> bool:
    """An alias from another bridge has no claim to its address on this one, where another VM may have leased it."""
    return _text(alias, "PARENT_ID") == _text(nic, "NIC_ID") and all(
        _text(alias, name) == _text(nic, name) for name in ("BRIDGE", "VLAN_ID")
    )


def _is_floating_only(nic: Element) -> bool:
    """Any user can ask for such a NIC in any network. oned leases it nothing, and keeps its IP6 unchecked."""
    return all(_text(nic, name).upper() == "YES" for name in ("FLOATING_IP", "FLOATING_ONLY"))


def _read_nic(nic: Element, aliases: list[Element]) -> Nic:
    leases = [one for one in (nic, *aliases) if not _is_floating_only(one)]
    mac = _read_mac(nic)
    return Nic(
        mac=mac,
        network=[_text(nic, "NETWORK_ID"), *_list_names(nic)],
        leased=bool(_is_floating_only(nic) or _text(nic, "IP") or _list_ipv6(nic)),
        ipv4=[str(IPv4Address(_text(one, "IP"))) for one in leases if _text(one, "IP")],
        ipv6=[str(IPv6Address(one)) for one in (_LINK_LOCAL | _derive_interface_id(mac), *_list_ipv6(*leases))],
        settings={
            _text(one, "IP"): {key: _text(one, key) for key in GUEST_SETTINGS if _text(one, key)} for one in leases
        },
    )


def _list_names(nic: Element) -> list[str]:
    name = _text(nic, "NETWORK")
    return [] if _text(nic, "PARENT_NETWORK_ID") or name.isdigit() else [name]


def _read_mac(nic: Element) -> str:
    mac = _text(nic, "MAC").lower()
    if not re.fullmatch("[0-9a-f]{2}(:[0-9a-f]{2}){5}", mac):
        raise ValueError(f"NIC {_text(nic, 'NIC_ID')} has the invalid MAC address {mac!r}")
    return mac


def _list_ipv6(*leases: Element) -> list[int]:
    """oned derives IP6_GLOBAL and IP6_ULA from the MAC address, and keeps a user's values if the range has none."""
    found = []
    for lease in leases:
        own = _derive_interface_id(_read_mac(lease))
        derived = [int(IPv6Address(text)) for name in ("IP6_GLOBAL", "IP6_ULA") if (text := _text(lease, name))]
        found += [address for address in derived if address & _INTERFACE_ID == own]
        found += [int(IPv6Address(text))] if (text := _text(lease, "IP6")) else []
    return found


def _derive_interface_id(mac: str) -> int:
    """Return the modified EUI-64 of RFC 4291."""
    digits = mac.replace(":", "")
    return int(f"{digits[:6]}fffe{digits[6:]}", 16) ^ (1 << 57)
