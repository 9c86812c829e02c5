# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: debian_plan
  short_description: Plan what is left of an upgrade of Debian
  version_added: 0.10.0
  author:
    - Nebula HA contributors (@nebula-ha)
  extends_documentation_fragment:
    - nebula.ha.internal
  description:
    - Decides from the hosts' releases and records.
  options:
    _input:
      description: The results of M(nebula.ha.debian_upgrade), by host.
      type: dict
      required: true
    target:
      description: The value of C(upgrade_debian).
      type: raw
      required: true
    frontends:
      description: The front-ends.
      type: list
      elements: str
    ceph_hosts:
      description: The hosts of the cloud's own Ceph.
      type: list
      elements: str
    leader:
      description: The zone's leader, whose turn is the last.
      type: str
    version:
      description: The value of C(one_version).
      type: str

EXAMPLES: |
  - name: Plan what is left of an upgrade of Debian
    ansible.builtin.set_fact:
      result: "{{ {'fe1': state} | nebula.ha.debian_plan(13, frontends=['fe1']) }}"

RETURN:
  _value:
    description: The fields of C(Plan) in C(plugin_utils/_preflight/debian_plan.py).
    type: dict
