# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compute a host's firewall rules."""

from __future__ import annotations

DOCUMENTATION = r"""
name: firewall_rules
short_description: Compute a host's firewall rules from the inventory
version_added: 0.3.0
author:
  - Nebula HA contributors (@nebula-ha)
extends_documentation_fragment:
  - nebula.ha.internal
description:
  - Returns a rule for each port of the port table on which the host listens, with the addresses that need access. SSH
    and loopback ports get no rule. Only the inventory is used.
options:
  _input:
    description: The name of the host.
    type: str
    required: true
  groups:
    description: Ansible's C(groups).
    type: dict
    required: true
  hostvars:
    description: Ansible's C(hostvars). Addresses are read from it.
    type: dict
    required: true
  ports:
    description: The values of configurable ports, by variable name.
    type: dict
    default: {}
  floating:
    description: The virtual IP of the load balancers.
    type: str
    default: ""
  leaving:
    description: Hosts that are being removed and no longer get access.
    type: list
    elements: str
    default: []
  trusted:
    description: Addresses and networks that may access all ports.
    type: list
    elements: str
    default: []
  series:
    description: The OpenNebula series or release whose ports to use. If empty, the ports of all series are used.
    type: str
    default: ""
    version_added: 0.5.0
"""

EXAMPLES = r"""
- name: Show this host's firewall rules
  ansible.builtin.debug:
    msg: "{{ inventory_hostname | nebula.ha.firewall_rules(groups, hostvars, floating='192.0.2.10') }}"
"""

RETURN = r"""
_value:
  description:
    - A dictionary with trusted (ip and ip6) and rules, in evaluation order. Each rule has purpose, protocol, ports
      (empty for a protocol without ports), open, to and to_family (the destination of an open rule), and ip and ip6
      (the allowed sources of a restricted rule).
  type: dict
"""

from collections.abc import Iterable, Mapping, Sequence
from typing import Any, Callable

from ansible.errors import AnsibleFilterError
from ansible_collections.nebula.ha.plugins.module_utils._api.connection import host_address
from ansible_collections.nebula.ha.plugins.module_utils._network.ports import map_host_groups
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.series import of_every, series_of
from ansible_collections.nebula.ha.plugins.plugin_utils._network.dedicated import NETWORKS, address_on
from ansible_collections.nebula.ha.plugins.plugin_utils._network.firewall import networks, rules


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
    known = series_of(series)
    table = known.ports if known else of_every("ports")
    try:
        ipv4, ipv6 = networks(trusted)
        return {
            "trusted": {"ip": list(ipv4), "ip6": list(ipv6)},
            "rules": [
                {**rule, "ip": list(rule["ip"]), "ip6": list(rule["ip6"])}
                for rule in rules(table, name, groups, addresses, ports or {}, floating, leaving, dedicated)
            ],
        }
    except ValueError as error:
        raise AnsibleFilterError(f"firewall_rules: {error}; run nebula.ha.preflight for details") from error


class FilterModule:
    """Register the filter with Ansible."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        return {"firewall_rules": firewall_rules}
