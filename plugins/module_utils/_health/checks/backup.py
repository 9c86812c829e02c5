# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that the control plane and the VMs have recent backups, and that these can be restored."""

from __future__ import annotations

import json
import os
import time
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ..._backup.schedule import DAY_S, STATUS_FILE
from ..._punctuation import end_sentence
from .. import probes
from ..cloud_view import Checks, Problem, View
from ..problems import ADVICE, RUN, WARNING, YOU, counted, listed, row
from .vms import advise_unless, defuse

# The service touches its file every few seconds while its oned responds.
STALE_S = 120
RUNTIME_DIRECTORY = os.path.dirname(STATUS_FILE)
COPY_OVERDUE_S = 2 * DAY_S
NAMED_VMS = 10
GIB = 2**30
RETRY = "Fix the cause, and run nebula.ha.backup. The log is on the leader: journalctl -u nebula-backup"

KINDS = {
    "backup_service_down": row(
        WARNING,
        RUN,
        "backup service down",
        "Run nebula.ha.site. If that does not help, on {name}: journalctl -u nebula-backup",
        after=("machine_unreachable",),
    ),
    "backup_overdue": row(WARNING, YOU, "backup overdue", RETRY),
    # Advice, so that a backup server that is down fails no run at first.
    "backup_failed": row(ADVICE, YOU, "backup failed", RETRY),
    "vms_without_backup": row(
        WARNING,
        YOU,
        "VMs without a backup",
        "Run nebula.ha.backup, or give those VMs the attribute NEBULA_HA_BACKUP=NO.",
        "Wait for their turn, or check the schedule of their own backup job.",
    ),
    "backup_too_slow": row(
        WARNING,
        YOU,
        "backups too slow for their interval",
        "Set one_backup_incremental: true, raise one_backup_bandwidth_mbit or the link's speed, widen "
        "one_backup_window, or exclude VMs.",
    ),
    "backup_damaged": row(WARNING, YOU, "backup repository damaged", "On a front-end: nebula-backup repair"),
    "backup_unverified": row(
        ADVICE, YOU, "backups not verified", "The cause is in the leader's log: journalctl -u nebula-backup"
    ),
    "backup_unpruned": row(
        ADVICE,
        YOU,
        "pruning falls behind",
        "Check the repository's free space. Widen one_backup_window, or raise one_backup_bandwidth_mbit or the link's "
        "speed.",
    ),
    "backup_unrestorable": row(
        WARNING,
        YOU,
        "backups cannot be restored",
        "Run nebula.ha.site, or provide on {name} what is missing.",
        "Add storage, or free some before a restore.",
    ),
    "backup_copy_overdue": row(
        WARNING,
        YOU,
        "protected copy overdue",
        "Read the journal of nebula-backup-copy.service on the host with the copy.",
        "For a new copy, run nebula.ha.backup_copy and wait for the first pull.",
    ),
    "restore_unconfirmed": row(
        ADVICE, YOU, "restore not confirmed", "Check the VMs, then run nebula.ha.restore -e restore_confirm=true"
    ),
}


def probe_backup(_options: probes.Options) -> probes.ProbeValues:
    """Read the status that the backup service writes. systemd removes its directory when the service stops."""
    if not os.path.isdir(RUNTIME_DIRECTORY):
        raise probes.ProbeError("it is not running")
    try:
        with open(STATUS_FILE, encoding="utf-8") as handle:
            age = time.time() - os.fstat(handle.fileno()).st_mtime
            return {"status": json.load(handle, object_hook=defuse), "age": age}
    except FileNotFoundError:
        return {"age": time.time() - os.stat(RUNTIME_DIRECTORY).st_mtime}


def _get_status(view: View) -> Mapping[str, Any] | None:
    """Return the leader's status, or else the latest. That of an earlier release lacks the keys after `without`."""
    found = {host.name: status for host in view.of("frontends") if (status := host.value("backup", "status"))}
    return found.get(view.leader or "") or max(found.values(), key=lambda status: status["at"], default=None)


