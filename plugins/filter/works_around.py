# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test whether a workaround for an OpenNebula defect is enabled."""

from __future__ import annotations

DOCUMENTATION = r"""
name: works_around
short_description: Test whether a workaround for an OpenNebula defect is enabled
version_added: 0.5.0
author:
  - Nebula HA contributors (@nebula-ha)
extends_documentation_fragment:
  - nebula.ha.internal
description:
  - True unless C(one_workarounds_off) names the workaround. The names are those of the table in
    C(plugins/module_utils/_opennebula/workarounds.py), which C(docs/upstream.md) shows.
options:
  _input:
    description: The name of the workaround.
    type: str
    required: true
"""

EXAMPLES = r"""
- name: Show whether a leader waits for its followers before it stops
  ansible.builtin.debug:
    msg: "{{ 'parting' | nebula.ha.works_around }}"
"""

RETURN = r"""
_value:
  description: Whether the workaround is enabled.
  type: bool
"""

from typing import Any, Callable, Dict

from ansible.errors import AnsibleFilterError
from ansible_collections.nebula.ha.plugins.filter.setting import setting
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.workarounds import NAMES
from jinja2 import is_undefined, pass_context


@pass_context
def works_around(context: Any, name: str) -> bool:
    """Return True unless one_workarounds_off lists the workaround."""
    if name not in NAMES:
        raise AnsibleFilterError(f"works_around: unknown workaround {name}.")
    off = setting(context, "one_workarounds_off")
    return is_undefined(off) or name not in off


class FilterModule:
    """Register the filter with Ansible."""

    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {"works_around": works_around}
