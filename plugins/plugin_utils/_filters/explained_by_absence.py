# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tell whether absent hosts explain all problems of a cloud."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import Any


def explained_by_absence(health: Mapping[str, Any], absent: Collection[str]) -> bool:
    """Return whether the cloud is degraded by nothing but the absent hosts."""
    warnings = [problem for problem in health["problems"] if problem["severity"] == "warning"]

    def is_explained(problem: Mapping[str, Any]) -> bool:
        if problem["code"] == "ceph_degraded":
            return any(other["code"] == "ceph_osd_down" for other in warnings)
        if problem["code"] == "failover_waits":
            # The leader reports it, in a message that begins with the node's name.
            return problem["sentence"].partition(" ")[0] in absent
        return problem["machine"] in absent

    return health["state"] == "degraded" and all(map(is_explained, warnings))
