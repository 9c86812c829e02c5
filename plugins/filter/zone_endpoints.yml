# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: zone_endpoints
  short_description: List the names and oned endpoints of front-ends
  version_added: 0.1.0
  author:
    - Nebula HA contributors (@nebula-ha)
  extends_documentation_fragment:
    - nebula.ha.internal
  description:
    - Only the inventory is used, so the result does not depend on which hosts are reachable.
  options:
    _input:
      description: Names of front-ends.
      type: list
      elements: str
      required: true
    hostvars:
      description: The C(hostvars) of the play.
      type: dict
      required: true
    port:
      description: The port of oned.
      type: int
      default: 2633

EXAMPLES: |
  - name: Check the zone's health
    nebula.ha.zone_health:
      servers: "{{ groups['frontends'] | nebula.ha.zone_endpoints(hostvars, one_rpc_port) }}"

RETURN:
  _value:
    description: The name and endpoint of each front-end.
    type: list
    elements: dict
