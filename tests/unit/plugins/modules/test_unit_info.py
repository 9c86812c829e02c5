# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

import os
import time
from pathlib import Path
from typing import Any

import pytest
from ansible.module_utils.basic import AnsibleModule

from .conftest import Run


@pytest.fixture
def systemd(monkeypatch: pytest.MonkeyPatch) -> dict[str, str]:
    """Return the properties that systemd reports, of a unit that has just started."""
    properties = {
        "LoadState": "loaded",
        "ActiveState": "active",
        "NeedDaemonReload": "no",
        "ExecMainStartTimestampMonotonic": str(int(time.monotonic() * 1e6)),
    }

    def run_command(_module: Any, command: list[str]) -> tuple[int, str, str]:
        assert command[-1] == "opennebula-sunstone"
        return 0, "".join(f"{name}={value}\n" for name, value in properties.items()), ""

    monkeypatch.setattr(AnsibleModule, "get_bin_path", lambda *_arguments, **_more: "/bin/systemctl")
    monkeypatch.setattr(AnsibleModule, "run_command", run_command)
    return properties


def fake_units(monkeypatch: pytest.MonkeyPatch, properties: dict[str, str]) -> None:
    """Make systemctl report each requested unit, separated by empty lines."""

    def run_command(_module: Any, command: list[str]) -> tuple[int, str, str]:
        return 0, "\n".join(properties[unit] for unit in command[4:]), ""

    monkeypatch.setattr(AnsibleModule, "get_bin_path", lambda *_arguments, **_more: "/bin/systemctl")
    monkeypatch.setattr(AnsibleModule, "run_command", run_command)


def query_unit(run: Run, *files: Path) -> tuple[str, bool, bool]:
    result = run("unit_info", name="opennebula-sunstone", files=[str(path) for path in files])
    assert (result["failed"], result["changed"]) == (False, False), result
    return result["state"], result["stale"], result["reload"]


@pytest.mark.parametrize("seconds", [-60, 60])
def test_unit_is_stale_if_a_file_is_newer_than_its_process(
    run: Run, systemd: dict[str, str], tmp_path: Path, seconds: int
) -> None:
    old, other = tmp_path / "old", tmp_path / "other"
    for path, age in ((old, -3600), (other, seconds)):
        path.touch()
        os.utime(path, (time.time() + age, time.time() + age))
    assert query_unit(run, old, other, tmp_path / "missing") == ("active", seconds > 0, False)


def test_unit_reloaded_after_a_file_change_needs_a_restart_but_no_further_reload(
    run: Run, systemd: dict[str, str], tmp_path: Path
) -> None:
    path = tmp_path / "conf"
    path.touch()
    now = time.monotonic()
    for changed, behind in ((now - 60, True), (now + 60, False)):
        systemd["ExecMainStartTimestampMonotonic"] = str(int((now - 120) * 1e6))
        systemd["StateChangeTimestampMonotonic"] = str(int(changed * 1e6))
        result = run("unit_info", name="opennebula-sunstone", files=[str(path)])
        assert (result["stale"], result["behind"]) == (True, behind)


def test_inactive_unit_is_not_stale(run: Run, systemd: dict[str, str], tmp_path: Path) -> None:
    path = tmp_path / "conf"
    path.touch()
    os.utime(path, (time.time() + 60, time.time() + 60))
    systemd.update(ActiveState="inactive", NeedDaemonReload="yes")
    assert query_unit(run, path) == ("inactive", False, True)
    systemd.update(LoadState="not-found")
    assert query_unit(run, path)[0] == "absent"


def test_systemctl_failure_is_reported(run: Run, systemd: dict[str, str], monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(AnsibleModule, "run_command", lambda *_: (1, "", "not booted with systemd\n"))
    result = run("unit_info", name="one")
    assert (
        result["failed"]
        and "the state of one from systemd: not booted with systemd; see 'systemctl status'" in result["msg"]
    )


def test_additionally_requested_units_are_included_in_the_result(run: Run, monkeypatch: pytest.MonkeyPatch) -> None:
    properties = {
        "one": "ActiveState=active\nUnitFileState=disabled\nNeedDaemonReload=no\n",
        "two": "ActiveState=inactive\nUnitFileState=enabled\nNeedDaemonReload=yes\n",
    }
    fake_units(monkeypatch, properties)
    alone = run("unit_info", name="one")
    assert (alone["reload"], alone["active"], alone["enabled"]) == (False, ["one"], [])
    both = run("unit_info", name="one", beside=["two"])
    assert (both["state"], both["reload"], both["active"], both["enabled"]) == ("active", True, ["one"], ["two"])


def test_masked_units_are_listed(run: Run, systemd: dict[str, str]) -> None:
    assert run("unit_info", name="opennebula-sunstone")["masked"] == []
    systemd["UnitFileState"] = "masked"
    assert run("unit_info", name="opennebula-sunstone")["masked"] == ["opennebula-sunstone"]


@pytest.mark.parametrize(
    ("other", "ready"),
    [
        ("ActiveState=active\nUnitFileState=enabled\nNeedDaemonReload=no\n", True),
        ("ActiveState=active\nUnitFileState=enabled\nNeedDaemonReload=yes\n", False),
        ("ActiveState=active\nUnitFileState=disabled\nNeedDaemonReload=no\n", False),
        ("ActiveState=activating\nUnitFileState=enabled\nNeedDaemonReload=no\n", False),
    ],
)
def test_units_are_reported_ready_only_if_all_are_active_enabled_and_loaded(
    run: Run, monkeypatch: pytest.MonkeyPatch, other: str, ready: bool
) -> None:
    properties = {"one": "ActiveState=active\nUnitFileState=enabled\nNeedDaemonReload=no\n", "two": other}
    fake_units(monkeypatch, properties)
    assert run("unit_info", name="one", beside=["two"])["ready"] is ready
