# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Look up a value that depends on the host's operating system."""

from __future__ import annotations

DOCUMENTATION = r"""
name: of_system
short_description: Look up a value that depends on the host's operating system
version_added: 0.5.0
author:
  - Nebula HA contributors (@nebula-ha)
extends_documentation_fragment:
  - nebula.ha.internal
description:
  - Reads a field of the table in C(plugins/plugin_utils/_settings/distributions.py).
  - The facts C(distribution) and C(distribution_version) select the system. Without them, and on a system that the
    table lacks, the result is the value for Debian 12.
options:
  _input:
    description: The name of the field.
    type: str
    required: true
"""

EXAMPLES = r"""
- name: Show the packages that provide the fence agents
  ansible.builtin.debug:
    msg: "{{ 'fence_packages' | nebula.ha.of_system }}"
"""

RETURN = r"""
_value:
  description: A string, list or dictionary.
  type: raw
"""

from dataclasses import asdict
from typing import Any, Callable, Dict

from ansible.errors import AnsibleFilterError
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.distributions import find_system
from jinja2 import is_undefined, pass_context


@pass_context
def of_system(context: Any, field: str) -> Any:
    """Return a field of the current host's system."""
    facts = context.resolve("ansible_facts")
    if is_undefined(facts):
        facts = {}
    values = asdict(find_system(str(facts.get("distribution", "")), str(facts.get("distribution_version", ""))))
    if field not in values:
        raise AnsibleFilterError(f"of_system: unknown field {field}.")
    return list(values[field]) if isinstance(values[field], tuple) else values[field]


class FilterModule:
    """Register the filter."""

    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {"of_system": of_system}
