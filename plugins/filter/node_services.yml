# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: node_services
  short_description: Estimate the memory that a node's own services need
  version_added: 0.9.0
  author:
    - Nebula HA contributors (@nebula-ha)
  extends_documentation_fragment:
    - nebula.ha.internal
  description:
    - Uses only the inventory.
  options:
    _input:
      description: The name of the host.
      type: str
      required: true

EXAMPLES: |
  - name: Show the estimate
    ansible.builtin.debug:
      msg: "{{ (inventory_hostname | nebula.ha.node_services).estimate }}"

RETURN:
  _value:
    description: The C(estimate) in MiB, and whether the cloud has its own C(ceph).
    type: dict
