# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Merge the problems of VMs that have the same reason, for reports that people read. No I/O."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ..vm_protection import NAMED, abridge


def omit_planned(problems: Sequence[Mapping[str, Any]]) -> list[Mapping[str, Any]]:
    """Return the problems that no planned work explains. Alerts need all: they fire when the work's silence ends."""
    return [one for one in problems if "planned" not in one]


def group_problems(problems: Sequence[Mapping[str, Any]], limit: int = NAMED) -> list[Mapping[str, Any]]:
    """Return the problems in their order, with one entry per reason that names at most `limit` VMs."""
    groups: dict[object, list[Mapping[str, Any]]] = {}
    for number, problem in enumerate(problems):
        key = (problem["severity"], _predicate(problem), problem["next_step"]) if problem.get("vm") else number
        groups.setdefault(key, []).append(problem)
    return [_merge(group, limit) if len(group) > 1 else group[0] for group in groups.values()]


def _predicate(problem: Mapping[str, Any]) -> str:
    return str(problem["sentence"]).removeprefix(f"VM {problem['vm']} ")


def _merge(group: Sequence[Mapping[str, Any]], limit: int) -> Mapping[str, Any]:
    names = abridge([problem["vm"] for problem in group], limit)
    return {**group[0], "sentence": f"Each of {len(group)} VMs {_predicate(group[0])} They are {names}."}
