#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find data in the local OpenNebula database that the zone never had."""

from __future__ import annotations

DOCUMENTATION = r"""
module: database_compare
short_description: Find data in the local OpenNebula database that the zone never had
version_added: 0.1.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Runs as root on a front-end before M(nebula.ha.database_clone) replaces its database. Compares the database row by
    row with that of a working zone member. oned may be running on both hosts.
  - A copy that merely lags has no unique data, because its older rows went through the shared Raft log. Writes made in
    solo mode or in another zone are not in that log.
  - Compares user-created objects (users, VMs, images, templates, documents and so on). Objects that oned creates at its
    first start, ACL rules, quotas and monitoring data are ignored.
  - Only digests are transferred between the hosts, over SSH as oneadmin. Only the result reaches the controller.
extends_documentation_fragment:
  - nebula.ha.attributes.read_only
  - nebula.ha.peer
  - nebula.ha.internal
seealso:
  - module: nebula.ha.database_clone
"""

EXAMPLES = r"""
- name: Find data that a copy of the zone's database would overwrite
  nebula.ha.database_compare:
    source: 192.0.2.11
  register: compared
"""

RETURN = r"""
own:
  description: The tables with rows that the zone never had. Null in check mode if the peer cannot be read yet.
  returned: success
  type: list
  elements: dict
  contains:
    table:
      description: Name of the table.
      type: str
    count:
      description: Number of such rows.
      type: int
    keys:
      description: IDs of the first five rows.
      type: list
      elements: str
apart:
  description: Whether the local server applied records that are not in the zone's log.
  returned: success
  type: bool
acted:
  description: Whether any record missing from the zone's log is more than an update by monitoring.
  returned: success
  type: bool
"""

import shlex
from collections.abc import Iterable, Iterator
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._database.divergence import (
    Row,
    find_difference,
    log_query,
    pools,
    rows_query,
    unescape,
)
from ansible_collections.nebula.ha.plugins.module_utils._database.mariadb import NO_TLS
from ansible_collections.nebula.ha.plugins.module_utils._database.peer import (
    PeerError,
    database_name,
    database_values,
    defaults_file,
    peer_spec,
    ssh_command,
    stream_lines,
)

BATCH_OPTIONS = ["--batch", "--skip-column-names", "--quick"]


def parse_rows(found: Iterable[bytes]) -> Iterator[Row]:
    """Parse the MariaDB client's output into Row tuples."""
    for line in found:
        table, number, digest = line.decode("ascii").split()
        yield table, number, digest


def parse_records(found: Iterable[bytes]) -> Iterator[tuple[int, bytes]]:
    """Parse the MariaDB client's output into (index, statement) log records."""
    for line in found:
        index, _tab, command = line.rstrip(b"\n").partition(b"\t")
        yield int(index), unescape(command)


def compare(module: AnsibleModule) -> dict[str, Any]:
    """Compare the local database with the peer's. Raise PeerError if either cannot be read."""
    params = module.params
    values = database_values(params["config"])
    database = database_name(params, values)

    def find_program(name: str) -> str:
        return str(module.get_bin_path(name, required=True))

    def query_local(query: str) -> Iterator[bytes]:
        client = [find_program("mariadb"), f"--socket={params['socket']}", *NO_TLS, *BATCH_OPTIONS]
        return stream_lines([*client, "--execute", query, database], "", params["timeout"], "this host")

    tables = pools(line.decode("utf-8").strip() for line in query_local("SHOW TABLES"))
    program = f"mariadb {' '.join(BATCH_OPTIONS)} --execute {shlex.quote(rows_query(tables))} {shlex.quote(database)}"
    peer_lines = stream_lines(
        ssh_command(params, program, find_program), defaults_file(values), params["timeout"], params["source"]
    )
    found = find_difference(
        parse_rows(query_local(rows_query(tables, applied=True))),
        parse_rows(peer_lines),
        parse_records(query_local(log_query())),
    )
    own = [{"table": item.table, "count": item.count, "keys": list(item.keys)} for item in found.own]
    return {"own": own, "apart": found.apart, "acted": found.acted}


def main() -> None:
    """Run the database_compare module."""
    module = AnsibleModule(argument_spec=peer_spec(), supports_check_mode=True)
    try:
        result = compare(module)
    except PeerError as error:
        if not module.check_mode:
            module.fail_json(msg=str(error))
        # SSH between the hosts may not be set up before the first real run.
        module.warn(f"{error} Cannot predict which data a database copy would overwrite.")
        result = {"own": None, "apart": False, "acted": False}
    module.exit_json(changed=False, **result)


if __name__ == "__main__":
    main()
