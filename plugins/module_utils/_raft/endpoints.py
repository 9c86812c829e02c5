# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Handle zone servers whose addresses have changed. No I/O.

If too few servers remain at their registered addresses, no leader can be elected, and only a leader accepts changes to
the zone. Each database is therefore updated directly while oned is stopped everywhere.

A server that the zone lists by host name has not moved. Its entry gets the address through Raft, while all servers run.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from xml.etree import ElementTree

from .._api.model import ZoneServer, endpoint_key
from .._network.destinations import is_address

# These characters need no escaping in SQL or XML.
PLAIN_ENDPOINT = re.compile(r"https?://[\w.:/\[\]-]+", re.ASCII)


def find_moved_servers(servers: Sequence[ZoneServer], endpoints: Mapping[str, str]) -> list[str]:
    """Return the servers that have moved, but only if the rest are no quorum.

    `endpoints` maps server names to their current endpoints.
    """
    found = [
        server.name
        for server in servers
        if endpoint_key(endpoints.get(server.name, server.endpoint)) != endpoint_key(server.endpoint)
    ]
    return found if 2 * (len(servers) - len(found)) <= len(servers) else []


def find_named_servers(servers: Sequence[ZoneServer], endpoints: Mapping[str, str]) -> dict[str, str]:
    """Return the new endpoints, by server name, of the entries that only have a host name in place of the address."""
    found = {}
    for server in servers:
        wanted = endpoints.get(server.name, server.endpoint)
        old, new = endpoint_key(server.endpoint), endpoint_key(wanted)
        plain = PLAIN_ENDPOINT.fullmatch(server.endpoint) and PLAIN_ENDPOINT.fullmatch(wanted)
        if plain and old != new and (old[0], new[1], *old[2:]) == new and not is_address(old[1]):
            found[server.name] = wanted
    return found


def relist_statement(zone_id: int, servers: Sequence[ZoneServer], endpoints: Mapping[str, str]) -> str:
    """Return the SQL that replaces host names by addresses. It edits in place, so no concurrent change is lost."""
    named = find_named_servers(servers, endpoints)
    body = "body"
    for server in servers:
        if server.name in named:
            body = f"REPLACE({body}, '{server.endpoint}', '{named[server.name]}')"
    return f"UPDATE zone_pool SET body = {body} WHERE oid = {zone_id:d}"


def with_endpoints(zone: str, endpoints: Mapping[str, str]) -> str:
    """Return the zone document with its servers' endpoints replaced by name."""
    root = ElementTree.fromstring(zone)
    for server in root.iterfind("SERVER_POOL/SERVER"):
        place = server.find("ENDPOINT")
        name = server.findtext("NAME") or ""
        if place is not None and name in endpoints:
            place.text = endpoints[name]
    return ElementTree.tostring(root, encoding="unicode")
