# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: cloud_networks
  short_description: List the hosts' addresses on each of the cloud's networks
  version_added: 0.9.0
  author:
    - Nebula HA contributors (@nebula-ha)
  extends_documentation_fragment:
    - nebula.ha.internal
  description:
    - The network C(management) has all hosts that are not being removed.
    - C(storage) and C(migration) are listed if they have a subnet of their own, with the hosts that use them.
  options:
    _input:
      description: The variable C(hostvars).
      type: dict
      required: true

EXAMPLES: |
  - name: Show the networks
    ansible.builtin.debug:
      msg: "{{ hostvars | nebula.ha.cloud_networks }}"

RETURN:
  _value:
    description: The addresses by network and host name.
    type: dict
