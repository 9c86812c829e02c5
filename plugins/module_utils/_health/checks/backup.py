# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that the control plane and the VMs have recent backups."""

from __future__ import annotations

import json
import os
import time
from collections.abc import Iterator, Mapping
from typing import Any

from ..._backup.schedule import STATUS_FILE
from ..._punctuation import end_sentence
from .. import probes
from ..cloud_view import Checks, Problem, View
from ..problems import ADVICE, RUN, WARNING, YOU, counted, row
from .vms import defuse

# The service touches its file every few seconds while its oned responds.
STALE_S = 120
RUNTIME_DIRECTORY = os.path.dirname(STATUS_FILE)
NAMED_VMS = 10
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
        ADVICE,
        YOU,
        "VMs without a backup",
        "Run nebula.ha.backup, or give those VMs the attribute NEBULA_HA_BACKUP=NO.",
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
    """Return the leader's status, or else the latest."""
    found = {host.name: status for host in view.of("frontends") if (status := host.value("backup", "status"))}
    return found.get(view.leader or "") or max(found.values(), key=lambda status: status["at"], default=None)


def format_age(seconds: float) -> str:
    """Format a duration in its most fitting unit."""
    minutes = max(int(seconds) // 60, 0)
    hours = minutes // 60
    return counted(minutes, "minute") if hours <= 1 else counted(hours, "hour") if hours < 48 else f"{hours // 24} days"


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
    return {
        "sentence": f"{message}.",
        "saved": status["saved"],
        "age": age,
        "total": status["total"],
        "without": without,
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
    if overdue := [vm for vm in status["without"] if vm["overdue"]]:
        names = [f"{vm['name']} ({vm['id']}){' ' + vm['reason'] if vm['reason'] else ''}" for vm in overdue[:NAMED_VMS]]
        more = f"; and {len(overdue) - NAMED_VMS} more" if len(overdue) > NAMED_VMS else ""
        yield view.problem(
            "vms_without_backup", None, "nodes", f"VMs without a recent backup: {'; '.join(names)}{more}."
        )
    if status["restored"]:
        message = f"The control plane was restored from {status['restored']}: HA, fencing and pruning are paused."
        yield view.problem("restore_unconfirmed", None, "frontends", message)


CHECKS = Checks(KINDS, problems=(services, backups), probes=(probes.Probe("backup", probe_backup, of="backup"),))
