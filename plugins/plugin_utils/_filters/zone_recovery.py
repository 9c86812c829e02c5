# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the recovery of a zone that cannot recover by itself."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ansible_collections.nebula.ha.plugins.plugin_utils._raft.recovery import plan_recovery


def zone_recovery(
    plan: Mapping[str, Any],
    looks: Mapping[str, Mapping[str, Any]],
    survivor: str = "",
    missing: Sequence[str] = (),
    check_mode: bool = False,
) -> dict[str, Any]:
    """Return the recovery plan as a dict."""
    recovery: dict[str, Any] = plan_recovery(plan, looks, survivor, missing, check_mode).to_dict()
    return recovery
