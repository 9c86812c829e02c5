#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read or advance a host's part in an upgrade to another series."""

from __future__ import annotations

DOCUMENTATION = r"""
module: upgrade_state
short_description: Read or advance a host's part in an upgrade to another series
version_added: 0.10.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Manages C(/var/lib/nebula-ha-upgrade). Without options, it only reads the record.
  - With the first record, it saves apt's source and oneadmin's credential files, to which a migrator may add.
extends_documentation_fragment:
  - nebula.ha.database
  - nebula.ha.attributes.declared
  - nebula.ha.internal
attributes:
  diff_mode:
    support: none
options:
  record:
    description: Fields to merge into the record. It is on disk before O(oned) takes effect.
    type: dict
  oned:
    description:
      - V(held) keeps oned from starting, also after a reboot. V(isolated) ends that.
      - V(free) also removes the firewall rules that keep the servers apart.
    type: str
    choices: [held, isolated, free]
  restore_files:
    description: Whether to restore the saved files.
    type: bool
    default: false
  state:
    description: V(absent) deletes everything that the upgrade has put on the host.
    type: str
    choices: [present, absent]
    default: present
  survey:
    description: Whether to examine the database and the free space.
    type: bool
    default: false
  root:
    description: A prefix for all paths on the host, for tests.
    type: path
    default: /
"""

EXAMPLES = r"""
- name: Keep oned from starting
  nebula.ha.upgrade_state:
    record: {stopped: true}
    oned: held
"""

RETURN = r"""
record:
  description: The record, or null.
  returned: success
  type: dict
debian:
  description: The record of an upgrade of Debian, or null.
  returned: success
  type: dict
version:
  description: The version of the package opennebula-common, or empty.
  returned: success
  type: str
server_id:
  description: The C(SERVER_ID) in oned.conf, or empty.
  returned: success
  type: str
survey:
  description: The input of P(nebula.ha.upgrade_plan#filter).
  returned: success
  type: dict
"""

import json
import shutil
import subprocess
from contextlib import suppress
from dataclasses import asdict
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._database.mariadb import OPTIONS
from ansible_collections.nebula.ha.plugins.module_utils._database.migration import Database, MigrationError
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.credentials import list_shared_files
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.installation import get_section, read_oned_conf
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.upgrade_record import (
    DIRECTORY,
    RECORD,
    Record,
    read_record,
)
from ansible_collections.nebula.ha.plugins.module_utils._system.atomic_file import Sync, write_atomically
from ansible_collections.nebula.ha.plugins.module_utils._system.debian_record import read_debian_record
from ansible_collections.nebula.ha.plugins.module_utils._system.repack import query
from ansible_collections.nebula.ha.plugins.module_utils._system.systemd import run_systemctl

HOLD = f"{DIRECTORY}/hold"
ARCHIVE = f"{DIRECTORY}/files.tar"
HOME = "var/lib/one"
APT_FILES = ("sources.list.d/opennebula.sources", "preferences.d/opennebula.pref", "keyrings/opennebula.asc")
UPDATE_MARKERS = ("var/lib/nebula-ha-onecfg", "var/lib/nebula-ha-rollback/packages.json")
# Below Ceph's mon_data_avail_crit, a monitor shuts down, and the dumps fill all front-ends' disks at once.
MONITORS = "var/lib/ceph/mon"
MONITOR_PERCENT = 5
# The role upgrade writes these.
RULES_UNIT = "etc/systemd/system/nebula-upgrade.service"
OWN_FILES = (
    RULES_UNIT,
    "etc/systemd/system/nftables.service.d/nebula-upgrade.conf",
    "etc/systemd/system/opennebula.service.d/nebula-upgrade.conf",
    "etc/nebula-ha/upgrade.nft",
)


def run(*command: str | Path) -> bytes:
    """Return a command's output."""
    return subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, check=True).stdout


def list_files(root: Path) -> list[str]:
    """List the files to save, relative to the root."""
    apt = (f"etc/apt/{name}" for name in APT_FILES if (root / "etc/apt" / name).exists())
    return [*apt, *(f"{HOME}/{name}" for name in list_shared_files(str(root / HOME)))]


