# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Select the HTTP proxy for a URL."""

from __future__ import annotations

DOCUMENTATION = r"""
name: proxy_for
short_description: Select the HTTP proxy for a URL
version_added: 0.6.0
author:
  - Nebula HA contributors (@nebula-ha)
extends_documentation_fragment:
  - nebula.ha.internal
description:
  - Applies C(one_http_proxy) and C(one_no_proxy).
  - Loopback and the cloud's own hosts, subnets and virtual IP are always direct.
options:
  _input:
    description: The URL to request.
    type: str
    required: true
"""

EXAMPLES = r"""
- name: Download a file
  ansible.builtin.get_url:
    url: https://example.org/file
    dest: /var/tmp/file
    mode: "0644"
  environment:
    https_proxy: "{{ 'https://example.org/file' | nebula.ha.proxy_for }}"
"""

RETURN = r"""
_value:
  description: The URL of the proxy, which may contain a password. Empty if the request is direct.
  type: str
"""

from typing import Any, Callable

from ansible_collections.nebula.ha.plugins.filter.setting import setting
from ansible_collections.nebula.ha.plugins.module_utils._api.connection import host_address
from ansible_collections.nebula.ha.plugins.module_utils._network.ports import map_host_groups
from ansible_collections.nebula.ha.plugins.module_utils._network.proxy import Proxy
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


class FilterModule:
    """Register the filter with Ansible."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        return {"proxy_for": proxy_for}
