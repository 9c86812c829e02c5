# SPDX-License-Identifier: Apache-2.0
"""The module that requests a backup returns with its progress until the backup has ended."""

from __future__ import annotations

from pathlib import Path

from .conftest import Run


def write_command(tmp_path: Path, script: str) -> str:
    path = tmp_path / "nebula-backup"
    path.write_text(f'#!/bin/sh\necho "$2 $3" >>{tmp_path}/calls\n{script}\n')
    path.chmod(0o755)
    return str(path)


def test_same_request_is_followed_until_the_backup_is_completed(run: Run, tmp_path: Path) -> None:
    first = run("backup_request", command=write_command(tmp_path, "echo earlier; echo 1 of 2"), report_s=60)
    command = write_command(tmp_path, "echo The backup was completed in 70 s.")
    last = run("backup_request", command=command, report_s=60, resume=first["resume"])
    assert (first["progress"], last["changed"], "resume" in last) == ("1 of 2", True, False)
    assert (tmp_path / "calls").read_text().splitlines() == [f"--request={first['resume']['request']} --timeout=60"] * 2


def test_wait_ends_at_the_timeout(run: Run, tmp_path: Path) -> None:
    options = {"command": write_command(tmp_path, "echo 1 of 2"), "report_s": 60, "timeout": 100}
    result = run("backup_request", **options, resume=run("backup_request", **options)["resume"])
    assert (result["failed"], result["msg"].startswith("Timed out after 100 s")) == (True, True)
    assert (tmp_path / "calls").read_text().endswith("--timeout=40\n")


def test_failed_backup_shows_the_commands_error(run: Run, tmp_path: Path) -> None:
    result = run("backup_request", command=write_command(tmp_path, "echo 1 of 2; echo Connection refused >&2; exit 1"))
    assert (result["failed"], result["msg"]) == (True, "Connection refused")
