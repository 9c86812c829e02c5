# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe the cloud's own Ceph cluster."""

from __future__ import annotations

DOCUMENTATION = r"""
name: ceph_layout
short_description: Describe a host's part in the cloud's own Ceph cluster
version_added: 0.5.0
author:
  - Nebula HA contributors (@nebula-ha)
extends_documentation_fragment:
  - nebula.ha.internal
description:
  - Uses only the inventory. Hosts in C(one_leaving) are left out.
options:
  _input:
    description: The name of the host.
    type: str
    required: true
"""

EXAMPLES = r"""
- name: Show the monitors
  ansible.builtin.debug:
    msg: "{{ (inventory_hostname | nebula.ha.ceph_layout).monitors }}"
"""

RETURN = r"""
_value:
  description:
    - The cluster's C(fsid) and C(subnet), the addresses of its C(monitors) by name, the C(reserved_ports) that VM
      consoles must avoid, and the C(reserved_memory_mb) of the host. Empty if the group C(ceph_hosts) is.
  type: dict
"""

from typing import Any, Callable

from ansible_collections.nebula.ha.plugins.filter.node_services import node_services
from ansible_collections.nebula.ha.plugins.filter.setting import setting
from ansible_collections.nebula.ha.plugins.filter.staying import staying
from ansible_collections.nebula.ha.plugins.module_utils._ceph.identity import derive_fsid
from ansible_collections.nebula.ha.plugins.module_utils._ceph.layout import select_monitors
from ansible_collections.nebula.ha.plugins.module_utils._network.ports import (
    CEPH_HOSTS,
    reserve_console_ports,
)
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.series import of_every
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


class FilterModule:
    """Register the filter with Ansible."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        return {"ceph_layout": ceph_layout}
