#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Gather a front-end's zone membership state from the host itself."""

from __future__ import annotations

DOCUMENTATION = r"""
module: zone_member
short_description: Gather a front-end's zone membership state
description:
  - Reads oned.conf, the systemd unit, the local oned's Raft status, and the zone stored in the local database. Works
    even if oned is stopped.
  - Changes nothing. P(nebula.ha.zone_plan#filter) builds a plan from the results of all front-ends.
version_added: 0.1.0
author:
  - Nebula HA contributors (@nebula-ha)
extends_documentation_fragment:
  - nebula.ha.database
  - nebula.ha.connection
  - nebula.ha.attributes.read_only
  - nebula.ha.internal
options:
  name:
    description: The name of this front-end in the inventory.
    type: str
    required: true
  endpoint:
    description: This front-end's endpoint in the zone's server list.
    type: str
    required: true
  config:
    description: Path of oned.conf.
    type: path
    default: /etc/one/oned.conf
  datadir:
    description: The data directory of MariaDB.
    type: path
    default: /var/lib/mysql
  home:
    description: The home of oneadmin, which holds C(.one).
    type: path
    default: /var/lib/one
  stale:
    description: Whether oned has to restart for a reason that its files do not show, such as a change that check mode
      did not make.
    type: bool
    default: false
  outdated:
    description: Whether a package upgrade is pending, which requires a restart of oned.
    type: bool
    default: false
  database_stale:
    description: Whether MariaDB has to restart.
    type: bool
    default: false
"""

EXAMPLES = r"""
- name: Read this front-end's zone membership
  nebula.ha.zone_member:
    name: "{{ inventory_hostname }}"
    endpoint: "http://{{ ansible_host }}:2633/RPC2"
  register: member
"""

RETURN = r"""
member:
  description: The state of the front-end.
  returned: always
  type: dict
  contains:
    name:
      description: The given name.
      type: str
    endpoint:
      description: The given endpoint.
      type: str
    installed:
      description: Whether there is an oned.conf.
      type: bool
    server_id:
      description: SERVER_ID in oned.conf; none without one.
      type: int
    unit:
      description: State of opennebula.service, C(absent) without one.
      type: str
    enabled:
      description: Whether opennebula.service is enabled at boot.
      type: bool
    closed:
      description: Whether this front-end blocks the servers that C(nebula.ha.recover) declared lost.
      type: bool
    stale:
      description: >-
        Whether oned needs a restart, because its configuration changed after it started or O(stale) or O(outdated) is
        set.
      type: bool
    staged:
      description: Whether settings of the operator await a restart or its confirmation.
      type: bool
      version_added: 0.7.0
    outdated:
      description: The value of O(outdated).
      type: bool
    database_stale:
      description: The value of O(database_stale).
      type: bool
    running:
      description: The Raft status of oned (server_id, state, term, index). Null if oned does not respond.
      type: dict
    silence:
      description: The reason why oned did not respond.
      type: str
    database:
      description: >-
        A summary of the local database. If it contains no zone, the only key is C(populated), which is false.
      type: dict
      contains:
        populated:
          description: Whether the database contains a zone.
          type: bool
        used:
          description: Whether the database contains objects that oned does not create by itself.
          type: bool
        born:
          description: The version and time of the database's creation, which are the same in all its copies.
          type: str
        admits:
          description: >-
            Whether oneadmin's password in the database matches the one that the servers use to call each other.
          type: bool
        zone_name:
          description: Name of the zone.
          type: str
        zone_endpoint:
          description: The endpoint that the zone advertises to users and web interfaces.
          type: str
        servers:
          description: The zone's servers, each with id, name and endpoint.
          type: list
          elements: dict
        formed:
          description: Whether the Raft log contains a record written by an elected leader.
          type: bool
        oldest:
          description: First record of the log, 0 when there is none yet.
          type: int
        index:
          description: Last record of the log.
          type: int
        term:
          description: Highest term in the log.
          type: int
        applied:
          description: Highest record that was applied.
          type: int
        skipped:
          description: Number of records that the server has skipped, or that only its database has refused.
          type: int
        waiting:
          description: Number of records after the last applied one.
          type: int
    credentials:
      description: Digest, mode and owner, by name, of the files in .one that must be identical on all front-ends.
      type: dict
"""

import glob
import hashlib
import os
import traceback
from collections.abc import Callable, Sequence
from typing import Any

from ansible.module_utils.basic import AnsibleModule, missing_required_lib
from ansible_collections.nebula.ha.plugins.module_utils._api.client import (
    CredentialsError,
    poll_server,
    read_session,
)
from ansible_collections.nebula.ha.plugins.module_utils._api.connection import (
    connection_spec,
    first_endpoint,
    validate_connection,
)
from ansible_collections.nebula.ha.plugins.module_utils._api.model import DocumentError, parse_zone, response_dict
from ansible_collections.nebula.ha.plugins.module_utils._database.divergence import pools, used_query
from ansible_collections.nebula.ha.plugins.module_utils._database.log_table import ABOVE
from ansible_collections.nebula.ha.plugins.module_utils._database.mariadb import OPTIONS, UNIT, text, validate_name
from ansible_collections.nebula.ha.plugins.module_utils._database.triggers import NO_EFFECT
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.credentials import list_shared_files
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.oned_conf import ConfError, parse
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.overrides import FILES
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.staging import list_pending
from ansible_collections.nebula.ha.plugins.module_utils._raft.member import SOLO
from ansible_collections.nebula.ha.plugins.module_utils._system.systemd import STARTED, older_than, unit_state
from ansible_collections.nebula.ha.plugins.module_utils._system.text_file import read_or_empty

