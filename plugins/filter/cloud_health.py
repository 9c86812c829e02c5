# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Evaluate the health of the whole cloud."""

from __future__ import annotations

DOCUMENTATION = r"""
name: cloud_health
short_description: Evaluate the health of the whole cloud
version_added: 0.2.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Compares the probe results of all hosts with the inventory. The result has a status (healthy, degraded or
    no_service), a summary, the leader, the holder of the virtual IP, an entry per host, and each problem with its next
    step.
  - An unreachable host is listed and reported as a problem. A host excluded by C(--limit) is not evaluated.
positional: groups, hostvars
options:
  _input:
    description:
      - The cloud's settings name, floating_address, service_name, web_port, api_port, api_read_port, flow_port,
        gate_port, rpc_port, sunstone_port, memcached_port and share. Missing keys take the defaults of the role C(one).
        Individual checks may read further keys.
    type: dict
    required: true
  groups:
    description: Ansible's C(groups).
    type: dict
    required: true
  hostvars:
    description: Ansible's C(hostvars), from which the registered results are read.
    type: dict
    required: true
  machine:
    description: Variable under which M(nebula.ha.machine_info) was registered.
    type: str
    default: __health_machine
  zone:
    description: Variable under which M(nebula.ha.zone_health) was registered on the front-ends.
    type: str
    default: __health_zone
  leaving:
    description: Hosts that are being removed from the cloud and are not evaluated.
    type: list
    elements: str
    default: []
  absent:
    description: Hosts that the run has left out. They are reported, but do not affect may_settle.
    type: list
    elements: str
    default: []
    version_added: 0.7.0
seealso:
  - module: nebula.ha.machine_info
  - module: nebula.ha.zone_health
  - plugin: nebula.ha.health_table
    plugin_type: filter
"""

EXAMPLES = r"""
- name: Evaluate the cloud's health
  ansible.builtin.debug:
    msg: "{{ {'floating_address': '192.0.2.10'} | nebula.ha.cloud_health(groups, hostvars) | nebula.ha.health_table }}"
"""

RETURN = r"""
_value:
  description:
    - A dictionary with the keys state, sentence, web, api, reads, flow, gate, address, leader, holder, package, bare
      (front-ends responded, but none has OpenNebula installed), machines (each with its parts), zone, problems (each
      with code, severity, machine, sentence and next_step), codes, protection (of the VMs; null if unknown),
      gateways (their host and networks, or null),
      backups (null if disabled or unknown), not_set_up (a message each for backups and alerts, if they are off) and
      may_settle (whether waiting after a deployment can help).
  type: dict
"""

import time
from collections.abc import Iterable, Mapping
from dataclasses import replace
from typing import Any, Callable

from ansible.errors import AnsibleFilterError
from ansible_collections.nebula.ha.plugins.module_utils._api.connection import host_address
from ansible_collections.nebula.ha.plugins.module_utils._health.cloud_evaluation import best_zone, evaluate_cloud
from ansible_collections.nebula.ha.plugins.module_utils._health.model import PARTS, build_host, cloud_from
from ansible_collections.nebula.ha.plugins.module_utils._network.ports import map_host_groups


def cloud_health(
    cloud: Mapping[str, Any],
    groups: Mapping[str, Iterable[str]],
    hostvars: Mapping[str, Mapping[str, Any]],
    machine: str = "__health_machine",
    zone: str = "__health_zone",
    leaving: Iterable[str] = (),
    absent: Iterable[str] = (),
) -> dict[str, Any]:
    """Return the cloud's health as a dict. Hosts are ordered by tier, starting with the load balancers."""
    if not isinstance(cloud, Mapping) or not groups.get("frontends"):
        raise AnsibleFilterError(
            "cloud_health expects a dictionary, and an inventory with hosts in the group frontends"
        )
    hosts = []
    for name, parts in map_host_groups(groups, PARTS).items():
        if name not in leaving:
            own = hostvars[name]  # each access copies the host's facts
            hosts.append(build_host(name, host_address(name, own), parts, own.get(machine)))
    found = [hostvars[name].get(zone) for name in groups["frontends"]]
    zone_results = [health for health in found if isinstance(health, Mapping)]
    failure = next((str(health["msg"]) for health in zone_results if health.get("msg")), "")
    result = evaluate_cloud(cloud_from(cloud), hosts, best_zone(zone_results), time.time(), failure)
    return replace(result, absent=tuple(absent)).as_dict()


class FilterModule:
    """Register the filter with Ansible."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        return {"cloud_health": cloud_health}
