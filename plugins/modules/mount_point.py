#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Write-protect the local directory under the shared storage."""

from __future__ import annotations

DOCUMENTATION = r"""
module: mount_point
short_description: Write-protect the local directory under the shared storage
version_added: 0.5.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Gives the directory to root with mode 0555 and removes its empty subdirectories, so that oneadmin cannot write to
    the local disk while the storage is not mounted. Fails if mounting would hide files.
  - Works in a private mount namespace, so it never changes the storage, even if that gets mounted meanwhile.
  - With O(storage), it also reports whether the mounted storage needs any work, which saves a role several tasks.
extends_documentation_fragment:
  - nebula.ha.attributes.declared
  - nebula.ha.internal
attributes:
  diff_mode:
    support: none
options:
  path:
    description: The mount point.
    type: path
    required: true
  storage:
    description: The expected state of the storage, for RV(ready).
    type: dict
    suboptions:
      cloud:
        description: The name of the cloud, as for M(nebula.ha.shared_storage).
        type: str
        required: true
      datastores:
        description: IDs of the datastores that need a directory.
        type: list
        elements: int
        default: []
      source:
        description: The source in C(/etc/fstab).
        type: str
      fstype:
        description: The file system type in C(/etc/fstab).
        type: str
      options:
        description: The mount options in C(/etc/fstab). If empty, that file is not checked.
        type: str
        default: ""
"""

EXAMPLES = r"""
- name: Write-protect the local directory under the shared storage
  nebula.ha.mount_point:
    path: /var/lib/one/datastores
"""

RETURN = r"""
source:
  description: What is mounted at O(path). Empty if nothing is.
  returned: success
  type: str
ready:
  description:
    - Whether the storage is mounted and in C(/etc/fstab) as in O(storage), and M(nebula.ha.shared_storage) would
      neither change nor report anything. False if the storage does not respond within 10 s.
  returned: success
  type: bool
"""

import ctypes
import os
import re
import stat
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._health.probes import run_probes
from ansible_collections.nebula.ha.plugins.module_utils._system.hidden_options import HiddenOptions
from ansible_collections.nebula.ha.plugins.module_utils._system.mounts import find_fstab_entries, read_mounts
from ansible_collections.nebula.ha.plugins.module_utils._system.shared_storage import initialize, verify

CLONE_NEWNS = 0x20000
MODE = 0o555
ONEADMIN = 9869
PROBE_TIMEOUT_S = 10
# OpenNebula leaves this marker in datastores that it monitors as local storage.
MARKER = re.compile(r"[0-9]+/\.monitor")


def is_ready(path: Path, storage: Mapping[str, Any]) -> bool:
    """Test without writing whether the mounted storage needs no work. Any error or doubt means that it does."""

    def probe() -> dict[str, Any]:
        if storage["options"]:
            wanted = [storage["source"], str(path), storage["fstype"], storage["options"], "0", "0"]
            if find_fstab_entries(Path("/etc/fstab").read_text(encoding="utf-8"), str(path)) != [wanted]:
                return {}
        # Unlike a directory listing, this request is never served from the client's cache.
        os.statvfs(path)
        incomplete = initialize(path, storage["cloud"], storage["datastores"], ONEADMIN, check_mode=True)
        return {"ready": not incomplete and not verify(path, storage["cloud"], ONEADMIN)}

    return bool(run_probes({"storage": (probe, PROBE_TIMEOUT_S)})["storage"].get("ready"))


def uncover(module: AnsibleModule, parent: Path) -> None:
    """Hide all present and future mounts below a directory from this process."""
    # os.unshare needs Python 3.12.
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS) != 0:
        module.fail_json(msg=f"Cannot create a mount namespace: {os.strerror(ctypes.get_errno())}. Run this as root.")
    module.run_command(["mount", "--no-mtab", "--make-rprivate", "/"], check_rc=True)
    module.run_command(["mount", "--no-mtab", "--bind", str(parent), str(parent)], check_rc=True)


def is_directory(path: Path) -> bool:
    """Test for a directory without following a symbolic link."""
    return stat.S_ISDIR(path.lstat().st_mode)


def protect(module: AnsibleModule, path: Path, mounted: bool) -> bool:
    """Write-protect the uncovered directory. Return whether anything changes."""
    if not is_directory(path):
        module.fail_json(msg=f"{path} is a symbolic link or a file. Remove it, so that storage can be mounted there.")
    entries = sorted(path.rglob("*"), reverse=True)
    files = [item for item in entries if not is_directory(item) and not MARKER.fullmatch(str(item.relative_to(path)))]
    if files and not mounted:
        module.fail_json(
            msg=f"{path} contains {len(files)} local file(s), such as {files[0]}, which the shared storage would hide. "
            "Stop the VMs that use them, and move them as 'Protect local images and VMs' in docs/adopt.md describes."
        )
    if files:
        module.warn(f"The shared storage hides {len(files)} file(s) on the local disk, such as {files[0]}.")
    remove = [] if files else entries
    keep = [path, *filter(is_directory, entries)] if files else [path]
    lock = [item for item in keep if (item.stat().st_uid, stat.S_IMODE(item.stat().st_mode)) != (0, MODE)]
    if not module.check_mode:
        for item in lock:
            os.chown(item, 0, 0)
            item.chmod(MODE)
        for item in remove:
            (os.rmdir if is_directory(item) else os.unlink)(item)
    return bool(lock or remove)


class Module(HiddenOptions, AnsibleModule):
    """Hides the mount options, which may hold a password."""

    hidden = ("storage",)


def main() -> None:
    """Run the module."""
    storage_options = {
        "cloud": {"type": "str", "required": True},
        "datastores": {"type": "list", "elements": "int", "default": []},
        "source": {"type": "str"},
        "fstype": {"type": "str"},
        "options": {"type": "str", "default": ""},
    }
    module = Module(
        argument_spec={
            "path": {"type": "path", "required": True},
            "storage": {"type": "dict", "options": storage_options},
        },
        supports_check_mode=True,
    )
    given, storage = Path(module.params["path"]), module.params["storage"]
    path = given.parent.resolve() / given.name
    mounts = read_mounts()
    source = mounts[str(path)].source if str(path) in mounts else ""
    nested = [point for point in mounts if point.startswith(f"{path}/")]
    if nested and not source:
        module.fail_json(
            msg=f"The shared storage would hide the mount at {nested[0]}. Move its files to the storage and unmount it."
        )
    ready = bool(source and storage) and is_ready(given, storage)
    try:
        if path.parent.exists():
            uncover(module, path.parent)
        if os.path.lexists(path):
            module.exit_json(changed=protect(module, path, bool(source)), source=source, ready=ready)
        if not module.check_mode:
            os.umask(0o022)
            path.mkdir(MODE, parents=True)
    except OSError as error:
        module.fail_json(msg=f"Cannot write-protect the mount point {path}: {error}")
    module.exit_json(changed=True, source=source, ready=ready)


if __name__ == "__main__":
    main()
