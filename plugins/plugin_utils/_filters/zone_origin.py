# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Select the front-end that brings the zone into an adopted cloud."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import asdict
from typing import Any

from ansible_collections.nebula.ha.plugins.plugin_utils._raft.origin import Backends, find_origin


def zone_origin(found: Iterable[tuple[str, Mapping[str, Any]]]) -> dict[str, Any]:
    """Return the origin of the zone as a dict."""
    hosts = {name: Backends(host["backend"], host["mariadb"], host["sqlite"], host["bytes"]) for name, host in found}
    return asdict(find_origin(hosts))
