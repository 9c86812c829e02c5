# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Look up a value that depends on the host's operating system."""

from __future__ import annotations

from dataclasses import asdict
from typing import Any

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
