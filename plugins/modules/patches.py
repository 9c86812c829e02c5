#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Apply the table of patches to OpenNebula's files."""

from __future__ import annotations

DOCUMENTATION = r"""
module: patches
short_description: Apply the table of patches to OpenNebula's files
version_added: 0.7.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Installs the enabled patches, and removes the others and those that have left the table. If one does not apply,
    the module fails and changes nothing. A host without drivers (C(remotes/VERSION)) has nothing to patch.
  - Stores the table on the host, for the start of oned and for health.
  - A path begins with C(lib/) for C(/usr/lib/one), or C(remotes/) for C(/var/lib/one/remotes) and a node's copy of it.
extends_documentation_fragment:
  - nebula.ha.attributes.declared
  - nebula.ha.internal
options:
  table:
    description: The patches, in order.
    type: list
    elements: dict
    required: true
    suboptions:
      name:
        description: The name in messages, usually that of a workaround.
        type: str
        required: true
      enabled:
        description: Whether to install or remove the patch.
        type: bool
        default: true
      since:
        description: The first version of the drivers that gets the patch.
        type: str
        default: ""
      until:
        description: The last series or release of the drivers that gets the patch. Its successor needs another name.
        type: str
        default: ""
        version_added: 0.10.0
      guard:
        description: Whether the patch closes a security hole, so that oned must not start without it.
        type: bool
        default: false
      switch:
        description: The workaround that turns the patch off, if it has another name.
        type: str
        default: ""
        version_added: 0.8.0
      needs:
        description: >-
          Lists of what the patch overrides or relies on, by path. An item is a Ruby method such as C(Class#name) or
          C(Class.name), followed by C(/2) if it must have two parameters, or else a regular expression.
        type: dict
        default: {}
        version_added: 0.8.0
      files:
        description: Paths of new files from O(sources). One with a shebang is executable.
        type: list
        elements: str
        default: []
      generated:
        description: Contents of further new files, by path.
        type: dict
        default: {}
      edits:
        description: Lines to insert into OpenNebula's files. Without an anchor, a line goes at the end.
        type: list
        elements: dict
        default: []
        suboptions:
          paths:
            description: The files to edit.
            type: list
            elements: str
            required: true
          line:
            description: The line.
            type: str
            required: true
          after:
            description: A regular expression for the preceding line. It must match exactly one.
            type: str
          before:
            description: A regular expression for the following line. It must match exactly one.
            type: str
          optional:
            description: Whether the files may be missing.
            type: bool
            default: false
  sources:
    description: Contents of the enabled patches' files, by path.
    type: dict
    required: true
  node:
    description: Whether to patch a node's copy of the drivers too.
    type: bool
    default: false
  node_scripts:
    description:
      - The directory of the drivers on the cloud's nodes. It replaces C(@NODE_SCRIPTS@) in O(sources), and is
        stored for the host's programs. If empty, the host keeps its value.
    type: str
    default: ""
    version_added: 0.10.0
  root:
    description: A prefix for all paths on the host, for tests.
    type: str
    default: ""
"""

EXAMPLES = r"""
- name: Load a file into the transfer driver
  nebula.ha.patches:
    table:
      - name: example
        files: [lib/ruby/nebula_example.rb]
        edits:
          - paths: [lib/mads/one_tm.rb]
            line: require 'nebula_example'
            before: ^if __FILE__ ==
    sources:
      lib/ruby/nebula_example.rb: "{{ lookup('ansible.builtin.file', 'nebula_example.rb') }}"
"""

RETURN = r"""
written:
  description: Files that were written or deleted, or would be.
  returned: success
  type: list
  elements: str
"""

from collections.abc import Mapping
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._opennebula import patch_installer as installer
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.node_scripts import (
    PLACEHOLDER,
    RECORD,
    read_node_scripts,
)
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.patch_table import TABLE, Table, read_table
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.patches import Patch
from ansible_collections.nebula.ha.plugins.module_utils._system.hidden_options import HiddenOptions
from ansible_collections.nebula.ha.plugins.module_utils._system.text_file import (
    make_diff,
    reporting_errors,
    write_files,
)

EDIT = {
    "paths": {"type": "list", "elements": "str", "required": True},
    "line": {"type": "str", "required": True},
    "after": {"type": "str"},
    "before": {"type": "str"},
    "optional": {"type": "bool", "default": False},
}
ROW = {
    "name": {"type": "str", "required": True},
    "enabled": {"type": "bool", "default": True},
    "since": {"type": "str", "default": ""},
    "until": {"type": "str", "default": ""},
    "guard": {"type": "bool", "default": False},
    "switch": {"type": "str", "default": ""},
    "needs": {"type": "dict", "default": {}},
    "files": {"type": "list", "elements": "str", "default": []},
    "generated": {"type": "dict", "default": {}},
    "edits": {
        "type": "list",
        "elements": "dict",
        "default": [],
        "options": EDIT,
        "mutually_exclusive": [("after", "before")],
    },
}


def read_row(module: Any, row: dict[str, Any], sources: Mapping[str, str]) -> Patch:
    """Return a row of the table with the contents of its files."""
    files = {**{path: sources[path] if row["enabled"] else "" for path in row["files"]}, **row.pop("generated")}
    patch = Patch.from_dict({**row, "files": files})
    for path in (*files, *patch.needs, *(path for edit in patch.edits for path in edit.paths)):
        if path.partition("/")[0] not in installer.FRONTEND:
            module.fail_json(msg=f"The path {path} of the patch {patch.name} must begin with lib/ or remotes/.")
    return patch


class Module(HiddenOptions, AnsibleModule):
    """Hides the sources, which are too long for the host's journal."""

    hidden = ("sources",)


def main() -> None:
    """Apply all patches or none, then store the table."""
    module = Module(
        argument_spec={
            "table": {"type": "list", "elements": "dict", "required": True, "options": ROW},
            "sources": {"type": "dict", "required": True},
            "node": {"type": "bool", "default": False},
            "node_scripts": {"type": "str", "default": ""},
            "root": {"type": "str", "default": ""},
        },
        supports_check_mode=True,
    )
    root = module.params["root"]
    scripts = module.params["node_scripts"] or read_node_scripts(root)
    sources = {path: text.replace(PLACEHOLDER, scripts) for path, text in module.params["sources"].items()}
    table = Table([read_row(module, row, sources) for row in module.params["table"]], module.params["node"])
    with reporting_errors(module, "OpenNebula's drivers"):
        plan = installer.plan_host(table, read_table(root).patches, root, scripts)
    if plan.faults:
        module.fail_json(msg=" ".join([*(fault.describe() for fault in plan.faults), installer.REMEDY]))
    diff = []
    for change in plan.changes:
        diff.append(make_diff(change.path, *(file.text if file else "" for file in (change.before, change.after))))
        if not module.check_mode:
            with reporting_errors(module, change.path):
                change.apply()
    stored = write_files(module, {root + TABLE: table.to_json(), root + RECORD: f"{scripts}\n"})
    written = [change.path for change in plan.changes] + stored["written"]
    module.exit_json(changed=bool(written), written=written, diff=diff)


if __name__ == "__main__":
    main()
