# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: health_table
  short_description: Format the health of a cloud or zone as text
  version_added: 0.1.0
  author:
    - Nebula HA contributors (@nebula-ha)
  description:
    - Produces the summary, tables of the hosts and zone servers, each problem with its next step, and the URLs of the web
      interface and the API.
  options:
    _input:
      description: The result of P(nebula.ha.cloud_health#filter) or M(nebula.ha.zone_health).
      type: dict
      required: true
  seealso:
    - plugin: nebula.ha.zone_health
      plugin_type: module
    - plugin: nebula.ha.cloud_health
      plugin_type: filter

EXAMPLES: |
  - name: Check the zone's health
    nebula.ha.zone_health:
    register: health

  - name: Show the zone's health
    ansible.builtin.debug:
      msg: "{{ health | nebula.ha.health_table }}"

RETURN:
  _value:
    description: The lines of the report.
    type: list
    elements: str
