# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Select the hosts that must query their package repository."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._network.ports import map_host_groups
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight import releases


def asked_folders(
    found: Mapping[str, Mapping[str, Any]],
    version: Any,
    groups: Mapping[str, Sequence[str]],
    elsewhere: Mapping[str, str] | None = None,
) -> dict[str, list[str]]:
    """Return the repository directories by host. Hosts without facts are left out."""
    facts = {name: result["facts"] for name, result in found.items() if "facts" in (result or {})}
    packaged_hosts = releases.select_package_hosts(facts, map_host_groups(groups), elsewhere)
    return releases.plan_queries(version, packaged_hosts, facts)
