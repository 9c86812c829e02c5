# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: refused_settings
  short_description: Find the operator's settings that collide with the managed configuration
  version_added: 0.7.0
  author:
    - Nebula HA contributors (@nebula-ha)
  description:
    - Compares each file's C(overrides) with its other edits, and with the packaged values that the collection relies on.
  extends_documentation_fragment:
    - nebula.ha.internal
  options:
    _input:
      description: The option C(files) of M(nebula.ha.oned_conf).
      type: list
      elements: dict
      required: true

EXAMPLES: |
  - name: Show the refused settings
    ansible.builtin.debug:
      msg: "{{ files | nebula.ha.refused_settings }}"

RETURN:
  _value:
    description: One message for each refused setting.
    type: list
    elements: str
