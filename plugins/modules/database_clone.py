#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Replace the local OpenNebula database with a consistent copy from another front-end."""

from __future__ import annotations

DOCUMENTATION = r"""
module: database_clone
short_description: Replace the local OpenNebula database with a consistent copy from another front-end
version_added: 0.1.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Runs as root on a front-end that joins or rejoins a zone. Streams a dump of the peer's database over SSH as oneadmin
    into a local file with mode 0600, verifies that it is complete, loads it through MariaDB's socket, and removes the
    file.
  - The peer keeps serving, because the dump is a single transaction without locks, and nothing is written to its disk.
    The MariaDB credentials are the same on all front-ends. They are read from the local oned.conf and never appear on a
    command line.
  - Fails if the local oned is running.
  - The database is always replaced. Use the result of M(nebula.ha.zone_member) to decide whether that is needed.
  - The last record applied locally must be in the peer's Raft log, unless that log starts later. This prevents the copy
    from undoing an acknowledged write. O(force) disables the check.
extends_documentation_fragment:
  - nebula.ha.attributes.declared
  - nebula.ha.peer
  - nebula.ha.internal
attributes:
  check_mode:
    details:
      - The peer is not contacted.
  diff_mode:
    support: none
  idempotent:
    support: none
    details:
      - Every run makes a new point-in-time copy.
options:
  scratch:
    description:
      - Directory for the temporary dump. It needs enough free space.
    type: path
    default: /var/tmp
  force:
    description:
      - Replace the database even if it has applied records that are not in the peer's log.
    type: bool
    default: false
  only_zones:
    description:
      - Update only the zones' documents, which list their servers, in an earlier copy. O(force) has no effect then.
    type: bool
    default: false
    version_added: 0.9.0
notes:
  - An interrupted load leaves a database without the table C(zone_pool), which MariaDB dumps last;
    M(nebula.ha.zone_member) reports it
    as not populated, and the next run copies again.
seealso:
  - module: nebula.ha.zone_member
"""

EXAMPLES = r"""
- name: Copy the leader's database to this host
  nebula.ha.database_clone:
    source: 192.0.2.11
"""

RETURN = r"""
index:
  description: Index of the last log record in the copy. Null in check mode.
  returned: success
  type: int
bytes:
  description: Size of the dump in bytes. Null in check mode.
  returned: success
  type: int
seconds:
  description: Duration of the dump and load in seconds. Null in check mode.
  returned: success
  type: float
"""

import fcntl
import glob
import os
import shlex
import subprocess
import tempfile
import time
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._database.mariadb import DUMP_TRAILER, NO_TLS, STOPPED, UNIT
from ansible_collections.nebula.ha.plugins.module_utils._database.peer import (
    PeerError,
    database_name,
    database_values,
    defaults_file,
    peer_spec,
    ssh_command,
    tail_stderr,
)

SCRATCH_PREFIX = "nebula-ha-clone-"


def require_oned_stopped(module: AnsibleModule) -> None:
    """Raise PeerError unless oned is stopped."""
    command = [module.get_bin_path("systemctl", required=True), "show", "--property", "ActiveState", "--value", UNIT]
    code, out, err = module.run_command(command)
    state = out.strip()
    if code != 0 or state not in STOPPED:
        reason = f"{UNIT} is {state}" if state else f"the state of {UNIT} is unknown ({err.strip()})"
        raise PeerError(
            f"Cannot replace the database unless oned is stopped: {reason}. Run 'systemctl stop opennebula' first."
        )


def require_log_not_ahead(
    module: AnsibleModule, client: list[str], log_command: list[str], defaults: str, database: str
) -> None:
    """Raise PeerError if the last record applied locally is missing from the peer's log."""
    query = f"SELECT log_index, term FROM `{database}`.logdb WHERE applied = 1 ORDER BY log_index DESC LIMIT 1"
    code, out, _err = module.run_command([*client, "--batch", "--skip-column-names", "--execute", query])
    fields = out.split()
    if code != 0 or len(fields) != 2 or int(fields[0]) <= 0:
        return  # The local database has no Raft log.
    index, term = fields
    process = subprocess.run(
        log_command, input=defaults.encode("utf-8"), capture_output=True, timeout=module.params["timeout"], check=False
    )
    source = module.params["source"]
    if process.returncode != 0:
        raise PeerError(
            f"Cannot read the Raft log of {source} (exit status {process.returncode}): {tail_stderr(process.stderr)}."
        )
    log = dict(line.split() for line in process.stdout.decode("ascii").splitlines())
    if int(index) >= min(map(int, log), default=0) and log.get(index) != term:
        raise PeerError(
            f"This host applied record {index} of term {term}, which is missing from the Raft log of {source}, so a "
            "copy could undo acknowledged writes. To replace the database anyway, list the host in "
            "frontend_replace_databases; nebula.ha.site saves a dump first."
        )


