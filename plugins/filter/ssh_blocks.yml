# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: ssh_blocks
  short_description: Build per-host blocks for known_hosts or authorized_keys
  version_added: 0.5.0
  author:
    - Nebula HA contributors (@nebula-ha)
  extends_documentation_fragment:
    - nebula.ha.internal
  description:
    - Uses the host keys collected by preflight, or the key pairs created by the role P(nebula.ha.oneadmin_ssh#role).
  options:
    _input:
      description: The host names.
      type: list
      elements: str
      required: true
    file:
      description: The file for which to build the blocks.
      type: str
      choices: [known_hosts, authorized_keys]
      required: true
    hostvars:
      description: The C(hostvars) of the play.
      type: dict
      required: true

EXAMPLES: |
  - name: Show the hosts' known_hosts entries
    ansible.builtin.debug:
      msg: "{{ ansible_play_hosts | nebula.ha.ssh_blocks('known_hosts', hostvars) }}"

RETURN:
  _value:
    description: The text of each block, by host.
    type: dict
