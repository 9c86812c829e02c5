# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the heartbeats of the collection's resident programs, and that all hosts run the same version."""

from __future__ import annotations

import json
import os
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from ..._runtime.heartbeat import read_heartbeats
from ..._runtime.layout import CURRENT, ROOT, read_current, read_entries
from .. import probes
from ..causes import UNITS, reports
from ..cloud_view import Checks, Problem, View
from ..problems import ADVICE, WARNING, YOU, row
from ..store import INVOCATIONS
from ..vm_protection import abridge

# Its restart would end ceph-fuse, so it keeps its code until the host reboots.
CEPHFS = "nebula-cephfs"
# The other programs have checks of their own, which notice when they are stopped.
WITHOUT_OWN_CHECK = UNITS["program_down"]
ENABLED = "/etc/systemd/system/multi-user.target.wants"
# What nebula-relief.service has changed as a mitigation.
RELIEF_RECORD = Path("/run/nebula-relief/changes.json")

KINDS = {
    "program_down": row(
        WARNING,
        YOU,
        "a program is not running",
        "On {name}, read `journalctl -u {units}`, and run: systemctl start {units}",
    ),
    "program_hung": row(
        WARNING,
        YOU,
        "a program hangs",
        "Unless its watchdog restarts it within a few minutes, run on {name}: systemctl kill -s KILL {units}",
        "Do not restart it while VMs run on {name}. Try `systemctl kill --kill-who=main -s CONT {units}`. "
        "If this persists, evacuate and reboot the host with nebula.ha.maintain.",
    ),
    # Advice, because an update passes through this state, and must not fail its own health checks.
    "versions_differ": row(ADVICE, YOU, "versions differ", "Run nebula.ha.site on all hosts, without --tags."),
}


def _is_stopped(unit: str) -> bool:
    enabled = os.path.lexists(f"{ENABLED}/{unit}.service")
    return enabled and not os.path.lexists(f"{INVOCATIONS}/invocation:{unit}.service")


def _list_abandoned() -> list[str]:
    """List the enabled units that are stopped, unless systemd is about to start them or a mitigation stopped them."""
    enabled = {path.stem for path in Path(ENABLED).parent.glob("*.wants/*.service")}
    idle = {unit for unit in enabled if not os.path.lexists(f"{INVOCATIONS}/invocation:{unit}.service")}
    with suppress(OSError, ValueError, KeyError):
        idle -= {Path(unit).stem for unit in json.loads(RELIEF_RECORD.read_text(encoding="utf-8"))["units"]}
    units = sorted(unit for unit in idle if any(reports(code, unit) for code in UNITS))
    states = []
    # The list only helps to order the report, so an error must not hide the probe's other results.
    with suppress(probes.ProbeError):
        text = probes.output("systemctl", "show", "--property=ActiveState,Job", *units) if units else ""
        states = [dict(line.split("=", 1) for line in block.splitlines()) for block in text.strip().split("\n\n")]
    return [
        unit
        for unit, one in zip(units, states, strict=False)
        if one["ActiveState"] in ("inactive", "failed") and not one.get("Job")
    ]


def read_runtime() -> probes.ProbeValues:
    """Return the host's version, and the units that are down, hang or run other code, for the probe `processes`."""
    heartbeats, entries = read_heartbeats(), read_entries(Path(ROOT, CURRENT))
    values = {
        "version": read_current(Path(ROOT)),
        "stopped": [unit for unit in WITHOUT_OWN_CHECK if _is_stopped(unit)],
        "abandoned": _list_abandoned(),
        "overdue": [unit for unit, one in heartbeats.items() if one.is_overdue],
        "outdated": [unit for unit, one in heartbeats.items() if one.entry not in entries and unit != CEPHFS],
    }
    return {name: value for name, value in values.items() if value}


def programs(view: View) -> Iterator[Problem]:
    """Report each program that is stopped, or whose heartbeat is overdue."""
    for host in view.machines:
        for unit in host.value("processes", "stopped", ()):
            message = f"The service {unit} is not running on {host.name}."
            yield view.problem("program_down", host, None, message, units=unit)
        for unit in host.value("processes", "overdue", ()):
            message = f"The service {unit} on {host.name} has missed its heartbeat."
            yield view.problem("program_hung", host, None, message, int(unit == CEPHFS), units=unit)


def versions(view: View) -> Iterator[Problem]:
    """Report hosts with different trees, and services that an unfinished update has not restarted."""
    hosts: dict[str, list[str]] = {}
    for host in view.machines:
        if version := host.value("processes", "version"):
            hosts.setdefault(version, []).append(host.name)
    if len(hosts) > 1:
        listed = "; ".join(f"{version} on {abridge(names)}" for version, names in hosts.items())
        yield view.problem("versions_differ", None, None, f"The hosts have different versions of nebula.ha: {listed}.")
    for host in view.machines:
        if units := host.value("processes", "outdated"):
            message = f"The update of {host.name} has not yet reached {abridge(units)}."
            yield view.problem("versions_differ", host, None, message)


CHECKS = Checks(KINDS, problems=(programs, versions))
