# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: zone_plan
  short_description: Plan the steps that make all front-ends members of one zone
  version_added: 0.1.0
  author:
    - Nebula HA contributors (@nebula-ha)
  extends_documentation_fragment:
    - nebula.ha.internal
  description:
    - Builds the plan from the results of M(nebula.ha.zone_member) on all front-ends.
  options:
    _input:
      description: The C(member) of every front-end, in the order of their rank.
      type: list
      elements: dict
      required: true
    replace:
      description: Hosts whose database is replaced regardless of its contents.
      type: list
      elements: str
      default: []
    forget:
      description: Names of servers to remove from the zone, whether or not their hosts are still in the inventory.
      type: list
      elements: str
      default: []
    missing:
      description: Names of unreachable servers. They do not count toward the quorum, and no other server restarts.
      type: list
      elements: str
      default: []
    zone_name:
      description: The desired zone name. If empty, name and endpoint are left unchanged.
      type: str
      default: ""
    zone_endpoint:
      description: The endpoint that the zone advertises to users and web hosts. If empty, it is left unchanged.
      type: str
      default: ""
    only:
      description: Restrict the plan to these steps, such as V(forget). If empty, all steps are planned.
      type: list
      elements: str
      default: []
    check_mode:
      description: Whether to plan steps that only report what would be done.
      type: bool
      default: false

EXAMPLES: |
  - name: Compute the zone plan
    ansible.builtin.set_fact:
      plan: "{{ groups['frontends'] | map('extract', hostvars, ['member_found', 'member']) | nebula.ha.zone_plan }}"

RETURN:
  _value:
    description: >-
      The plan, whose lists are empty if there is nothing to do. C(steps) has the ordered steps and their parameters,
      documented in C(plugin_utils/_raft/steps.py). The other fields are documented in
      C(plugin_utils/_raft/needs.py). C(refuse) and C(why) are lists of messages.
    type: dict
