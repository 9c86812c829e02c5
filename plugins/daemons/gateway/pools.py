# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse the NICs that use oned's networks. No I/O."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from xml.etree.ElementTree import fromstring

from ...module_utils._network.vm_networks import Network


@dataclass(frozen=True)
class Lease:
    """A VM's address in a network or its reservations. That of an alias has the lease of its NIC as `parent`."""

    network: int
    address: str
    vm_name: str
    parent: Lease | None = None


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
