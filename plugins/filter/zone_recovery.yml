# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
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

EXAMPLES: |
  - name: Compute the recovery plan
    ansible.builtin.set_fact:
      recovery: "{{ plan | nebula.ha.zone_recovery({'fe1': log}, missing=['fe2', 'fe3']) }}"

RETURN:
  _value:
    description: >-
      C(says) lists messages for the operator. C(refuse) asks for a confirmation without which nothing is done. C(steps)
      has the same format as in P(nebula.ha.zone_plan#filter).
    type: dict
