# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: of_series
  short_description: Look up a property of the cloud's OpenNebula release series
  version_added: 0.5.0
  author:
    - Nebula HA contributors (@nebula-ha)
  extends_documentation_fragment:
    - nebula.ha.internal
  description:
    - Reads a field of the table of series, C(plugins/module_utils/_opennebula/series.py).
    - The series is taken from the release that preflight selected, or else from C(one_version). If neither is available
      and the field differs between series, the filter fails instead of risking the wrong series.
    - The series in C(one_untested_series) has the values of the newest one in the table.
  options:
    _input:
      description: The name of the field.
      type: str
      required: true
    every:
      description:
        - Return the distinct items of all series in one list. Intended for hosts that preflight has not inspected.
      type: bool
      default: false
    unknown:
      description:
        - The value to return instead of an error when the series is needed and not known.
      type: raw

EXAMPLES: |
  - name: Show the packages of a node
    ansible.builtin.debug:
      msg: "{{ 'node_packages' | nebula.ha.of_series }}"

RETURN:
  _value:
    description: The value as a string, list or dictionary.
    type: raw