try:
    import pymysql

    PYMYSQL_ERROR: str | None = None
except ImportError:
    PYMYSQL_ERROR = traceback.format_exc()

# The unit whose firewall rules block the lost servers after a recovery from one survivor.
BLOCKING_UNIT = "nebula-lost-servers.service"
# dpkg rewrites this file whenever it unpacks the package.
PACKAGE = "/var/lib/dpkg/info/opennebula.list"
OTHER_CONFIGS = ("monitord.conf", "defaultrc", "vmm_exec/vmm_exec_kvm.conf")
DATASTORE_GUARD = "/usr/local/lib/nebula-ha/datastore-guard/datastore_guard"
LOGIN_GUARD = "/usr/local/lib/nebula-ha/login-guard/login_guard"
# The patches that drivers load when oned starts, and those drivers.
PATCHED = ("/usr/lib/one/ruby/nebula_*.rb", "/usr/lib/one/mads/*.rb")


def read_server_id(module: AnsibleModule, path: str) -> int | None:
    """Return FEDERATION/SERVER_ID from oned.conf, oned's default if it is unset, or None without the file."""
    try:
        with open(path, encoding="utf-8", errors="surrogateescape") as handle:
            entries = parse(handle.read())
    except FileNotFoundError:
        return None
    except ConfError as error:
        module.fail_json(msg=f"{path} cannot be read: {error}.")
    for entry in entries:
        if entry.name.upper() == "FEDERATION" and entry.is_vector:
            value: str | None = entry.get("SERVER_ID")
            if value is not None:
                try:
                    return int(value)
                except ValueError:
                    module.fail_json(
                        msg=f"SERVER_ID in {path} is '{value}': set it to the server's ID in the zone, or to -1."
                    )
    return int(SOLO)


def has_staged_settings(module: AnsibleModule) -> bool:
    """Return whether one of the configuration files has settings that await their trial."""
    directory = os.path.dirname(module.params["config"])
    try:
        return any(list_pending(read_or_empty(os.path.join(directory, file.name))) for file in FILES)
    except ConfError as error:
        module.fail_json(msg=f"A file in {directory} cannot be read: {error}.")
    return False


def read_database(module: AnsibleModule) -> dict[str, Any]:
    """Summarize the zone and the Raft log in the local database."""
    name, socket = module.params["database"], module.params["socket"]
    if not os.path.exists(socket):
        if os.path.isdir(os.path.join(module.params["datadir"], name)) and not module.check_mode:
            module.fail_json(
                msg=f"The database {name} exists, but MariaDB is not running. Run 'systemctl start mariadb'."
            )
        return {"populated": False}
    if PYMYSQL_ERROR:
        module.fail_json(msg=missing_required_lib("PyMySQL"), exception=PYMYSQL_ERROR)
    try:
        connection = pymysql.connect(unix_socket=socket, user="root", connect_timeout=5)
    except pymysql.err.OperationalError as error:
        module.fail_json(
            msg=f"Cannot connect to MariaDB as root on {socket}: {error}. Enable unix_socket authentication for root."
        )
    with connection, connection.cursor() as cursor:

        def select(query: str, *values: Any) -> Sequence[Sequence[Any]]:
            cursor.execute(query, values)
            rows: Sequence[Sequence[Any]] = cursor.fetchall()
            return rows

        tables = [
            row[0] for row in select("SELECT table_name FROM information_schema.tables WHERE table_schema = %s", name)
        ]
        # Tables are dumped in alphabetical order, so a missing zone_pool indicates an interrupted copy.
        if not {"logdb", "zone_pool"} <= set(tables):
            return {"populated": False}
        connection.select_db(name)
        documents = select("SELECT body FROM zone_pool WHERE oid = %s", module.params["zone_id"])
        if not documents:
            return {"populated": False}
        try:
            zone = parse_zone(text(documents[0][0]))
        except DocumentError as error:
            module.fail_json(msg=f"Cannot parse the zone in the database {name}: {error}.")
        # The table is empty if oned was killed during its first start.
        versions = select("SELECT version, timestamp FROM db_versioning ORDER BY oid LIMIT 1")
        return {
            "populated": True,
            "used": bool(select(used_query(pools(tables)))),
            "born": " ".join(str(value) for row in versions for value in row),
            "admits": password_matches(select("SELECT body FROM user_pool WHERE oid = 0"), module.params["auth_file"]),
            "zone_name": zone.name,
            "zone_endpoint": zone.endpoint,
            "servers": [{"id": s.id, "name": s.name, "endpoint": s.endpoint} for s in zone.servers],
            **read_log(select, NO_EFFECT in tables),
        }


