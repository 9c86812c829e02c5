#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Repair the unreadable records of a front-end's Raft log."""

from __future__ import annotations

DOCUMENTATION = r"""
module: zone_log_repair
short_description: Repair the unreadable records of a front-end's Raft log
version_added: 0.7.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Replaces each record that oned cannot decode with another server's copy, which oneadmin reads over SSH. Without an
    intact copy, a record that every server has applied becomes a no-op. Any other record is left, with a warning.
  - Repairs the newest 1000 such records. oned keeps running.
extends_documentation_fragment:
  - nebula.ha.database
  - nebula.ha.attributes.declared
  - nebula.ha.internal
options:
  peers:
    description: Addresses of all other servers of the zone, including those that are down.
    type: list
    elements: str
    required: true
  config:
    description: Path of the local oned.conf, whose C(DB) section supplies the database user and password.
    type: path
    default: /etc/one/oned.conf
"""

EXAMPLES = r"""
- name: Repair unreadable log records
  nebula.ha.zone_log_repair:
    peers: [192.0.2.12, 192.0.2.13]
"""

RETURN = r"""
repaired:
  description: Indexes of the repaired records.
  returned: success
  type: list
  elements: int
left:
  description: Indexes of the records that cannot be repaired.
  returned: success
  type: list
  elements: int
"""

import shlex
import traceback
from collections.abc import Sequence
from functools import partial
from itertools import islice

from ansible.module_utils.basic import AnsibleModule, missing_required_lib
from ansible_collections.nebula.ha.plugins.module_utils._database.log_table import ABOVE, LogTable, open_log
from ansible_collections.nebula.ha.plugins.module_utils._database.mariadb import OPTIONS
from ansible_collections.nebula.ha.plugins.module_utils._database.peer import (
    PeerError,
    database_values,
    defaults_file,
    ssh_command,
    stream_lines,
)
from ansible_collections.nebula.ha.plugins.module_utils._raft.unreadable_records import (
    PeerLog,
    Unreadable,
    find_replacement,
)

try:
    import pymysql

    PYMYSQL_ERROR: str | None = None
except ImportError:
    PYMYSQL_ERROR = traceback.format_exc()

MAX_RECORDS = 1000
PEER_TIMEOUT_S = 120


def read_peer(module: AnsibleModule, address: str, records: Sequence[Unreadable]) -> PeerLog:
    """Read another server's copies of the records."""
    indexes = ", ".join(str(record.log_index) for record in records)
    query = (
        f"SELECT IFNULL(MAX(log_index), 0) FROM logdb WHERE applied = 1 AND log_index < {ABOVE}; "
        f"SELECT log_index, term, HEX(sqlcmd) FROM logdb WHERE log_index IN ({indexes}) AND sqlcmd <> ''"
    )
    client = shlex.join(["mariadb", "--batch", "--skip-column-names", "--execute", query, module.params["database"]])
    command = ssh_command({"user": "oneadmin", "source": address}, client, partial(module.get_bin_path, required=True))
    try:
        login = defaults_file(database_values(module.params["config"]))
        (applied,), *rows = (line.decode().split() for line in stream_lines(command, login, PEER_TIMEOUT_S, address))
    except PeerError as error:
        module.warn(str(error))
        return PeerLog()
    copies = {(int(index), int(term)): bytes.fromhex(stored).decode(errors="replace") for index, term, stored in rows}
    return PeerLog(int(applied), copies)


def repair(module: AnsibleModule, log: LogTable) -> tuple[list[int], list[int]]:
    """Return the indexes of the repaired records, and of those that are left."""
    records = sorted(islice(log.find_unreadable(), MAX_RECORDS))
    peers = [read_peer(module, address, records) for address in module.params["peers"]] if records else []
    repaired, left = [], []
    for record in records:
        replacement = find_replacement(record, peers)
        if replacement is None:
            left.append(record.log_index)
            continue
        if not module.check_mode:
            log.rewrite(record, replacement)
        repaired.append(record.log_index)
    return repaired, left


def main() -> None:
    """Run the zone_log_repair module."""
    module = AnsibleModule(
        argument_spec={
            **OPTIONS,
            "peers": {"type": "list", "elements": "str", "required": True},
            "config": {"type": "path", "default": "/etc/one/oned.conf"},
        },
        supports_check_mode=True,
    )
    if PYMYSQL_ERROR:
        module.fail_json(msg=missing_required_lib("PyMySQL"), exception=PYMYSQL_ERROR)
    try:
        with open_log(pymysql, module.params["socket"], module.params["database"]) as log:
            repaired, left = repair(module, log)
    except pymysql.MySQLError as error:
        module.fail_json(msg=f"Cannot repair the Raft log: {error}; see 'systemctl status mariadb'.")
    if left:
        module.warn(
            f"Record {left[0]} of the Raft log is unreadable, no reachable server has an intact copy, and a server may "
            "still need it. If writes hang, see 'Writes hang although the zone has a leader' in docs/runbook.md."
        )
    module.exit_json(changed=bool(repaired), repaired=repaired, left=left)


if __name__ == "__main__":
    main()
