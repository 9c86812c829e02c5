# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Handle zone servers whose addresses have changed. No I/O.

If too few servers remain at their registered addresses, no leader can be elected, and only a leader accepts changes to
the zone. Each database is therefore updated directly while oned is stopped everywhere.
"""

from __future__ import annotations

from typing import List, Mapping, Sequence
from xml.etree import ElementTree

from .._api.model import ZoneServer, endpoint_key


def find_moved_servers(servers: Sequence[ZoneServer], endpoints: Mapping[str, str]) -> List[str]:
    """Return the servers that have moved, but only if the rest are no quorum.

    `endpoints` maps server names to their current endpoints.
    """
    found = [
        server.name
        for server in servers
        if endpoint_key(endpoints.get(server.name, server.endpoint)) != endpoint_key(server.endpoint)
    ]
    return found if 2 * (len(servers) - len(found)) <= len(servers) else []


def with_endpoints(zone: str, endpoints: Mapping[str, str]) -> str:
    """Return the zone document with its servers' endpoints replaced by name."""
    root = ElementTree.fromstring(zone)
    for server in root.iterfind("SERVER_POOL/SERVER"):
        place = server.find("ENDPOINT")
        name = server.findtext("NAME") or ""
        if place is not None and name in endpoints:
            place.text = endpoints[name]
    return ElementTree.tostring(root, encoding="unicode")
