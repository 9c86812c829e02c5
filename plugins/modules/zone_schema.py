#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Manage the collection's indexes and triggers in oned's database."""

from __future__ import annotations

DOCUMENTATION = r"""
module: zone_schema
short_description: Manage the collection's indexes and triggers in oned's database
version_added: 0.7.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Changes the local tables while oned runs, and holds up its writes for at most a second at a time. Does nothing until
    oned has created them.
extends_documentation_fragment:
  - nebula.ha.database
  - nebula.ha.attributes.declared
  - nebula.ha.internal
options:
  purge_index:
    description: Whether an index saves oned's purge from reading every record.
    type: bool
    default: true
  scan_indexes:
    description: Whether indexes save the scheduler from reading all terminated VMs, and monitord all its records.
    type: bool
    default: true
  keep_applied:
    description: Whether a trigger keeps a record marked as applied when the leader sends it again.
    type: bool
    default: true
  keep_term:
    description: Whether triggers keep oned from storing a restarted Raft term, and from writing in it.
    type: bool
    default: true
    version_added: 0.10.0
  watch_effects:
    description: Whether triggers note the records without an effect, among which the health agent finds refused ones.
    type: bool
    default: true
    version_added: 0.10.0
  user:
    description: >-
      Database user of oned. Its account for localhost owns the triggers, so that C(onedb) can restore its own dumps.
      Unless that account has the privilege TRIGGER on the database, the tables get no triggers.
    type: str
    default: oneadmin
  wait:
    description: Seconds to wait for a dump or another long transaction to release a table.
    type: float
    default: 600
"""

EXAMPLES = r"""
- name: Add the indexes and the triggers
  nebula.ha.zone_schema:
"""

RETURN = r"""
statements:
  description: The SQL statements that changed the database.
  returned: success
  type: list
  elements: str
"""

import time
import traceback
from collections.abc import Iterator, Mapping
from typing import Any

from ansible.module_utils.basic import AnsibleModule, missing_required_lib
from ansible_collections.nebula.ha.plugins.module_utils._database import triggers
from ansible_collections.nebula.ha.plugins.module_utils._database.mariadb import OPTIONS

try:
    import pymysql

    PYMYSQL_ERROR: str | None = None
except ImportError:
    PYMYSQL_ERROR = traceback.format_exc()

# The option, table, name and columns of each index.
INDEXES = (
    ("purge_index", "logdb", "nebula_purge_idx", "fed_index, applied"),
    ("scan_indexes", "vm_pool", "nebula_pending_idx", "resched, state, lcm_state"),
    ("scan_indexes", "vm_monitoring", "nebula_expiry_idx", "last_poll"),
    ("scan_indexes", "host_monitoring", "nebula_expiry_idx", "last_mon_time"),
)
UNKNOWN_DATABASE = 1049
LOCK_WAIT_TIMEOUT = 1205
NO_SERVER = 2003
# Seconds between attempts, in which oned has the table to itself.
PAUSE_S = 5.0


def list_index_changes(cursor: Any, params: Mapping[str, Any]) -> Iterator[str]:
    """Yield the statements that add or drop indexes, on the tables that have their columns."""
    for option, table, name, columns in INDEXES:
        cursor.execute(
            "SELECT column_name FROM information_schema.columns WHERE table_schema = DATABASE() AND table_name = %s",
            (table,),
        )
        if not {row[0] for row in cursor.fetchall()}.issuperset(columns.split(", ")):
            continue
        if bool(cursor.execute(f"SHOW INDEX FROM {table} WHERE Key_name = %s", (name,))) != params[option]:
            change = f"ADD INDEX {name} ({columns})" if params[option] else f"DROP INDEX {name}"
            yield f"ALTER TABLE {table} {change}, LOCK = NONE"


def can_own_trigger(cursor: Any, user: str) -> bool:
    """Return whether a user may run triggers. MariaDB accepts any owner, and would then reject every record."""
    query = (
        "SELECT 1 FROM mysql.db WHERE User = %s AND Host = 'localhost' AND DATABASE() LIKE Db AND Trigger_priv = 'Y'"
    )
    return bool(cursor.execute(query, (user,)))


def list_trigger_changes(cursor: Any, params: Mapping[str, Any]) -> Iterator[str]:
    """Yield the statements that create, replace or drop the triggers and their tables."""
    tables = triggers.list_tables(cursor)
    if "logdb" not in tables:
        return
    wanted: dict[str, tuple[str, str, str]] = {}
    if can_own_trigger(cursor, params["user"]):
        wanted.update(triggers.KEEP_APPLIED if params["keep_applied"] else {})
        wanted.update(triggers.KEEP_TERM if params["keep_term"] and "system_attributes" in tables else {})
        wanted.update(triggers.watch_effects(tables) if params["watch_effects"] else {})
    found = triggers.read_triggers(cursor)
    # Without the others, the trigger MARKING would take every record for a refused one.
    for name in sorted(found.keys() - wanted.keys(), key=lambda name: name != triggers.MARKING):
        yield f"DROP TRIGGER `{name}`"
    if triggers.MARKING not in wanted:
        yield from [triggers.DROP_TABLES] if {triggers.WATCH, triggers.NO_EFFECT} & set(tables) else []
    elif triggers.MARKING not in found:
        yield from triggers.RESET_TABLES
    yield from triggers.list_creations(cursor, wanted, params["user"])


def execute(cursor: Any, statement: str, deadline: float) -> None:
    """Run a statement in short attempts, because oned's writes queue behind one that waits for the table."""
    cursor.execute("SET lock_wait_timeout = 1")
    while True:
        try:
            cursor.execute(statement)
            return
        except pymysql.MySQLError as error:
            if error.args[0] != LOCK_WAIT_TIMEOUT or time.monotonic() >= deadline:
                raise
        time.sleep(PAUSE_S)


def main() -> None:
    """Run the zone_schema module."""
    module = AnsibleModule(
        argument_spec={
            **OPTIONS,
            "purge_index": {"type": "bool", "default": True},
            "scan_indexes": {"type": "bool", "default": True},
            "keep_applied": {"type": "bool", "default": True},
            "keep_term": {"type": "bool", "default": True},
            "watch_effects": {"type": "bool", "default": True},
            "user": {"type": "str", "default": "oneadmin"},
            "wait": {"type": "float", "default": 600},
        },
        supports_check_mode=True,
    )
    params = module.params
    # In check mode, a new front-end has neither the driver nor MariaDB.
    if PYMYSQL_ERROR and module.check_mode:
        module.exit_json(changed=False, statements=[])
    if PYMYSQL_ERROR:
        module.fail_json(msg=missing_required_lib("PyMySQL"), exception=PYMYSQL_ERROR)
    statements: list[str] = []
    deadline = time.monotonic() + params["wait"]
    try:
        connection = pymysql.connect(
            unix_socket=params["socket"], user="root", database=params["database"], autocommit=True
        )
        with connection, connection.cursor() as cursor:
            statements = [*list_trigger_changes(cursor, params), *list_index_changes(cursor, params)]
            for statement in () if module.check_mode else statements:
                execute(cursor, statement, deadline)
    except pymysql.MySQLError as error:
        if error.args[0] != UNKNOWN_DATABASE and not (module.check_mode and error.args[0] == NO_SERVER):
            module.fail_json(
                msg=f"Cannot change oned's database: {error.args[-1]}. To see what uses it, run "
                "'mariadb-admin processlist'; then run the playbook again."
            )
    module.exit_json(changed=bool(statements), statements=statements, diff={"prepared": "\n".join(statements)})


if __name__ == "__main__":
    main()
