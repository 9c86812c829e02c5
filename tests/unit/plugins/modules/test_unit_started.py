# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest
from ansible.module_utils.basic import AnsibleModule

from .conftest import Run

Systemd = Callable[..., list[str]]
GUARD = "Waiting for a quorum to confirm unapplied record 4: fe2 and fe3 do not respond."


@pytest.fixture
def systemd(monkeypatch: pytest.MonkeyPatch) -> Systemd:
    """Provide a function that sets a unit's states, one per poll, and returns the list of systemctl commands."""

    def prepare(*states: str, **more: str) -> list[str]:
        commands: list[str] = []
        left = list(states)

        def run_command(_module: Any, command: list[str]) -> tuple[int, str, str]:
            if command[1] != "show":
                commands.append(" ".join(command[1:]))
                return 0, "", ""
            properties = {"LoadState": "loaded", "ActiveState": left.pop(0) if len(left) > 1 else left[0], **more}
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


@pytest.mark.parametrize(("state", "verb"), [("restarted", "restart"), ("reloaded", "reload")])
def test_running_unit_is_restarted_or_reloaded(run, systemd, state, verb):
    commands = systemd("active")
    assert run("unit_started", name="haproxy", state=state)["changed"] is True
    assert commands == [f"{verb} haproxy"]
