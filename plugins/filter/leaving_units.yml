# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: leaving_units
  short_description: List the systemd units to stop on a host that is removed from the cloud
  version_added: 0.5.0
  author:
    - Nebula HA contributors (@nebula-ha)
  extends_documentation_fragment:
    - nebula.ha.internal
  description:
    - Collects the units from C(meta/leaving.yml) of each role that runs on the host's groups, in reverse start order.
  options:
    _input:
      description: The host's inventory groups.
      type: list
      elements: str
      required: true

EXAMPLES: |
  - name: Stop the cloud's services on a leaving host
    nebula.ha.service:
      stopped: "{{ group_names | nebula.ha.leaving_units }}"

RETURN:
  _value:
    description: Unit names or glob patterns.
    type: list
    elements: str
