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
directory=$(dirname "$0")
if [ "$1" = show ]; then
    while read -r name load active; do
        printf 'Id=%s\\nLoadState=%s\\nActiveState=%s\\n\\n' "$name" "$load" "$active"
    done < "$directory/units"
    exit 0
fi
echo "$*" >> "$directory/commands"
if grep -qxF -- "$3" "$directory/refuses"; then echo "Failed to $2 $3: no" >&2; exit 1; fi
if [ -e "$directory/then" ]; then . "$directory/then"; rm "$directory/then"; fi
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
def test_hook_manager_and_upload_cleanup_restart_in_every_raft_term(known: str | None) -> None:
    assert plan("7", units(*STARTED), known) == [Command("restart", HOOKS), Command("restart", UPLOADS)]


def test_stopped_hook_manager_is_started_not_restarted() -> None:
    assert plan("7", units(FLOW, GATE, UPLOADS, TIMER), "7") == [Command("start", HOOKS)]


def test_upload_cleanup_does_not_rerun_in_the_same_raft_term() -> None:
    """A leader that briefly lost quorum within its Raft term is still copying its uploaded images, so none is lost."""
    assert plan("7", units(FLOW, GATE, HOOKS, TIMER), "7") == []
    assert plan("8", units(FLOW, GATE, HOOKS, TIMER), "7") == [Command("restart", HOOKS), Command("start", UPLOADS)]


@pytest.mark.parametrize("active", sorted(RUNNING_STATES))
def test_follower_stops_running_leader_only_services(active: str) -> None:
    assert plan(None, units(*STOPPED, active=active), "7") == [Command("stop", name) for name in STOPPED]


def test_follower_does_not_stop_leader_only_services_that_are_already_stopped() -> None:
    assert plan(None, units(others="inactive") | {FLOW: Unit("loaded", "failed")}, None) == []
    assert plan(None, units(others="deactivating"), None) == []


def test_missing_or_masked_unit_is_never_started_but_is_stopped() -> None:
    found = units() | {FLOW: Unit("not-found", "inactive"), GATE: Unit("masked", "inactive")}
    assert plan("7", found, None) == [Command("start", name) for name in (HOOKS, TIMER, UPLOADS)]
    found[GATE] = Unit("masked", "active")
    assert plan(None, found, None) == [Command("stop", GATE)]


def test_showback_service_is_started_only_by_its_timer() -> None:
    assert [command.unit for command in plan("7", units(), None)].count(SHOWBACK) == 0


def test_empty_leader_marker_file_still_counts_as_leadership() -> None:
    """The systemd condition of the leader's units tests only whether the leader marker file exists."""
    assert plan("", units(), None) == [Command("start", name) for name in STARTED]


def test_unit_states_are_parsed_from_systemctl() -> None:
    text = (
        "Id=a.service\nLoadState=loaded\nActiveState=active\n\nId=b.timer\nLoadState=not-found\nActiveState=inactive\n"
    )
    assert parse_units(text) == {"a.service": Unit("loaded", "active"), "b.timer": Unit("not-found", "inactive")}


class FakeHost:
    """A directory that simulates a host: its units, the leader marker, the stored term and the systemctl log."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.marker, self.term_file = directory / "leads", directory / "hooks-term"
        (directory / "systemctl").write_text(SYSTEMCTL)
        (directory / "systemctl").chmod(0o755)
        for name in ("refuses", "commands"):
            (directory / name).touch()
        self.set_units(units())

    def set_units(self, found: Mapping[str, Unit]) -> None:
        lines = [f"{name} {unit.load} {unit.active}\n" for name, unit in found.items()]
        (self.directory / "units").write_text("".join(lines))

    def run(self) -> subprocess.CompletedProcess[str]:
        (self.directory / "commands").write_text("")
        environment = {**os.environ, "PATH": f"{self.directory}:{os.environ['PATH']}"}
        command = [sys.executable, "-IBS", str(PROGRAM), str(self.marker), str(self.term_file)]
        return subprocess.run(command, env=environment, capture_output=True, text=True, check=False, timeout=300)

    def commands(self) -> list[str]:
        return (self.directory / "commands").read_text().splitlines()


def format_commands(verb: str, *names: str) -> list[str]:
    return [f"--no-block {verb} {name}" for name in names]


@pytest.fixture
def host(tmp_path: Path) -> FakeHost:
    return FakeHost(tmp_path)


def test_leader_only_services_are_started_restarted_and_stopped_as_leadership_changes(host: FakeHost) -> None:
    host.marker.write_text("7\n")
    assert host.run().returncode == 0
    assert host.commands() == format_commands("start", *STARTED)
    assert host.term_file.read_text() == "7\n"
    host.set_units(units(*STARTED))
    assert host.run().stderr == ""
    assert host.commands() == []
    host.marker.write_text("9\n")
    assert "<5>restart opennebula-hem.service: this server is the leader in term 9" in host.run().stderr
    assert host.commands() == format_commands("restart", *EACH_TERM)
    assert host.term_file.read_text() == "9\n"
    host.marker.unlink()
    assert "<5>stop opennebula-flow.service: this server is not the leader" in host.run().stderr
    assert host.commands() == format_commands("stop", *STARTED)


def test_failure_of_one_unit_does_not_block_the_others(host: FakeHost) -> None:
    (host.directory / "refuses").write_text(f"{FLOW}\n{HOOKS}\n")
    host.marker.write_text("7\n")
    done = host.run()
    assert done.returncode == 1
    assert [line for line in done.stderr.splitlines() if not line.startswith("<5>")] == [
        f"<3>systemctl --no-block start {name}: Failed to start {name}: no" for name in (FLOW, HOOKS)
    ]
    assert host.commands() == format_commands("start", *STARTED)
    assert not host.term_file.exists(), "a failed start must not be recorded"


@pytest.mark.parametrize("was_leader", [True, False])
def test_leadership_change_while_services_are_being_started_or_stopped_is_handled(
    host: FakeHost, was_leader: bool
) -> None:
    """The leader marker file appears or disappears while the first systemctl commands run."""
    if was_leader:
        host.marker.write_text("7\n")
    host.set_units(units(*((SHOWBACK,) if was_leader else STOPPED)))
    change = (
        f"rm {host.marker}" if was_leader else f"echo 7 > {host.marker}; sed -i s/active$/inactive/ $directory/units"
    )
    (host.directory / "then").write_text(change)
    assert host.run().returncode == 0
    first = format_commands("start", *STARTED) if was_leader else format_commands("stop", *STOPPED)
    second = format_commands("stop", SHOWBACK) if was_leader else format_commands("start", *STARTED)
    assert host.commands() == first + second


def test_unreadable_leader_marker_file_is_an_error_and_stops_no_service(host: FakeHost) -> None:
    host.set_units(units(*STARTED))
    host.marker.mkdir()
    done = host.run()
    assert (done.returncode, host.commands()) == (1, [])
    assert "Is a directory" in done.stderr


def test_systemctl_failure_is_an_error(host: FakeHost) -> None:
    (host.directory / "systemctl").write_text("#!/bin/sh\necho 'Failed to connect to bus' >&2; exit 1\n")
    done = host.run()
    assert done.returncode == 1
    assert done.stderr.startswith("<3>systemctl show ")
    assert done.stderr.endswith("Failed to connect to bus\n")
