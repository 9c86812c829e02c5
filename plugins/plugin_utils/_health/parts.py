# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Translate the inventory's groups into the parts of the health report."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from ansible_collections.nebula.ha.plugins.module_utils._health.model import PARTS
from ansible_collections.nebula.ha.plugins.module_utils._network.ports import map_host_groups


def map_host_parts(groups: Mapping[str, Iterable[str]]) -> dict[str, list[str]]:
    """Map each host of the cloud to its parts, starting with the load balancers."""
    return map_host_groups({**groups, "sunstones": groups.get("one_web_hosts", ())}, PARTS)
