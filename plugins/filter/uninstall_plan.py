# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether the cloud may be uninstalled, and which data is erased."""

from __future__ import annotations

DOCUMENTATION = r"""
name: uninstall_plan
short_description: Decide whether the cloud may be uninstalled, and which data is erased
version_added: 0.7.0
author:
  - Nebula HA contributors (@nebula-ha)
extends_documentation_fragment:
  - nebula.ha.internal
description:
  - Reads C(uninstall_erase), and evaluates the hosts' states.
options:
  _input:
    description: The value of C(uninstall_erase).
    type: raw
    required: true
  hosts:
    description: The C(state) that M(nebula.ha.uninstall) has returned, by host.
    type: dict
    default: {}
  discard_vms:
    description: Whether VMs that do not run may exist.
    type: bool
    default: false
"""

EXAMPLES = r"""
- name: Show the data that stays
  ansible.builtin.debug:
    msg: "{{ ('ceph' | nebula.ha.uninstall_plan).kept }}"
"""

RETURN = r"""
_value:
  description: The kinds of data that are C(erased) and C(kept), and the C(refusals) as messages.
  type: dict
"""

from collections.abc import Callable, Mapping
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._uninstall.refusals import (
    KINDS,
    HostState,
    find_refusals,
    parse_erase,
)


def uninstall_plan(
    erase: Any, hosts: Mapping[str, Mapping[str, Any]] | None = None, discard_vms: bool = False
) -> dict[str, list[str]]:
    """Return the plan."""
    erased, errors = parse_erase(erase)
    states = {name: HostState(**state) for name, state in (hosts or {}).items()}
    return {
        "erased": erased,
        "kept": [kind for kind in KINDS if kind not in erased],
        "refusals": errors + find_refusals(states, erased, discard_vms),
    }


class FilterModule:
    """Register the filter with Ansible."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        return {"uninstall_plan": uninstall_plan}
