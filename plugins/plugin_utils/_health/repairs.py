# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Separate the problems that recover.yml repairs from those that need an operator. No I/O."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._health.checks import KINDS
from ansible_collections.nebula.ha.plugins.module_utils._health.problems import YOU
from ansible_collections.nebula.ha.plugins.module_utils._health.reports.grouping import group_problems, omit_planned

MANUAL = frozenset(code for code, kind in KINDS.items() if kind.repair is YOU)


def repair_lines(verdict: Mapping[str, Any]) -> list[str]:
    """List the problems that will be repaired, then the remaining ones with their next steps."""
    problems: Sequence[Mapping[str, Any]] = group_problems(omit_planned(verdict["problems"]))
    repaired = [problem for problem in problems if problem["code"] not in MANUAL]
    manual = [problem for problem in problems if problem["code"] in MANUAL]
    lines = [str(verdict["sentence"])]
    for work in verdict["planned"]:
        effect = " This playbook would start its services." if work["host"] else ""
        lines.append(f"{work['sentence']}{effect} {work['next_step']}")
    if repaired:
        lines += ["", "Problems that this playbook repairs:", *(f"  {problem['sentence']}" for problem in repaired)]
    if manual:
        lines += ["", "Problems that need manual action:"]
    for problem in manual:
        lines += [f"  {problem['sentence']}", f"    {problem['next_step']}"]
    return lines
