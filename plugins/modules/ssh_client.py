#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give a user an SSH key pair and the keys of the hosts that it connects to."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ssh_client
short_description: Give a user an SSH key pair and the keys of the hosts that it connects to
version_added: 0.6.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Creates the directory and an RSA key pair, and corrects their owner and mode. An existing private key is never
    replaced. A public key that is missing or does not match it is restored.
  - This is a single task because it runs on every host.
extends_documentation_fragment:
  - nebula.ha.attributes.declared
  - nebula.ha.internal
options:
  user:
    description: The user and group that own the key pair.
    type: str
    required: true
  path:
    description: Path of the private key.
    type: path
    required: true
  known_hosts:
    description: The lines of each host, by name, as in O(nebula.ha.text_blocks#module:blocks).
    type: dict
    default: {}
  known_hosts_path:
    description: The file for O(known_hosts), which belongs to root.
    type: path
    default: /etc/ssh/ssh_known_hosts
  key_only:
    description:
      - Whether to replace a password field of C(!) with C(*). Both admit no password, but sshd without PAM takes the
        former for a locked account and refuses its keys too.
    type: bool
    default: false
    version_added: 0.9.0
  author:
    description: Name included in the marker comments of O(known_hosts).
    type: str
    required: true
"""

EXAMPLES = r"""
- name: Create oneadmin's key pair and trust node1
  nebula.ha.ssh_client:
    user: oneadmin
    path: /var/lib/one/.ssh/id_rsa
    author: nebula.ha.oneadmin_ssh
    known_hosts:
      node1: node1,192.0.2.41 ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI
"""

RETURN = r"""
public_key:
  description: The type and value of the public key. Empty in check mode if there is no private key yet.
  returned: success
  type: str
written:
  description: Files and directories that changed, or would.
  returned: success
  type: list
  elements: str
"""

import os
import re
from functools import partial

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._system.declared_files import (
    SECRET_MODE,
    Declaration,
    Entry,
    apply_declaration,
)
from ansible_collections.nebula.ha.plugins.module_utils._system.marked_blocks import edit_file, set_blocks
from ansible_collections.nebula.ha.plugins.module_utils._system.safe_paths import read_file
from ansible_collections.nebula.ha.plugins.module_utils._system.text_file import (
    MODE,
    Changes,
    TextFile,
    make_diff,
    read_or_empty,
    reporting_errors,
    update_file,
)

KEY_BITS = 4096
SHADOW = "/etc/shadow"


def read_regular_file(module: AnsibleModule, path: str) -> str:
    """Return a file's contents, or an empty string if it is missing or a symbolic link."""
    with reporting_errors(module, path):
        found = read_file(path)
    return found[0].decode("utf-8", "surrogateescape") if found else ""


def generate_private_key(module: AnsibleModule) -> str:
    """Return a new private key, or an empty string in check mode."""
    if module.check_mode:
        return ""
    path = os.path.join(module.tmpdir, "key")
    keygen = module.get_bin_path("ssh-keygen", required=True)
    module.run_command([keygen, "-q", "-t", "rsa", "-b", str(KEY_BITS), "-N", "", "-C", "", "-f", path], check_rc=True)
    return read_or_empty(path)


def derive_public_key(module: AnsibleModule, path: str) -> str:
    """Return the type and value of a private key's public key."""
    code, out, error = module.run_command(
        [module.get_bin_path("ssh-keygen", required=True), "-y", "-P", "", "-f", path]
    )
    if code:
        module.fail_json(
            msg=f"Cannot read the SSH key {path}: {' '.join(error.split())}. Remove its passphrase, or delete the file "
            "to get a new key."
        )
    return " ".join(out.split()[:2])


def admit_keys(module: AnsibleModule, user: str, changes: Changes) -> None:
    """Unlock an account that has never had a password. One whose password was locked stays so."""
    if re.search(rf"(?m)^{re.escape(user)}:![!*]?:", read_or_empty(SHADOW)):
        changes.add(SHADOW, make_diff(SHADOW, f"{user}:!\n", f"{user}:*\n"))
        if not module.check_mode:
            module.run_command([module.get_bin_path("usermod", required=True), "--password", "*", user], check_rc=True)


def main() -> None:
    """Correct the private key, then the public key, then the known hosts."""
    module = AnsibleModule(
        argument_spec={
            "user": {"type": "str", "required": True},
            "path": {"type": "path", "required": True},
            "known_hosts": {"type": "dict", "default": {}},
            "known_hosts_path": {"type": "path", "default": "/etc/ssh/ssh_known_hosts"},
            "key_only": {"type": "bool", "default": False},
            "author": {"type": "str", "required": True},
        },
        supports_check_mode=True,
    )
    params = module.params
    path, owned = params["path"], partial(Entry, params["user"], params["user"])
    private = read_regular_file(module, path) if os.path.lexists(path) else generate_private_key(module)
    files = {} if os.path.islink(path) else {path: owned(SECRET_MODE, private, secret=True)}
    changes = apply_declaration(module, Declaration({os.path.dirname(path): owned(0o700)}, files, {}))
    public = derive_public_key(module, path) if os.path.lexists(path) else ""
    if public:
        line = read_regular_file(module, f"{path}.pub")
        entry = owned(MODE, line if line.split()[:2] == public.split() else f"{public}\n")
        with reporting_errors(module, f"{path}.pub"):
            update_file(module, f"{path}.pub", TextFile(entry.content, entry.find_access()), changes)
    edit = partial(set_blocks, blocks=params["known_hosts"], author=params["author"])
    edit_file(module, params["known_hosts_path"], MODE, edit, changes)
    if params["key_only"]:
        admit_keys(module, params["user"], changes)
    module.exit_json(changed=bool(changes.written), public_key=public, written=changes.written, diff=changes.diff)


if __name__ == "__main__":
    main()
