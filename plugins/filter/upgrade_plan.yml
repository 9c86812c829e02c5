# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: upgrade_plan
  short_description: Plan the next action of an upgrade to another series
  version_added: 0.10.0
  author:
    - Nebula HA contributors (@nebula-ha)
  extends_documentation_fragment:
    - nebula.ha.internal
  description:
    - Decides from the front-ends' records and the hosts' releases.
  options:
    _input:
      description: The results of M(nebula.ha.upgrade_state), by host.
      type: dict
      required: true
    frontends:
      description: All front-ends, including unreachable ones.
      type: list
      elements: str
      required: true
    version:
      description: The value of C(one_version).
      type: str
      default: ""
    machine:
      description: The machine type in C(one_kvm_settings).
      type: str
      default: ""

EXAMPLES: |
  - name: Plan the upgrade
    ansible.builtin.set_fact:
      plan: "{{ {'fe1': state} | nebula.ha.upgrade_plan(['fe1', 'fe2', 'fe3'], '7.4') }}"

RETURN:
  _value:
    description: >-
      C(action) is V(nothing), V(refuse), V(start), V(undo), V(elect) or V(finish), and C(says) explains it.
      C(source) is the old release, and C(target) the new series.
    type: dict
