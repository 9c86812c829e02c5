# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: members
  short_description: Expand host and group names into a list of hosts
  version_added: 0.5.0
  author:
    - Nebula HA contributors (@nebula-ha)
  extends_documentation_fragment:
    - nebula.ha.internal
  description:
    - Returns each host once, in the order given. Names that are not in the inventory are kept, so that the caller can
      report them.
  options:
    _input:
      description: Host and group names, as a list or a comma-separated string.
      type: raw
      required: true
    groups:
      description: The hosts of each group, as in the variable C(groups).
      type: dict
      required: true
    scope:
      description: Limits the group C(all) to these hosts. Other names are not affected.
      type: list
      elements: str

EXAMPLES: |
  - name: Show the selected hosts
    ansible.builtin.debug:
      msg: "{{ 'nodes, fe1' | nebula.ha.members(groups) }}"

RETURN:
  _value:
    description: The host names.
    type: list
    elements: str
