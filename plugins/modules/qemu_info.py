#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""List the VMs that run a QEMU which an update has replaced."""

from __future__ import annotations

DOCUMENTATION = r"""
module: qemu_info
short_description: List the VMs that run a QEMU which an update has replaced
description:
  - Finds the node's VMs whose executable or libraries have been replaced. The batch output of needrestart omits them.
version_added: 0.9.0
author:
  - Nebula HA contributors (@nebula-ha)
extends_documentation_fragment:
  - nebula.ha.attributes.read_only
  - nebula.ha.internal
options: {}
"""

EXAMPLES = r"""
- name: List the VMs that run an outdated QEMU
  nebula.ha.qemu_info:
  register: qemu
"""

RETURN = r"""
outdated:
  description: The IDs of the VMs.
  returned: success
  type: list
  elements: int
"""

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._system.qemu_processes import list_processes


def main() -> None:
    """Read the processes and exit."""
    module = AnsibleModule(argument_spec={}, supports_check_mode=True)
    module.exit_json(changed=False, outdated=[process.vm for process in list_processes() if process.replaced])


if __name__ == "__main__":
    main()
