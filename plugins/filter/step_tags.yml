# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: step_tags
  short_description: Tag a task that serves several of the steps install, configure and service
  version_added: 0.6.0
  author:
    - Nebula HA contributors (@nebula-ha)
  extends_documentation_fragment:
    - nebula.ha.internal
  description:
    - Ansible skips a task if any of its tags is skipped, so C(--skip-tags install) would also keep
      M(nebula.ha.service) from configuring and starting its service.
    - This filter leaves out the skipped tags. C(--tags) still selects the task, and the task itself omits the work of
      a skipped step.
  options:
    _input:
      description: The tags, separated by spaces. Ansible would split the template at a comma.
      type: str
      required: true

EXAMPLES: |
  - name: Install and start memcached
    nebula.ha.service:
      packages: [memcached]
      units:
        memcached: {}
    tags: "{{ 'install service' | nebula.ha.step_tags }}"

RETURN:
  _value:
    description: The tags that C(--skip-tags) does not name, in the given order.
    type: list
    elements: str
