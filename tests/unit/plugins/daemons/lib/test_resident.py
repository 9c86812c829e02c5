# SPDX-License-Identifier: Apache-2.0
"""The frame in real processes, seen as systemd and health see it."""

import os
import signal
import socket
import subprocess
import sys
from contextlib import contextmanager, suppress

import pytest
from ansible_collections.nebula.ha.plugins.daemons.lib import resident
from ansible_collections.nebula.ha.plugins.module_utils._runtime import heartbeat

from tests.support.pace import TIMEOUT_S
from tests.support.zone.api import wait_for

PRELUDE = f"""
import os, sys, threading, time
sys.path[:0] = {sys.path!r}
from {resident.__package__} import resident
ENTRY = "demo.cli-0"
resident.PULSE_S, resident.FROZEN_S, resident.MIN_PAUSE_S = 0.05, 1, 0.05
"""


class Unit:
    def __init__(self, directory, systemd):
        self.directory, self.systemd = directory, systemd

    @contextmanager
    def running(self, code):
        directories = f"/run/other:{self.directory}"
        environment = {"NOTIFY_SOCKET": self.systemd.getsockname(), "RUNTIME_DIRECTORY": directories}
        command = [sys.executable, "-c", PRELUDE + code]
        with subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, text=True) as process:
            try:
                yield process
            finally:
                process.kill()

    def await_overdue(self, overdue):
        def read():
            return {unit: (one.is_overdue, one.entry) for unit, one in heartbeat.read_heartbeats().items()}

        expected = {"demo": (overdue, "demo.cli-0")}
        assert wait_for(read, expected.__eq__, TIMEOUT_S, 0.05) == expected

    def take_notifications(self):
        found = []
        with suppress(BlockingIOError):
            while True:
                found.append(self.systemd.recv(100))
        return found


@pytest.fixture
def unit(tmp_path, monkeypatch):
    directory = tmp_path / heartbeat.DIRECTORY.name / "demo"
    directory.mkdir(parents=True)
    monkeypatch.setattr(heartbeat, "DIRECTORY", directory.parent)
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK) as systemd:
        systemd.bind(str(tmp_path / "n"))
        yield Unit(directory, systemd)


def test_frozen_program_is_overdue_long_before_the_limit_of_its_loop(unit):
    with unit.running("resident.start(3600); resident.repeat(lambda: None, 0)") as process:
        unit.await_overdue(False)
        process.send_signal(signal.SIGSTOP)
        unit.await_overdue(True)
        process.send_signal(signal.SIGCONT)
        unit.await_overdue(False)


def test_loop_that_waits_for_slow_storage_is_reported_but_its_watchdog_is_fed(unit):
    with unit.running("resident.start(0.1); time.sleep(600)"):
        unit.await_overdue(True)
        unit.take_notifications()
        assert b"WATCHDOG=1" in wait_for(unit.take_notifications, bool, TIMEOUT_S, 0.05)
        unit.await_overdue(True)


def test_only_the_main_loop_feeds_the_watchdog_of_a_watched_loop(unit):
    code = """
resident.start(1, resident.Watchdog.LOOP)
resident.beat()
threading.Thread(target=resident.repeat, args=(lambda: None, 0)).start()
time.sleep(600)
"""
    with unit.running(code):
        unit.await_overdue(True)
        assert unit.take_notifications() == [b"WATCHDOG=1"]


@pytest.mark.parametrize(
    ("cpu_share", "limit_s", "is_fed"), [(0.01, 3600, True), (0.01, 0, False), (0, 3600, False), (1, 3600, False)]
)
def test_patient_watchdog_is_fed_only_for_a_starved_loop_within_its_limit(unit, cpu_share, limit_s, is_fed):
    code = f"""
resident.SAMPLE_S, samples, read_clock = 0.01, iter(range(6)), time.clock_gettime

def read_cpu_time(clock):
    assert clock == time.pthread_getcpuclockid(threading.main_thread().ident) and read_clock(clock)
    if (sample := next(samples)) == 5:
        os._exit(0)
    return sample * {cpu_share} * resident.SAMPLE_S

time.clock_gettime = read_cpu_time
resident.start({limit_s}, resident.Watchdog.PATIENT_LOOP)
time.sleep(600)
"""
    with unit.running(code) as process:
        assert process.wait(TIMEOUT_S) == 0
    assert bool(unit.take_notifications()) is is_fed


@pytest.mark.parametrize(("watchdog", "status"), [("PROCESS", os.EX_SOFTWARE), ("NONE", 0)])
def test_crashed_thread_ends_any_program_but_one_that_must_stay(unit, watchdog, status):
    code = f"resident.start(9, resident.Watchdog.{watchdog}); (t := threading.Thread(target=len)).start(); t.join()"
    with unit.running(code) as process:
        assert process.wait(TIMEOUT_S) == status


def test_program_runs_without_its_directory_and_hides_systemd_from_its_commands(unit):
    unit.directory.rmdir()
    with unit.running("resident.start(9); resident.beat(); os.system('echo socket=$NOTIFY_SOCKET')") as process:
        assert (process.stdout.read(), process.wait()) == ("socket=\n", 0)
    assert b"WATCHDOG=1" in unit.take_notifications()


@pytest.mark.parametrize("text", [None, "{", "[]", '{"unknown": 1}'])
def test_unusable_configuration_ends_the_program_with_one_line(tmp_path, capsys, text):
    if text:
        (tmp_path / "config").write_text(text)
    with pytest.raises(SystemExit, match=str(os.EX_CONFIG)):
        resident.read_config(tmp_path / "config", lambda: None)
    (line,) = capsys.readouterr().err.splitlines()
    assert f"Cannot use {tmp_path}/config" in line