def format_age(seconds: float) -> str:
    """Format a duration in its most fitting unit."""
    minutes = max(int(seconds) // 60, 0)
    hours = minutes // 60
    return counted(minutes, "minute") if hours <= 1 else counted(hours, "hour") if hours < 48 else f"{hours // 24} days"


def _describe_run(run: Mapping[str, Any]) -> str:
    facts = [f"{run['vms_done']} of {counted(run['vms_total'], 'VM')}"] if run["vms_total"] else []
    if run["bytes_total"]:
        facts.append(f"{run['bytes_done'] / GIB:.1f} of {run['bytes_total'] / GIB:.1f} GiB")
    if run["remaining_s"] is not None:
        facts.append(f"about {format_age(max(run['remaining_s'], 60))} left")
    return f"A backup is {run['step']}{': ' if facts else ''}{', '.join(facts)}."


def _name_vms(vms: Sequence[Mapping[str, Any]], separator: str = " ") -> str:
    names = [f"{vm['name']} ({vm['id']}){separator + vm['reason'] if vm['reason'] else ''}" for vm in vms[:NAMED_VMS]]
    return "; ".join(names) + (f"; and {len(vms) - NAMED_VMS} more" if len(vms) > NAMED_VMS else "")


def summary(view: View) -> dict[str, Any] | None:
    """Return the report's entry on backups, or None if they are disabled or their state is unknown."""
    status = _get_status(view)
    if status is None:
        return None
    age = None if status["saved"] is None else max(int(view.now - status["saved"]), 0)
    without = [dict(vm) for vm in status["without"]]
    message = "The control plane has no backup" if age is None else f"The last backup is {format_age(age)} old"
    if status["total"]:
        message += f"; {status['total'] - len(without)} of {counted(status['total'], 'VM')} backed up"
    copies = dict(status.get("copies", {}))
    message += "".join(f"; the copy on {host} is {format_age(view.now - at)} old" for host, at in copies.items() if at)
    run = status.get("run")
    return {
        "sentence": f"{message}. {_describe_run(run)}" if run else f"{message}.",
        "saved": status["saved"],
        "age": age,
        "total": status["total"],
        "without": without,
        "run": dict(run) if run else None,
        "verified": status.get("verified"),
        "copies": copies,
    }


def services(view: View) -> Iterator[Problem]:
    """Check that the service runs on every front-end. It cannot report while its oned is down."""
    serving = {server["name"] for server in (view.zone or {}).get("servers", ()) if server["state"] == "leader"}
    for host in view.of("frontends"):
        stalled = host.name in serving and host.value("backup", "age", 0) > STALE_S
        if why := host.failed("backup") or ("it has stopped reporting" if stalled else ""):
            message = f"The backup service on {host.name} does not work: {why}."
            yield view.problem("backup_service_down", host, "frontends", message)


def backups(view: View) -> Iterator[Problem]:
    """Report failed and overdue backups, and a restore that awaits its confirmation."""
    status = _get_status(view)
    if status is None:
        return
    if status["overdue"]:
        saved = status["saved"]
        age = "has never been backed up" if saved is None else f"was last backed up {format_age(view.now - saved)} ago"
        yield view.problem("backup_overdue", None, "frontends", f"The control plane {age}.")
    if status["error"]:
        yield view.problem(
            "backup_failed", None, "frontends", end_sentence(f"The last backup failed: {status['error']}")
        )
    if status["restored"]:
        message = f"The control plane was restored from {status['restored']}: HA, fencing and pruning are paused."
        yield view.problem("restore_unconfirmed", None, "frontends", message)


def _find_shortfalls(view: View, status: Mapping[str, Any]) -> Iterator[Problem]:
    overdue = [vm for vm in status["without"] if vm["overdue"]]
    # An earlier release does not tell whether a VM waits for its turn.
    if late := [vm for vm in overdue if not vm.get("waiting", True)]:
        yield view.problem("vms_without_backup", None, "nodes", f"VMs without a recent backup: {_name_vms(late)}.")
    elif overdue:
        message = f"VMs without a recent backup: {_name_vms(overdue)}."
        yield advise_unless(False, view.problem("vms_without_backup", None, "nodes", message, int("run" in status)))
    if pace := status.get("too_slow"):
        needed, available = (f"{pace[key] / 3600:.1f} hours" for key in ("needed_s", "available_s"))
        message = f"The link is too slow for the backups: a round of all VMs takes {needed}, and has {available}."
        yield view.problem("backup_too_slow", None, "frontends", message)
    if names := status.get("damaged"):
        message = f"Verification has found damage in the backups in {listed(names)}, which no longer expire."
        yield view.problem("backup_damaged", None, "frontends", message)
    if names := status.get("unpruned"):
        message = f"No prune of {listed(names)} has been completed for a week, so expired backups still take space."
        yield view.problem("backup_unpruned", None, "frontends", message)
    if names := status.get("unverified"):
        message = f"The backups in {listed(names)} have not been verified for a week."
        yield view.problem("backup_unverified", None, "frontends", message)
    for host in view.of("frontends"):
        if lack := (host.value("backup", "status") or {}).get("missing_tools"):
            yield view.problem("backup_unrestorable", host, "frontends", f"{host.name} cannot restore VMs: {lack}.")
    if vms := status.get("unrestorable"):
        # Advice, because a VM that is lost frees its own space.
        message = f"VMs that could not be restored beside the original: {_name_vms(vms, ': ')}."
        yield advise_unless(False, view.problem("backup_unrestorable", None, "nodes", message, 1))


def _find_late_copies(view: View, status: Mapping[str, Any]) -> Iterator[Problem]:
    copies = status.get("copies", {})
    ages = {host: view.now - at for host, at in copies.items() if at}
    if late := [f"on {host} is {format_age(age)} old" for host, age in ages.items() if age > COPY_OVERDUE_S]:
        yield view.problem("backup_copy_overdue", None, "frontends", f"The protected copy {listed(late)}.")
    elif new := [host for host in copies if host not in ages]:
        # Advice, because the first pull can take days.
        message = f"There is no complete copy of the backups on {listed(new)} yet."
        yield advise_unless(False, view.problem("backup_copy_overdue", None, "frontends", message, 1))


def shortfalls(view: View) -> Iterator[Problem]:
    """Report what could not be restored. That is only advice during a restore, whose playbook runs nebula.ha.site."""
    if status := _get_status(view):
        problems = (*_find_shortfalls(view, status), *_find_late_copies(view, status))
        yield from (advise_unless(not status["restored"], problem) for problem in problems)


CHECKS = Checks(
    KINDS,
    problems=(services, backups, shortfalls),
    probes=(probes.Probe("backup", probe_backup, of="backup", in_process=True),),
)
