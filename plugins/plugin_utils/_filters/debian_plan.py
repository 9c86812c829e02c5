# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan what is left of an upgrade of Debian."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import asdict
from typing import Any

from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.debian_plan import Cloud, Host, plan_debian_upgrade


def _read_host(result: Mapping[str, Any]) -> Host:
    record = result["record"] or {}
    found = {key: result[key] for key in ("system", "release", "opennebula", "deployed")}
    return Host(**found, phase=record.get("phase", ""), target=record.get("target", ""))


def debian_plan(results: Mapping[str, Mapping[str, Any]], target: Any, **cloud: Any) -> dict[str, Any]:
    """Return the plan as a dict. Hosts without a result are unreachable."""
    hosts = {name: _read_host(result) for name, result in results.items() if "release" in result}
    return asdict(plan_debian_upgrade(target, hosts, Cloud(list(results), **cloud)))
