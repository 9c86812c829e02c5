# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: host_address
  short_description: Look up the address at which other hosts reach a host
  version_added: 0.2.0
  author:
    - Nebula HA contributors (@nebula-ha)
  description:
    - Returns the host's C(one_address), else its C(ansible_host), else its name. Only the inventory is used, so the
      result does not depend on which hosts are reachable.
  options:
    _input:
      description: The name of the host.
      type: str
      required: true
    hostvars:
      description: The C(hostvars) of the play.
      type: dict
      required: true
    network:
      description: Return the address for this kind of traffic, which may have a dedicated network.
      type: str
      choices: [storage, migration]
      version_added: 0.5.0

EXAMPLES: |
  - name: Show the address of the first cache
    ansible.builtin.debug:
      msg: "{{ groups['caches'] | first | nebula.ha.host_address(hostvars) }}"

RETURN:
  _value:
    description: The address.
    type: str
