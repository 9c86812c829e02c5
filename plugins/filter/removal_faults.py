# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""List the reasons why hosts cannot be removed from the cloud."""

from __future__ import annotations

DOCUMENTATION = r"""
name: removal_faults
short_description: List the reasons why hosts cannot be removed from the cloud
version_added: 0.2.0
author:
  - Nebula HA contributors (@nebula-ha)
extends_documentation_fragment:
  - nebula.ha.internal
description:
  - Uses only the inventory. Whether a node still has VMs is checked later, when it is deleted from OpenNebula.
options:
  _input:
    description: The C(groups) of the play.
    type: dict
    required: true
  hosts:
    description: The hosts to remove.
    type: list
    elements: str
    required: true
  last:
    description: Whether the last host of a group may be removed.
    type: bool
    default: false
"""

EXAMPLES = r"""
- name: Check that the host can be removed
  ansible.builtin.assert:
    that: groups | nebula.ha.removal_faults(['cache2']) == []
"""

RETURN = r"""
_value:
  description: One message per reason. Empty if the hosts can be removed.
  type: list
  elements: str
"""

from typing import Any, Callable, Dict, List, Mapping, Sequence

from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.removal import check_removal


def removal_faults(groups: Mapping[str, Sequence[str]], hosts: Sequence[str], last: bool = False) -> List[str]:
    """Return one message for each reason that prevents the removal."""
    return [finding.sentence for finding in check_removal(groups, hosts, last)]


class FilterModule:
    """Register the filter with Ansible."""

    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {"removal_faults": removal_faults}
