# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""List the names and oned endpoints of front-ends."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._api.client import endpoint_url
from ansible_collections.nebula.ha.plugins.module_utils._api.connection import host_address


def zone_endpoints(
    names: Iterable[str], hostvars: Mapping[str, Mapping[str, Any]], port: Any = 2633
) -> list[dict[str, str]]:
    """Return the name and endpoint of each front-end."""
    return [
        {"name": str(name), "endpoint": endpoint_url(host_address(name, hostvars[name]), int(port))} for name in names
    ]
