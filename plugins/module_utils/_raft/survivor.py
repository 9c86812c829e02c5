# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compute the database changes that recover a zone from one server after a permanent loss of quorum. No I/O.

The new server list is appended to the Raft log, like any membership change. It is also written directly to the zone's
row, because an election counts the servers in that row. The survivor then elects itself and applies its pending
records, which may have been acknowledged to clients, followed by the new list.

The term jumps ahead, so that the survivor's log is newer than that of any lost server, even if those servers have held
elections in the meantime.
"""

from __future__ import annotations

from dataclasses import dataclass
from xml.etree import ElementTree

from .._api.model import ZoneServer, endpoint_key, parse_zone
from .leadership import LEAP

# The federation index of a record that is not part of a federation's log.
NOT_FEDERATED = 2**64 - 1
# Disks and domains are named after these IDs, and those of forgotten VMs and images may still exist. It goes into the
# log, because the pending records would overwrite the counters.
SKIP_IDS = (
    "INSERT INTO pool_control (tablename, last_oid) VALUES ('vm_pool', 999), ('image_pool', 999) "
    "ON DUPLICATE KEY UPDATE last_oid = last_oid + 1000"
)


class SurvivorError(ValueError):
    """The zone cannot be recovered from this server."""


@dataclass(frozen=True)
class RecoveryChanges:
    """The values that a recovery writes: the zone document, the Raft state and the new record's term."""

    zone: str
    raft: str
    term: int
    server: ZoneServer
    lost: tuple[ZoneServer, ...]


def reduce_zone(zone: str, raft: str, endpoint: str, last_term: int) -> RecoveryChanges:
    """Reduce the zone to the server at `endpoint`. `last_term` is the term of the last log record."""
    servers = parse_zone(zone).servers
    matching = [server for server in servers if endpoint_key(server.endpoint) == endpoint_key(endpoint)]
    if len(matching) != 1:
        names = ", ".join(f"{server.name} ({server.endpoint})" for server in servers) or "no servers"
        raise SurvivorError(f"the zone in its database lists {endpoint} {len(matching)} times; it lists {names}")
    state = ElementTree.fromstring(raft)
    term = max(int(state.findtext("TERM") or 0), last_term) + LEAP
    _set(state, "TERM", str(term))
    _set(state, "VOTEDFOR", "-1")
    return RecoveryChanges(
        zone=_keep_only(zone, matching[0]),
        raft=ElementTree.tostring(state, encoding="unicode"),
        term=term,
        server=matching[0],
        lost=tuple(server for server in servers if server is not matching[0]),
    )


def _keep_only(zone: str, kept: ZoneServer) -> str:
    root = ElementTree.fromstring(zone)
    for pool in root.findall("SERVER_POOL"):
        for entry in pool.findall("SERVER"):
            if int(entry.findtext("ID") or -1) != kept.id:
                pool.remove(entry)
    return ElementTree.tostring(root, encoding="unicode")


def _set(root: ElementTree.Element, tag: str, value: str) -> None:
    element = root.find(tag)
    if element is None:
        element = ElementTree.SubElement(root, tag)
    element.text = value
