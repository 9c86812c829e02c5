# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Format the cloud's health for Prometheus. The rules in roles/monitoring turn the labels into messages. No I/O."""

from __future__ import annotations

import time
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from ...module_utils._health.problems import listed
from ...module_utils._health.reports.grouping import group_problems
from ...module_utils._health.vm_protection import DOWN, PROTECTED, UNPROTECTED, abridge
from ...module_utils._punctuation import end_sentence
from ..lib.events import Event
from ..lib.health.collector import Snapshot
from ..lib.health.usage import MEASURES, Usage, rank
from .incidents import Incident, Problem, Tracker, find_subject, name_fault

Sample = tuple[Mapping[str, str], float]
# The most VMs, events or problems that one message names.
NAMED = 50
# Beyond this many problems, those of VMs are merged.
SUBJECTS = 200
# The VMs with a series of each measure. Thus Prometheus's data does not grow with the number of VMs.
BUSIEST = 20


def format_metrics(name: str, snapshot: Snapshot, tracker: Tracker, since: float) -> str:
    """Return the metrics of the front-end `name`, which has seen the cloud with quorum since the Unix time `since`."""
    health, protection = snapshot.health, snapshot.health["protection"]
    states = [vm["state"] for vm in protection["vms"]] if protection else []
    families: dict[str, tuple[str, Iterable[Sample]]] = {
        "observing_since_seconds": ("Since when this front-end has evaluated the cloud with quorum.", [({}, since)]),
        "isolated": (
            "1 if this front-end reaches no quorum of the front-ends.",
            [] if snapshot.quorate else [({"host": name, "unreachable": listed(sorted(snapshot.unreachable))}, 1)],
        ),
        "cloud_healthy": ("1 if nebula.ha.health would report the cloud as healthy.", [({}, health["healthy"])]),
        "alerts_undeliverable": ("1 if no front-end can deliver an alert.", [({}, snapshot.undeliverable)]),
        "problem": (
            "1 for each health problem. A covered one is reported with its host's failure, or with its cause.",
            _problems(tracker),
        ),
        "host_failed": (
            "1 from the failure of a host until its recovery is complete.",
            [(_describe(host, one, snapshot, tracker), 1) for host, one in tracker.incidents.items()],
        ),
        "vm_restarted": (
            "1 for five minutes after a VM was restarted although its host had not failed.",
            _restarts(tracker.list_restarts(snapshot.time)),
        ),
        "vms": (
            "The VMs that should run, by protection.",
            [({"state": state}, states.count(state)) for state in (PROTECTED, UNPROTECTED, DOWN) if protection],
        ),
        "node_spare_memory_bytes": (
            "A node's memory that is not allocated to VMs.",
            [({"host": node}, 1024 * (one["MAX_MEM"] - one["MEM_USAGE"])) for node, one in snapshot.capacity.items()],
        ),
        "storage_used_ratio": (
            "The used part of the storage for VMs.",
            [({"storage": kind}, ratio) for kind, ratio in snapshot.storage.items()],
        ),
        **_room(health["room"] or {}),
        **_backups(health.get("backups") or {}),
    }
    return _format_families(families)


def format_load(vms: Sequence[Usage], ceph: Mapping[str, tuple[float, float]]) -> str:
    """Return the metrics of the busiest VMs, and of Ceph's requests per second and latency."""
    families: dict[str, tuple[str, Iterable[Sample]]] = {
        f"vm_{measure.metric}": (
            f"{measure.title} of the {BUSIEST} VMs that use the most. Only the leader exports this.",
            [
                ({"vm": f"{vm['name']} ({vm['id']})", "owner": vm["owner"]}, value)
                for vm in rank(vms, measure)[:BUSIEST]
                if (value := measure.of(vm)) is not None
            ],
        )
        for measure in MEASURES.values()
    }
    families["ceph_requests_per_second"] = (
        "The requests of Ceph's clients in the last minute.",
        [({"op": operation}, requests) for operation, (requests, _latency) in ceph.items()],
    )
    families["ceph_latency_seconds"] = (
        "The mean time that the OSDs took for those requests.",
        [({"op": operation}, latency) for operation, (_requests, latency) in ceph.items()],
    )
    return _format_families(families)


def _format_families(families: Mapping[str, tuple[str, Iterable[Sample]]]) -> str:
    return "".join(line for metric, family in families.items() for line in _format_family(f"nebula_{metric}", *family))


def _room(room: Mapping[str, Any]) -> dict[str, tuple[str, Iterable[Sample]]]:
    clusters = room.get("clusters", ())
    values = {
        "memory_bytes": ("memory", "The memory for new VMs while any one node may fail."),
        "cpu": ("cpu", "OpenNebula's CPU for new VMs while any one node may fail."),
        "largest_vm_bytes": ("largest_vm", "The memory of the largest new VM that would be protected."),
    }
    return {
        f"room_{name}": (text, [({"cluster": one["name"]}, one[key]) for one in clusters])
        for name, (key, text) in values.items()
    }


