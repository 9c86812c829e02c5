#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Configure live migration and shutdown in the copies of kvmrc."""

from __future__ import annotations

DOCUMENTATION = r"""
module: kvmrc
short_description: Configure live migration and shutdown in OpenNebula's KVM driver
version_added: 0.7.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Appends a block to each file. It extends the file's own C(MIGRATE_OPTIONS), and lets a shutdown of the cloud raise
    C(SHUTDOWN_TIMEOUT). The driver reads the file for each action, so nothing needs a restart.
extends_documentation_fragment:
  - nebula.ha.attributes.declared
  - nebula.ha.internal
options:
  paths:
    description: The copies of C(kvmrc). A missing one is skipped.
    type: list
    elements: path
    required: true
  auto_converge:
    description: Whether QEMU slows a guest that changes its memory faster than a migration copies it.
    type: bool
    default: true
  bandwidth_mb:
    description: MiB per second that each migration may send. V(0) is no limit.
    type: int
    default: 0
"""

EXAMPLES = r"""
- name: Limit live migrations to 500 MiB/s
  nebula.ha.kvmrc:
    paths: [/var/lib/one/remotes/etc/vmm/kvm/kvmrc]
    bandwidth_mb: 500
"""

RETURN = r"""
written:
  description: Files that were written, or would be.
  returned: success
  type: list
  elements: str
"""

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._migration.kvmrc import OptionsError, configure
from ansible_collections.nebula.ha.plugins.module_utils._system.safe_paths import Access, read_file
from ansible_collections.nebula.ha.plugins.module_utils._system.text_file import (
    Changes,
    TextFile,
    reporting_errors,
    update_file,
)


def main() -> None:
    """Update each copy that exists."""
    module = AnsibleModule(
        argument_spec={
            "paths": {"type": "list", "elements": "path", "required": True},
            "auto_converge": {"type": "bool", "default": True},
            "bandwidth_mb": {"type": "int", "default": 0},
        },
        supports_check_mode=True,
    )
    changes = Changes([], [], [])
    for path in module.params["paths"]:
        with reporting_errors(module, path):
            found = read_file(path)
            if found is None:
                continue
            text = found[0].decode("utf-8", "surrogateescape")
            try:
                text = configure(text, module.params["auto_converge"], module.params["bandwidth_mb"])
            except OptionsError:
                text = configure(text, False, 0)
                module.warn(
                    f"MIGRATE_OPTIONS in {path} is not a plain list of options, so one_migration_auto_converge and "
                    "one_migration_bandwidth_mb are not applied. Add their options to it yourself, and unset them."
                )
            update_file(module, path, TextFile(text, Access.from_status(found[1])), changes)
    module.exit_json(changed=bool(changes.written), written=changes.written, diff=changes.diff)


if __name__ == "__main__":
    main()
