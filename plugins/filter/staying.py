# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""List the hosts of a group, except those being removed."""

from __future__ import annotations

DOCUMENTATION = r"""
name: staying
short_description: List the hosts of a group, except those being removed
version_added: 0.5.0
author:
  - Nebula HA contributors (@nebula-ha)
extends_documentation_fragment:
  - nebula.ha.internal
description:
  - Returns the hosts in inventory order, without those in C(one_leaving). An undefined group gives an empty list.
options:
  _input:
    description: The name of the group.
    type: str
    required: true
"""

EXAMPLES = r"""
- name: Show the caches
  ansible.builtin.debug:
    msg: "{{ 'caches' | nebula.ha.staying }}"
"""

RETURN = r"""
_value:
  description: The host names.
  type: list
  elements: str
"""

from typing import Any, Callable, Dict, List

from ansible_collections.nebula.ha.plugins.filter.setting import setting
from ansible_collections.nebula.ha.plugins.module_utils._inventory.former_names import list_members
from jinja2 import pass_context


@pass_context
def staying(context: Any, group: str) -> List[str]:
    """Return the hosts of a group that are not in one_leaving."""
    leaving = setting(context, "one_leaving")
    return [name for name in list_members(context["groups"], group) if name not in leaving]


class FilterModule:
    """Register the filter with Ansible."""

    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {"staying": staying}
