# SPDX-License-Identifier: Apache-2.0
"""The supervisor, with processes that wait for a driver as oned does, but for 4 s."""

from __future__ import annotations

import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.daemons.oned_start import drivers, supervisor, votes
from ansible_collections.nebula.ha.plugins.daemons.oned_start.election import ElectionLock

FAILED = "Fri Jan  1 10:00:00 2027 [Z0][DrM][E]: Unable to start driver 'monitord': "
ONED = f"""
import select, subprocess, sys, time
open("/proc/self/comm", "w").write(sys.argv[1])
driver = subprocess.Popen(sys.argv[2:], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
if select.select([driver.stdout], [], [], 4)[0] and driver.stdout.readline():
    print("INIT SUCCESS")
else:
    print({FAILED!r}, file=open("oned.log", "a"), flush=True)
    time.sleep(600)
"""
SLOW = ("sh", "-c", "sleep 5; echo INIT SUCCESS")
Start = Callable[..., int]


@pytest.fixture
def start(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Start:
    """Supervise a start with the given driver, after one that failed. Return oned's exit status."""
    (tmp_path / "oned.log").write_text(f"{FAILED}\n")
    monkeypatch.setattr(supervisor, "LOG", str(tmp_path / "oned.log"))
    monkeypatch.setattr(supervisor, "POLL_S", 0.05)
    monkeypatch.setattr(supervisor, "EXIT_S", 0.1)
    monkeypatch.setattr(drivers, "SLOW_S", 0)
    loaded: list[str] = []
    monkeypatch.setattr(votes, "_load", loaded.append)

    def run(*driver: str) -> int:
        started: list[subprocess.Popen[bytes]] = []
        deadline = time.monotonic() + 60

        def read_unit() -> dict[str, str]:
            assert time.monotonic() < deadline and votes.RELEASE not in loaded
            if not loaded:
                return {"SubState": "start-pre", "MainPID": "0", "ControlGroup": ""}
            if not started:
                started.append(subprocess.Popen([sys.executable, "-c", ONED, "oned", *driver], cwd=tmp_path))
            state = "start" if started[0].poll() is None else "dead"
            return {"SubState": state, "MainPID": str(started[0].pid), "ControlGroup": ""}

        monkeypatch.setattr(supervisor, "read_unit", read_unit)
        try:
            supervisor.supervise([2633], 9869, ElectionLock("", ""))
        finally:
            started[0].kill()
        assert loaded[-1] == votes.RELEASE
        return started[0].wait()

    return run


def test_slow_driver_gets_its_time(start: Start) -> None:
    assert start(*SLOW) == 0


def test_slow_driver_of_monitord_gets_its_time(start: Start) -> None:
    assert start(sys.executable, "-c", ONED, "onemonitord", *SLOW) == 0


def test_start_ends_when_a_driver_exits(start: Start) -> None:
    assert start("sleep", "0.5") == -9


def test_start_ends_when_a_driver_never_responds(start: Start, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(drivers, "LIMIT_S", 0.5)
    assert start("cat") == -9


def test_failure_is_found_in_a_rotated_log(tmp_path: Path) -> None:
    path = tmp_path / "oned.log"
    path.write_text(f"{FAILED}\n" * 2)
    log = supervisor.StartLog(str(path))
    assert not log.shows_failure()
    path.write_text(f"{FAILED}\n")
    assert log.shows_failure()
