# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Look up the address at which other hosts reach a host."""

from __future__ import annotations

DOCUMENTATION = r"""
name: host_address
short_description: Look up the address at which other hosts reach a host
version_added: 0.2.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Returns the host's C(one_address), else its C(ansible_host), else its name. Only the inventory is used, so the
    result does not depend on which hosts are reachable.
options:
  _input:
    description: The name of the host.
    type: str
    required: true
  hostvars:
    description: The C(hostvars) of the play.
    type: dict
    required: true
  network:
    description: Return the address for this kind of traffic, which may have a dedicated network.
    type: str
    choices: [storage, migration]
    version_added: 0.5.0
"""

EXAMPLES = r"""
- name: Show the address of the first cache
  ansible.builtin.debug:
    msg: "{{ groups['caches'] | first | nebula.ha.host_address(hostvars) }}"
"""

RETURN = r"""
_value:
  description: The address.
  type: str
"""

from typing import Any, Callable, Dict, Mapping

from ansible_collections.nebula.ha.plugins.module_utils._api import connection
from ansible_collections.nebula.ha.plugins.plugin_utils._network.dedicated import address_on


def host_address(name: str, hostvars: Mapping[str, Mapping[str, Any]], network: str = "") -> str:
    """Return the address at which other hosts reach the named host."""
    return address_on(network, name, hostvars[name]) if network else connection.host_address(name, hostvars[name])


class FilterModule:
    """Register the filter with Ansible."""

    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {"host_address": host_address}
