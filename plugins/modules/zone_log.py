#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Skip Raft log records that a front-end's database rejects."""

from __future__ import annotations

DOCUMENTATION = r"""
module: zone_log
short_description: Skip Raft log records that a front-end's database rejects
version_added: 0.1.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Before 6.10.4, OpenNebula stops applying changes after one that the database rejects, such as renaming a VM to a
    name with a tab (U(https://github.com/OpenNebula/one/issues/7025)). On other releases this module does nothing.
  - Runs the committed but unapplied records in order, in a transaction that is rolled back. A record that is rejected
    because of its contents is replaced with a no-op, so that oned can apply it and all later records. No record is
    deleted, and oned keeps running.
  - A record that fails for another reason, such as a full disk or a lock, is reported and left unchanged.
  - Run the module on one front-end at a time, with the leader last.
extends_documentation_fragment:
  - nebula.ha.database
  - nebula.ha.connection
  - nebula.ha.attributes.declared
  - nebula.ha.internal
options:
  wait:
    description: Seconds to wait for oned to apply the replaced records and continue.
    type: float
    default: 60
"""

EXAMPLES = r"""
- name: List the log records that this front-end's database rejects
  nebula.ha.zone_log:
    host: 192.0.2.11
  check_mode: true
  register: log

- name: Skip the rejected records
  nebula.ha.zone_log:
    host: 192.0.2.11
"""

RETURN = r"""
records:
  description: The records that the database rejects, in log order.
  returned: success
  type: list
  elements: dict
  contains:
    index:
      description: Log index of the record.
      type: int
    change:
      description: Description of the record's change.
      type: str
      sample: "a change of virtual machine 12 'web\\t1'"
    why:
      description: The reason why the database rejects the record.
      type: str
"""

import contextlib
import time
import traceback
from dataclasses import asdict
from typing import Any

from ansible.module_utils.basic import AnsibleModule, missing_required_lib
from ansible_collections.nebula.ha.plugins.module_utils._api.client import (
    CallError,
    Client,
    CredentialsError,
    read_session,
)
from ansible_collections.nebula.ha.plugins.module_utils._api.connection import (
    connection_spec,
    first_endpoint,
    validate_connection,
)
from ansible_collections.nebula.ha.plugins.module_utils._api.model import ServerState
from ansible_collections.nebula.ha.plugins.module_utils._database.log_table import LogError, LogTable, open_log
from ansible_collections.nebula.ha.plugins.module_utils._database.mariadb import OPTIONS, validate_name
from ansible_collections.nebula.ha.plugins.module_utils._raft.rejected_records import Record, affected

try:
    import pymysql

    PYMYSQL_ERROR: str | None = None
except ImportError:
    PYMYSQL_ERROR = traceback.format_exc()

PAUSE = 0.5


def skip_rejected_records(client: Client, log: LogTable, wait: float, check_mode: bool) -> list[Record]:
    """Replace rejected records with no-ops, wait until oned has applied them, and return them."""
    deadline = time.monotonic() + wait
    skipped: list[Record] = []
    while True:
        raft = client.raft_status()
        rejected = log.refused(raft.commit)
        if check_mode or not (rejected or skipped):
            return rejected
        if rejected:
            log.skip_records(rejected)
            skipped += rejected
        if log.applied() >= skipped[-1].index:
            return skipped
        if time.monotonic() >= deadline:
            raise LogError(
                f"oned did not apply record {skipped[-1].index} within {wait:g} s, although the database accepts it"
            )
        if raft.state is ServerState.LEADER:
            # A follower applies records on every heartbeat, but a leader only on a write. That write is based on the
            # leader's outdated state, so it must not touch an object that a pending record may change.
            with contextlib.suppress(CallError):
                client.touch_server_user()
        time.sleep(PAUSE)


def main() -> None:
    """Skip rejected records if the running OpenNebula version is affected."""
    module = AnsibleModule(
        argument_spec={
            **connection_spec(),
            **OPTIONS,
            "wait": {"type": "float", "default": 60},
        },
        supports_check_mode=True,
    )
    params = module.params
    error_message = validate_name(params["database"]) or validate_connection(params)
    if error_message:
        module.fail_json(msg=error_message)
    records: list[Record] = []
    try:
        client = Client(first_endpoint(params), read_session(params["auth_file"]), params["timeout"])
        if affected(client.version()):
            if PYMYSQL_ERROR:
                module.fail_json(msg=missing_required_lib("PyMySQL"), exception=PYMYSQL_ERROR)
            with open_log(pymysql, params["socket"], params["database"]) as log:
                records = skip_rejected_records(client, log, params["wait"], module.check_mode)
    except (CallError, CredentialsError) as error:
        # If oned is down or has no leader, that problem must be fixed first.
        module.warn(f"Cannot check the Raft log for rejected records: {error}.")
    except LogError as error:
        module.fail_json(msg=f"The Raft log is stalled: {error}. See /var/log/one/oned.log, then run this again.")
    except pymysql.MySQLError as error:
        module.fail_json(
            msg=f"Cannot read the Raft log from the database {params['database']}: {error}; see 'systemctl status "
            "mariadb'."
        )
    result: Any = [asdict(record) for record in records]
    module.exit_json(changed=bool(records), records=result)


if __name__ == "__main__":
    main()
