# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: uninstall_plan
  short_description: Decide whether the cloud may be uninstalled, and which data is erased
  version_added: 0.7.0
  author:
    - Nebula HA contributors (@nebula-ha)
  extends_documentation_fragment:
    - nebula.ha.internal
  description:
    - Reads C(uninstall_erase), and evaluates the hosts' states.
  options:
    _input:
      description: The value of C(uninstall_erase).
      type: raw
      required: true
    hosts:
      description: The C(state) that M(nebula.ha.uninstall) has returned, by host.
      type: dict
      default: {}
    discard_vms:
      description: Whether VMs that do not run may exist.
      type: bool
      default: false

EXAMPLES: |
  - name: Show the data that stays
    ansible.builtin.debug:
      msg: "{{ ('ceph' | nebula.ha.uninstall_plan).kept }}"

RETURN:
  _value:
    description: The kinds of data that are C(erased) and C(kept), and the C(refusals) as messages.
    type: dict
