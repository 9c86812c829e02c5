# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: explained_by_absence
  short_description: Tell whether absent hosts explain all problems of a cloud
  version_added: 0.7.0
  author:
    - Nebula HA contributors (@nebula-ha)
  extends_documentation_fragment:
    - nebula.ha.internal
  description:
    - Decides the exit status of a run that has left hosts out. A VM that is down, or a fatal problem, is never explained.
  positional: absent
  options:
    _input:
      description: The result of P(nebula.ha.cloud_health#filter).
      type: dict
      required: true
    absent:
      description: The hosts that the run has left out.
      type: list
      elements: str
      required: true

EXAMPLES: |
  - name: Require that nothing but one3 has failed
    ansible.builtin.assert:
      that: health | nebula.ha.explained_by_absence(['one3'])

RETURN:
  _value:
    description: Whether every warning is about an absent host, or about the replicas that Ceph lacks without it.
    type: bool
