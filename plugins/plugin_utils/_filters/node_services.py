# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Estimate the memory of a node's own services."""

from __future__ import annotations

from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._ceph.layout import reserve_memory, select_monitors
from ansible_collections.nebula.ha.plugins.module_utils._monitoring.settings import MEMORY_MB as MONITORING_MB
from ansible_collections.nebula.ha.plugins.module_utils._network.ports import CEPH_HOSTS, map_host_groups
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.setting import setting
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.staying import staying
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.cloud_variables import SETTINGS
from jinja2 import pass_context


@pass_context
def node_services(context: Any, name: str) -> dict[str, Any]:
    """Return the option `services` of the module nebula.ha.host."""
    hosts, groups = staying(context, CEPH_HOSTS), map_host_groups(context["groups"]).get(name, ())
    disks = SETTINGS["one_ceph_disks"].read(context["hostvars"][name].get("one_ceph_disks")) if name in hosts else ()
    osd_memory = setting(context, "one_ceph_osd_memory_mb") if disks else 0
    monitoring = MONITORING_MB if "frontends" in groups and setting(context, "one_monitoring") else 0
    estimate = reserve_memory(groups, name in select_monitors(hosts), len(disks), osd_memory) + monitoring
    return {"estimate": estimate, "ceph": bool(hosts)}
