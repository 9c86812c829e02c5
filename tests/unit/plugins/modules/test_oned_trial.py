# SPDX-License-Identifier: Apache-2.0
"""Settings that oned_conf has staged are kept only if oned works with them."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
from ansible.module_utils.basic import AnsibleModule

from .conftest import Run

TEXT = 'LOG = [ SYSTEM = "file" ]\n'


@pytest.fixture
def conf(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Provide oned.conf and a systemd whose oned crashes in a loop if the file selects an unknown log system."""
    path = tmp_path / "oned.conf"
    path.write_text(TEXT)
    unit: dict[str, Any] = {"ActiveState": "inactive", "NRestarts": 7}

    def run_command(_module: Any, command: list[str]) -> tuple[int, str, str]:
        if command[0] == "journalctl":
            return 0, "Unknown LOG_SYSTEM.\nPASSWD=hidden\n", ""
        if command[1] == "start":
            unit.update(ActiveState="activating" if '= "wrong"' in path.read_text() else "active", NRestarts=0)
            if '= "syslog"' in path.read_text():
                unit["ActiveState"] = "activating"
                (tmp_path / "oned.log").write_text("[Z0][MKP][E]: Driver initialization time out\n")
        elif command[1] == "stop":
            unit["ActiveState"] = "inactive"
        elif unit["ActiveState"] == "activating":
            unit["NRestarts"] += 1
        return 0, "".join(f"{name}={value}\n" for name, value in unit.items()), ""

    monkeypatch.setattr(AnsibleModule, "get_bin_path", lambda _module, name, **_more: name)
    monkeypatch.setattr(AnsibleModule, "run_command", run_command)
    monkeypatch.setattr("ansible_collections.nebula.ha.plugins.module_utils._system.systemd.PAUSE", 0)
    return path


def stage(run: Run, conf: Path, overrides: dict[str, str], **more: Any) -> Any:
    return run("oned_conf", files=[{"path": str(conf), "overrides": overrides}], **more)


def trial(run: Run, conf: Path, state: str, **more: Any) -> Any:
    return run("oned_trial", state=state, directory=str(conf.parent), log_directory=str(conf.parent), **more)


def test_working_setting_is_kept_and_only_applying_it_makes_oned_outdated(run: Run, conf: Path) -> None:
    written = conf.stat().st_mtime_ns
    assert stage(run, conf, {"LOG/SYSTEM": "std"})["changes"] == ["LOG/SYSTEM: file -> std"]
    assert conf.read_text().endswith(TEXT) and conf.stat().st_mtime_ns == written
    assert not trial(run, conf, "started")["failed"]
    written = conf.stat().st_mtime_ns
    assert not trial(run, conf, "finished")["failed"]
    assert conf.read_text().endswith(TEXT.replace("file", "std")) and conf.stat().st_mtime_ns == written
    assert not stage(run, conf, {"LOG/SYSTEM": "std"})["changed"]


def test_setting_with_which_oned_does_not_start_is_rolled_back(run: Run, conf: Path) -> None:
    stage(run, conf, {"LOG/SYSTEM": "wrong"})
    message = trial(run, conf, "started")["msg"]
    assert message.startswith("The change of LOG/SYSTEM in one_oned_settings was rolled back: oned exits")
    assert "runs with the earlier values" in message and "Unknown LOG_SYSTEM" in message and "hidden" not in message
    assert "Correct or remove" in message
    assert conf.read_text() == TEXT


@pytest.mark.parametrize(("value", "wait"), [("syslog", 120), ("wrong", 0)], ids=["driver", "oned"])
def test_setting_is_not_blamed_for_a_timeout(run: Run, conf: Path, value: str, wait: int) -> None:
    stage(run, conf, {"LOG/SYSTEM": value})
    message = trial(run, conf, "started", wait=wait)["msg"]
    assert "may be valid" in message and "Correct or remove" not in message
    assert conf.read_text() == TEXT


def test_setting_with_which_oned_does_not_work_in_the_zone_is_rolled_back(run: Run, conf: Path) -> None:
    stage(run, conf, {"TIMEOUT": "0"})
    trial(run, conf, "started")
    assert "rolled back: fe2 lags." in trial(run, conf, "finished", problem="fe2 lags.")["msg"]
    assert conf.read_text() == TEXT


def test_unconfirmed_setting_of_a_killed_run_is_rolled_back_by_the_next(run: Run, conf: Path) -> None:
    stage(run, conf, {"LOG/SYSTEM": "std"})
    trial(run, conf, "started")
    assert stage(run, conf, {"LOG/SYSTEM": "std"})["changed"]
    assert conf.read_text().startswith("# nebula.ha staged: ") and conf.read_text().endswith(TEXT)


def test_check_mode_shows_staged_settings_without_their_secrets(run: Run, conf: Path) -> None:
    before = TEXT + 'A_PASSWD = "hidden-1"\n'
    conf.write_text(before)
    overrides = {"A_PASSWD": 'hidden"2', "MAD/ARGUMENTS": "--proxy http://user:hidden-3@proxy", "TIMEOUT": "30"}
    result = stage(run, conf, overrides, check=True)
    assert 'TIMEOUT = "30"' in result["diff"][0]["after"]
    assert "hidden" not in json.dumps(result)
    assert conf.read_text() == before


def test_missing_file_without_settings_is_skipped(run: Run, tmp_path: Path) -> None:
    result = stage(run, tmp_path / "vmm_exec_kvm.conf", {})
    assert (result["failed"], result["changed"]) == (False, False)
