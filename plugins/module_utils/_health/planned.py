# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tell planned work from faults: a host in maintenance, and a paused HA. No I/O.

A problem that the work explains keeps its severity, because the cloud does lack redundancy: playbooks must refuse to
take out more, and alerts must fire once their silence ends. Only the reports for people omit it.
"""

from __future__ import annotations

import re
import time
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Any

from .._opennebula.planned_work import OPERATOR, SHUTDOWN, TIMED, parse_maintenance, parse_pause
from .checks import ceph_cluster, gray, node, vms
from .cloud_view import Problem, View
from .problems import ADVICE, Health, listed
from .vm_protection import REMEDIES, UNPROTECTED

MAINTENANCE, PAUSE = "maintenance", "pause"
END = "To end the maintenance: nebula.ha.maintain -e maintain_host={name} -e maintain_done=true"
# What `maintain` stops on a host, and what a reboot of that host causes.
OWN_EFFECTS = gray.OWN_SIDE_EFFECTS | {"machine_unknown"}
# The causes of unprotected VMs that the absence of a host of each group explains.
VM_CAUSES = {"frontends": ("quorum",), "nodes": ("capacity", "group")}
# These playbooks start the stopped services on all hosts.
RESTARTS = re.compile(r"nebula\.ha\.(site|recover)\b")


def list_work(view: View, problems: Sequence[Problem]) -> Iterator[dict[str, Any]]:
    """Yield the report's entries on planned work."""
    record = node.read_pool(view, "planned") or {}
    for name, since in parse_maintenance(record.get(MAINTENANCE, "")).items():
        # Whoever enables a node has ended its maintenance, and its next failure must not pass for planned.
        if name in view.by_name and not node.is_enabled(view, view.by_name[name]):
            sentence = f"{name} is in maintenance since {_format_time(since)}."
            yield _entry(MAINTENANCE, name, since, sentence, END.format(name=name))
    steps = {problem.code: problem.next_step for problem in problems}
    if "ha_paused" in steps:
        reason, moment = parse_pause(record.get(PAUSE, ""))
        word = {OPERATOR: "since", SHUTDOWN: "for a shutdown since", TIMED: "until"}.get(reason)
        when = f" {word} {_format_time(moment)}" if word and moment else ""
        sentence = f"HA is paused{when}: no node is fenced and no VM is restarted."
        step = steps.get("restore_unconfirmed", f"To end the pause, o{REMEDIES['paused'][1:]}")
        yield _entry(PAUSE, None, None if reason == TIMED else moment, sentence, step)


def _entry(kind: str, host: str | None, since: int | None, sentence: str, step: str) -> dict[str, Any]:
    return {"kind": kind, "host": host, "since": since, "sentence": sentence, "next_step": step}


def _format_time(moment: int) -> str:
    return time.strftime("%Y-%m-%d %H:%M UTC", time.gmtime(moment))


def mark_planned(view: View, work: Sequence[dict[str, Any]], problems: Sequence[Problem]) -> Sequence[Problem]:
    """Mark the problems that planned work explains, and keep the others' next steps from undoing it."""
    if not work:
        return problems
    hosts = [one["host"] for one in work if one["kind"] == MAINTENANCE]
    status = vms.get_status(view)
    guests = vms.list_vms(view, status["vms"] if status else ())
    unprotected = {str(vm): vm for vm in guests if vm.state == UNPROTECTED}
    occupied = {vm.node for vm in guests}
    storage = _find_absent_storage(view, hosts, problems)

    def mark(problem: Problem) -> Problem:
        vm = unprotected.get(problem.vm)
        if problem.code == "ha_paused" or (vm and vm.cause == "paused"):
            return replace(problem, planned=PAUSE)
        # `maintain` reboots no host that still has VMs, and a disabled node is not fenced.
        if problem.effect_of or (problem.code == "machine_unreachable" and problem.machine in occupied):
            return problem
        if problem.machine in hosts and problem.code in OWN_EFFECTS:
            # After a second failure, the return of this host is the way to regain the quorum.
            planned = "" if problem.fault else str(problem.machine)
            return replace(problem, planned=planned, next_step=END.format(name=problem.machine))
        groups = {group for group, causes in VM_CAUSES.items() if vm and vm.cause in causes}
        absent = (name for name in hosts if groups.intersection(view.by_name[name].parts))
        if name := storage.get(problem.code) or next(absent, ""):
            return replace(problem, planned=name, next_step=END.format(name=name))
        if vm and vm.cause == "disabled" and vm.node in hosts:
            return replace(problem, next_step=f"Unless nebula.ha.maintain still runs for {vm.node}, repeat it.")
        if hosts and (playbook := RESTARTS.search(problem.next_step)):
            step = f"End the maintenance of {listed(hosts)} before you run {playbook[0]}. {problem.next_step}"
            return replace(problem, next_step=step)
        return problem

    return [mark(problem) for problem in problems]


def _find_absent_storage(view: View, hosts: Sequence[str], problems: Sequence[Problem]) -> dict[str, str]:
    """Return the codes of Ceph's problems that only hosts in maintenance cause, each with one of these hosts."""
    down = [problem.machine for problem in problems if problem.code == "ceph_osd_down"]
    flags = ceph_cluster.read_cluster(view).get("checks", {}).get("OSD_FLAGS", {})
    causes = {"ceph_degraded": down, "ceph_noout": [one.removeprefix("host ") for one in flags.get("where", ())]}
    return {code: str(names[0]) for code, names in causes.items() if names and set(names) <= set(hosts)}


def choose_headline(state: Health, work: Sequence[dict[str, Any]], problems: Sequence[Problem]) -> str:
    """Return the cloud's state in words, which name the planned work unless there is also a fault."""
    if not work or any(problem.kind.severity is not ADVICE and not problem.planned for problem in problems):
        return state.value.replace("_", " ")
    return "in maintenance" if work[0]["kind"] == MAINTENANCE else "running with HA paused"
