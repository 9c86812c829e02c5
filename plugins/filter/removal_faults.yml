# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: removal_faults
  short_description: List the reasons why hosts cannot be removed from the cloud
  version_added: 0.2.0
  author:
    - Nebula HA contributors (@nebula-ha)
  extends_documentation_fragment:
    - nebula.ha.internal
  description:
    - Uses only the inventory. Whether a node still has VMs is checked later, when it is deleted from OpenNebula.
  options:
    _input:
      description: The C(groups) of the play.
      type: dict
      required: true
    hosts:
      description: The hosts to remove.
      type: list
      elements: str
      required: true
    last:
      description: Whether the last host of a group may be removed.
      type: bool
      default: false

EXAMPLES: |
  - name: Check that the host can be removed
    ansible.builtin.assert:
      that: groups | nebula.ha.removal_faults(['cache2']) == []

RETURN:
  _value:
    description: One message per reason. Empty if the hosts can be removed.
    type: list
    elements: str
