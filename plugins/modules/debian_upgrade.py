#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read or advance a host's part in an upgrade of Debian."""

from __future__ import annotations

DOCUMENTATION = r"""
module: debian_upgrade
short_description: Read or advance a host's part in an upgrade of Debian
version_added: 0.10.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Manages C(/var/lib/nebula-ha-debian). Without options, it only reads.
  - The phase V(installing) also pins the NICs' names, keeps the settings of C(/etc/sysctl.conf), lists the packages to
    request, and points apt's sources at the new release, except OpenNebula's.
extends_documentation_fragment:
  - nebula.ha.attributes.declared
  - nebula.ha.internal
attributes:
  diff_mode:
    support: none
options:
  phase:
    description: The phase to record. V(finished) deletes the record.
    type: str
    choices: [planned, leaving, installing, returning, installed, configured, rebooting, rebooted, current, finished]
  step:
    description: The value C(step) of P(nebula.ha.debian_plan#filter). Required with O(phase).
    type: dict
  root:
    description: A prefix for all paths on the host, for tests.
    type: path
    default: /
"""

EXAMPLES = r"""
- name: Read the host's release and record
  nebula.ha.debian_upgrade:
"""

RETURN = r"""
record:
  description: The record, or null.
  returned: success
  type: dict
system:
  description: C(ID) in os-release.
  returned: success
  type: str
release:
  description: C(VERSION_ID) in os-release.
  returned: success
  type: str
opennebula:
  description: The version of the package opennebula-common, or empty.
  returned: success
  type: str
deployed:
  description: Whether the host has the collection's programs.
  returned: success
  type: bool
"""

import json
import re
import shutil
import stat
import subprocess
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._system import debian_record
from ansible_collections.nebula.ha.plugins.module_utils._system.apt_rehearsal import list_requested, read_packages
from ansible_collections.nebula.ha.plugins.module_utils._system.apt_sources import read_sources, retarget
from ansible_collections.nebula.ha.plugins.module_utils._system.atomic_file import Sync, write_atomically
from ansible_collections.nebula.ha.plugins.module_utils._system.nic_names import plan_pins, read_nics

FINISHED = "finished"
# It sorts directly after the link 99-sysctl.conf, through which the old release reads the file.
SYSCTL_COPY = "etc/sysctl.d/99-sysctl.local.conf"


def read(path: Path) -> str:
    """Return a file's text, or an empty string."""
    return path.read_text(encoding="utf-8", errors="surrogateescape") if path.exists() else ""


def write(path: Path, text: str) -> None:
    """Replace a file, or the target of a link, and keep its mode."""
    path = path.resolve()
    if not path.parent.exists():
        path.parent.mkdir(parents=True)
        # Health reads the record without privileges.
        path.parent.chmod(0o755)
    mode = stat.S_IMODE(path.stat().st_mode) if path.exists() else 0o644
    write_atomically(path, text.encode(errors="surrogateescape"), mode=mode, sync=Sync.CONTENT_AND_NAME)


def plan_files(root: Path, phase: str, step: dict[str, Any]) -> dict[Path, str]:
    """Return the files of a phase, in the order in which to write them."""
    record = {"phase": phase, "source": step["source"], "target": step["target"]}
    files = {root / debian_record.RECORD: json.dumps(record)}
    if phase != debian_record.INSTALLING:
        return files
    files.update({root / "etc/systemd/network" / name: text for name, text in plan_pins(read_nics(root))[0].items()})
    settings = read(root / "etc/sysctl.conf")
    if step["drops_sysctl_conf"] and re.search(r"^\s*[^#;\s]", settings, re.M):
        files[root / SYSCTL_COPY] = settings
    requested = list_requested(read_packages(root), step["split_packages"])
    files[root / debian_record.DIRECTORY / "packages"] = " ".join(requested) + "\n"
    files.update({path: retarget(path.name, text, *step["codenames"]) for path, text in read_sources(root).items()})
    return files


def apply(module: AnsibleModule, root: Path, phase: str) -> bool:
    """Enter a phase, and return whether that changes anything."""
    if phase == FINISHED:
        exists = (root / debian_record.DIRECTORY).exists()
        if exists and not module.check_mode:
            shutil.rmtree(root / debian_record.DIRECTORY)
        return exists
    files = {path: text for path, text in plan_files(root, phase, module.params["step"]).items() if read(path) != text}
    if not module.check_mode:
        for path, text in files.items():
            write(path, text)
    return bool(files)


def main() -> None:
    """Make the changes, and report the resulting state."""
    module = AnsibleModule(
        argument_spec={
            "phase": {"type": "str", "choices": [*debian_record.PHASES, FINISHED]},
            "step": {"type": "dict"},
            "root": {"type": "path", "default": "/"},
        },
        required_by={"phase": "step"},
        supports_check_mode=True,
    )
    root, phase = Path(module.params["root"]), module.params["phase"]
    try:
        changed = bool(phase) and apply(module, root, phase)
        system = dict(re.findall(r'^(\w+)="?([^"\n]*)', read(root / "etc/os-release"), re.M))
        common = read_packages(root).get("opennebula-common")
        module.exit_json(
            changed=changed,
            record=debian_record.read_debian_record(str(root)),
            system=system.get("ID", ""),
            release=system.get("VERSION_ID", ""),
            opennebula=common.version if common else "",
            deployed=(root / "usr/local/lib/nebula-ha").is_dir(),
        )
    except (subprocess.CalledProcessError, OSError) as error:
        module.fail_json(msg=f"The state of Debian's upgrade cannot be read or changed: {error}")


if __name__ == "__main__":
    main()
