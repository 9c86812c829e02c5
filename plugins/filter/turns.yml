# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: turns
  short_description: List the hosts on which a service was started or needs a restart or reload
  version_added: 0.5.0
  author:
    - Nebula HA contributors (@nebula-ha)
  extends_documentation_fragment:
    - nebula.ha.internal
  description:
    - Builds the input of P(nebula.ha.rolling_restart#role), which handles one host at a time. Hosts that are no longer in
      the play are left out.
  options:
    _input:
      description: The variable in which M(nebula.ha.service) registered its result.
      type: str
      required: true
    hosts:
      description: The hosts in restart order. Defaults to the hosts of the play.
      type: list
      elements: str

EXAMPLES: |
  - name: Show which caches have to restart
    ansible.builtin.debug:
      msg: "{{ 'memcached' | nebula.ha.turns }}"

RETURN:
  _value:
    description: For each host its name (C(host)), and the units that were C(started) or need a C(restart) or C(reload).
    type: list
    elements: dict
