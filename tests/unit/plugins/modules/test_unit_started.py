# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

import pytest
from ansible.module_utils.basic import AnsibleModule

from .conftest import Run

Systemd = Callable[..., list[str]]
GUARD = "Waiting for a quorum to confirm unapplied record 4: fe2 and fe3 do not respond."


@pytest.fixture
def systemd(monkeypatch: pytest.MonkeyPatch) -> Systemd:
    """Provide a function that sets a unit's states, one per poll, and returns the list of systemctl commands."""

    def prepare(*states: str, restarts: Sequence[int] = (), **more: str) -> list[str]:
        commands: list[str] = []
        left, counts = list(states), iter(restarts)

        def run_command(_module: Any, command: list[str]) -> tuple[int, str, str]:
            if command[1] != "show":
                commands.append(" ".join(command[1:]))
                return 0, "", ""
            properties = {"LoadState": "loaded", "ActiveState": left.pop(0) if len(left) > 1 else left[0], **more}
            properties["NRestarts"] = str(next(counts, 0))
            return 0, "".join(f"{name}={value}\n" for name, value in properties.items()), ""

        monkeypatch.setattr(AnsibleModule, "get_bin_path", lambda *_arguments, **_more: "/bin/systemctl")
        monkeypatch.setattr(AnsibleModule, "run_command", run_command)
        monkeypatch.setattr("ansible_collections.nebula.ha.plugins.module_utils._system.systemd.PAUSE", 0.01)
        return commands

    return prepare


def test_running_unit_is_left_alone(run: Run, systemd: Systemd) -> None:
    commands = systemd("active")
    assert run("unit_started", name="opennebula")["changed"] is False
    assert commands == []


def test_activating_unit_is_awaited(run: Run, systemd: Systemd) -> None:
    commands = systemd("inactive", "activating", "activating", "active")
    assert run("unit_started", name="opennebula")["changed"] is True
    assert commands == ["start --no-block opennebula"]


def test_failed_state_is_reset_before_the_start(run: Run, systemd: Systemd) -> None:
    commands = systemd("failed", "inactive", "active")
    assert run("unit_started", name="opennebula")["changed"] is True
    assert commands == ["reset-failed opennebula", "start --no-block opennebula"]


def test_check_mode_starts_nothing(run: Run, systemd: Systemd) -> None:
    commands = systemd("inactive")
    assert run("unit_started", name="opennebula", check=True)["changed"] is True
    assert commands == []


def test_unit_is_enabled_on_request(run: Run, systemd: Systemd) -> None:
    commands = systemd("active", UnitFileState="disabled", NeedDaemonReload="yes")
    assert run("unit_started", name="opennebula", enabled=True, check=True)["changed"] is True
    assert commands == []
    assert run("unit_started", name="opennebula", enabled=True)["changed"] is True
    assert commands == ["daemon-reload", "enable opennebula"]
    commands = systemd("active", UnitFileState="enabled")
    assert run("unit_started", name="opennebula", enabled=True)["changed"] is False
    assert commands == []


def test_timeout_message_includes_the_units_status_text(run: Run, systemd: Systemd) -> None:
    systemd("inactive", "activating", StatusText=GUARD)
    result = run("unit_started", name="opennebula", wait=0)
    assert result["msg"] == (
        f"opennebula is not running after 0 s. {GUARD} "
        "systemd keeps trying; run the playbook again when the service is up."
    )


def test_permanent_start_failure_is_reported(run: Run, systemd: Systemd) -> None:
    systemd("inactive", "activating", "failed", Result="start-limit-hit")
    result = run("unit_started", name="opennebula")
    assert result["failed"]
    assert "failed to start (start-limit-hit)" in result["msg"]


@pytest.mark.parametrize("restarts", [(0, 0, 1, 2, 3), (7, 7, 0, 2, 3)])
def test_crash_loop_ends_the_wait_only_on_request(run: Run, systemd: Systemd, restarts: Sequence[int]) -> None:
    states = ("inactive", *["activating"] * 4, "active")
    systemd(*states, restarts=restarts)
    result = run("unit_started", name="opennebula", fail_on_crash_loop=True)
    assert result["msg"] == "opennebula has exited 3 times during its start."
    systemd(*states, restarts=restarts)
    assert run("unit_started", name="opennebula")["changed"] is True


def test_earlier_restarts_and_two_new_ones_are_no_crash_loop(run: Run, systemd: Systemd) -> None:
    systemd("inactive", *["activating"] * 3, "active", restarts=(7, 7, 0, 2, 2))
    assert run("unit_started", name="opennebula", fail_on_crash_loop=True)["changed"] is True


@pytest.mark.parametrize(("state", "verb"), [("restarted", "restart"), ("reloaded", "reload")])
def test_running_unit_is_restarted_or_reloaded(run, systemd, state, verb):
    commands = systemd("active")
    assert run("unit_started", name="haproxy", state=state)["changed"] is True
    assert commands == [f"{verb} haproxy"]
