# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: of_system
  short_description: Look up a value that depends on the host's operating system
  version_added: 0.5.0
  author:
    - Nebula HA contributors (@nebula-ha)
  extends_documentation_fragment:
    - nebula.ha.internal
  description:
    - Reads a field of the table in C(plugins/plugin_utils/_settings/distributions.py).
    - The facts C(distribution) and C(distribution_version) select the system. Without them, and on a system that the
      table lacks, the result is the value for Debian 12.
  options:
    _input:
      description: The name of the field.
      type: str
      required: true

EXAMPLES: |
  - name: Show the packages that provide the fence agents
    ansible.builtin.debug:
      msg: "{{ 'fence_packages' | nebula.ha.of_system }}"

RETURN:
  _value:
    description: A string, list or dictionary.
    type: raw
