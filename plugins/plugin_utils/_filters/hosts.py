# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Resolve the former and absent groups in a play's host pattern."""

from __future__ import annotations

from collections.abc import Collection
from typing import Any

from ansible import context as command_line
from ansible.errors import AnsibleFilterError
from ansible_collections.nebula.ha.plugins.module_utils._inventory.former_names import GROUPS as CURRENT_NAME
from ansible_collections.nebula.ha.plugins.module_utils._network.ports import GROUPS
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.arguments import check_arguments
from jinja2 import pass_context


def resolve_pattern(pattern: str, existing: Collection[str]) -> str:
    """Return the pattern in terms of the existing groups."""
    included: list[str] = []
    excluded: list[str] = []
    for term in pattern.split(","):
        name = term.removeprefix("!")
        wanted = GROUPS if name == "cloud" else (name,)
        found = [group for group in existing if CURRENT_NAME.get(group, group) in wanted]
        (excluded if term.startswith("!") else included).extend(found)
    # Ansible subtracts from all hosts if a pattern has only exclusions.
    return ",".join([*included, *(f"!{group}" for group in excluded)]) if included else "!all"


@pass_context
def hosts(context: Any, pattern: str) -> str:
    """Resolve a pattern against the inventory of this run."""
    if errors := list(check_arguments(command_line.CLIARGS.get("extra_vars") or ())):
        raise AnsibleFilterError(" ".join(["Nothing was done.", *errors]))
    return resolve_pattern(pattern, [*context["groups"], "localhost"])
