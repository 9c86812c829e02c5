#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Write several text files in one task."""

from __future__ import annotations

DOCUMENTATION = r"""
module: text_files
short_description: Write several text files in one task
version_added: 0.4.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Writes the files that differ and creates their parent directories. The files are world-readable, so do not use this
    module for secrets.
  - Replaces one M(ansible.builtin.copy) or M(ansible.builtin.template) call per file, for a program or set of units
    with many files.
extends_documentation_fragment:
  - nebula.ha.attributes.declared
options:
  files:
    description: File contents by path.
    type: dict
    required: true
"""

EXAMPLES = r"""
- name: Write a unit and a drop-in
  nebula.ha.text_files:
    files:
      /etc/systemd/system/one.service: "{{ lookup('ansible.builtin.template', 'one.service.j2') }}"
      /etc/systemd/system/two.service.d/one.conf: "{{ lookup('ansible.builtin.template', 'two.conf.j2') }}"
"""

RETURN = r"""
written:
  description: Files that were written, or would be.
  returned: success
  type: list
  elements: str
"""

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils.system.text_file import write_files


def main() -> None:
    """Write the files that differ."""
    module = AnsibleModule(
        argument_spec={"files": {"type": "dict", "required": True}},
        supports_check_mode=True,
    )
    result = write_files(module, module.params["files"])
    module.exit_json(changed=bool(result["written"]), **result)


if __name__ == "__main__":
    main()
