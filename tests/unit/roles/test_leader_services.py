# SPDX-License-Identifier: Apache-2.0
"""The leader's services: the plan, and the program against a systemctl test double."""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Mapping
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.daemons.leader_services.reconcile import (
    EACH_TERM,
    HOOKS,
    RUNNING_STATES,
    STARTED,
    STOPPED,
    UPLOADS,
    Command,
    Unit,
    parse_units,
    plan,
)

from tests.support.programs import installed

PROGRAM = installed("leader_services", "reconcile")
FLOW, GATE, _, TIMER, _ = STARTED
SHOWBACK = STOPPED[-1]

# A systemctl that reads units from a file, one "name load active" per line, and logs each command.
SYSTEMCTL = """#!/bin/sh
set -eu
folder=$(dirname "$0")
if [ "$1" = show ]; then
    while read -r name load active; do
        printf 'Id=%s\\nLoadState=%s\\nActiveState=%s\\n\\n' "$name" "$load" "$active"
    done < "$folder/units"
    exit 0
fi
echo "$*" >> "$folder/told"
if grep -qxF -- "$3" "$folder/refuses"; then echo "Failed to $2 $3: no" >&2; exit 1; fi
if [ -e "$folder/then" ]; then . "$folder/then"; rm "$folder/then"; fi
"""


def units(*names: str, active: str = "active", others: str = "inactive") -> dict[str, Unit]:
    return {name: Unit("loaded", active if name in names else others) for name in STOPPED}


@pytest.mark.parametrize("active", ["inactive", "failed", "deactivating"])
def test_leader_starts_stopped_services(active: str) -> None:
    assert plan("7", units(others=active), None) == [Command("start", name) for name in STARTED]


@pytest.mark.parametrize("active", sorted(RUNNING_STATES))
def test_leader_leaves_running_services_alone(active: str) -> None:
    assert plan("7", units(*STARTED, active=active), "7") == []


@pytest.mark.parametrize("known", [None, "6", ""])
def test_hook_manager_and_upload_cleanup_restart_in_every_term(known: str | None) -> None:
    assert plan("7", units(*STARTED), known) == [Command("restart", HOOKS), Command("restart", UPLOADS)]


def test_stopped_hook_manager_is_started_not_restarted() -> None:
    assert plan("7", units(FLOW, GATE, UPLOADS, TIMER), "7") == [Command("start", HOOKS)]


def test_upload_cleanup_does_not_rerun_in_the_same_term() -> None:
    """A leader that briefly lost quorum within its term is still copying those uploads itself."""
    assert plan("7", units(FLOW, GATE, HOOKS, TIMER), "7") == []
    assert plan("8", units(FLOW, GATE, HOOKS, TIMER), "7") == [Command("restart", HOOKS), Command("start", UPLOADS)]


@pytest.mark.parametrize("active", sorted(RUNNING_STATES))
def test_follower_stops_running_services(active: str) -> None:
    assert plan(None, units(*STOPPED, active=active), "7") == [Command("stop", name) for name in STOPPED]


def test_follower_ignores_stopped_services() -> None:
    assert plan(None, units(others="inactive") | {FLOW: Unit("loaded", "failed")}, None) == []
    assert plan(None, units(others="deactivating"), None) == []


def test_missing_or_masked_unit_is_never_started_but_is_stopped() -> None:
    found = units() | {FLOW: Unit("not-found", "inactive"), GATE: Unit("masked", "inactive")}
    assert plan("7", found, None) == [Command("start", name) for name in (HOOKS, TIMER, UPLOADS)]
    found[GATE] = Unit("masked", "active")
    assert plan(None, found, None) == [Command("stop", GATE)]


def test_showback_service_is_left_to_its_timer() -> None:
    assert [order.unit for order in plan("7", units(), None)].count(SHOWBACK) == 0


def test_empty_marker_file_means_leader() -> None:
    """The units' condition tests only whether the file exists."""
    assert plan("", units(), None) == [Command("start", name) for name in STARTED]


def test_unit_states_are_parsed_from_systemctl() -> None:
    text = (
        "Id=a.service\nLoadState=loaded\nActiveState=active\n\nId=b.timer\nLoadState=not-found\nActiveState=inactive\n"
    )
    assert parse_units(text) == {"a.service": Unit("loaded", "active"), "b.timer": Unit("not-found", "inactive")}


