# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: clock_faults
  short_description: Compare the hosts' clocks
  version_added: 0.7.0
  author:
    - Nebula HA contributors (@nebula-ha)
  extends_documentation_fragment:
    - nebula.ha.internal
  description:
    - Repeats the clock check of M(nebula.ha.preflight_machines), after chrony has been configured.
  positional: tolerance
  options:
    _input:
      description: The C(facts) of M(nebula.ha.preflight_facts), by host.
      type: dict
      required: true
    tolerance:
      description: Maximum clock skew between two hosts, in seconds.
      type: float
      required: true

EXAMPLES: |
  - name: Show the clocks that differ
    ansible.builtin.debug:
      msg: "{{ facts_by_host | nebula.ha.clock_faults(2) }}"

RETURN:
  _value:
    description: An error message for each host whose clock differs.
    type: list
    elements: str
