# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The settings of oned.conf and of a cluster that switch rebalancing on and off. No I/O."""

from __future__ import annotations

import re
from collections.abc import Mapping

from .._resources.attributes import Vector
from . import oned_conf

OFF = "off"
POLICIES = (OFF, "balance", "pack")
# Marks an ONE_DRS that this collection has set. roles/frontend/files/drs_guard.py reads it too.
MANAGED = "NEBULA_HA_MANAGED"
# The directory of drs_guard.py among oned's scheduler drivers.
GUARD = "nebula_drs"
# A vector in oned.conf with the values to restore. oned ignores it.
SAVED = "NEBULA_HA_BEFORE_REBALANCE"
# What edit_conf sets while rebalancing is on.
SETTINGS = ("SCHED_MAD/ARGUMENTS", "LIVE_RESCHEDS")
_OPTIMIZER = re.compile(r"(?<!\S)(?:-o\s*|--optimizer[=\s]+)(\S+)")
_DEFAULT_OPTIMIZER = "one_drs"


def build_one_drs(policy: str) -> Vector:
    """Return a cluster's ONE_DRS for a policy other than off."""
    return {
        "AUTOMATION": "full",
        "POLICY": policy,
        # Allocations change only with the VMs, so that varying load causes no migrations.
        "CPU_WEIGHT": "0.5",
        "MEMORY_WEIGHT": "0.5",
        # OneDRS 7.4.0 crashes without this key.
        "PREDICTIVE": "0",
        # Only the guard lifts this limit, so a leader that runs plain OneDRS moves nothing.
        "MIGRATION_THRESHOLD": "0",
        MANAGED: "YES",
    }


def is_foreign(one_drs: Mapping[str, str]) -> bool:
    """Return whether an operator has set this ONE_DRS."""
    return bool(one_drs) and MANAGED not in one_drs


def edit_conf(text: str, enabled: bool) -> str:
    """Select live migration and the guarded optimizer in oned.conf, or restore the earlier values."""
    entries = {entry.name.upper(): entry for entry in oned_conf.parse(text)}
    saved = entries.get(SAVED)
    if not enabled and saved is None:
        return text
    if "SCHED_MAD" not in entries:
        raise oned_conf.ConfError("oned.conf has no SCHED_MAD; rebalancing needs OpenNebula 7")
    arguments = entries["SCHED_MAD"].get("ARGUMENTS") or ""
    if saved is None:
        match = _OPTIMIZER.search(arguments)
        current = match[1] if match and match[1] != GUARD else _DEFAULT_OPTIMIZER
        live = entries["LIVE_RESCHEDS"].value if "LIVE_RESCHEDS" in entries else "0"
        text = oned_conf.set_keys(text, SAVED, {"LIVE_RESCHEDS": live, "OPTIMIZER": current})
    elif not enabled:
        text = oned_conf.set_value(text, SAVED, None)
        return _select(text, arguments, saved.get("OPTIMIZER") or _DEFAULT_OPTIMIZER, saved.get("LIVE_RESCHEDS") or "0")
    return _select(text, arguments, GUARD, "1")


def _select(text: str, arguments: str, optimizer: str, live: str) -> str:
    replaced, count = _OPTIMIZER.subn(lambda _match: f"-o {optimizer}", arguments)
    new = replaced if count else f"{arguments} -o {optimizer}".strip()
    return oned_conf.edit(text, {"SCHED_MAD": {"ARGUMENTS": new}, "LIVE_RESCHEDS": live})
