# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: repair_plan
  short_description: List the problems that nebula.ha.recover repairs and those that need an operator
  version_added: 0.2.0
  author:
    - Nebula HA contributors (@nebula-ha)
  extends_documentation_fragment:
    - nebula.ha.internal
  description:
    - Classifies the problems of a health result by their codes.
  options:
    _input:
      description: The result of P(nebula.ha.cloud_health#filter).
      type: dict
      required: true
  seealso:
    - plugin: nebula.ha.cloud_health
      plugin_type: filter

EXAMPLES: |
  - name: Show the repair plan
    ansible.builtin.debug:
      msg: "{{ cloud | nebula.ha.cloud_health(groups, hostvars) | nebula.ha.repair_plan }}"

RETURN:
  _value:
    description: The lines to print.
    type: list
    elements: str
