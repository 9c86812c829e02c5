# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate the optional networks for storage and migration."""

from __future__ import annotations

from collections.abc import Iterator
from ipaddress import IPv4Address, IPv4Network

from ansible_collections.nebula.ha.plugins.module_utils._network.ports import CEPH_USERS, map_host_groups

from .._network.dedicated import MIGRATION, STORAGE, address_on
from .cloud import Cloud
from .findings import Finding, InvalidSetting, Unrenderable, format_value

# The groups whose hosts need an address on each network.
MEMBERS = {STORAGE: CEPH_USERS, MIGRATION: ("nodes",)}


def check_dedicated_networks(cloud: Cloud) -> list[Finding]:
    """Return the errors in the subnets, and in the hosts' addresses on them."""
    return [finding for network in MEMBERS for finding in _check_network(cloud, network)]


def _parse_subnet(text: str) -> IPv4Network | None:
    try:
        return IPv4Network(text) if "/" in text else None
    except ValueError:
        return None


def _check_network(cloud: Cloud, network: str) -> Iterator[Finding]:
    variable, own = f"one_{network}_subnet", f"one_{network}_address"
    hosts = {name: cloud.hosts[name] for name in map_host_groups(cloud.groups, MEMBERS[network])}
    text = cloud.text(variable)
    if not text:
        given = [name for name, values in hosts.items() if values.get(own)]
        if given and variable not in cloud.unresolved:
            fix = "set it to the network of these addresses, such as 198.51.100.0/24"
            yield Finding(variable, "", None, f"it is not set, but {own} is set for {', '.join(given)}", fix)
        return
    subnet, main = _parse_subnet(text), _parse_subnet(cloud.text("one_subnet"))
    if subnet is None:
        fix = "use CIDR notation without host bits, such as 198.51.100.0/24"
        yield Finding(variable, format_value("", text), None, "it is not an IPv4 network", fix)
    elif main and subnet != main and subnet.overlaps(main):
        fix = "choose a separate network, or remove the variable"
        yield Finding(variable, format_value("", text), None, f"it overlaps one_subnet ({main})", fix)
    elif main:
        taken: dict[str, str] = {}
        for name, values in hosts.items():
            value = values.get(own)
            if isinstance(value, InvalidSetting):
                yield Finding(own, value.fault.value, name, value.fault.problem, value.fault.fix)
            elif isinstance(value, Unrenderable):
                yield Finding(own, "", name, f"it cannot be rendered ({value.reason})", "fix the expression")
            else:
                address = address_on(network, name, values)
                problem = _validate(address, subnet) or (address in taken and f"{taken[address]} has the same address")
                taken.setdefault(address, name)
                if problem and value:
                    yield Finding(own, format_value("", value), name, problem, f"choose a free address in {subnet}")
                elif problem:
                    problem = f"it is not set, and the host's number in one_subnet is not usable in {subnet}"
                    yield Finding(own, "", name, problem, "set it for this host")


def _validate(text: str, subnet: IPv4Network) -> str:
    try:
        address = IPv4Address(text)
    except ValueError:
        return "it is not an IPv4 address without a prefix length"
    if address not in subnet or address in (subnet.network_address, subnet.broadcast_address):
        return f"it is not a host address of {subnet}"
    return ""
