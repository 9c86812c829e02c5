# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""List the destinations that bypass the HTTP proxy."""

from __future__ import annotations

DOCUMENTATION = r"""
name: no_proxy
short_description: List the destinations that bypass the HTTP proxy
version_added: 0.6.0
author:
  - Nebula HA contributors (@nebula-ha)
extends_documentation_fragment:
  - nebula.ha.internal
description:
  - Returns C(one_no_proxy) with loopback and the cloud's own hosts, subnets and virtual IP.
options:
  _input:
    description: The URL of the proxy. If empty, so is the result.
    type: str
    required: true
"""

EXAMPLES = r"""
- name: Show what is reached without the proxy
  ansible.builtin.debug:
    msg: "{{ 'one_http_proxy' | nebula.ha.setting | nebula.ha.no_proxy }}"
"""

RETURN = r"""
_value:
  description: Domains, addresses and networks.
  type: list
  elements: str
"""

from typing import Any, Callable

from ansible_collections.nebula.ha.plugins.filter.proxy_for import read_proxy
from jinja2 import pass_context


@pass_context
def no_proxy(context: Any, proxy: str) -> list[str]:
    """Return the exceptions of the cloud's proxy."""
    return list(read_proxy(context).direct) if proxy else []


class FilterModule:
    """Register the filter with Ansible."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        return {"no_proxy": no_proxy}
