# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that the cloud can rebalance its VMs."""

from __future__ import annotations

from ansible_collections.nebula.ha.plugins.module_utils._opennebula.rebalancing import OFF
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.series import series_of

from .findings import Finding, format_value

VARIABLE = "one_rebalance"


def check_rebalancing_series(policy: str, release: str) -> list[Finding]:
    """Refuse rebalancing for a release without OneDRS. An unknown release passes."""
    series = series_of(release)
    if policy in ("", OFF) or series is None or series.has_drs:
        return []
    problem = f"OpenNebula {series.name} has no OneDRS, which came with 7.0"
    return [Finding(VARIABLE, format_value(VARIABLE, policy), None, problem, "set it to off")]


def check_rebalancing_storage(policy: str, shared_storage: bool) -> list[Finding]:
    """Refuse rebalancing without shared storage."""
    if policy in ("", OFF) or shared_storage:
        return []
    fix = "set one_datastore_source, or set it to off"
    return [Finding(VARIABLE, format_value(VARIABLE, policy), None, "live migration needs shared storage", fix)]
