# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: cloud_report
  short_description: Render a cloud's health report as HTML, SVG or JSON
  version_added: 0.2.0
  author:
    - Nebula HA contributors (@nebula-ha)
  description:
    - The file extension selects the format. C(.html) gives a self-contained page, C(.svg) only the diagram of the cloud,
      and C(.json) the unmodified health result.
  positional: path
  options:
    _input:
      description: The result of P(nebula.ha.cloud_health#filter).
      type: dict
      required: true
    path:
      description: Name of the output file. Only the extension is used.
      type: str
      required: true
  seealso:
    - plugin: nebula.ha.cloud_health
      plugin_type: filter

EXAMPLES: |
  - name: Write the health report as HTML
    ansible.builtin.copy:
      content: "{{ verdict | nebula.ha.cloud_report('cloud.html') }}"
      dest: /tmp/cloud.html
      mode: "0644"

RETURN:
  _value:
    description: The rendered report.
    type: str