def write_record(root: Path, fields: dict[str, Any]) -> bool:
    """Merge fields into the record, and return whether it has changed."""
    before = read_record(str(root))
    after = asdict(Record(**{**(before or {}), **fields}))
    if before is None:
        (root / DIRECTORY).mkdir(exist_ok=True)
        # Health reads the record without privileges.
        (root / DIRECTORY).chmod(0o755)
        archive = run("tar", "--create", "--file=-", f"--directory={root}", *list_files(root))
        write_atomically(root / ARCHIVE, archive, mode=0o600, sync=Sync.CONTENT)
    if after != before:
        write_atomically(root / RECORD, json.dumps(after).encode(), mode=0o644, sync=Sync.CONTENT_AND_NAME)
    return after != before


def restore_files(root: Path) -> None:
    """Extract the saved files, and delete those that were added since."""
    saved = run("tar", "--extract", "--verbose", "--file", root / ARCHIVE, f"--directory={root}").decode().splitlines()
    for name in set(list_files(root)) - set(saved):
        (root / name).unlink()


def control_oned(module: AnsibleModule, root: Path, wanted: str) -> None:
    """Hold or release oned."""
    if wanted == "held":
        write_atomically(root / HOLD, b"", sync=Sync.CONTENT_AND_NAME)
        return
    if wanted == "free" and (root / RULES_UNIT).exists():
        run_systemctl(module, "disable", "--now", Path(RULES_UNIT).name)
    (root / HOLD).unlink(missing_ok=True)


def clean_up(module: AnsibleModule, root: Path) -> None:
    """Delete the upgrade's files. The record stays until nothing else is left."""
    control_oned(module, root, "free")
    for name in OWN_FILES:
        (root / name).unlink(missing_ok=True)
    run_systemctl(module, "daemon-reload")
    (root / DIRECTORY / "database.sql").unlink(missing_ok=True)
    (root / RECORD).unlink(missing_ok=True)
    shutil.rmtree(root / DIRECTORY)


def apply(module: AnsibleModule, root: Path) -> bool:
    """Make the requested changes in their safe order, and return whether there were any."""
    params = module.params
    if params["state"] == "absent":
        exists = (root / DIRECTORY).exists()
        if exists and not module.check_mode:
            clean_up(module, root)
        return exists
    acts = bool(params["restore_files"] or params["oned"])
    if module.check_mode:
        return acts or bool(params["record"])
    if params["restore_files"]:
        restore_files(root)
    changed = bool(params["record"]) and write_record(root, params["record"])
    if params["oned"]:
        control_oned(module, root, params["oned"])
    return changed or acts


def read_version(root: Path) -> str:
    """Return the version of the package that all hosts with OpenNebula have."""
    with suppress(subprocess.CalledProcessError):
        return query(str(root).rstrip("/"), "--show", "--showformat=${Version}", "opennebula-common")
    return ""


def survey(database: Database, root: Path, version: str) -> dict[str, Any]:
    """Examine a front-end. Its database may be down, or half migrated."""
    found: dict[str, Any] = {
        "is_updating": any((root / name).exists() for name in UPDATE_MARKERS),
        "free_mb": min(shutil.disk_usage(root / name).free for name in ("var/lib", "var/tmp")) // 2**20,
    }
    if any((root / MONITORS).glob("*")):
        found["reserved_mb"] = shutil.disk_usage(root / MONITORS).total * MONITOR_PERCENT // 100 // 2**20
    with suppress(MigrationError, OSError):
        dropped = database.list_dropped() if version.startswith("6.") else []
        found.update(dropped=dropped, database_mb=database.read_size_mb(), applied=database.read_applied())
    return found


def main() -> None:
    """Make the changes, and report the resulting state."""
    module = AnsibleModule(
        argument_spec={
            **OPTIONS,
            "record": {"type": "dict"},
            "oned": {"type": "str", "choices": ["held", "isolated", "free"]},
            "restore_files": {"type": "bool", "default": False},
            "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
            "survey": {"type": "bool", "default": False},
            "root": {"type": "path", "default": "/"},
        },
        supports_check_mode=True,
    )
    root = Path(module.params["root"])
    try:
        changed, version = apply(module, root), read_version(root)
        database = Database(module.params["database"], module.params["socket"])
        module.exit_json(
            changed=changed,
            record=read_record(str(root)),
            debian=read_debian_record(str(root)),
            version=version,
            server_id=get_section(read_oned_conf(str(root)), "FEDERATION").get("SERVER_ID", ""),
            survey=survey(database, root, version) if module.params["survey"] else {},
        )
    except (subprocess.CalledProcessError, OSError) as error:
        cause = getattr(error, "stderr", b"").decode(errors="replace").strip() or error
        module.fail_json(msg=f"The upgrade's state in {root / DIRECTORY} cannot be read or changed: {cause}")


if __name__ == "__main__":
    main()
