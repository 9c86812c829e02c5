# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Expand host and group names into a list of hosts."""

from __future__ import annotations

DOCUMENTATION = r"""
name: members
short_description: Expand host and group names into a list of hosts
version_added: 0.5.0
author:
  - Nebula HA contributors (@nebula-ha)
extends_documentation_fragment:
  - nebula.ha.internal
description:
  - Returns each host once, in the order given. Names that are not in the inventory are kept, so that the caller can
    report them.
options:
  _input:
    description: Host and group names, as a list or a comma-separated string.
    type: raw
    required: true
  groups:
    description: The hosts of each group, as in the variable C(groups).
    type: dict
    required: true
  scope:
    description: Limits the group C(all) to these hosts. Other names are not affected.
    type: list
    elements: str
"""

EXAMPLES = r"""
- name: Show the selected hosts
  ansible.builtin.debug:
    msg: "{{ 'nodes, fe1' | nebula.ha.members(groups) }}"
"""

RETURN = r"""
_value:
  description: The host names.
  type: list
  elements: str
"""

from typing import Any, Callable, Collection, Dict, Iterable, List, Mapping, Optional, Union

from ansible_collections.nebula.ha.plugins.module_utils._inventory.former_names import FORMER_GROUP, list_members


def members(
    named: Union[str, Iterable[str]], groups: Mapping[str, Iterable[str]], scope: Optional[Collection[str]] = None
) -> List[str]:
    """Expand names into hosts. A name that is both a host and a group means the host."""
    names = [str(name).strip() for name in (named.split(",") if isinstance(named, str) else named)]
    hosts = set(groups["all"])
    groups = {**groups, **{new: list_members(groups, new) for new, old in FORMER_GROUP.items() if old in groups}}
    if scope is not None:
        groups = {**groups, "all": [host for host in groups["all"] if host in scope]}
    found: Dict[str, None] = {}
    for name in filter(None, names):
        found.update(dict.fromkeys([name] if name in hosts else groups.get(name, [name])))
    return list(found)


class FilterModule:
    """Register the filter with Ansible."""

    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {"members": members}
