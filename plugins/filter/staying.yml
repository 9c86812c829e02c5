# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: staying
  short_description: List the hosts of a group, except those being removed
  version_added: 0.5.0
  author:
    - Nebula HA contributors (@nebula-ha)
  extends_documentation_fragment:
    - nebula.ha.internal
  description:
    - Returns the hosts in inventory order, without those in C(one_leaving). An undefined group gives an empty list.
  options:
    _input:
      description: The name of the group.
      type: str
      required: true

EXAMPLES: |
  - name: Show the caches
    ansible.builtin.debug:
      msg: "{{ 'caches' | nebula.ha.staying }}"

RETURN:
  _value:
    description: The host names.
    type: list
    elements: str
