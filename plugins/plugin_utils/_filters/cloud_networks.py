# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""List the hosts' addresses on each of the cloud's networks."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._gray.model import MANAGEMENT
from ansible_collections.nebula.ha.plugins.module_utils._network.ports import CEPH_HOSTS, CEPH_USERS, GROUPS
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.host_address import host_address
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.setting import setting
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.staying import staying
from ansible_collections.nebula.ha.plugins.plugin_utils._network.dedicated import MIGRATION, STORAGE
from jinja2 import pass_context


@pass_context
def cloud_networks(context: Any, hostvars: Mapping[str, Mapping[str, Any]]) -> dict[str, dict[str, str]]:
    """Return each host's address by network and name."""

    def list_addresses(groups: tuple[str, ...], network: str = "") -> dict[str, str]:
        names = sorted({name for group in groups for name in staying(context, group)})
        return {name: host_address(name, hostvars, network) for name in names}

    networks = {MANAGEMENT: list_addresses(GROUPS)}
    if setting(context, "one_storage_subnet") and staying(context, CEPH_HOSTS):
        networks[STORAGE] = list_addresses(CEPH_USERS, STORAGE)
    if setting(context, "one_migration_subnet"):
        networks[MIGRATION] = list_addresses(("nodes",), MIGRATION)
    return networks
