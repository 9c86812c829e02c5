# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run OneFlow, OneGate, the hook manager and showback on the leader only.

systemd runs this program when the health agent's leader marker file changes, and every minute in case a unit was
stopped. It never waits for a unit, so a unit that does not stop delays neither the others nor oned.
"""

from __future__ import annotations

import argparse
from collections.abc import Mapping
from typing import NamedTuple

from ..lib import process
from ..lib.files import read_text, write_text
from ..lib.journal import ERROR, NOTICE, log

# The hook manager loads the list of hooks only at startup, and only on the leader.
HOOKS = "opennebula-hem.service"
# This unit deletes uploaded images that a previous leader was still copying (lost_uploads.py).
UPLOADS = "nebula-lost-uploads.service"
EACH_TERM = (HOOKS, UPLOADS)
STARTED = ("opennebula-flow.service", "opennebula-gate.service", HOOKS, "opennebula-showback.timer", UPLOADS)
# The showback service is started by its timer, so it only needs to be stopped on servers that are not the leader.
STOPPED = (*STARTED, "opennebula-showback.service")
RUNNING_STATES = frozenset({"active", "activating", "reloading"})
# Maximum number of passes. The agent may rewrite the leader marker file during a pass.
ROUNDS = 5
TIMEOUT_S = 10


class Unit(NamedTuple):
    """The LoadState and ActiveState of a systemd unit."""

    load: str
    active: str


class Command(NamedTuple):
    """A systemctl command for one unit."""

    verb: str
    unit: str


class SystemctlError(Exception):
    """A systemctl command failed or timed out."""


def plan(term: str | None, units: Mapping[str, Unit], started_term: str | None) -> list[Command]:
    """Return the systemctl commands needed to match the current leadership.

    `term` is None unless this server is the leader. `started_term` is the term for which the EACH_TERM units were last
    started.
    """
    if term is None:
        return [Command("stop", name) for name in STOPPED if name in units and units[name].active in RUNNING_STATES]
    commands = []
    for name in STARTED:
        # Skip units that are not installed or are masked.
        if name not in units or units[name].load != "loaded":
            continue
        # A leader that regains its quorum in the same term is still copying its uploads, so they must not be deleted.
        if name == UPLOADS and started_term == term:
            continue
        if units[name].active not in RUNNING_STATES:
            commands.append(Command("start", name))
        elif name in EACH_TERM and started_term != term:
            commands.append(Command("restart", name))
    return commands


def parse_units(text: str) -> dict[str, Unit]:
    """Parse the output of `systemctl show --property=Id,LoadState,ActiveState`."""
    units = {}
    for block in text.strip().split("\n\n"):
        values = dict(line.split("=", 1) for line in block.splitlines() if "=" in line)
        units[values["Id"]] = Unit(values["LoadState"], values["ActiveState"])
    return units


def systemctl(*arguments: str) -> str:
    """Run systemctl and return its output."""
    command = ["systemctl", *arguments]

    def explain(output: str) -> SystemctlError:
        return SystemctlError(f"{' '.join(command)}: {output.splitlines()[-1]}")

    return process.run(*command, timeout=TIMEOUT_S, error=explain).stdout


def reconcile(term: str | None, memory: str) -> list[str]:
    """Start and stop units to match the leadership. Continue if a unit fails, and return the errors."""
    units = parse_units(systemctl("show", "--property=Id,LoadState,ActiveState", *STOPPED))
    started_term = read_text(memory)
    errors = {}
    for planned in plan(term, units, started_term):
        try:
            systemctl("--no-block", planned.verb, planned.unit)
        except SystemctlError as error:
            errors[planned.unit] = str(error)
            continue
        why = "this server is not the leader" if term is None else f"this server is the leader in term {term}"
        log(f"{planned.verb} {planned.unit}: {why}", NOTICE)
    if term is not None and term != started_term and not errors.keys() & set(EACH_TERM):
        write_text(memory, term)
    return list(errors.values())


def main(arguments: list[str]) -> int:
    """Reconcile the units until the leader marker file stays unchanged during a pass."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("leads", help="the health agent's leader marker file, which contains the term")
    parser.add_argument("memory", help="file that records the term for which the services were started")
    options = parser.parse_args(arguments)
    errors: list[str] = []
    try:
        for _round in range(ROUNDS):
            term = read_text(options.leads)
            errors = reconcile(term, options.memory)
            if read_text(options.leads) == term:
                break
    except (SystemctlError, OSError) as error:
        errors = [str(error)]
    for message in errors:
        log(message, ERROR)
    return 1 if errors else 0
