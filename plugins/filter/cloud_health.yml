# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: cloud_health
  short_description: Evaluate the health of the whole cloud
  version_added: 0.2.0
  author:
    - Nebula HA contributors (@nebula-ha)
  description:
    - Compares the probe results of all hosts with the inventory. The result has a status (healthy, degraded or
      no_service), a summary, the leader, the holder of the virtual IP, an entry per host, and each problem with its next
      step.
    - An unreachable host is listed and reported as a problem. A host excluded by C(--limit) is not evaluated.
  positional: groups, hostvars
  options:
    _input:
      description:
        - The cloud's settings name, floating_address, service_name, web_port, api_port, api_read_port, flow_port,
          gate_port, rpc_port, sunstone_port, memcached_port and share. Missing keys take the defaults of the role C(one).
          Individual checks may read further keys.
      type: dict
      required: true
    groups:
      description: Ansible's C(groups).
      type: dict
      required: true
    hostvars:
      description: Ansible's C(hostvars), from which the registered results are read.
      type: dict
      required: true
    machine:
      description: Variable under which M(nebula.ha.machine_info) was registered.
      type: str
      default: __health_machine
    zone:
      description: Variable under which M(nebula.ha.zone_health) was registered on the front-ends.
      type: str
      default: __health_zone
    leaving:
      description: Hosts that are being removed from the cloud and are not evaluated.
      type: list
      elements: str
      default: []
    absent:
      description: Hosts that the run has left out. They are reported, but do not affect may_settle.
      type: list
      elements: str
      default: []
      version_added: 0.7.0
  seealso:
    - module: nebula.ha.machine_info
    - module: nebula.ha.zone_health
    - plugin: nebula.ha.health_table
      plugin_type: filter

EXAMPLES: |
  - name: Evaluate the cloud's health
    ansible.builtin.debug:
      msg: "{{ {'floating_address': '192.0.2.10'} | nebula.ha.cloud_health(groups, hostvars) | nebula.ha.health_table }}"

RETURN:
  _value:
    description:
      - A dictionary with the keys state, sentence, web, api, reads, flow, gate, address, leader, holder, package, bare
        (front-ends responded, but none has OpenNebula installed), machines (each with its parts), zone, problems (each
        with code, severity, machine, sentence, any measures and next_step), codes, headline, planned, room,
        protection (of the VMs; null if unknown),
        gateways (their host and networks, or null),
        backups (null if disabled or unknown), not_set_up (a message each for backups and alerts, if they are off) and
        may_settle (whether waiting after a deployment can help).
    type: dict
