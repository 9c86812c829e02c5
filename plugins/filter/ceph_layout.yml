# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: ceph_layout
  short_description: Describe a host's part in the cloud's own Ceph cluster
  version_added: 0.5.0
  author:
    - Nebula HA contributors (@nebula-ha)
  extends_documentation_fragment:
    - nebula.ha.internal
  description:
    - Uses only the inventory. Hosts in C(one_leaving) are left out.
  options:
    _input:
      description: The name of the host.
      type: str
      required: true

EXAMPLES: |
  - name: Show the monitors
    ansible.builtin.debug:
      msg: "{{ (inventory_hostname | nebula.ha.ceph_layout).monitors }}"

RETURN:
  _value:
    description:
      - The cluster's C(fsid) and C(subnet), the addresses of its C(monitors) by name, the C(reserved_ports) that VM
        consoles must avoid, and the C(reserved_memory_mb) of the host. Empty if the group C(ceph_hosts) is.
    type: dict
