# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: host_variable
  short_description: Read a variable of another host
  version_added: 0.6.0
  author:
    - Nebula HA contributors (@nebula-ha)
  extends_documentation_fragment:
    - nebula.ha.internal
  description:
    - Internal to this collection, and may change in any release.
    - Unlike the filter C(default), it fails on a value that refers to an undefined variable, or if the host has a former name.
  positional: hostvars, name, default
  options:
    _input:
      description: The inventory name of the host.
      type: str
      required: true
    hostvars:
      description: The C(hostvars) of the play.
      type: dict
      required: true
    name:
      description: The name of the variable.
      type: str
      required: true
    default:
      description: The result if the host lacks the variable.
      type: raw

EXAMPLES: |
  - name: Count the nodes that have a BMC
    ansible.builtin.debug:
      msg: "{{ groups['nodes'] | map('nebula.ha.host_variable', hostvars, 'vm_failover_bmc') | select | length }}"

RETURN:
  _value:
    description: The value.
    type: raw
