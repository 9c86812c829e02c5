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
  - Corrects the files and directories that differ.
  - Replaces one M(ansible.builtin.copy) or M(ansible.builtin.template) call per file, for a program or set of units
    with many files.
extends_documentation_fragment:
  - nebula.ha.attributes.declared
  - nebula.ha.files
  - nebula.ha.internal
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
  description: Paths that changed, or would.
  returned: success
  type: list
  elements: str
"""

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._system.declared_files import (
    ARGUMENT_SPEC,
    CONTENT_OPTIONS,
    apply_declaration,
    read_declaration,
)
from ansible_collections.nebula.ha.plugins.module_utils._system.hidden_options import HiddenOptions


class Module(HiddenOptions, AnsibleModule):
    """Hides the files' contents."""

    hidden = CONTENT_OPTIONS


def main() -> None:
    """Write the files that differ."""
    module = Module(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    changes = apply_declaration(module, read_declaration(module))
    module.exit_json(changed=bool(changes.written), written=changes.written, diff=changes.diff)


if __name__ == "__main__":
    main()
