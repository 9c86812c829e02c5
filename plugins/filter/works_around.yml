# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: works_around
  short_description: Test whether a workaround for an OpenNebula defect is enabled
  version_added: 0.5.0
  author:
    - Nebula HA contributors (@nebula-ha)
  extends_documentation_fragment:
    - nebula.ha.internal
  description:
    - True unless C(one_workarounds_off) names the workaround. The names are those of the table in
      C(plugins/module_utils/_opennebula/workarounds.py), which C(docs/upstream.md) shows.
  options:
    _input:
      description: The name of the workaround.
      type: str
      required: true

EXAMPLES: |
  - name: Show whether a leader waits for its followers before it stops
    ansible.builtin.debug:
      msg: "{{ 'parting' | nebula.ha.works_around }}"

RETURN:
  _value:
    description: Whether the workaround is enabled.
    type: bool
