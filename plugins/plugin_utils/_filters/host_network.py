# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Collect a host's network declaration."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible.errors import AnsibleFilterError
from ansible_collections.nebula.ha.plugins.module_utils._api.connection import host_address
from ansible_collections.nebula.ha.plugins.module_utils._host_network.declaration import MANAGEMENT
from ansible_collections.nebula.ha.plugins.module_utils._inventory.variables import empty
from ansible_collections.nebula.ha.plugins.module_utils._network.ports import map_host_groups
from ansible_collections.nebula.ha.plugins.plugin_utils._network.dedicated import NETWORKS, address_on, subnet_of
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.findings import InvalidSetting
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.cloud_variables import read


def _list_addresses(name: str, variables: Mapping[str, Any]) -> dict[str, str]:
    addresses = {MANAGEMENT: host_address(name, variables)}
    for network in NETWORKS:
        address = address_on(network, name, variables)
        if address != addresses[MANAGEMENT]:
            addresses[network] = f"{address}/{subnet_of(network, variables).partition('/')[2]}"
    return addresses


def host_network(name: str, hostvars: Mapping[str, Mapping[str, Any]], peers: str = "") -> dict[str, Any]:
    """Return the arguments of the module host_network, or nothing if the host's network is not managed."""
    own = hostvars[name]
    bridge = read("one_bridge", own.get("one_bridge")) if "nodes" in own["group_names"] else ""
    interfaces = read("one_interfaces", own.get("one_interfaces"))
    for value in (bridge, interfaces):
        if isinstance(value, InvalidSetting):
            raise AnsibleFilterError(value.fault.sentence)
    if empty(bridge) and empty(interfaces):
        return {}
    arguments = {"bridge": bridge, "interfaces": interfaces, "addresses": _list_addresses(name, own)}
    if peers:
        arguments["peers"] = [
            {"network": network, "address": address, "mtu": hostvars[other].get(peers, {}).get(address, 0)}
            for other in map_host_groups(own["groups"])
            if other != name
            for network, cidr in _list_addresses(other, hostvars[other]).items()
            for address in cidr.split("/")[:1]
        ]
    return arguments
