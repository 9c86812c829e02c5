# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Resolve the absent groups in a play's host pattern, and refuse input on which no playbook may act."""

from __future__ import annotations

from collections.abc import Collection
from typing import Any

from ansible import context as command_line
from ansible.errors import AnsibleFilterError
from ansible_collections.nebula.ha.plugins.module_utils._network.ports import GROUPS
from ansible_collections.nebula.ha.plugins.plugin_utils._settings import former_names
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.arguments import check_arguments
from jinja2 import pass_context

# The hosts whose variables have been checked. Collecting them again for each play would take seconds.
_checked: set[str] = set()


def resolve_pattern(pattern: str, existing: Collection[str]) -> str:
    """Return the pattern in terms of the existing groups."""
    included: list[str] = []
    excluded: list[str] = []
    for term in pattern.split(","):
        name = term.removeprefix("!")
        wanted = GROUPS if name == "cloud" else (name,)
        found = [group for group in existing if group in wanted]
        (excluded if term.startswith("!") else included).extend(found)
    # Ansible subtracts from all hosts if a pattern has only exclusions.
    return ",".join([*included, *(f"!{group}" for group in excluded)]) if included else "!all"


def _refuse_former_names(context: Any) -> None:
    """Check -e and the collection's hosts. Ansible provides `hostvars` only after a first play has begun."""
    groups, scopes = context["groups"], [context]
    if "hostvars" in context:
        ours = (*GROUPS, "backup_copy_hosts", *former_names.GROUPS)
        names = {"localhost", *(name for group in ours for name in groups.get(group, ()))} - _checked
        scopes += [context["hostvars"][name] for name in names]
        _checked.update(names)
    found = former_names.find_former_groups(groups, context.get("ansible_inventory_sources", ()))
    former_names.refuse([*found, *former_names.find_former_variables(scopes)])


@pass_context
def hosts(context: Any, pattern: str) -> str:
    """Resolve a pattern against the inventory of this run."""
    if errors := list(check_arguments(command_line.CLIARGS.get("extra_vars") or ())):
        raise AnsibleFilterError(" ".join(["Nothing was done.", *errors]))
    _refuse_former_names(context)
    return resolve_pattern(pattern, [*context["groups"], "localhost"])
