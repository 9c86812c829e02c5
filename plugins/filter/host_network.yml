# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: host_network
  short_description: Collect a host's network declaration
  version_added: 0.5.0
  author:
    - Nebula HA contributors (@nebula-ha)
  extends_documentation_fragment:
    - nebula.ha.internal
  description:
    - Returns the arguments of M(nebula.ha.host_network) for a host. They are empty if the host has neither
      C(one_interfaces) nor, as a node, C(one_bridge).
  options:
    _input:
      description: The host's inventory name.
      type: str
      required: true
    hostvars:
      description: The C(hostvars) of the play.
      type: dict
      required: true
    peers:
      description: Also return the peers. Their MTUs are read from their variable of this name, which is by address.
      type: str

EXAMPLES: |
  - name: Show the host's declaration
    ansible.builtin.debug:
      msg: "{{ inventory_hostname | nebula.ha.host_network(hostvars) }}"

RETURN:
  _value:
    description: The module's arguments.
    type: dict
