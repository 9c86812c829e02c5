# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the recovery of a zone that cannot recover by itself."""

from __future__ import annotations

DOCUMENTATION = r"""
name: zone_recovery
short_description: Plan the recovery of a zone that has lost quorum or is stalled on a rejected log record
version_added: 0.4.0
author:
  - Nebula HA contributors (@nebula-ha)
extends_documentation_fragment:
  - nebula.ha.internal
description:
  - Uses the result of P(nebula.ha.zone_plan#filter) and an inspection of each front-end's Raft log.
options:
  _input:
    description: The result of P(nebula.ha.zone_plan#filter).
    type: dict
    required: true
  looks:
    description: >-
      By front-end, the check-mode result of M(nebula.ha.zone_survivor) if the plan has C(lost) set, otherwise that of
      M(nebula.ha.zone_log).
    type: dict
    required: true
  survivor:
    description: The front-end from which to recover a zone that has lost quorum.
    type: str
    default: ""
  missing:
    description: Front-ends that cannot be reached.
    type: list
    elements: str
    default: []
  check_mode:
    description: Whether to plan for check mode.
    type: bool
    default: false
"""

EXAMPLES = r"""
- name: Compute the recovery plan
  ansible.builtin.set_fact:
    recovery: "{{ plan | nebula.ha.zone_recovery({'fe1': log}, missing=['fe2', 'fe3']) }}"
"""

RETURN = r"""
_value:
  description: >-
    C(says) lists messages for the operator. C(refuse) asks for a confirmation without which nothing is done. C(steps)
    has the same format as in P(nebula.ha.zone_plan#filter).
  type: dict
"""

from typing import Any, Callable, Dict, Mapping, Sequence

from ansible_collections.nebula.ha.plugins.plugin_utils._raft.recovery import plan_recovery


def zone_recovery(
    plan: Mapping[str, Any],
    looks: Mapping[str, Mapping[str, Any]],
    survivor: str = "",
    missing: Sequence[str] = (),
    check_mode: bool = False,
) -> Dict[str, Any]:
    """Return the recovery plan as a dict."""
    recovery: Dict[str, Any] = plan_recovery(plan, looks, survivor, missing, check_mode).to_dict()
    return recovery


class FilterModule:
    """Register the filter with Ansible."""

    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {"zone_recovery": zone_recovery}
