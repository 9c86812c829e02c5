# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Select the HTTP proxy for a URL."""

from __future__ import annotations

from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._api.connection import host_address
from ansible_collections.nebula.ha.plugins.module_utils._network.ports import map_host_groups
from ansible_collections.nebula.ha.plugins.module_utils._network.proxy import Proxy
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.setting import setting
from jinja2 import pass_context

OWN = ("one_subnet", "one_storage_subnet", "one_migration_subnet", "one_virtual_ip", "one_service_name")


def read_proxy(context: Any) -> Proxy:
    """Return the cloud's proxy. Its URL is empty if there is none."""
    url = setting(context, "one_http_proxy")
    if not url:
        return Proxy()
    hosts = list(map_host_groups(context["groups"]))
    addresses = [host_address(name, context["hostvars"][name]) for name in hosts]
    own = [setting(context, variable) for variable in OWN]
    return Proxy.build(url, [*setting(context, "one_no_proxy"), *hosts, *addresses, *own])


@pass_context
def proxy_for(context: Any, url: str) -> str:
    """Return the URL of the proxy, or an empty string."""
    return read_proxy(context).for_url(url)
