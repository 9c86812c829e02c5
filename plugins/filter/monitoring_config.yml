# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: monitoring_config
  short_description: Build a configuration file of the monitoring services
  version_added: 0.5.0
  author:
    - Nebula HA contributors (@nebula-ha)
  extends_documentation_fragment:
    - nebula.ha.internal
  description:
    - Returns a file for the current host as JSON, from the cloud's hosts and variables.
  options:
    _input:
      description:
        - The file. That of Alertmanager contains secrets.
        - V(integrations) lists the kinds of notification in that file, for M(nebula.ha.alert_test).
      type: str
      choices: [exporter, targets, prometheus, alertmanager, integrations]
      required: true
    probes:
      description: For the exporter, the host's options of M(nebula.ha.machine_info).
      type: dict

EXAMPLES: |
  - name: Show the scrape targets
    ansible.builtin.debug:
      msg: "{{ 'targets' | nebula.ha.monitoring_config }}"

RETURN:
  _value:
    description: The contents of the file.
    type: str
