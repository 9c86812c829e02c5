#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Save a host's release of OpenNebula, and return to it."""

from __future__ import annotations

DOCUMENTATION = r"""
module: release_rollback
short_description: Save a host's release of OpenNebula, and return to it
version_added: 0.8.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Keeps OpenNebula's installed packages and their configuration in C(/var/lib/nebula-ha-rollback) during an update.
    The database is not included, because the releases of a series share its schema.
extends_documentation_fragment:
  - nebula.ha.attributes.declared
  - nebula.ha.internal
attributes:
  diff_mode:
    support: none
options:
  state:
    description:
      - V(saved) makes the copy, unless there is one. V(absent) deletes it.
      - V(restored) installs the copy without starting services, and then deletes it.
    type: str
    choices: [saved, restored, absent]
    required: true
  root:
    description: A prefix for all paths on the host, for tests.
    type: str
    default: ""
"""

EXAMPLES = r"""
- name: Save the installed release
  nebula.ha.release_rollback:
    state: saved
"""

RETURN = r"""
packages:
  description: The versions of OpenNebula's installed packages, by name.
  returned: success
  type: dict
"""

import json
import os
import shutil
import subprocess
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.releases import own_packages
from ansible_collections.nebula.ha.plugins.module_utils._system import service_policy
from ansible_collections.nebula.ha.plugins.module_utils._system.atomic_file import Sync, write_atomically
from ansible_collections.nebula.ha.plugins.module_utils._system.repack import query, repack

# Written last and deleted first, so that it stands for a complete copy.
STATE = "var/lib/nebula-ha-rollback/packages.json"
ONECFG_MARKER = "var/lib/nebula-ha-onecfg"
ONECFG_STATE = "etc/onecfg.conf"
# What the packages' scripts and `onecfg upgrade` change.
CONFIGURATION = ("etc/one", ONECFG_STATE, "var/lib/one/remotes/etc")
ARCHIVE = "configuration.tar"


def run(*command: str | Path) -> None:
    """Run a command whose package scripts neither ask questions nor start services."""
    quiet = {"LC_ALL": "C", "DEBIAN_FRONTEND": "noninteractive", service_policy.VARIABLE: str(service_policy.FORBID)}
    subprocess.run(command, env={**os.environ, **quiet}, stdin=subprocess.DEVNULL, capture_output=True, check=True)


def list_packages(root: str) -> dict[str, str]:
    """Return the versions of OpenNebula's packages that have files on the host."""
    table = query(root, "--show", "--showformat=${Package}\t${Version}\t${db:Status-Status}\n")
    rows = (line.split("\t") for line in table.splitlines())
    versions = {name: version for name, version, status in rows if status not in ("not-installed", "config-files")}
    return {name: versions[name] for name in own_packages(versions)}


def discard(state: Path) -> None:
    """Delete the copy, or what an interrupted run has left of one."""
    state.unlink(missing_ok=True)
    if state.parent.exists():
        shutil.rmtree(state.parent)


def save(state: Path, root: str) -> None:
    """Make the copy. It contains passwords."""
    discard(state)
    state.parent.mkdir(mode=0o700)
    packages = list_packages(root)
    try:
        for name in packages:
            repack(name, state.with_name(f"{name}.deb"), root)
        paths = (path for path in CONFIGURATION if os.path.exists(f"{root}/{path}"))
        run("tar", "--create", "--file", state.with_name(ARCHIVE), f"--directory={root}/", *paths)
        run("sync", *state.parent.iterdir())
        write_atomically(str(state), json.dumps(packages).encode(), mode=0o600, sync=Sync.CONTENT)
    finally:
        # A part of the copy may have filled the database's disk.
        if not state.exists():
            discard(state)


def restore(module: AnsibleModule, state: Path, root: str) -> None:
    """Install the copy. After an interruption, this can be repeated."""
    saved = json.loads(state.read_text())
    # The packages require each other's exact version, which holds only once all are installed.
    dpkg = ("dpkg", *([f"--root={root}"] if root else []), "--force-depends,confold")
    service_policy.install(f"{root}/", module.warn)
    try:
        if added := sorted(list_packages(root).keys() - saved):
            run(*dpkg, "--force-remove-reinstreq", "--remove", *added)
        run(*dpkg, "--force-overwrite,breaks", "--install", *(state.with_name(f"{name}.deb") for name in saved))
        # dpkg drops a package without files of its own while the others' dependencies do not match its version.
        if dropped := sorted(saved.keys() - list_packages(root).keys()):
            run(*dpkg, "--install", *(state.with_name(f"{name}.deb") for name in dropped))
    finally:
        service_policy.remove(f"{root}/", module.warn)
    # The old release may have had none, and onecfg would take the restored files for migrated ones.
    Path(f"{root}/{ONECFG_STATE}").unlink(missing_ok=True)
    run("tar", "--extract", "--file", state.with_name(ARCHIVE), f"--directory={root}/")
    Path(f"{root}/{ONECFG_MARKER}").unlink(missing_ok=True)
    run("sync", "--file-system", f"{root}/etc", state)
    discard(state)


def main() -> None:
    """Make, install or delete the copy."""
    module = AnsibleModule(
        argument_spec={
            "state": {"type": "str", "choices": ["saved", "restored", "absent"], "required": True},
            "root": {"type": "str", "default": ""},
        },
        supports_check_mode=True,
    )
    wanted, root = module.params["state"], module.params["root"]
    state = Path(f"{root}/{STATE}")
    changed = state.exists() != (wanted == "saved")
    try:
        if changed and not module.check_mode:
            if wanted == "saved":
                save(state, root)
            elif wanted == "restored":
                restore(module, state, root)
            else:
                discard(state)
    except (subprocess.CalledProcessError, OSError) as error:
        cause = getattr(error, "stderr", b"").decode(errors="replace").strip()[-2000:] or error
        outcome = "deleted" if wanted == "absent" else wanted
        module.fail_json(msg=f"The copy of OpenNebula's packages in {state.parent} cannot be {outcome}: {cause}")
    module.exit_json(changed=changed, packages=list_packages(root))


if __name__ == "__main__":
    main()
