# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: hosts
  short_description: Resolve the absent groups in a play's host pattern
  version_added: 0.7.0
  author:
    - Nebula HA contributors (@nebula-ha)
  extends_documentation_fragment:
    - nebula.ha.internal
  description:
    - Drops the groups that the inventory lacks, about which Ansible would warn.
    - A first play could not do this, because a task cannot create an empty group and C(--list-hosts) runs no task.
    - Fails if Ansible has cut an argument of C(-e) at a space, or altered it at a backslash. Every playbook's first play
      uses this filter, because C(--limit), tags or C(--start-at-task) could skip a task.
    - Also fails if the inventory or C(-e) has a former name. It sees the hosts' variables from the second play on.
  options:
    _input:
      description:
        - Group names or C(localhost), separated by commas. C(cloud) stands for all groups of the collection.
        - A leading C(!) excludes.
      type: str
      required: true

EXAMPLES: |
  - name: Configure the remaining hosts
    hosts: "{{ 'cloud,!leaving' | nebula.ha.hosts }}"
    roles: [nebula.ha.common]

RETURN:
  _value:
    description: A host pattern.
    type: str
