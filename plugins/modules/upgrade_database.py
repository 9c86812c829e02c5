#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rehearse, carry out or undo the migration of a front-end's database."""

from __future__ import annotations

DOCUMENTATION = r"""
module: upgrade_database
short_description: Rehearse, carry out or undo the migration of a front-end's database
version_added: 0.10.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Runs the installed C(onedb) as root on MariaDB's socket, so that no password is needed. Fails if oned runs.
  - A migration fails if it loses objects. It first deletes the Raft records that were never applied, so all other
    front-ends must get a copy of its result.
extends_documentation_fragment:
  - nebula.ha.database
  - nebula.ha.attributes.declared
  - nebula.ha.internal
attributes:
  check_mode:
    support: none
  diff_mode:
    support: none
  idempotent:
    support: partial
    details: Only with O(state=restored).
options:
  state:
    description:
      - V(rehearsed) migrates and checks a copy, and deletes it. V(migrated) migrates the database, which must be saved.
      - V(saved) writes a dump into C(/var/lib/nebula-ha-upgrade). V(restored) loads and deletes it, if there is one.
    type: str
    choices: [rehearsed, saved, migrated, restored]
    required: true
  repair:
    description: Whether V(migrated) also runs C(onedb fsck).
    type: bool
    default: false
  root:
    description: A prefix for all paths on the host, for tests.
    type: path
    default: /
"""

EXAMPLES = r"""
- name: Rehearse the migration
  nebula.ha.upgrade_database:
    state: rehearsed
"""

RETURN = r"""
applied:
  description: The index of the last applied Raft record.
  returned: success
  type: int
findings:
  description: The end of the output of C(onedb fsck), if that has found errors.
  returned: success
  type: list
  elements: str
"""

import fcntl
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._database.mariadb import OPTIONS, STOPPED, UNIT
from ansible_collections.nebula.ha.plugins.module_utils._database.migration import Database, MigrationError
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.upgrade_record import DIRECTORY
from ansible_collections.nebula.ha.plugins.module_utils._system.systemd import unit_state


def apply(module: AnsibleModule, database: Database, root: Path) -> tuple[bool, list[str]]:
    """Carry out the step. Return whether it has changed anything, and the findings of onedb's check."""
    state, dump = module.params["state"], root / DIRECTORY / "database.sql"
    if unit_state(module, UNIT).get("ActiveState") not in STOPPED:
        raise MigrationError("oned is running. Run nebula.ha.upgrade again.")
    # A killed oned leaves its lock, and onedb would refuse to run.
    (root / "var/lock/one/one").unlink(missing_ok=True)
    if state == "rehearsed":
        return True, database.rehearse(dump.parent)
    if state == "migrated":
        if not dump.exists():
            raise MigrationError("The database is not migrated, because it has not been saved.")
        return True, database.migrate(dump.parent, module.params["repair"])
    if state == "saved":
        database.save(dump)
        return True, []
    database.drop_scratch()
    if is_saved := dump.exists():
        database.restore(dump)
    return is_saved, []


def main() -> None:
    """Carry out one step under the lock of the module database_clone."""
    module = AnsibleModule(
        argument_spec={
            **OPTIONS,
            "state": {"type": "str", "choices": ["rehearsed", "saved", "migrated", "restored"], "required": True},
            "repair": {"type": "bool", "default": False},
            "root": {"type": "path", "default": "/"},
        },
    )
    root = Path(module.params["root"])
    try:
        # A step of a killed run may still be in progress.
        with (root / "etc/one/oned.conf").open("ab") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            database = Database(module.params["database"], module.params["socket"], [lock.fileno()])
            changed, findings = apply(module, database, root)
            module.exit_json(changed=changed, findings=findings, applied=database.read_applied())
    except (MigrationError, OSError) as error:
        module.fail_json(msg=f"The database cannot be {module.params['state']}: {error}")


if __name__ == "__main__":
    main()
