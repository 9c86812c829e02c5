# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the declared networks that ask for a gateway. Health reports those that only the zone knows."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._inventory.errors import InvalidValueError
from ansible_collections.nebula.ha.plugins.module_utils._network.gateway import (
    PRIVATE_DRIVERS,
    UPLINK,
    check_overlap,
    find_subnet,
    locate_gateway,
)
from ansible_collections.nebula.ha.plugins.module_utils._resources.attributes import Attributes, get_string, get_vectors

from .cloud import Cloud
from .findings import Finding

NETWORKS, UPLINKS = "one_networks", "one_gateway_uplinks"
OWN_ID, BALANCER_ID = "gateway_vrrp_id", "balancer_vrrp_id"


def check_gateways(cloud: Cloud) -> list[Finding]:
    """Return the errors of private networks and their uplinks."""
    if UPLINKS in cloud.unresolved:
        return []
    return list(_check(cloud.values.get(NETWORKS, {}), cloud.values.get(UPLINKS, ())))


def check_vrrp_ids(
    cloud: Cloud, numbers: Mapping[str, Mapping[str, int]], specs: Mapping[str, Mapping[str, Any]]
) -> Iterator[Finding]:
    """Require one ID that the gateways have to themselves. `numbers` has the inventory's role variables, by host."""

    def read(host: str, variable: str) -> int:
        return int(numbers[host].get(variable, specs[variable]["default"]))

    hosts = cloud.staying("frontends") if cloud.values.get(UPLINKS) else []
    for host in hosts:
        own, first = read(host, OWN_ID), read(hosts[0], OWN_ID)
        if own != first:
            problem = f"{hosts[0]} has {first}, so both hosts would run the gateways"
            yield Finding(OWN_ID, str(own), host, problem, "set it once, in group_vars/all")
        # Advertisements are unicast, so only a host with both services receives those of both.
        elif host in cloud.staying("balancers") and own == read(host, BALANCER_ID):
            problem = f"it equals {BALANCER_ID}, so the gateways and the virtual IP would disturb each other's election"
            yield Finding(OWN_ID, str(own), host, problem, "write another number from 1 to 255")


def check_interfaces(networks: Mapping[str, Attributes], host: str, interfaces: Collection[str]) -> Iterator[Finding]:
    """Find the interfaces that a front-end lacks for the gateways."""
    for name, network in networks.items():
        if UPLINK not in network:
            continue
        for side in (network, networks.get(get_string(network, UPLINK), {})):
            driver = get_string(side, "VN_MAD")
            needed = get_string(side, "PHYDEV" if driver in PRIVATE_DRIVERS else "BRIDGE")
            if driver and needed and needed not in interfaces:
                problem = f"the gateway of {name} needs the interface {needed} on every front-end"
                yield Finding(NETWORKS, "", host, problem, "create it (see one_bridge and one_interfaces)")


def _check(networks: Mapping[str, Attributes], allowed: Sequence[str]) -> Iterator[Finding]:
    uplinks = {name: get_string(network, UPLINK) for name, network in networks.items() if UPLINK in network}
    for name, uplink in uplinks.items():
        if uplink not in allowed:
            fix = f"add it there as an item of a list, as in [{uplink}]"
            yield Finding(NETWORKS, "", None, f"{name} has {UPLINK} {uplink}, which {UPLINKS} lacks", fix)
        if not _is_complete(networks[name]):
            continue
        try:
            subnet = locate_gateway(_read_strings(networks[name]), _list_ranges(networks[name])).network
            for one in _list_ranges(networks.get(uplink, {})):
                check_overlap(subnet, find_subnet({**_read_strings(networks[uplink]), **one}))
        except InvalidValueError as error:
            yield Finding(NETWORKS, "", None, f"{name} cannot have a gateway, because {error.problem}", error.fix)
    for uplink, needed in Counter(uplinks.values()).items():
        network = networks.get(uplink, {})
        size = sum(int(one.get("SIZE", 1)) for one in _list_ranges(network))
        if _is_complete(network) and size < needed:
            problem = (
                f"the uplink {uplink} has no free address for a gateway (IPv4 addresses: {size}, gateways: {needed})"
            )
            yield Finding(NETWORKS, "", None, problem, "add an address range to it")


def _is_complete(network: Attributes) -> bool:
    """Return false for a declaration that sets only a few attributes of an existing network."""
    return "VN_MAD" in network and "AR" in network


def _read_strings(network: Attributes) -> dict[str, str]:
    return {key: get_string(network, key) for key in network}


def _list_ranges(network: Attributes) -> list[dict[str, str]]:
    return [one for one in get_vectors(network, "AR") if "IP" in one]