def read_log(select: Callable[..., Sequence[Sequence[Any]]], has_effects: bool) -> dict[str, Any]:
    """Return the bounds of the Raft log and the numbers of unapplied records."""
    # Read the applied index first, because a running oned keeps applying records.
    applied = int(select(f"SELECT MAX(log_index) FROM logdb WHERE applied = 1 AND log_index < {ABOVE}")[0][0] or 0)
    (skipped,) = select("SELECT COUNT(*) FROM logdb WHERE applied = 0 AND log_index > 0 AND log_index < %s", applied)[0]
    if has_effects:
        skipped += select(
            f"SELECT COUNT(*) FROM {NO_EFFECT} LEFT JOIN logdb USING (log_index) "
            "WHERE gap = TRUE AND NOT (applied <=> 0 AND log_index < %s)",
            applied,
        )[0][0]
    index, term = select(f"SELECT MAX(log_index), MAX(term) FROM logdb WHERE log_index < {ABOVE}")[0]
    # Ignore record 0, which oned recreates at every start even after a purge.
    (oldest,) = select("SELECT MIN(log_index) FROM logdb WHERE log_index > 0")[0]
    return {
        "formed": int(term or 0) > 0,
        "oldest": int(oldest or 0),
        "index": int(index or 0),
        "term": int(term or 0),
        "applied": applied,
        "skipped": int(skipped),
        "waiting": max(int(index or 0) - applied, 0),
    }


def password_matches(users: Sequence[Sequence[Any]], auth_file: str) -> bool:
    """Return whether oneadmin's password in the database matches one_auth, which the servers authenticate with."""
    try:
        password = read_session(auth_file).partition(":")[2]
    except CredentialsError:
        return True
    return not users or hashlib.sha256(password.encode("utf-8")).hexdigest() in text(users[0][0])


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            **connection_spec(),
            "name": {"type": "str", "required": True},
            "endpoint": {"type": "str", "required": True},
            "config": {"type": "path", "default": "/etc/one/oned.conf"},
            **OPTIONS,
            "datadir": {"type": "path", "default": "/var/lib/mysql"},
            "home": {"type": "path", "default": "/var/lib/one"},
            "stale": {"type": "bool", "default": False},
            "outdated": {"type": "bool", "default": False},
            "database_stale": {"type": "bool", "default": False},
        },
        supports_check_mode=True,
    )
    error_message = validate_connection(module.params) or validate_name(module.params["database"])
    if error_message:
        module.fail_json(msg=error_message)
    home = module.params["home"]
    unit = unit_state(module, UNIT)
    running: dict[str, Any] | None = None
    failure = ""
    if unit.get("ActiveState") in ("active", "activating", "reloading", "deactivating"):
        try:
            session = read_session(module.params["auth_file"])
            response = response_dict(poll_server(first_endpoint(module.params), session, module.params["timeout"]))
            running = response["raft"]
            failure = response["failure"]["detail"] if response["failure"] else ""
        except CredentialsError as error:
            failure = str(error)
    started = unit.get(STARTED, "") if unit.get("ActiveState") == "active" else ""
    credentials = {}
    for relative in list_shared_files(home):
        with open(os.path.join(home, relative), "rb") as handle:
            status = os.fstat(handle.fileno())
            digest = hashlib.sha256(handle.read()).hexdigest()
        credentials[relative] = f"{digest} {status.st_mode & 0o7777:04o} {status.st_uid}"
    # Omit one_auth: a human-chosen password could be guessed from its digest, and it is compared with the inventory
    # anyway.
    credentials.pop(".one/one_auth", None)
    # FireEdge derives its key at each start, so a front-end without FireEdge may have an earlier one.
    credentials.pop(".one/fireedge_key", None)
    module.exit_json(
        changed=False,
        member={
            "name": module.params["name"],
            "endpoint": module.params["endpoint"],
            "installed": os.path.exists(module.params["config"]),
            "server_id": read_server_id(module, module.params["config"]),
            "unit": "absent" if unit.get("LoadState") == "not-found" else unit.get("ActiveState", "absent"),
            "enabled": unit.get("UnitFileState") == "enabled",
            "closed": unit_state(module, BLOCKING_UNIT).get("ActiveState") == "active",
            "outdated": module.params["outdated"],
            "database_stale": module.params["database_stale"],
            "stale": module.params["stale"]
            or module.params["outdated"]
            or any(
                older_than(started, path)
                for path in (
                    PACKAGE,
                    DATASTORE_GUARD,
                    LOGIN_GUARD,
                    *(path for pattern in PATCHED for path in glob.glob(pattern)),
                    module.params["config"],
                    *(os.path.join(os.path.dirname(module.params["config"]), name) for name in OTHER_CONFIGS),
                    os.path.join(home, ".one/one_auth"),
                    os.path.join(home, ".one/one_key"),
                )
            ),
            "staged": has_staged_settings(module),
            "running": running,
            "silence": failure,
            "database": read_database(module),
            "credentials": credentials,
        },
    )


if __name__ == "__main__":
    main()
