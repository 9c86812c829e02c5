# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the next action of an upgrade to another series."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import asdict
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._opennebula.upgrade_plan import Host, plan_upgrade


def upgrade_plan(
    results: Mapping[str, Mapping[str, Any]], frontends: Sequence[str], version: Any = "", machine: str = ""
) -> dict[str, Any]:
    """Return the plan as a dict. Hosts without a result are absent."""
    hosts = {name: Host.from_result(result) for name, result in results.items() if "version" in result}
    return asdict(plan_upgrade(hosts, frontends, str(version), machine))