class Machine:
    """A directory that simulates a host: its units, the leader marker, the stored term and the systemctl log."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.leads, self.memory = folder / "leads", folder / "hooks-term"
        (folder / "systemctl").write_text(SYSTEMCTL)
        (folder / "systemctl").chmod(0o755)
        for name in ("refuses", "told"):
            (folder / name).touch()
        self.has(units())

    def has(self, found: Mapping[str, Unit]) -> None:
        lines = [f"{name} {unit.load} {unit.active}\n" for name, unit in found.items()]
        (self.folder / "units").write_text("".join(lines))

    def run(self) -> subprocess.CompletedProcess[str]:
        (self.folder / "told").write_text("")
        environment = {**os.environ, "PATH": f"{self.folder}:{os.environ['PATH']}"}
        command = [sys.executable, "-IBS", str(PROGRAM), str(self.leads), str(self.memory)]
        return subprocess.run(command, env=environment, capture_output=True, text=True, check=False, timeout=300)

    def told(self) -> list[str]:
        return (self.folder / "told").read_text().splitlines()


def orders(verb: str, *names: str) -> list[str]:
    return [f"--no-block {verb} {name}" for name in names]


@pytest.fixture
def machine(tmp_path: Path) -> Machine:
    return Machine(tmp_path)


def test_services_follow_election_reelection_and_demotion(machine: Machine) -> None:
    machine.leads.write_text("7\n")
    assert machine.run().returncode == 0
    assert machine.told() == orders("start", *STARTED)
    assert machine.memory.read_text() == "7\n"
    machine.has(units(*STARTED))
    assert machine.run().stderr == ""
    assert machine.told() == []
    machine.leads.write_text("9\n")
    assert "<5>restart opennebula-hem.service: this server is the leader in term 9" in machine.run().stderr
    assert machine.told() == orders("restart", *EACH_TERM)
    assert machine.memory.read_text() == "9\n"
    machine.leads.unlink()
    assert "<5>stop opennebula-flow.service: this server is not the leader" in machine.run().stderr
    assert machine.told() == orders("stop", *STARTED)


def test_failure_of_one_unit_does_not_block_the_others(machine: Machine) -> None:
    (machine.folder / "refuses").write_text(f"{FLOW}\n{HOOKS}\n")
    machine.leads.write_text("7\n")
    done = machine.run()
    assert done.returncode == 1
    assert [line for line in done.stderr.splitlines() if not line.startswith("<5>")] == [
        f"<3>systemctl --no-block start {name}: Failed to start {name}: no" for name in (FLOW, HOOKS)
    ]
    assert machine.told() == orders("start", *STARTED)
    assert not machine.memory.exists(), "a failed start must not be recorded"


@pytest.mark.parametrize("led", [True, False])
def test_leadership_change_during_a_run_is_handled(machine: Machine, led: bool) -> None:
    """The marker file appears or disappears while the first commands run."""
    if led:
        machine.leads.write_text("7\n")
    machine.has(units(*((SHOWBACK,) if led else STOPPED)))
    change = f"rm {machine.leads}" if led else f"echo 7 > {machine.leads}; sed -i s/active$/inactive/ $folder/units"
    (machine.folder / "then").write_text(change)
    assert machine.run().returncode == 0
    first = orders("start", *STARTED) if led else orders("stop", *STOPPED)
    second = orders("stop", SHOWBACK) if led else orders("start", *STARTED)
    assert machine.told() == first + second


def test_unreadable_marker_fails_without_stopping_services(machine: Machine) -> None:
    machine.has(units(*STARTED))
    machine.leads.mkdir()
    done = machine.run()
    assert (done.returncode, machine.told()) == (1, [])
    assert "Is a directory" in done.stderr


def test_systemctl_failure_is_an_error(machine: Machine) -> None:
    (machine.folder / "systemctl").write_text("#!/bin/sh\necho 'Failed to connect to bus' >&2; exit 1\n")
    done = machine.run()
    assert done.returncode == 1
    assert done.stderr.startswith("<3>systemctl show ")
    assert done.stderr.endswith("Failed to connect to bus\n")
