# SPDX-License-Identifier: Apache-2.0
"""The supervisor, with processes that wait for a driver as oned does, but for 4 s."""

from __future__ import annotations

import os
import socket
import struct
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.lib.systemd import Systemd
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


@pytest.mark.parametrize(
    ("state", "message", "limit"),
    [
        ("start", lambda now: f"[DrM][I]: Loading driver: {'x' * (now // 200)}", 1500 + supervisor.EXTENSION_S),
        ("start", lambda now: f"[RCM][I]: Got no votes in term {now}", 300),
        ("stop-sigterm", lambda now: f"[DrM][I]: Stopping {'x' * now}", 0),
    ],
    ids=["progress", "elections", "stop"],
)
def test_only_a_progressing_start_extends_systemds_timeout(tmp_path, monkeypatch, state, message, limit):
    log, clock, deadlines = tmp_path / "oned.log", SimpleNamespace(now=0), [0]

    def read_unit():
        clock.now += 5
        with log.open("a") as file:
            print(f"Fri Jan  1 10:00:00 2027 [Z0]{message(clock.now)}", file=file)
        return {"SubState": state if clock.now <= 1500 else "running", "MainPID": "4194305", "ControlGroup": ""}

    def notify(_systemd, field, pid=0):
        if pid == 4194305:
            deadlines.append(clock.now + int(field.removeprefix("EXTEND_TIMEOUT_USEC=")) / 1e6)

    monkeypatch.setattr(supervisor, "LOG", str(log))
    monkeypatch.setattr(supervisor, "POLL_S", 0)
    monkeypatch.setattr(supervisor, "read_unit", read_unit)
    monkeypatch.setattr(supervisor, "time", SimpleNamespace(monotonic=lambda: clock.now))
    monkeypatch.setattr(votes, "_load", lambda _script: True)
    monkeypatch.setattr(Systemd, "notify", notify)
    supervisor.supervise([2633], 9869, ElectionLock("", ""))
    assert max(deadlines) == limit


@pytest.mark.parametrize(("progressed", "waits"), [(0, False), (100, True)])
def test_oned_waits_for_monitord_while_that_starts_further_drivers(monkeypatch, progressed, waits):
    monkeypatch.setattr(drivers, "time", SimpleNamespace(monotonic=lambda: drivers.LIMIT_S + 1))
    monkeypatch.setattr(drivers, "is_silent", lambda _pipe: True)
    monkeypatch.setattr(drivers, "send_signal", lambda _pid, _number: None)
    oned = drivers.Waiter(1, "pipe", since=0, stopped=True)
    oned.update(progressed)
    assert oned.stopped == waits


@pytest.mark.skipif(os.geteuid() != 0, reason="only root may speak for another process")
def test_systemd_takes_the_extension_for_oneds_own(monkeypatch):
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
        systemd.setsockopt(socket.SOL_SOCKET, socket.SO_PASSCRED, 1)
        systemd.bind(f"\0notify-{os.getpid()}")
        monkeypatch.setenv("NOTIFY_SOCKET", f"@notify-{os.getpid()}")
        Systemd().notify("EXTEND_TIMEOUT_USEC=1", pid=os.getppid())
        text, [(_level, _kind, sender)], *_rest = systemd.recvmsg(100, 100, socket.MSG_DONTWAIT)
    assert (text, struct.unpack("iII", sender)[0]) == (b"EXTEND_TIMEOUT_USEC=1", os.getppid())
