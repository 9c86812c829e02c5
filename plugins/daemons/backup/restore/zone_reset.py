# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Make a restored database the start of a new Raft history, on the front-ends as they are now."""

from __future__ import annotations

import hashlib
import time
from dataclasses import replace
from pathlib import Path
from xml.etree.ElementTree import Element, SubElement

from ....module_utils._api.client import SERVER_USER, read_session
from ....module_utils._opennebula.paths import ONE_AUTH
from ....module_utils._opennebula.planned_work import MAINTENANCE_ATTRIBUTE
from ....module_utils._raft.leadership import LEAP
from ...lib.attributes import OPERATOR, PAUSE_ATTRIBUTE, ZONE
from ...lib.cloud.model import number
from ..config import Config
from ..database import Database, parse_body, serialize
from ..restic import Snapshot
from ..state import REQUEST_ATTRIBUTE, RESTORED_ATTRIBUTE, STATE_ATTRIBUTE, State
from .vm_template import remove, set_text

# The accounts whose passwords the hosts have in files, by user ID.
ACCOUNTS = {0: ONE_AUTH, SERVER_USER: str(Path(ONE_AUTH).with_name("sunstone_auth"))}
RAFT_STATE = "FROM {db}.system_attributes WHERE name = 'RAFT_STATE'"


def keep_passwords(restored: Database) -> None:
    """Keep the present passwords of oneadmin and serveradmin, which may have been rotated since the backup."""
    users = restored.documents("user_pool", f"oid IN {tuple(ACCOUNTS)}")
    for oid, path in ACCOUNTS.items():
        set_text(users[oid], "PASSWORD", hashlib.sha256(read_session(path).partition(":")[2].encode()).hexdigest())
        restored.update("user_pool", oid, users[oid])


def reset_zone(restored: Database, config: Config, backup: Snapshot) -> None:
    """List the inventory's front-ends as the servers, and pause HA and pruning before any oned starts."""
    zone, now = restored.documents("zone_pool")[ZONE], int(time.time())
    remove(zone, "SERVER_POOL")
    servers = SubElement(zone, "SERVER_POOL")
    for server_id, (name, endpoint) in enumerate(config.frontends.items()):
        server = SubElement(servers, "SERVER")
        for tag, value in {"ENDPOINT": endpoint, "ID": server_id, "NAME": name}.items():
            set_text(server, tag, value)
    template = zone.findall("TEMPLATE")[0]
    state = State.parse(template.findtext(STATE_ATTRIBUTE, ""))
    state = replace(state, since=now, saved=int(backup.time), vms_error="", control_error="")
    remove(template, REQUEST_ATTRIBUTE)
    remove(template, MAINTENANCE_ATTRIBUTE)
    set_text(template, STATE_ATTRIBUTE, state.serialize())
    set_text(template, PAUSE_ATTRIBUTE, f"{OPERATOR} {now}")
    set_text(template, RESTORED_ATTRIBUTE, backup.id)
    restored.update("zone_pool", ZONE, zone)


def _read_raft_state(database: Database) -> Element:
    rows = database.query(f"SELECT body {RAFT_STATE}") if "system_attributes" in database.tables() else []
    return next((body for body in map(parse_body, rows) if body is not None), Element("TEMPLATE"))


def reset_raft(restored: Database, current: Database) -> None:
    """Drop the log records that would overwrite the edits, and skip the terms that have been used since."""
    restored.query("DELETE FROM {db}.logdb WHERE applied = 0")
    state = _read_raft_state(restored)
    set_text(state, "TERM", max(number(state, "TERM", 0), number(_read_raft_state(current), "TERM", 0)) + LEAP)
    set_text(state, "VOTEDFOR", -1)
    restored.write("system_attributes", {"name": "RAFT_STATE", "body": serialize(state)})
