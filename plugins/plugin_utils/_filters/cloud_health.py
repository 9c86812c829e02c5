# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Evaluate the health of the whole cloud."""

from __future__ import annotations

import time
from collections.abc import Iterable, Mapping
from dataclasses import replace
from typing import Any

from ansible.errors import AnsibleFilterError
from ansible_collections.nebula.ha.plugins.module_utils._api.connection import host_address
from ansible_collections.nebula.ha.plugins.module_utils._health.cloud_evaluation import best_zone, evaluate_cloud
from ansible_collections.nebula.ha.plugins.module_utils._health.model import build_host, cloud_from
from ansible_collections.nebula.ha.plugins.plugin_utils._health.parts import map_host_parts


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
    for name, parts in map_host_parts(groups).items():
        if name not in leaving:
            own = hostvars[name]  # each access copies the host's facts
            hosts.append(build_host(name, host_address(name, own), parts, own.get(machine)))
    found = [hostvars[name].get(zone) for name in groups["frontends"]]
    zone_results = [health for health in found if isinstance(health, Mapping)]
    failure = next((str(health["msg"]) for health in zone_results if health.get("msg")), "")
    result = evaluate_cloud(cloud_from(cloud), hosts, best_zone(zone_results), time.time(), failure)
    return replace(result, absent=tuple(absent)).as_dict()
