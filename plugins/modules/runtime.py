#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Install the tree of code from which the host's programs run."""

from __future__ import annotations

DOCUMENTATION = r"""
module: runtime
short_description: Install the tree of code from which the host's programs run
version_added: 0.9.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Unpacks the collection's programs below O(directory), in a tree that is named after their checksum, and points the
    link C(current) at it. The archive is sent only if the host's files have another checksum.
  - Restarts nothing. A program whose code has changed keeps running from its old tree until its role rewrites its
    launcher. The repair of an edited file marks the launchers that import it as changed.
  - Deletes other trees, and the private copies of earlier releases, once no launcher and no process uses them.
extends_documentation_fragment:
  - nebula.ha.attributes.declared
  - nebula.ha.internal
options:
  directory:
    description: The directory of the trees.
    type: path
    default: /usr/local/lib/nebula-ha/runtime
  version:
    description: The checksum of the tree. The action plugin sets it.
    type: str
  archive:
    description: The tree as a ZIP archive in Base64. The action plugin sets it.
    type: str
  imports:
    description: The files that each entry module imports. The action plugin sets it.
    type: dict
    default: {}
seealso:
  - module: nebula.ha.service
"""

EXAMPLES = r"""
- name: Install the runtime
  nebula.ha.runtime:
"""

RETURN = r"""
version:
  description: The checksum of the current tree.
  returned: success
  type: str
removed:
  description: The trees and private copies that were deleted, or would be.
  returned: success
  type: list
  elements: str
has_earlier:
  description: Whether the host still has other trees or private copies.
  returned: success
  type: bool
needs_archive:
  description: Tells the action plugin to run the module again with O(archive).
  returned: if the tree is missing or differs
  type: bool
"""

import base64
import io
import os
import shutil
import sys
import time
import zipfile
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._runtime.cleanup import (
    find_earlier,
    read_launchers,
    remove_unused,
)
from ansible_collections.nebula.ha.plugins.module_utils._runtime.layout import (
    CURRENT,
    ENTRIES,
    MIN_PYTHON,
    ROOT,
    read_current,
    read_entry,
)
from ansible_collections.nebula.ha.plugins.module_utils._runtime.tree import Tree
from ansible_collections.nebula.ha.plugins.module_utils._system.hidden_options import HiddenOptions
from ansible_collections.nebula.ha.plugins.module_utils._system.safe_paths import replace_link
from ansible_collections.nebula.ha.plugins.module_utils._system.text_file import make_diff, reporting_errors


def unpack(archive: str) -> dict[str, bytes]:
    """Return the files of an archive."""
    with zipfile.ZipFile(io.BytesIO(base64.b64decode(archive))) as files:
        return {name: files.read(name) for name in files.namelist()}


def touch(launchers: Iterable[Path]) -> None:
    """Make the services that have started from the launchers due for a restart."""
    for path in launchers:
        os.utime(path, ns=(time.time_ns(),) * 2)


def write_tree(module: Any, tree: Tree) -> list[dict[str, str]]:
    """Install or repair a tree, and return the diff."""
    wanted = unpack(module.params["archive"])
    if ENTRIES in tree.files:
        differing = tree.compare(wanted)
        diff = [describe(tree, name, wanted) for name in differing]
    else:
        differing, diff = [], [make_diff(str(tree.path), "", f"{len(wanted)} files\n")]
    if not module.check_mode:
        edited = {name for name in differing if name in tree.files and tree.files[name] != wanted.get(name)}
        entries = {entry for entry, names in module.params["imports"].items() if edited.intersection(names)}
        launchers = read_launchers(tree.path.parents[1]) if entries else {}
        outdated = [path for path, text in launchers.items() if read_entry(text) in entries]
        # Before, in case this run is killed, and after, for a service that has started meanwhile.
        touch(outdated)
        tree.write(wanted)
        touch(outdated)
    return diff


def describe(tree: Tree, name: str, wanted: dict[str, bytes]) -> dict[str, str]:
    """Return the diff of one path."""
    before, after = (files.get(name, b"").decode(errors="replace") for files in (tree.files, wanted))
    note = "(wrong type, owner or mode)\n" if name in tree.irregular else ""
    return make_diff(str(tree.path / name), note + before, after)


def switch(module: Any, tree: Path) -> None:
    """Make a tree the current one, once it would survive a power loss."""
    module.run_command(["sync", "--file-system", str(tree)], check_rc=True)
    link = tree.with_name(CURRENT)
    if link.is_dir() and not link.is_symlink():
        shutil.rmtree(link)
    for draft in tree.parent.glob(".nebula-ha-*"):
        draft.unlink()
    replace_link(str(link), tree.name)


class Module(HiddenOptions, AnsibleModule):
    """Hides the archive."""

    hidden = ("archive", "imports")


def main() -> None:
    """Install the tree, switch to it, and delete the unused ones."""
    module = Module(
        argument_spec={
            "directory": {"type": "path", "default": ROOT},
            "version": {"type": "str"},
            "archive": {"type": "str"},
            "imports": {"type": "dict", "default": {}},
        },
        supports_check_mode=True,
    )
    # Preflight does not check the host of a protected copy.
    if sys.version_info < MIN_PYTHON:
        module.fail_json(msg="The programs require Python %d.%d or later: upgrade this host's system." % MIN_PYTHON)
    root, version = Path(module.params["directory"]), module.params["version"]
    diff: list[dict[str, str]] = []
    with reporting_errors(module, str(root)):
        tree, before = Tree(root / version), read_current(root)
        if not tree.is_intact():
            if not module.params["archive"]:
                module.exit_json(changed=False, needs_archive=True)
            diff += write_tree(module, tree)
        if before != version:
            diff.append(make_diff(str(root / CURRENT), before and f"link to {before}\n", f"link to {version}\n"))
            if not module.check_mode:
                switch(module, tree.path)
        # Check mode cannot tell what would be unused after a switch that it has not made.
        removed = [] if module.check_mode and diff else remove_unused(root, module.check_mode)
    diff += [make_diff(path, "directory\n", "") for path in removed]
    module.exit_json(
        changed=bool(diff), version=version, removed=removed, has_earlier=any(find_earlier(root)), diff=diff
    )


if __name__ == "__main__":
    main()
