# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Format health results as text for the terminal. No I/O."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ..._punctuation import end_sentence, make_printable
from ..model import PARTS
from ..vm_protection import DOWN, PROTECTED, VmStatus, abridge, summarize_protection
from .grouping import group_problems, omit_planned

MARKS = {"fatal": "!!", "warning": "!", "advice": "-"}
NUMERIC = ("ID", "TERM", "INDEX", "LAG")


def health_lines(verdict: Mapping[str, Any]) -> list[str]:
    """Format a zone's health: summary, server table, and problems with next steps."""
    lines = [str(verdict["sentence"])]
    known = verdict.get("zone_id") is not None
    lines += format_table([_row(server, known) for server in verdict.get("servers") or []])
    return lines + format_problems(verdict.get("problems") or [])


def cloud_lines(verdict: Mapping[str, Any]) -> list[str]:
    """Format a cloud's health: summary, host and server tables, problems with next steps, and service URLs."""
    lines = [str(verdict["sentence"])]
    lines += (f"{work['sentence']} {work['next_step']}" for work in verdict["planned"])
    lines += protection_lines(verdict)
    lines += verdict["room"]["lines"] if verdict["room"] else ()
    lines += format_table([_host_row(host) for host in verdict["machines"]])
    zone = verdict["zone"] or {}
    lines += format_table([_row(server, zone.get("zone_id") is not None) for server in zone.get("servers") or []])
    lines += format_problems(group_problems(omit_planned(verdict["problems"])))
    labels = {"Web": "web", "API": "api", "Reads": "reads", "OneFlow": "flow", "OneGate": "gate"}
    labels |= {"Leader": "leader", "Active LB": "holder"}
    found = [f"{title:<13}{verdict[key]}" for title, key in labels.items() if verdict[key]]
    if verdict["holder"]:
        found[-1] += f", at {verdict['address']}"
    return [*lines, "", *found] if found else lines


def protection_lines(verdict: Mapping[str, Any]) -> list[str]:
    """Return the lines on VM protection, unless that is unknown or no VMs run, backups, gateways and what is off."""
    protection, backups = verdict.get("protection"), verdict.get("backups")
    parts = (protection if protection and protection["total"] else None, backups, verdict.get("gateways"))
    return [*(str(part["sentence"]) for part in parts if part), *verdict.get("not_set_up", {}).values()]


def vm_lines(vms: Sequence[VmStatus], mode: str, problems: Sequence[str]) -> list[str]:
    """Format the HA manager's status: the summary, a row for each reason why VMs are not protected, and problems."""
    groups: dict[tuple[str, str, str], list[str]] = {}
    for vm in sorted(vms, key=lambda vm: vm.state != DOWN):
        if vm.state != PROTECTED:
            groups.setdefault((vm.state, vm.reason, vm.remedy), []).append(str(vm))
    rows = [("STATE", "COUNT", "VMS, REASON AND REMEDY")] if groups else []
    for (state, reason, remedy), names in groups.items():
        rows.append((state, str(len(names)), abridge(names)))
        rows += [("", "", end_sentence(f"{'It' if len(names) == 1 else 'Each'} {reason}")), ("", "", remedy)]
    lines = [summarize_protection(vms), f"Mode: {mode}"]
    lines += ["", *(f"{state:<11}  {count:>5}  {text}" for state, count, text in rows)] if rows else []
    lines += ["", *map(end_sentence, problems)] if problems else []
    return [make_printable(line) for line in lines]


def _host_row(host: Mapping[str, Any]) -> dict[str, str]:
    return {
        "HOST": str(host["name"]),
        "ROLES": ", ".join(PARTS[part["part"]] for part in host["parts"]),
        "ADDRESS": str(host["address"]),
        "HEALTH": str(host["state"]),
        "STATUS": str(host["does"]),
    }


def format_problems(problems: Sequence[Mapping[str, Any]]) -> list[str]:
    """Format problems with their next steps, after an empty line."""
    lines = [""] if problems else []
    for problem in problems:
        mark = MARKS.get(problem["severity"], "!")
        if problem.get("effect_of"):
            lines.append(f"     Effect: {problem['sentence']} [{problem['code']}]")
        else:
            lines.append(f"{mark:>2} {problem['sentence']}")
            lines += (f"     {measure}" for measure in problem.get("measures", ()))
            lines.append(f"     {problem['next_step']} [{problem['code']}]")
    return lines


def _row(server: Mapping[str, Any], known: bool) -> dict[str, str]:
    state = str(server["state"])
    if known and not server.get("in_zone", True):
        state += " (not in the zone)"
    return {
        "SERVER": str(server["name"]),
        "ID": _cell(server["id"]),
        "STATE": state,
        "TERM": _cell(server["term"]),
        "INDEX": _cell(server["index"]),
        "LAG": _cell(server["lag"]),
        "VERSION": _cell(server["version"]),
        "ENDPOINT": str(server["endpoint"]),
    }


def _cell(value: Any) -> str:
    return "-" if value is None else str(value)


def format_table(rows: list[dict[str, str]]) -> list[str]:
    """Align rows below their keys, after an empty line."""
    if not rows:
        return []
    names = list(rows[0])
    widths = {name: max(len(name), *(len(row[name]) for row in rows)) for name in names}
    lines = [""]
    for row in [dict(zip(names, names, strict=False)), *rows]:
        cells = [row[name].rjust(widths[name]) if name in NUMERIC else row[name].ljust(widths[name]) for name in names]
        lines.append("  ".join(["", *cells]).rstrip())
    return lines
