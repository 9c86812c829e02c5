# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: next_steps
  short_description: Suggest the commands to run after a health report
  version_added: 0.1.0
  author:
    - Nebula HA contributors (@nebula-ha)
  extends_documentation_fragment:
    - nebula.ha.internal
  description:
    - Explains how to log in, and gives complete commands for the report's next steps.
    - The commands use the same inventory and vault options as the current run.
  positional: inventory_dir, certificate
  options:
    _input:
      description: The result of P(nebula.ha.cloud_health#filter).
      type: dict
      required: true
    inventory_dir:
      description: The inventory directory, whose C(group_vars/all) contains C(vault.yml) and C(ca.crt).
      type: str
      required: true
    acme:
      description: URL of the ACME directory that issues the certificate. Empty for none.
      type: str
      default: ""
      version_added: 0.7.0
    certificate:
      description: Path of the user-supplied certificate. Empty if the cloud's CA issued the certificate.
      type: str
      default: ""
    new_release:
      description: Whether this run has installed or updated OpenNebula, after which the drill is suggested.
      type: bool
      default: false
      version_added: 0.8.0
  seealso:
    - plugin: nebula.ha.cloud_health
      plugin_type: filter

EXAMPLES: |
  - name: Show the next commands
    ansible.builtin.debug:
      msg: "{{ cloud | nebula.ha.cloud_health(groups, hostvars) | nebula.ha.next_steps(inventory_dir) }}"

RETURN:
  _value:
    description: The lines to print.
    type: list
    elements: str
