# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether the cloud may be uninstalled, and which data is erased."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._uninstall.refusals import (
    KINDS,
    HostState,
    find_refusals,
    parse_erase,
)


def uninstall_plan(
    erase: Any, hosts: Mapping[str, Mapping[str, Any]] | None = None, discard_vms: bool = False
) -> dict[str, list[str]]:
    """Return the plan."""
    erased, errors = parse_erase(erase)
    states = {name: HostState(**state) for name, state in (hosts or {}).items()}
    return {
        "erased": erased,
        "kept": [kind for kind in KINDS if kind not in erased],
        "refusals": errors + find_refusals(states, erased, discard_vms),
    }
