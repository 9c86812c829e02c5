# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: firewall_rules
  short_description: Compute a host's firewall rules from the inventory
  version_added: 0.3.0
  author:
    - Nebula HA contributors (@nebula-ha)
  extends_documentation_fragment:
    - nebula.ha.internal
  description:
    - Returns a rule for each port of the port table on which the host listens, with the addresses that need access. SSH
      and loopback ports get no rule. Only the inventory is used.
  options:
    _input:
      description: The name of the host.
      type: str
      required: true
    groups:
      description: Ansible's C(groups).
      type: dict
      required: true
    hostvars:
      description: Ansible's C(hostvars). Addresses are read from it.
      type: dict
      required: true
    ports:
      description: The values of configurable ports, by variable name.
      type: dict
      default: {}
    floating:
      description: The virtual IP of the load balancers.
      type: str
      default: ""
    leaving:
      description: Hosts that are being removed and no longer get access.
      type: list
      elements: str
      default: []
    trusted:
      description: Addresses and networks that may access all ports.
      type: list
      elements: str
      default: []
    series:
      description: The OpenNebula series or release whose ports to use. If empty, the ports of all series are used.
      type: str
      default: ""
      version_added: 0.5.0

EXAMPLES: |
  - name: Show this host's firewall rules
    ansible.builtin.debug:
      msg: "{{ inventory_hostname | nebula.ha.firewall_rules(groups, hostvars, floating='192.0.2.10') }}"

RETURN:
  _value:
    description:
      - A dictionary with trusted (ip and ip6) and rules, in evaluation order. Each rule has purpose, protocol, ports
        (empty for a protocol without ports), open, to and to_family (the destination of an open rule), and ip and ip6
        (the allowed sources of a restricted rule).
      - Its key local has the rules for the host's ordinary accounts, each with open, port and to (a list).
    type: dict
