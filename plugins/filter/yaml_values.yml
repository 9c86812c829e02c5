# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: yaml_values
  short_description: Update variables in a YAML document without reformatting it
  version_added: 0.2.0
  author:
    - Nebula HA contributors (@nebula-ha)
  extends_documentation_fragment:
    - nebula.ha.internal
  description:
    - All other content is preserved exactly, including comments and order.
  options:
    _input:
      description: A YAML document with a top-level mapping, or an empty string.
      type: str
      required: true
    values:
      description: New string values by variable name. Missing variables are appended, and V(null) removes a variable.
      type: dict
      required: true

EXAMPLES: |
  - name: Set a new password and remove the old one
    ansible.builtin.set_fact:
      text: "{{ text | nebula.ha.yaml_values({'password': next, 'password_before': none}) }}"

RETURN:
  _value:
    description: The updated document.
    type: str
