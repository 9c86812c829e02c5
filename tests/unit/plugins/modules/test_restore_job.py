# SPDX-License-Identifier: Apache-2.0
"""A restore runs apart from the module that has started it."""

from __future__ import annotations

import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.modules import restore_job as module

from .conftest import Run

Units = list["subprocess.Popen[bytes]"]


@pytest.fixture
def units(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Units]:
    started: Units = []

    def run_command(_self: Any, argv: list[str], **_options: Any) -> tuple[int, str, str]:
        if argv[0] == "systemd-run":
            started.append(subprocess.Popen(argv[-2:]))
        return 0, "active\n" if started and started[-1].poll() is None else "inactive\n", ""

    monkeypatch.setattr(AnsibleModule, "run_command", run_command)
    monkeypatch.setattr(module, "DIRECTORY", tmp_path / "jobs")
    monkeypatch.setattr(module, "POLL_S", 0.01)
    yield started
    (tmp_path / "end").touch()
    for process in started:
        process.wait()


def wait_for_file(tmp_path: Path) -> list[str]:
    script = f'echo 1 of 2 >&2; until [ -e {tmp_path}/end ]; do sleep 0.01; done; echo "$0"'
    return ["sh", "-c", script, "it's $HOME; 100%"]


def test_second_run_follows_the_running_restore_and_gets_its_output(run: Run, units: Units, tmp_path: Path) -> None:
    while (result := run("restore_job", argv=wait_for_file(tmp_path), report_s=0.01))["progress"] != "1 of 2":
        assert result["progress"] == "The restore is running"
    assert run("restore_job", argv=wait_for_file(tmp_path), report_s=0.01)["resume"] == result["resume"]
    (tmp_path / "end").touch()
    assert run("restore_job", argv=wait_for_file(tmp_path), resume=result["resume"])["stdout"] == "it's $HOME; 100%"
    assert len(units) == 1


def test_failed_restore_shows_its_error_and_output_and_is_started_again(run: Run, units: Units) -> None:
    for count in (1, 2):
        result = run("restore_job", argv=["sh", "-c", "echo a; echo 1 of 2 >&2; echo b failed >&2; exit 1"])
        assert (result["failed"], result["msg"], result["stdout"], len(units)) == (True, "b failed", "a", count)


def test_restore_whose_unit_was_stopped_fails(run: Run, units: Units, tmp_path: Path) -> None:
    resume = run("restore_job", argv=wait_for_file(tmp_path), report_s=0.01)["resume"]
    units[0].kill()
    assert "interrupted" in run("restore_job", argv=wait_for_file(tmp_path), resume=resume)["msg"]
