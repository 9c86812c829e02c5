#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Manage several marked blocks of a text file in one task."""

from __future__ import annotations

DOCUMENTATION = r"""
module: text_blocks
short_description: Manage several marked blocks of a text file in one task
version_added: 0.4.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Writes each block between two marker comments and preserves the rest of the file. A missing file is created.
  - M(ansible.builtin.blockinfile) needs one call per block. When every host has a block for every other host, the
    number of calls would grow quadratically.
extends_documentation_fragment:
  - ansible.builtin.files
  - nebula.ha.attributes.declared
  - nebula.ha.internal
options:
  path:
    description: Path of the file.
    type: path
    required: true
  blocks:
    description: The text of each block, by name. An empty string removes the block. Other blocks are left unchanged.
    type: dict
    required: true
  author:
    description: Name included in the marker comments, to tell readers what would overwrite their edits.
    type: str
    required: true
"""

EXAMPLES = r"""
- name: Manage the authorized SSH keys
  nebula.ha.text_blocks:
    path: /var/lib/one/.ssh/authorized_keys
    owner: oneadmin
    group: oneadmin
    mode: "0600"
    author: nebula.ha.oneadmin_ssh
    blocks:
      node1: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI oneadmin@node1
      node9: ""
"""

RETURN = r"""
blocks:
  description: Names of the blocks that were written or removed, or would be.
  returned: success
  type: list
  elements: str
"""

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._system.marked_blocks import set_blocks
from ansible_collections.nebula.ha.plugins.module_utils._system.safe_paths import read_linked_file
from ansible_collections.nebula.ha.plugins.module_utils._system.text_file import (
    make_diff,
    replace_text,
    reporting_errors,
)


def main() -> None:
    """Write the file if a block differs."""
    module = AnsibleModule(
        argument_spec={
            "path": {"type": "path", "required": True},
            "blocks": {"type": "dict", "required": True},
            "author": {"type": "str", "required": True},
        },
        add_file_common_args=True,
        supports_check_mode=True,
    )
    path = module.params["path"]
    with reporting_errors(module, path):
        before = after = read_linked_file(path).decode("utf-8", "surrogateescape")
    written = []
    for name, block in module.params["blocks"].items():
        text = set_blocks(after, {name: block}, module.params["author"])
        if text != after:
            written.append(name)
        after = text
    if written and not module.check_mode:
        replace_text(module, path, after)
    changed = module.set_fs_attributes_if_different(module.load_file_common_arguments(module.params), bool(written))
    module.exit_json(
        changed=changed,
        blocks=written,
        diff=make_diff(path, before, after),
    )


if __name__ == "__main__":
    main()
