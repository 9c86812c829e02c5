# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: debian_refusals
  short_description: Evaluate the hosts for an upgrade of Debian
  version_added: 0.10.0
  author:
    - Nebula HA contributors (@nebula-ha)
  extends_documentation_fragment:
    - nebula.ha.internal
  description:
    - Lists all obstacles at once, each with its fix.
  options:
    _input:
      description: The results of M(nebula.ha.debian_survey), by host.
      type: dict
      required: true
    step:
      description: The value C(step) of P(nebula.ha.debian_plan#filter).
      type: dict
      required: true
    accepted:
      description: Shell patterns of the foreign packages that may stay.
      type: raw
    health:
      description: The result of P(nebula.ha.cloud_health#filter), if a recent backup is required.
      type: dict

EXAMPLES: |
  - name: Evaluate the hosts for an upgrade of Debian
    ansible.builtin.set_fact:
      result: "{{ {'fe1': found} | nebula.ha.debian_refusals(plan.step) }}"

RETURN:
  _value:
    description: The sentences C(refusals), the packages C(removals), and the future C(ceph_release).
    type: dict
