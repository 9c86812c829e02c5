# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: zone_origin
  short_description: Select the front-end that brings the zone into an adopted cloud
  version_added: 0.7.0
  author:
    - Nebula HA contributors (@nebula-ha)
  extends_documentation_fragment:
    - nebula.ha.internal
  description:
    - Decides whose SQLite database is converted, and which front-ends receive the operator's files.
  options:
    _input:
      description: Pairs of a front-end's name and its result of M(nebula.ha.database_backend_info), in rank order.
      type: list
      elements: list
      required: true

EXAMPLES: |
  - name: Select the front-end that has the zone
    ansible.builtin.set_fact:
      origin: "{{ names | zip(names | map('extract', hostvars, 'found')) | nebula.ha.zone_origin }}"
    vars:
      names: "{{ groups['frontends'] }}"

RETURN:
  _value:
    description: The fields of C(Origin) in C(plugin_utils/_raft/origin.py).
    type: dict
