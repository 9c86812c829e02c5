# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a node must know beyond the document that the network drivers get. The leader sends it. No I/O.

That document has no VM's name or owner and few of a network's attributes, and any user can put VROUTER_IP into it.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from ipaddress import IPv4Address, IPv6Address, ip_address
from typing import Any
from xml.etree.ElementTree import Element

from ...module_utils._network.vm_filter import DHCP_ON, DHCP_SITE, name_network, read_dhcp_mode, to_host_name
from ...module_utils._network.vm_networks import GUEST_SETTINGS, WIRING, inherit, read_strings
from .nics import Nic, find_vm

_SETTINGS = ("IP", "SIZE", *WIRING, *GUEST_SETTINGS)
_ADDRESSES = ("IP", "IP6", "IP6_GLOBAL", "IP6_ULA", "IP6_LINK")


@dataclass(frozen=True)
class Zone:
    """Networks and VMs, by their IDs."""

    # The settings of each address range, for the networks whose DHCP requests the nodes answer.
    ranges: dict[str, list[dict[str, str]]] = field(default_factory=dict)
    host_names: dict[str, str] = field(default_factory=dict)
    # The networks that leave addresses to the site's DHCP server, and those that no host is part of.
    site_networks: list[str] = field(default_factory=list)
    tunneled_networks: list[str] = field(default_factory=list)
    # The floating addresses of virtual routers' VMs by network, and the VMs that may forward.
    floating: dict[str, dict[str, list[str]]] = field(default_factory=dict)
    forwarding: list[str] = field(default_factory=list)
    # The network of each tap device, as in Nic, for VMs that started before the filter. None until a leader has sent
    # it. The list is empty if the network's driver gets no filter.
    taps: dict[str, list[str]] | None = None

    @classmethod
    def parse(cls, values: Mapping[str, Any]) -> Zone:
        """Ignore what a leader of a later release adds."""
        return cls(**{key: value for key, value in values.items() if key in cls.__dataclass_fields__})

    def extend(self, tap: str, nic: Nic) -> Nic:
        """Return a NIC with the further addresses that it may use."""
        if nic.detached:
            return nic
        vm, network = find_vm(tap), nic.network[0]
        floating = [ip_address(one) for one in self.floating.get(vm, {}).get(network, ())]
        # Any user can get a NIC without addresses in any network.
        free = vm in self.forwarding or (network in self.site_networks and bool(nic.ipv4 or nic.ipv6[1:]))
        return replace(
            nic,
            leased=nic.leased and not free,
            ipv4=[*nic.ipv4, *(str(one) for one in floating if isinstance(one, IPv4Address))],
            ipv6=[*nic.ipv6, *(str(one) for one in floating if isinstance(one, IPv6Address))],
        )

    def exempts(self, tap: str, network: Sequence[str]) -> bool:
        """A router may pass on the hosts' packets only where it cannot pose as a host to another."""
        return find_vm(tap) in self.forwarding and network[0] in self.tunneled_networks


def read_zone(
    networks: Iterable[Element], vms: Iterable[Element], routers: Iterable[Element], administrators: Collection[str]
) -> Zone:
    """Read oned's documents. A network that has virtual routers must come with its leases."""
    zone, names = Zone(), {}
    networks_by_id, vms_by_id = ({one.findtext("ID", ""): one for one in pool} for pool in (networks, vms))
    for number, network in networks_by_id.items():
        # Any user can make a reservation and edit it, but it shares the wire of its parent.
        parent = networks_by_id.get(network.findtext("PARENT_NETWORK_ID", ""), network)
        mode = read_dhcp_mode(parent.findtext("TEMPLATE/DHCP", ""))
        if mode == DHCP_ON:
            zone.ranges[number] = [_read_settings(one, network) for one in network.findall("AR_POOL/AR[IP]")]
        elif mode == DHCP_SITE and parent.findtext("UID") in administrators:
            zone.site_networks.append(number)
        if network.findtext("VN_MAD") == "vxlan":
            zone.tunneled_networks.append(number)
        names[number] = name_network(network)
    for number, vm in vms_by_id.items():
        if any(one.text in zone.ranges for one in vm.findall("TEMPLATE/NIC/NETWORK_ID")):
            zone.host_names[number] = to_host_name(vm.findtext("NAME", ""))
    for router in routers:
        floating = {key: found for key, one in networks_by_id.items() if (found := _list_floating(router, one))}
        for number in sorted({one.text or "" for one in router.findall("VMS/ID")} & vms_by_id.keys()):
            zone.floating[number] = floating
            if all(one.findtext("UID") in administrators for one in (router, vms_by_id[number])):
                zone.forwarding.append(number)
    taps = {
        f"one-{number}-{nic.findtext('NIC_ID')}": names[nic.findtext("NETWORK_ID", "")]
        for number, vm in vms_by_id.items()
        for nic in vm.findall("TEMPLATE/NIC")
        if nic.findtext("NETWORK_ID") in names
    }
    return replace(zone, taps=taps)


def _read_settings(addresses: Element, network: Element) -> dict[str, str]:
    values = inherit(read_strings(network, "TEMPLATE/*"), read_strings(addresses))
    return {key: values[key] for key in _SETTINGS if key in values}


def _list_floating(router: Element, network: Element) -> list[str]:
    leases = network.findall(f"AR_POOL/AR/LEASES/LEASE[VROUTER='{router.findtext('ID')}']")
    return [address for lease in leases for name in _ADDRESSES if (address := lease.findtext(name))]