def _backups(backups: Mapping[str, Any]) -> dict[str, tuple[str, Iterable[Sample]]]:
    """Return the metrics of the backups. An unknown value has no sample."""
    run = backups.get("run") or {}
    without = len(backups["without"]) if backups else None
    values: dict[str, tuple[str, float | None]] = {
        "saved_timestamp_seconds": ("When the control plane was last backed up.", backups.get("saved")),
        "verified_timestamp_seconds": ("The oldest of the repositories' last checks.", backups.get("verified")),
        "missing_vms": ("The VMs that have no backup, or an overdue one.", without),
        "running": ("1 during a backup run.", bool(run) if backups else None),
        "run_done_vms": ("The VMs that the current run has finished.", run.get("vms_done")),
        "run_planned_vms": ("The VMs of the current run.", run.get("vms_total")),
        "run_done_bytes": ("The data that the current run has saved.", run.get("bytes_done")),
        "run_planned_bytes": ("The estimated data of the current run.", run.get("bytes_total")),
        "run_remaining_seconds": ("The estimated time until the current run ends.", run.get("remaining_s")),
    }
    return {f"backup_{name}": (text, [] if value is None else [({}, value)]) for name, (text, value) in values.items()}


def _format_family(metric: str, text: str, samples: Iterable[Sample]) -> Iterator[str]:
    yield f"# HELP {metric} {text}\n# TYPE {metric} gauge\n"
    # Prometheus rejects a series that appears twice.
    for labels, value in {_format_labels(labels): value for labels, value in samples}.items():
        yield f"{metric}{labels} {float(value)!r}\n"


def _format_labels(labels: Mapping[str, str]) -> str:
    def quote(value: str) -> str:
        text = "".join(char if char.isprintable() or char == "\n" else "?" for char in value)
        return text.replace("\\", "\\\\").replace('"', '\\"').replace("\n", "\\n")

    return "{" + ",".join(f'{key}="{quote(value)}"' for key, value in labels.items()) + "}" if labels else ""


def _problems(tracker: Tracker) -> Iterator[Sample]:
    """Each subject is an alert of its own. Advice on VMs is merged, because it often applies to all of them."""
    groups: dict[tuple[str, bool, str], list[Problem]] = {}
    for number, finding in enumerate(tracker.findings):
        merged = "vm" in finding.problem and (finding.problem["severity"] == "advice" or number >= SUBJECTS)
        subject = "" if merged else find_subject(finding.problem)
        groups.setdefault((finding.host, finding.covered, subject), []).append(finding.problem)
    for (host, covered, subject), problems in groups.items():
        for problem in group_problems(problems, NAMED):
            labels = {"code": problem["code"], "severity": problem["severity"], "host": host, "subject": subject}
            text = _describe_problem(problem, tracker)
            yield {**labels, "covered": str(covered).lower(), **text}, 1


def _describe_problem(problem: Problem, tracker: Tracker) -> dict[str, str]:
    """An outage alerts before its cause does, and so has to begin with it."""
    if causes := tracker.list_causes(problem):
        cause = causes[0].problem
        return {"message": f"{name_fault(cause)}. Effect: {problem['sentence']}", "action": cause["next_step"]}
    action = "\n  ".join((*problem.get("measures", ()), problem["next_step"]))
    return {"message": problem["sentence"], "action": action + _list_effects(problem, tracker)}


def _list_effects(cause: Problem, tracker: Tracker) -> str:
    effects = [one.problem for one in tracker.findings if one.problem.get("effect_of", "") == cause.get("fault")]
    return "".join(f"\n  Effect: {one['sentence']}" for one in group_problems(effects, NAMED)[:NAMED])


def _restarts(found: Sequence[Event]) -> Iterator[Sample]:
    for event in found:
        yield {"host": event.host, "vm": event.vm, "message": _format_event(event)}, 1


def _format_event(event: Event) -> str:
    return end_sentence(f"{_format_time(event.time)}: {event.message}")


def _format_time(seconds: float) -> str:
    return time.strftime("%Y-%m-%d %H:%M:%S %Z", time.localtime(seconds))


def _describe(host: str, incident: Incident, snapshot: Snapshot, tracker: Tracker) -> dict[str, str]:
    """Return the labels of an incident: what happened, and the problems that remain."""
    history = [f"{host} failed at about {_format_time(incident.since)}."]
    if incident.vms:
        history.append(f"These VMs ran on it: {abridge(incident.vms, NAMED)}.")
    history += map(_format_event, incident.events[:NAMED])
    if host not in snapshot.unreachable:
        advice = [f"{host} responds again, and is recovering. Find out why it failed: journalctl --boot=-1"]
    else:
        advice = [f"{host} does not respond. Check its power and network. When it is back, it rejoins by itself."]
    # The host's own problems say no more than that, and their remedies are for a host that is up.
    waiting = set(incident.vms) - {event.vm for event in incident.events}
    problems = [
        one.problem
        for one in tracker.findings
        if (one.covered and one.host == host and not one.problem["machine"])
        or (one.problem["code"] == "vm_down" and one.problem["vm"] in waiting)
        or one.problem["code"] == "failover_waits"
    ]
    advice += (f"- {one['sentence']}\n  {one['next_step']}" for one in group_problems(problems, NAMED)[:NAMED])
    return {"host": host, "history": "\n".join(history), "problems": "\n".join(advice)}
