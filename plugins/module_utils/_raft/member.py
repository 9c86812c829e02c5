# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The state of one front-end, as reported by the zone_member module. No I/O."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from .._api.model import ZoneServer

SOLO = -1
LEADER = "leader"
RUNS = ("active", "activating", "reloading")


@dataclass(frozen=True)
class Running:
    """The Raft status of a running oned."""

    server_id: int
    state: str
    term: int


@dataclass(frozen=True)
class LocalRows:
    """Rows of one table that the zone's database never had: their number and the first few keys."""

    table: str
    count: int
    keys: tuple[str, ...]


@dataclass(frozen=True)
class Member:
    """The observed state of one front-end."""

    name: str
    endpoint: str
    installed: bool
    server_id: int | None  # as configured; None: no oned.conf yet
    unit: str
    running: Running | None
    populated: bool  # its database holds a zone
    formed: bool  # its log holds a record of an elected leader
    used: bool  # the database holds objects that oned does not create by itself
    born: str  # database identity, equal in all copies of one database
    admits: bool  # its oneadmin password matches the one that the servers use to call each other
    index: int
    term: int
    oldest: int
    skipped: int
    zone_name: str
    zone_endpoint: str
    servers: tuple[ZoneServer, ...]
    own: tuple[LocalRows, ...] | None  # None: the database was not compared with the zone's
    apart: bool  # it applied records that the zone's log does not have
    acted: bool  # those records include more than the zone's own bookkeeping
    stale: bool  # its oned runs with an older configuration than the one on disk
    database_stale: bool  # its MariaDB runs with an older configuration than the one on disk
    outdated: bool  # a package upgrade is pending
    enabled: bool  # oned starts at boot
    closed: bool  # it blocks the servers that recover.yml declared lost
    credentials: Mapping[str, str]  # digest by file name
    staged: bool = False  # settings of the operator await their trial

    @property
    def alive(self) -> bool:
        return self.running is not None and self.running.server_id > SOLO

    @property
    def solo(self) -> bool:
        return self.running is not None and self.running.server_id == SOLO

    @property
    def leads(self) -> bool:
        return self.running is not None and self.running.state == LEADER


def member_from(found: Mapping[str, Any]) -> Member:
    """Build a Member from the result of zone_member and, if it ran, of database_compare (`own`)."""
    running = found.get("running")
    database = found.get("database") or {}
    servers = database.get("servers") or []
    own = found.get("own")
    return Member(
        name=str(found["name"]),
        endpoint=str(found["endpoint"]),
        installed=bool(found.get("installed")),
        server_id=found.get("server_id"),
        unit=str(found.get("unit") or "absent"),
        running=Running(int(running["server_id"]), str(running["state"]), int(running["term"])) if running else None,
        populated=bool(database.get("populated")),
        formed=bool(database.get("formed")),
        used=bool(database.get("used")),
        born=str(database.get("born") or ""),
        admits=bool(database.get("admits", True)),
        index=int(database.get("index", -1)),
        term=int(database.get("term", -1)),
        oldest=int(database.get("oldest", -1)),
        skipped=int(database.get("skipped", 0)),
        zone_name=str(database.get("zone_name") or ""),
        zone_endpoint=str(database.get("zone_endpoint") or ""),
        servers=tuple(ZoneServer(int(s["id"]), str(s["name"]), str(s["endpoint"])) for s in servers),
        own=None
        if own is None
        else tuple(LocalRows(str(item["table"]), int(item["count"]), tuple(map(str, item["keys"]))) for item in own),
        apart=bool(found.get("apart")),
        acted=bool(found.get("acted")),
        stale=bool(found.get("stale")),
        staged=bool(found.get("staged")),
        database_stale=bool(found.get("database_stale")),
        outdated=bool(found.get("outdated")),
        enabled=bool(found.get("enabled", True)),
        closed=bool(found.get("closed")),
        credentials={str(name): str(digest) for name, digest in (found.get("credentials") or {}).items()},
    )
