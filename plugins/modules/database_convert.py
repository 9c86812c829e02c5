#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Move a front-end's zone from SQLite to MariaDB."""

from __future__ import annotations

DOCUMENTATION = r"""
module: database_convert
short_description: Move a front-end's zone from SQLite to MariaDB
version_added: 0.7.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Stops oned, copies all tables into the local MariaDB, compares their checksums, and then replaces the DB section of
    oned.conf. oned stays stopped. The SQLite file is never written.
  - Until oned.conf is replaced, SQLite holds the zone, and another run starts the copy again. If the copy fails, oned
    is started again on SQLite.
  - Fails if MariaDB already holds a zone while oned.conf names SQLite.
extends_documentation_fragment:
  - nebula.ha.database
  - nebula.ha.attributes.declared
  - nebula.ha.internal
attributes:
  diff_mode:
    support: none
options:
  config:
    description: Path of oned.conf.
    type: path
    default: /etc/one/oned.conf
  path:
    description: Path of the SQLite database.
    type: path
    default: /var/lib/one/one.db
  user:
    description: The MariaDB user to write to oned.conf.
    type: str
    required: true
  password:
    description: The password of O(user).
    type: str
    required: true
  scratch:
    description: A directory for a temporary copy of the SQLite file. It is created, and removed with its contents.
    type: path
    default: /var/lib/nebula-ha-conversion
"""

EXAMPLES = r"""
- name: Convert the database to MariaDB
  nebula.ha.database_convert:
    user: oneadmin
    password: "{{ one_db_password }}"
"""

RETURN = r"""
rows:
  description: The number of copied rows by table.
  returned: after a conversion
  type: dict
"""

import contextlib
import fcntl
import glob
import os
import shutil
import traceback
from typing import Any

from ansible.module_utils.basic import AnsibleModule, missing_required_lib
from ansible_collections.nebula.ha.plugins.module_utils._database.backends import (
    BACKEND_OPTIONS,
    connect,
    read_backends,
)
from ansible_collections.nebula.ha.plugins.module_utils._database.mariadb import STOPPED, UNIT
from ansible_collections.nebula.ha.plugins.module_utils._database.sqlite import (
    MARKER,
    ConversionError,
    copy_database,
    identifier,
)
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.oned_conf import ConfError, edit
from ansible_collections.nebula.ha.plugins.module_utils._system.systemd import run_systemctl, unit_state
from ansible_collections.nebula.ha.plugins.module_utils._system.text_file import read_text, replace_text

try:
    import pymysql

    PYMYSQL_ERROR: str | None = None
except ImportError:
    PYMYSQL_ERROR = traceback.format_exc()

# A database that was not closed cleanly is consistent only together with its journal.
SUFFIXES = ("", "-journal", "-wal")
# The free space needed, in multiples of the file's size: one for the temporary copy and two for InnoDB.
SPACE_FACTOR = 3
MIB = 2**20


def require_space(directories: list[str], size: int) -> None:
    """Raise ConversionError if space is short. On a full disk, MariaDB would hang while oned is stopped."""
    for directory in directories:
        free = shutil.disk_usage(directory).free
        if free < SPACE_FACTOR * size:
            raise ConversionError(
                f"{directory} has {free // MIB} MiB free, and needs {SPACE_FACTOR * size // MIB}; free some space"
            )


def read_signature(path: str) -> list[tuple[int, int, int]]:
    """Return what changes with each write to the database. Raise ConversionError if a process has it open."""
    real_path = os.path.realpath(path)
    for descriptor in glob.glob("/proc/[0-9]*/fd/*"):
        with contextlib.suppress(OSError):
            if os.readlink(descriptor) == real_path:
                raise ConversionError(f"process {descriptor.split('/')[2]} has the file open; stop that process")
    statuses = [os.stat(real_path + suffix) for suffix in SUFFIXES if os.path.exists(real_path + suffix)]
    return [(status.st_ino, status.st_size, status.st_mtime_ns) for status in statuses]


def build_config(module: AnsibleModule) -> str:
    """Return oned.conf with a DB section for MariaDB."""
    params = module.params
    section = {
        "BACKEND": "mysql",
        "SERVER": "localhost",
        "PORT": 0,
        "USER": params["user"],
        "PASSWD": params["password"],
        "DB_NAME": params["database"],
        "ENCODING": None,
        "TIMEOUT": None,
    }
    return edit(read_text(module, params["config"]), {"DB": section})


