# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compute a host's firewall rules."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from ansible.errors import AnsibleFilterError
from ansible_collections.nebula.ha.plugins.module_utils._api.connection import host_address
from ansible_collections.nebula.ha.plugins.module_utils._network.ports import map_host_groups
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.series import inherit, of_every, series_of
from ansible_collections.nebula.ha.plugins.plugin_utils._network.dedicated import NETWORKS, address_on
from ansible_collections.nebula.ha.plugins.plugin_utils._network.firewall import local_rules, networks, rules


def firewall_rules(
    name: str,
    groups: Mapping[str, Sequence[str]],
    hostvars: Mapping[str, Mapping[str, Any]],
    ports: Mapping[str, Any] | None = None,
    floating: str = "",
    leaving: Sequence[str] = (),
    trusted: Iterable[str] = (),
    series: str = "",
) -> dict[str, Any]:
    """Return the trusted networks and the firewall rules of a host."""
    addresses = {host: host_address(host, hostvars[host]) for host in map_host_groups(groups)}
    if name not in addresses:
        raise AnsibleFilterError(f"firewall_rules: {name} is not in any of the cloud's groups")
    dedicated = {kind: {host: address_on(kind, host, hostvars[host]) for host in addresses} for kind in NETWORKS}
    known = series_of(series) or inherit(series)
    table = known.ports if known else of_every("ports")
    try:
        ipv4, ipv6 = networks(trusted)
        return {
            "trusted": {"ip": list(ipv4), "ip6": list(ipv6)},
            "rules": [
                {**rule, "ip": list(rule["ip"]), "ip6": list(rule["ip6"])}
                for rule in rules(table, name, groups, addresses, ports or {}, floating, leaving, dedicated)
            ],
            "local": local_rules(table, name, groups, addresses, ports or {}, floating),
        }
    except ValueError as error:
        raise AnsibleFilterError(f"firewall_rules: {error}; run nebula.ha.preflight for details") from error
