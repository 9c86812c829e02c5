# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Evaluate the hosts' surveys for an upgrade of Debian."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from typing import Any

from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.debian_refusals import (
    Survey,
    check_backup,
    check_surveys,
)


def debian_refusals(
    results: Mapping[str, Mapping[str, Any]],
    step: Mapping[str, Any],
    accepted: str | Sequence[str] | None = None,
    health: Mapping[str, Any] | None = None,
) -> dict[str, Any]:
    """Return the obstacles, and what apt would do. Hosts without a survey need no packages."""
    surveys = {name: Survey(**result["survey"]) for name, result in results.items() if "survey" in result}
    patterns = re.findall(r"[^\s,]+", accepted if isinstance(accepted, str) else " ".join(map(str, accepted or ())))
    removals = {name for survey in surveys.values() for name in survey.removals}
    return {
        "refusals": check_surveys(surveys, step, patterns) + (check_backup(health["backups"]) if health else []),
        # Libraries are replaced under other names.
        "removals": sorted(name for name in removals if not name.startswith("lib")),
        # one_ceph_repository may have a later release than Debian.
        "ceph_release": max([step["ceph_release"], *(one.get_future_major("ceph-mon") for one in surveys.values())]),
    }