def copy_stopped(module: AnsibleModule, connection: Any) -> dict[str, int]:
    """Copy the database of the stopped oned. Raise ConversionError if anything could have written to it meanwhile."""
    path, scratch = os.path.realpath(module.params["path"]), module.params["scratch"]
    before = read_signature(path)
    copy = os.path.join(scratch, "one.db")
    os.mkdir(scratch, 0o700)
    try:
        for suffix in SUFFIXES:
            if os.path.exists(path + suffix):
                shutil.copyfile(path + suffix, copy + suffix)
        rows = copy_database(copy, connection, module.params["database"])
    finally:
        shutil.rmtree(scratch)
    # Whatever innodb_flush_log_at_trx_commit is, the copy must be on disk before oned.conf names it.
    connection.query("FLUSH ENGINE LOGS")
    if unit_state(module, UNIT).get("ActiveState") not in STOPPED or read_signature(path) != before:
        raise ConversionError("oned was started or the file was changed during the copy; find out by what")
    return rows


def convert(module: AnsibleModule, connection: Any, size: int) -> dict[str, int]:
    """Stop oned, copy its database and switch oned.conf. On an error, fail the module with oned as it was."""
    params = module.params
    was_running = unit_state(module, UNIT).get("ActiveState") not in STOPPED
    try:
        config = build_config(module)
        if os.path.isdir(params["scratch"]):
            shutil.rmtree(params["scratch"])
        with connection.cursor() as cursor:
            cursor.execute("SELECT @@datadir")
            require_space([cursor.fetchone()[0], os.path.dirname(params["scratch"])], size)
        run_systemctl(module, "stop", UNIT)
        rows = copy_stopped(module, connection)
    except (ConversionError, ConfError, OSError, pymysql.MySQLError) as error:
        if was_running:
            run_systemctl(module, "start", "--no-block", UNIT)
        module.fail_json(
            msg=f"Cannot convert {params['path']}: {error}. Then run the playbook again. oned still uses SQLite."
        )
    replace_text(module, os.path.realpath(params["config"]), config)
    # After a power loss, the marker must not be gone while oned.conf still names SQLite.
    for path in (os.path.realpath(params["config"]), os.path.dirname(os.path.realpath(params["config"]))):
        descriptor = os.open(path, os.O_RDONLY)
        os.fsync(descriptor)
        os.close(descriptor)
    return rows


def main() -> None:
    """Run the database_convert module."""
    module = AnsibleModule(
        argument_spec={
            **BACKEND_OPTIONS,
            "user": {"type": "str", "required": True},
            "password": {"type": "str", "required": True, "no_log": True},
            "scratch": {"type": "path", "default": "/var/lib/nebula-ha-conversion"},
        },
        supports_check_mode=True,
    )
    params = module.params
    if PYMYSQL_ERROR and not module.check_mode:
        module.fail_json(msg=missing_required_lib("PyMySQL"), exception=PYMYSQL_ERROR)
    with contextlib.ExitStack() as stack:
        # The conversion of a killed run may still be in progress. Its result counts, so the state is read afterwards.
        lock = os.open(os.path.dirname(params["path"]), os.O_RDONLY)
        stack.callback(os.close, lock)
        fcntl.flock(lock, fcntl.LOCK_EX)
        found = read_backends(module, None if PYMYSQL_ERROR else pymysql)
        pending = found["sqlite"] != "empty"
        if pending and found["mariadb"] == "zone":
            module.fail_json(msg=f"The MariaDB database {params['database']} already holds a zone. Drop it first.")
        changed = pending or (found["backend"], found["mariadb"]) == ("mysql", "converting")
        if module.check_mode or not changed:
            module.exit_json(changed=changed)
        try:
            connection = stack.enter_context(connect(params, pymysql))
            result = {"rows": convert(module, connection, found["bytes"])} if pending else {}
            connection.query(f"DROP TABLE {identifier(params['database'])}.{MARKER}")
        except pymysql.MySQLError as error:
            module.fail_json(msg=f"Cannot access MariaDB as root: {error}; see 'systemctl status mariadb'.")
    module.exit_json(changed=True, **result)


if __name__ == "__main__":
    main()