def fetch_dump(command: list[str], defaults: str, path: str, source: str, timeout: float) -> None:
    """Stream the peer's dump into a file and verify that it is complete."""
    with open(path, "wb") as target:
        try:
            process = subprocess.run(
                command,
                input=defaults.encode("utf-8"),
                stdout=target,
                stderr=subprocess.PIPE,
                timeout=timeout,
                check=False,
            )
        except subprocess.TimeoutExpired:
            raise PeerError(
                f"The database dump from {source} timed out after {timeout:g} s. Raise frontend_db_copy_timeout_s."
            ) from None
    if process.returncode != 0:
        raise PeerError(
            f"The database dump from {source} failed (exit status {process.returncode}): "
            f"{tail_stderr(process.stderr)}. "
            "Check that oneadmin can reach that host over SSH, and that its MariaDB accepts the user in oned.conf."
        )
    with open(path, "rb") as written:
        written.seek(max(0, os.path.getsize(path) - 4096))
        lines = [line for line in written.read().splitlines() if line.strip()]
    if not lines or not lines[-1].startswith(DUMP_TRAILER):
        raise PeerError(
            f"The database dump from {source} is incomplete. Check the network and the free space in "
            f"{os.path.dirname(path)} on this host."
        )


def load_dump(client: list[str], path: str, timeout: float) -> None:
    """Load the dump into the local MariaDB."""
    with open(path, "rb") as source:
        try:
            process = subprocess.run(
                client, stdin=source, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, timeout=timeout, check=False
            )
        except subprocess.TimeoutExpired:
            raise PeerError(
                f"Loading the database dump timed out after {timeout:g} s. Raise frontend_db_copy_timeout_s and run "
                "this again."
            ) from None
    if process.returncode != 0:
        raise PeerError(
            f"MariaDB failed to load the dump: {tail_stderr(process.stderr)}. Fix that, then run this again."
        )


def read_last_index(module: AnsibleModule, client: list[str], database: str) -> int | None:
    """Return the last log index of the copy. Raise PeerError if the copy contains no zone."""
    query = f"SELECT (SELECT COUNT(*) FROM `{database}`.zone_pool), (SELECT MAX(log_index) FROM `{database}`.logdb)"
    code, out, err = module.run_command([*client, "--batch", "--skip-column-names", "--execute", query])
    fields = out.split()
    if code != 0 or len(fields) != 2 or fields[0] == "0":
        raise PeerError(
            f"The copied database contains no zone ({err.strip() or 'zone_pool is empty'}). Copy from a server of the "
            "zone."
        )
    return None if fields[1] == "NULL" else int(fields[1])


def clone(module: AnsibleModule) -> dict[str, Any]:
    """Check the preconditions and clone the database under a lock. Raise PeerError on failure."""
    params = module.params
    values = database_values(params["config"])
    database = database_name(params, values)
    require_oned_stopped(module)
    if module.check_mode:
        return {"index": None, "bytes": None, "seconds": None}
    with open(params["config"], encoding="utf-8") as lock_file:
        # A clone started by a killed run may still be in progress. Wait for it to finish.
        fcntl.flock(lock_file, fcntl.LOCK_EX)
        return replace_database(module, defaults_file(values), database)


def replace_database(module: AnsibleModule, defaults: str, database: str) -> dict[str, Any]:
    """Dump, load and verify the database. The caller must hold the clone lock."""
    params = module.params

    def find_program(name: str) -> str:
        return str(module.get_bin_path(name, required=True))

    start = time.monotonic()
    for leftover in glob.glob(os.path.join(glob.escape(params["scratch"]), f"{SCRATCH_PREFIX}*.sql")):
        os.unlink(leftover)
    client = [find_program("mariadb"), f"--socket={params['socket']}", *NO_TLS]
    subject = f"--add-drop-database --databases {shlex.quote(database)}"
    if params["only_zones"]:
        subject = f"--no-create-info --skip-triggers --replace {shlex.quote(database)} zone_pool"
        client.append(f"--database={database}")
    elif not params["force"]:
        query = "SELECT log_index, term FROM logdb WHERE log_index > 0"
        log = f"mariadb --batch --skip-column-names --execute '{query}' {shlex.quote(database)}"
        require_log_not_ahead(module, client, ssh_command(params, log, find_program), defaults, database)
    remote = ssh_command(params, f"mariadb-dump --single-transaction --quick {subject}", find_program)
    # mkstemp uses mode 0600, which matters because the dump contains the zone's credentials.
    descriptor, path = tempfile.mkstemp(prefix=SCRATCH_PREFIX, suffix=".sql", dir=params["scratch"])
    os.close(descriptor)
    try:
        fetch_dump(remote, defaults, path, params["source"], params["timeout"])
        size = os.path.getsize(path)
        # Check again, because the dump may have taken minutes.
        require_oned_stopped(module)
        load_dump([*client, "--binary-mode"], path, params["timeout"])
    finally:
        os.unlink(path)
    index = read_last_index(module, client, database)
    return {"index": index, "bytes": size, "seconds": round(time.monotonic() - start, 2)}


def main() -> None:
    """Run the database_clone module."""
    module = AnsibleModule(
        argument_spec={
            **peer_spec(),
            "scratch": {"type": "path", "default": "/var/tmp"},  # noqa: S108 - mkstemp
            "force": {"type": "bool", "default": False},
            "only_zones": {"type": "bool", "default": False},
        },
        supports_check_mode=True,
    )
    try:
        result = clone(module)
    except PeerError as error:
        module.fail_json(msg=str(error))
    module.exit_json(changed=True, **result)


if __name__ == "__main__":
    main()
