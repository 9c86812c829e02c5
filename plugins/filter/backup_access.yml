# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: backup_access
  short_description: Derive how the cloud's hosts reach the backup repository
  version_added: 0.5.0
  author:
    - Nebula HA contributors (@nebula-ha)
  extends_documentation_fragment:
    - nebula.ha.internal
  description:
    - The SSH key is derived from the repository's password, so that new hosts need nothing but the vault.
  options:
    _input:
      description: The value of C(one_backup_repository).
      type: str
      required: true
    password:
      description: The value of C(one_backup_password).
      type: str
      required: true

EXAMPLES: |
  - name: Show the key to authorize on the backup server
    ansible.builtin.debug:
      msg: "{{ (one_backup_repository | nebula.ha.backup_access(one_backup_password)).public_key }}"

RETURN:
  _value:
    description:
      - The repository's C(kind) (V(sftp) or V(s3)), C(host), C(port) (V(0) for the default), C(user) and C(path).
      - The C(private_key) and the C(public_key) for SSH, which are empty for S3.
    type: dict
