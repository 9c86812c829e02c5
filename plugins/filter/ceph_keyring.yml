# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: ceph_keyring
  short_description: Render the keyring of a user of the cloud's own Ceph cluster
  version_added: 0.5.0
  author:
    - Nebula HA contributors (@nebula-ha)
  extends_documentation_fragment:
    - nebula.ha.internal
  description:
    - The user's key is derived from the secret and the user's name, so it is the same on every run.
  options:
    _input:
      description: The user, such as C(client.admin).
      type: str
      required: true
    secret:
      description: The value of C(one_ceph_secret).
      type: str
      required: true

EXAMPLES: |
  - name: Write the administrator's keyring
    ansible.builtin.copy:
      content: "{{ 'client.admin' | nebula.ha.ceph_keyring(one_ceph_secret) }}"
      dest: /etc/ceph/ceph.client.admin.keyring
      mode: "0600"
    no_log: true

RETURN:
  _value:
    description: The contents of the keyring.
    type: str
