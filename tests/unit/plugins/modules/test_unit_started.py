# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest
from ansible.module_utils.basic import AnsibleModule

from .conftest import Run

Systemd = Callable[..., list[str]]
GUARD = "It holds record 4 not applied yet, and whether they count only a majority knows: fe2 and fe3 do not answer."


@pytest.fixture
def systemd(monkeypatch: pytest.MonkeyPatch) -> Systemd:
    """Provide a function that sets a unit's states, one per poll, and returns the list of systemctl commands."""

    def prepare(*states: str, **more: str) -> list[str]:
        orders: list[str] = []
        left = list(states)

        def answer(_module: Any, command: list[str]) -> tuple[int, str, str]:
            if command[1] != "show":
                orders.append(" ".join(command[1:]))
                return 0, "", ""
            told = {"LoadState": "loaded", "ActiveState": left.pop(0) if len(left) > 1 else left[0], **more}
            return 0, "".join(f"{name}={value}\n" for name, value in told.items()), ""

        monkeypatch.setattr(AnsibleModule, "get_bin_path", lambda *_arguments, **_more: "/bin/systemctl")
        monkeypatch.setattr(AnsibleModule, "run_command", answer)
        monkeypatch.setattr("ansible_collections.nebula.ha.plugins.module_utils._system.systemd.PAUSE", 0.01)
        return orders

    return prepare


def test_running_unit_is_left_alone(run: Run, systemd: Systemd) -> None:
    orders = systemd("active")
    assert run("unit_started", name="opennebula")["changed"] is False
    assert orders == []


def test_activating_unit_is_awaited(run: Run, systemd: Systemd) -> None:
    orders = systemd("inactive", "activating", "activating", "active")
    assert run("unit_started", name="opennebula")["changed"] is True
    assert orders == ["start --no-block opennebula"]


def test_failed_state_is_reset_before_the_start(run: Run, systemd: Systemd) -> None:
    orders = systemd("failed", "inactive", "active")
    assert run("unit_started", name="opennebula")["changed"] is True
    assert orders == ["reset-failed opennebula", "start --no-block opennebula"]


def test_check_mode_starts_nothing(run: Run, systemd: Systemd) -> None:
    orders = systemd("inactive")
    assert run("unit_started", name="opennebula", check=True)["changed"] is True
    assert orders == []


def test_unit_is_enabled_on_request(run: Run, systemd: Systemd) -> None:
    orders = systemd("active", UnitFileState="disabled", NeedDaemonReload="yes")
    assert run("unit_started", name="opennebula", enabled=True, check=True)["changed"] is True
    assert orders == []
    assert run("unit_started", name="opennebula", enabled=True)["changed"] is True
    assert orders == ["daemon-reload", "enable opennebula"]
    orders = systemd("active", UnitFileState="enabled")
    assert run("unit_started", name="opennebula", enabled=True)["changed"] is False
    assert orders == []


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
    orders = systemd("active")
    assert run("unit_started", name="haproxy", state=state)["changed"] is True
    assert orders == [f"{verb} haproxy"]
