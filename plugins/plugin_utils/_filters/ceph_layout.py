# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe the cloud's own Ceph cluster."""

from __future__ import annotations

from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._ceph.identity import derive_fsid
from ansible_collections.nebula.ha.plugins.module_utils._ceph.layout import select_monitors
from ansible_collections.nebula.ha.plugins.module_utils._network.ports import (
    CEPH_HOSTS,
    reserve_console_ports,
)
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.series import of_every
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.node_services import node_services
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.setting import setting
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.staying import staying
from ansible_collections.nebula.ha.plugins.plugin_utils._network.dedicated import STORAGE, address_on
from jinja2 import pass_context


@pass_context
def ceph_layout(context: Any, name: str) -> dict[str, Any]:
    """Return the cluster's layout as a host needs it."""
    hosts, hostvars = staying(context, CEPH_HOSTS), context["hostvars"]
    if not hosts:
        return {}
    monitors = select_monitors(hosts)
    table = of_every("ports")
    ports = {port.variable: setting(context, port.variable) for port in table if port.variable}
    return {
        "fsid": derive_fsid(setting(context, "one_ceph_secret")),
        "subnet": setting(context, "one_storage_subnet") or setting(context, "one_subnet"),
        "monitors": {one: address_on(STORAGE, one, hostvars[one]) for one in monitors},
        "reserved_ports": reserve_console_ports(table, ports),
        "reserved_memory_mb": node_services(context, name)["estimate"],
    }
