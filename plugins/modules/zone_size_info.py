#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the objects and Raft log records that are too large for Raft's usual timers."""

from __future__ import annotations

DOCUMENTATION = r"""
module: zone_size_info
short_description: Find the objects and Raft log records that are too large for Raft's usual timers
version_added: 0.9.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Reads the local database, and warns about objects above 1 MiB. Finds nothing until oned has created its tables.
extends_documentation_fragment:
  - nebula.ha.database
  - nebula.ha.attributes.read_only
  - nebula.ha.internal
options:
  applied:
    description: Index of the last record that all servers have applied. Without it, the log is not read.
    type: int
"""

EXAMPLES = r"""
- name: Find large objects
  nebula.ha.zone_size_info:
"""

RETURN = r"""
objects:
  description: The large objects, largest first.
  returned: success
  type: list
  elements: str
  sample: [template 12 (6.0 MiB)]
records:
  description: Indexes of the large records that the leader may still have to send, or a server to apply.
  returned: success
  type: list
  elements: int
"""

import os
import traceback

from ansible.module_utils.basic import AnsibleModule, missing_required_lib
from ansible_collections.nebula.ha.plugins.module_utils._database.log_table import open_log
from ansible_collections.nebula.ha.plugins.module_utils._database.mariadb import OPTIONS
from ansible_collections.nebula.ha.plugins.module_utils._raft.large_records import MIB
from ansible_collections.nebula.ha.plugins.module_utils._raft.rejected_records import OBJECT_NAMES

try:
    import pymysql

    PYMYSQL_ERROR: str | None = None
except ImportError:
    PYMYSQL_ERROR = traceback.format_exc()

UNKNOWN_DATABASE = 1049
NO_SERVER = 2003
MAX_LISTED = 10


def main() -> None:
    """Run the zone_size_info module."""
    module = AnsibleModule(argument_spec={**OPTIONS, "applied": {"type": "int"}}, supports_check_mode=True)
    params = module.params
    # In check mode, a new front-end has neither the driver nor MariaDB.
    if not os.path.exists(params["socket"]) or (PYMYSQL_ERROR and module.check_mode):
        module.exit_json(changed=False, objects=[], records=[])
    if PYMYSQL_ERROR:
        module.fail_json(msg=missing_required_lib("PyMySQL"), exception=PYMYSQL_ERROR)
    objects: list[str] = []
    records: list[int] = []
    try:
        with open_log(pymysql, params["socket"], params["database"]) as log:
            for size, table, number in log.find_large_objects():
                objects.append(f"{OBJECT_NAMES.get(table, table)} {number} ({size / MIB:.1f} MiB)")
            if params["applied"] is not None:
                records = log.find_large_records(params["applied"])
    except pymysql.MySQLError as error:
        if error.args[0] not in (UNKNOWN_DATABASE, NO_SERVER):
            module.fail_json(msg=f"Cannot read oned's database: {error.args[-1]}; see 'systemctl status mariadb'.")
    if objects:
        more = f" and {len(objects) - MAX_LISTED} more" if len(objects) > MAX_LISTED else ""
        module.warn(
            f"Large objects need longer Raft timeouts, which slow down a failover: {', '.join(objects[:MAX_LISTED])}"
            f"{more}. Shrink them below 1 MiB or delete them, then run nebula.ha.site. "
            "A terminated VM counts until `onedb purge-done` removes it (docs/growth.md)."
        )
    module.exit_json(changed=False, objects=objects, records=records)


if __name__ == "__main__":
    main()
