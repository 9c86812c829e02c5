# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choose the virtual IP and the VMs' range among the addresses that were probed and not seen in use."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from ipaddress import IPv4Address, IPv4Interface, IPv4Network
from itertools import groupby
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._resources.attributes import get_vectors

from .._settings.cloud_variables import read
from .model import Host, ProposalError
from .subnet import list_addresses

# Of a larger subnet, only the block of this size around the first host is probed.
SCANNED_PREFIX = 24
RANGE_SIZE = 50
# A larger range is probed only at its start, because the probes are slow.
MAX_RANGE_PROBES = 1024
MAX_RANGE_SIZE = 65536


def parse_range(text: str, network: IPv4Network) -> list[IPv4Address]:
    """Return the addresses of FIRST-LAST, where LAST may be only the last number. Raise ProposalError if invalid."""
    if not text.strip():
        return []
    start, _dash, end = re.sub(r"\s*[-\u2013]\s*", "-", text.strip()).partition("-")
    try:
        first = IPv4Address(start)
        last = IPv4Address(f"{start.rpartition('.')[0]}.{end}" if end.isdigit() else end)
    except ValueError as error:
        raise ProposalError(f"init_vm_range is '{text}': write FIRST-LAST, such as 192.0.2.100-192.0.2.149") from error
    if not network.network_address < first <= last < network.broadcast_address:
        raise ProposalError(f"init_vm_range is '{text}': write an ascending range of host addresses in {network}")
    if int(last) - int(first) >= MAX_RANGE_SIZE:
        raise ProposalError(f"init_vm_range is '{text}': write at most {MAX_RANGE_SIZE} addresses.")
    return [IPv4Address(number) for number in range(int(first), int(last) + 1)]


def list_candidates(hosts: Sequence[Host]) -> list[IPv4Address]:
    """Return the addresses that may be proposed."""
    own = hosts[0].address
    return list(IPv4Interface((own.ip, max(own.network.prefixlen, SCANNED_PREFIX))).network.hosts())


def list_probes(hosts: Sequence[Host], given: Mapping[str, Any], vm_range: Sequence[IPv4Address]) -> list[str]:
    """Return the addresses that the user has chosen, and the candidates if any choice is left."""
    virtual_ip = given.get("one_virtual_ip", "")
    decided = virtual_ip and (vm_range or "one_networks" in given)
    probes = [*vm_range[:MAX_RANGE_PROBES], *(() if decided else list_candidates(hosts))]
    # An invalid virtual IP is reported with the inventory's other errors.
    with suppress(ValueError):
        if IPv4Address(virtual_ip) in hosts[0].address.network:
            probes.append(IPv4Address(virtual_ip))
    return [str(address) for address in dict.fromkeys(probes)]


def list_known(hosts: Sequence[Host]) -> set[str]:
    """Return the addresses that the hosts have or use, whether or not they respond."""
    own = {str(address.ip) for host in hosts for address in list_addresses(host.hardware)}
    return own.union(*(host.hardware[kind] for host in hosts for kind in ("gateways", "dns")))


def list_ranges(networks: Mapping[str, Any]) -> list[tuple[IPv4Address, IPv4Address]]:
    """Return the first and last address of each IPv4 range in a valid one_networks."""
    ranges = (one for network in read("one_networks", networks).values() for one in get_vectors(network, "AR"))
    return [
        (IPv4Address(one["IP"]), IPv4Address(one["IP"]) + int(one["SIZE"]) - 1)
        for one in ranges
        if {"IP", "SIZE"} <= set(one)
    ]


def _list_remembered(hosts: Sequence[Host], used: Collection[str]) -> set[str]:
    """Add the addresses in the hosts' ARP caches. They are not proposed, but may be free by now and can be chosen."""
    return set(used).union(*(host.hardware["neighbors"] for host in hosts))


def choose_virtual_ip(hosts: Sequence[Host], used: Collection[str]) -> str:
    """Return the free address nearest to the lowest host's, preferably below it. Empty if there is none."""
    lowest, used = int(min(host.address.ip for host in hosts)), _list_remembered(hosts, used)
    free = [address for address in list_candidates(hosts) if str(address) not in used]
    return str(min(free, key=lambda address: (int(address) > lowest, abs(int(address) - lowest)), default=""))


def choose_range(hosts: Sequence[Host], used: Collection[str]) -> list[IPv4Address]:
    """Return the end of the longest run of free addresses, which leaves its start to further hosts."""
    used = _list_remembered(hosts, used)
    runs = [list(run) for taken, run in groupby(list_candidates(hosts), lambda one: str(one) in used) if not taken]
    return max(runs, key=len, default=[])[-RANGE_SIZE:]
