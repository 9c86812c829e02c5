#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Install corrections into OpenNebula's backup drivers."""

from __future__ import annotations

DOCUMENTATION = r"""
module: backup_drivers
short_description: Install corrections into OpenNebula's backup drivers
version_added: 0.6.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Writes files into each copy of the drivers, then adds or removes the lines that load them. No role uses it
    any more; see M(nebula.ha.patches).
  - An edited driver keeps its owner, group and mode. It may be a symbolic link only to a file in the same copy.
extends_documentation_fragment:
  - nebula.ha.attributes.declared
  - nebula.ha.internal
options:
  corrections:
    description: Contents of the files for O(directory), by name.
    type: dict
    required: true
  directory:
    description: The directory of the O(corrections), absolute or relative to each copy.
    type: str
    default: tm/lib
    version_added: 0.7.0
  owner:
    description: Owner of the O(corrections).
    type: str
    default: oneadmin
  group:
    description: Group of the O(corrections).
    type: str
    default: oneadmin
  copies:
    description: The copies of the drivers. A copy that lacks the file O(copies[].requires) is skipped.
    type: list
    elements: dict
    required: true
    suboptions:
      path:
        description: The copy's directory.
        type: path
        required: true
      requires:
        description: A file of the copy, relative to O(copies[].path).
        type: str
        default: tm/lib/backup_qcow2.rb
        version_added: 0.7.0
      lines:
        description: The edits, in order. A line that is already anywhere in its file is not moved.
        type: list
        elements: dict
        required: true
        suboptions:
          files:
            description: The files to edit, relative to O(copies[].path).
            type: list
            elements: str
            required: true
          line:
            description: The line.
            type: str
            required: true
          present:
            description: Whether to add or remove the line.
            type: bool
            default: true
          after:
            description: A regular expression. The line follows its last match, or ends the file if there is none.
            type: str
          before:
            description: A regular expression. The line precedes its last match, or ends the file if there is none.
            type: str
"""

EXAMPLES = r"""
- name: Load a correction into the restic driver
  nebula.ha.backup_drivers:
    corrections:
      nebula_backup_ids.rb: "{{ lookup('ansible.builtin.file', 'nebula_backup_ids.rb', rstrip=false) }}"
    copies:
      - path: /var/lib/one/remotes
        lines:
          - files: [datastore/restic/restic.rb]
            line: require_relative '../../tm/lib/nebula_backup_ids'
"""

RETURN = r"""
written:
  description: Files that were written, or would be.
  returned: success
  type: list
  elements: str
"""

import os
import re
from collections.abc import Mapping, Sequence
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._system.declared_files import Entry
from ansible_collections.nebula.ha.plugins.module_utils._system.safe_paths import Access, read_file
from ansible_collections.nebula.ha.plugins.module_utils._system.text_file import (
    MODE,
    Changes,
    TextFile,
    reporting_errors,
    update_file,
)


def edit_line(text: str, edit: Mapping[str, Any]) -> str:
    """Return the text with one line added or removed, at the place that ansible.builtin.lineinfile would choose."""
    lines = re.findall(r"[^\n]*\n|[^\n]+", text)
    existing = [number for number, line in enumerate(lines) if line.rstrip("\r\n") == edit["line"]]
    if not edit["present"]:
        return "".join(line for number, line in enumerate(lines) if number not in existing)
    if existing:
        start, end = existing[-1], existing[-1] + 1
    else:
        anchor = edit["after"] or edit["before"]
        matches = [number for number, line in enumerate(lines) if anchor and re.search(anchor, line)]
        start = end = matches[-1] + bool(edit["after"]) if matches else len(lines)
    head = "".join(lines[:start])
    separator = "\n" if head and not head.endswith("\n") else ""
    return f"{head}{separator}{edit['line']}\n{''.join(lines[end:])}"


def resolve_driver(module: Any, root: str, name: str) -> str:
    """Return the path of a driver, which may be a link to that of another storage type.

    oneadmin owns the copy, so root must not follow such a link out of it. safe_paths checks links to directories.
    """
    path = os.path.join(root, name)
    if not os.path.islink(path):
        return path
    target = os.path.realpath(path)
    relative = os.path.relpath(target, os.path.realpath(root))
    if relative.split(os.sep)[0] == os.pardir:
        module.fail_json(msg=f"{path} is a symbolic link to {target}, outside {root}: replace the link by the driver.")
    return os.path.join(root, relative)


def edit_driver(module: Any, path: str, edits: Sequence[Mapping[str, Any]], changes: Changes) -> None:
    """Apply all edits to one file, and write it once."""
    found = read_file(path)
    if found is None:
        if any(edit["present"] for edit in edits):
            module.fail_json(msg=f"{path} is missing: reinstall the package opennebula, or run `onehost sync --force`.")
        return
    text = found[0].decode("utf-8", "surrogateescape")
    for edit in edits:
        text = edit_line(text, edit)
    update_file(module, path, TextFile(text, Access.from_status(found[1])), changes)


def correct_copy(module: Any, root: str, edits: Sequence[Mapping[str, Any]], changes: Changes) -> None:
    """Write the corrections into one copy of the drivers, and only then the lines that load them."""
    params = module.params
    access = Entry(params["owner"], params["group"], MODE).find_access()
    if access is None:
        module.fail_json(msg=f"The user {params['owner']} or the group {params['group']} does not exist.")
    for name, content in params["corrections"].items():
        path = os.path.join(root, params["directory"], name)
        with reporting_errors(module, path):
            update_file(module, path, TextFile(content, access), changes)
    by_file: dict[str, list[Mapping[str, Any]]] = {}
    for edit in edits:
        for name in edit["files"]:
            by_file.setdefault(resolve_driver(module, root, name), []).append(edit)
    for path, own in by_file.items():
        with reporting_errors(module, path):
            edit_driver(module, path, own, changes)


def main() -> None:
    """Correct each copy of the drivers that exists."""
    line = {
        "files": {"type": "list", "elements": "str", "required": True},
        "line": {"type": "str", "required": True},
        "present": {"type": "bool", "default": True},
        "after": {"type": "str"},
        "before": {"type": "str"},
    }
    lines = {"type": "list", "elements": "dict", "required": True, "mutually_exclusive": [("after", "before")]}
    copy_options = {
        "path": {"type": "path", "required": True},
        "requires": {"type": "str", "default": "tm/lib/backup_qcow2.rb"},
        "lines": {**lines, "options": line},
    }
    module = AnsibleModule(
        argument_spec={
            "corrections": {"type": "dict", "required": True},
            "directory": {"type": "str", "default": "tm/lib"},
            "owner": {"type": "str", "default": "oneadmin"},
            "group": {"type": "str", "default": "oneadmin"},
            "copies": {"type": "list", "elements": "dict", "required": True, "options": copy_options},
        },
        supports_check_mode=True,
    )
    changes = Changes([], [], [])
    for copy in module.params["copies"]:
        if os.path.exists(os.path.join(copy["path"], copy["requires"])):
            correct_copy(module, copy["path"], copy["lines"], changes)
    module.exit_json(changed=bool(changes.written), written=changes.written, diff=changes.diff)


if __name__ == "__main__":
    main()
