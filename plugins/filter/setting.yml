# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: setting
  short_description: Read a cloud-wide variable and convert it to its declared type
  version_added: 0.5.0
  author:
    - Nebula HA contributors (@nebula-ha)
  description:
    - Extra variables are strings, INI inventories quote values, and a list of one item is often written without brackets.
      The roles read every C(one_*) variable through this filter to get the declared type in all these cases.
    - An empty value selects the default of the role P(nebula.ha.one#role).
    - If the group C(ceph_hosts) has hosts, the settings for Ceph and the shared storage are those of that cluster.
    - For C(one_allow_list), C(auto) yields the mode of the cloud's release series.
    - An invalid value fails the task with the same error and suggested fix that M(nebula.ha.preflight_inventory) reports.
  options:
    _input:
      description: The name of the variable.
      type: str
      required: true
    as_given:
      description: Whether to leave out what other variables and the release imply.
      type: bool
      default: false
      version_added: 0.11.0

EXAMPLES: |
  - name: Show the port of the web interface
    ansible.builtin.debug:
      msg: "{{ 'one_web_port' | nebula.ha.setting }}"

RETURN:
  _value:
    description: The value, with the type declared by the role P(nebula.ha.one#role).
    type: raw
