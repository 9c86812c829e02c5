#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recover a zone from one server after a permanent loss of quorum."""

from __future__ import annotations

DOCUMENTATION = r"""
module: zone_survivor
short_description: Make a front-end the only server of its zone after a permanent loss of quorum
version_added: 0.1.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Edits the zone's server list in the local database while oned is stopped. On its next start, oned elects itself,
    applies its pending records and resumes service. Other servers can then join.
  - Records that only the lost servers had are gone. If those servers return, they still have the old server list and
    form a quorum of it. They must not reach this oned's port before they have been stopped. Keep them powered off or
    firewalled until C(nebula.ha.site) adds them again.
  - The next 1000 IDs of VMs and of images are skipped, because the lost servers may have issued some of them.
  - Fails if the local oned is running, except in check mode.
extends_documentation_fragment:
  - nebula.ha.database
  - nebula.ha.attributes.declared
  - nebula.ha.internal
options:
  endpoint:
    description: This front-end's endpoint in the zone's server list.
    type: str
    required: true
  zone_id:
    description: Id of the zone.
    type: int
    default: 0
"""

EXAMPLES = r"""
- name: Read this front-end's Raft log position
  nebula.ha.zone_survivor:
    endpoint: http://192.0.2.11:2633/RPC2
  check_mode: true
  register: log

- name: Recover the zone from this front-end
  nebula.ha.zone_survivor:
    endpoint: http://192.0.2.11:2633/RPC2
"""

RETURN = r"""
name:
  description: This server's name in the zone.
  returned: success
  type: str
sentence:
  description: A readable summary of how recent this server's log is.
  returned: success
  type: str
  sample: "fe2 has the log up to record 812 of term 3, and applied the last change on 2026-12-17 at 20:11:05 UTC."
term:
  description: Term of the last record that this server had.
  returned: success
  type: int
index:
  description: Index of the last record that this server had.
  returned: success
  type: int
applied:
  description: Index of the last applied record.
  returned: success
  type: int
applied_at:
  description: Unix time at which the last record was applied.
  returned: success
  type: int
lost:
  description: The servers removed from the zone, each with id, name and endpoint.
  returned: success
  type: list
  elements: dict
"""

import time
import traceback
from dataclasses import asdict
from typing import Any, NamedTuple

from ansible.module_utils.basic import AnsibleModule, missing_required_lib
from ansible_collections.nebula.ha.plugins.module_utils._api.model import DocumentError
from ansible_collections.nebula.ha.plugins.module_utils._database.mariadb import OPTIONS, open_offline, text
from ansible_collections.nebula.ha.plugins.module_utils._database.triggers import NO_EFFECT, list_tables
from ansible_collections.nebula.ha.plugins.module_utils._raft.rejected_records import packed
from ansible_collections.nebula.ha.plugins.module_utils._raft.survivor import (
    NOT_FEDERATED,
    SKIP_IDS,
    RecoveryChanges,
    SurvivorError,
    reduce_zone,
)

try:
    import pymysql

    PYMYSQL_ERROR: str | None = None
except ImportError:
    PYMYSQL_ERROR = traceback.format_exc()


class LogPosition(NamedTuple):
    """The last record and the last applied record of the Raft log."""

    index: int  # type: ignore[assignment]  # shadows tuple.index; the name is a result key
    term: int
    applied: int
    applied_at: int


def describe_log(name: str, log: LogPosition) -> str:
    """Describe how recent a server's log is."""
    timestamp = time.strftime("%Y-%m-%d at %H:%M:%S UTC", time.gmtime(log.applied_at))
    return (
        f"{name} has the Raft log up to record {log.index} of term {log.term}, "
        f"and last applied a record on {timestamp}."
    )


def read_recovery(cursor: Any, zone_id: int, endpoint: str) -> tuple[RecoveryChanges, LogPosition]:
    """Read the database. Return the changes that a recovery needs, and the current end of the log."""
    cursor.execute("SELECT log_index, term FROM logdb ORDER BY log_index DESC LIMIT 1")
    last = cursor.fetchone()
    cursor.execute("SELECT log_index, timestamp FROM logdb WHERE applied = 1 ORDER BY log_index DESC LIMIT 1")
    applied = cursor.fetchone()
    cursor.execute("SELECT body FROM zone_pool WHERE oid = %s", (zone_id,))
    zone = cursor.fetchone()
    cursor.execute("SELECT body FROM system_attributes WHERE name = 'RAFT_STATE'")
    raft = cursor.fetchone()
    if not (last and applied and zone and raft):
        raise SurvivorError("its database has no zone with a Raft log")
    log = LogPosition(int(last[0]), int(last[1]), int(applied[0]), int(applied[1]))
    return reduce_zone(text(zone[0]), text(raft[0]), endpoint, log.term), log


def write_recovery(connection: Any, zone_id: int, recovery: RecoveryChanges, log: LogPosition) -> None:
    """Write the zone document, the Raft state and the new log records in one transaction."""
    with connection.cursor() as cursor:
        change = cursor.mogrify("UPDATE zone_pool SET body = %s WHERE oid = %s", (recovery.zone, zone_id))
        cursor.execute(change)
        # The survivor's data is now the zone's, so nothing is missing from it.
        cursor.execute("UPDATE logdb SET applied = 1 WHERE applied = 0 AND log_index < %s", (log.applied,))
        if NO_EFFECT in list_tables(cursor):
            cursor.execute(f"DELETE FROM {NO_EFFECT} WHERE gap = TRUE")
        cursor.execute("UPDATE system_attributes SET body = %s WHERE name = 'RAFT_STATE'", (recovery.raft,))
        # The timestamp is 0 until oned applies the record.
        for index, sql in enumerate((change, SKIP_IDS), log.index + 1):
            cursor.execute(
                "INSERT INTO logdb (log_index, term, sqlcmd, timestamp, fed_index, applied) "
                "VALUES (%s, %s, %s, 0, %s, 0)",
                (index, recovery.term, packed(sql), NOT_FEDERATED),
            )
    connection.commit()


def recover(module: AnsibleModule) -> dict[str, Any]:
    """Reduce the zone to this server if it lists others, and return the module result."""
    params = module.params
    with open_offline(module, pymysql) as connection:
        with connection.cursor() as cursor:
            recovery, log = read_recovery(cursor, params["zone_id"], params["endpoint"])
        if recovery.lost and not module.check_mode:
            write_recovery(connection, params["zone_id"], recovery, log)
    return {
        "changed": bool(recovery.lost),
        "name": recovery.server.name,
        "sentence": describe_log(recovery.server.name, log),
        "lost": [asdict(server) for server in recovery.lost],
        "diff": {
            "before": "".join(f"{server.name} {server.endpoint}\n" for server in (recovery.server, *recovery.lost)),
            "after": f"{recovery.server.name} {recovery.server.endpoint}\n",
        },
        **log._asdict(),
    }


def main() -> None:
    """Run the zone_survivor module."""
    module = AnsibleModule(
        argument_spec={
            "endpoint": {"type": "str", "required": True},
            "zone_id": {"type": "int", "default": 0},
            **OPTIONS,
        },
        supports_check_mode=True,
    )
    if PYMYSQL_ERROR:
        module.fail_json(msg=missing_required_lib("PyMySQL"), exception=PYMYSQL_ERROR)
    try:
        result = recover(module)
    except (SurvivorError, DocumentError) as error:
        module.fail_json(msg=f"Cannot recover the zone from this front-end: {error}.")
    module.exit_json(**result)


if __name__ == "__main__":
    main()
