# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Offer Ceph a network of its own, which its monitors cannot move to later, and set up the one that the user names."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from ipaddress import IPv4Network
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._network.ports import CEPH_HOSTS, CEPH_USERS, map_host_groups
from ansible_collections.nebula.ha.plugins.module_utils._network.proxy import parse_network

from .._network.dedicated import STORAGE, address_on
from .addresses import list_known
from .model import Host, Proposal, Setting
from .subnet import list_addresses

SUBNET = "one_storage_subnet"
_PRIVATE = tuple(map(IPv4Network, ("172.16.0.0/12", "192.168.0.0/16", "10.0.0.0/8")))


def add_storage_network(proposal: Proposal, given: Mapping[str, Any]) -> None:
    """Put the given one_storage_subnet on the hosts' unused NICs. Without one, point out those NICs."""
    if not proposal.groups.get(CEPH_HOSTS) or given.get("one_interfaces"):
        return
    hosts = {name: proposal.members[name].host for name in map_host_groups(proposal.groups, CEPH_USERS)}
    if given.get(SUBNET):
        _assign(proposal, hosts, given[SUBNET])
    elif all(map(_choose_nic, hosts.values())) and (subnet := _choose_subnet(hosts.values())):
        nics = ", ".join(f"{name} {_describe_nic(host)}" for name, host in hosts.items())
        proposal.questions.append(
            f"Ceph will share the VMs' network, and cannot move after the first deployment. Each host has an unused "
            f"NIC: {nics}. If a switch connects them, give them to Ceph with a subnet that your site does not use, "
            f"as in `-e {SUBNET}={subnet}`."
        )


def _assign(proposal: Proposal, hosts: Mapping[str, Host], text: str) -> None:
    try:
        subnet = IPv4Network(text)
    except ValueError:
        return  # preflight's checks report it
    for name, host in hosts.items():
        variables = proposal.members[name].variables
        values = {"one_address": str(host.address.ip), "one_subnet": str(host.address.network), SUBNET: text}
        if own := [str(address.ip) for address in list_addresses(host.hardware) if address.ip in subnet]:
            if address_on(STORAGE, name, values) not in own:
                variables["one_storage_address"] = Setting(own[0])
        elif nic := _choose_nic(host):
            comment = f"Ceph's network is on {_describe_nic(host)}."
            variables["one_interfaces"] = Setting({nic: {"networks": [STORAGE]}}, comment)
            if not host.hardware["unused_nics"][nic]:
                proposal.questions.append(
                    f"{name}: {nic} reports no link speed. Check that it has the cable, or change it in hosts.yml."
                )
        else:
            proposal.problems.append(
                f"{host.target} has no address in {SUBNET} ({subnet}), and no unused NIC that nebula.ha.site can "
                "configure: add the address, or declare a VLAN in one_interfaces."
            )


def _choose_nic(host: Host) -> str:
    """Return the fastest unused NIC, unless the role host_network cannot configure this host."""
    speeds: Mapping[str, int] = {} if host.bridge_problems else host.hardware["unused_nics"]
    return max(speeds, key=speeds.__getitem__, default="")


def _describe_nic(host: Host) -> str:
    nic = _choose_nic(host)
    speed = host.hardware["unused_nics"][nic]
    return f"{nic} ({speed / 1000:g} Gbit/s)" if speed else nic


def _choose_subnet(hosts: Collection[Host]) -> IPv4Network | None:
    """Return a private subnet that no host uses, and in which each can keep its number."""
    highest = max(int(host.address.ip) & int(host.address.hostmask) for host in hosts)
    prefix = min(24, 32 - (highest + 1).bit_length())
    own = [address.network for host in hosts for address in list_addresses(host.hardware)]
    taken = [*own, *(one for one in map(parse_network, list_known(list(hosts))) if isinstance(one, IPv4Network))]
    # Sites and Docker allocate from the start of these blocks.
    last = (IPv4Network((block[-1], prefix), strict=False) for block in _PRIVATE if block.prefixlen <= prefix)
    return next((subnet for subnet in last if not any(map(subnet.overlaps, taken))), None)
