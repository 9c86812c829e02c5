# SPDX-License-Identifier: Apache-2.0
"""Hung processes are told from idle and busy ones, with real processes."""

import os
import subprocess
import sys
from contextlib import ExitStack
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health import probes
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import processes

from tests.support.pace import wait_until

from ..clouds import list_problems

DRIVER = "ruby /usr/lib/one/mads/one_tm.rb"
SLEEP, STOP = "time.sleep(600)", "os.kill(os.getpid(), signal.SIGSTOP)"


@pytest.fixture
def start(tmp_path, monkeypatch):
    """Start a process in a unit, with a request on its stdin, and wait for its state."""
    monkeypatch.setattr(processes, "SLICES", [tmp_path])
    monkeypatch.setattr(processes, "WATCH_S", 0.3)
    monkeypatch.setattr(probes, "units", lambda _names: {"opennebula": "active"})

    def run(script, state="S", name=DRIVER, unit="opennebula", setup=""):
        code = f"import ctypes, os, signal, socket, time\n{setup}\nprint(flush=True)\n{script}"
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "bufsize": 0}
        environment = {**os.environ, "PYTHONHOME": sys.base_prefix}
        child = subprocess.Popen([name, "-Sc", code], executable=sys.executable, env=environment, **pipes)
        stack.enter_context(child)
        stack.callback(child.kill)
        child.stdin.write(b"request\n")
        assert child.stdout.readline()
        wait_until("the state", lambda: f"State:\t{state}" in Path(f"/proc/{child.pid}/status").read_text())
        (tmp_path / f"{unit}.service").mkdir(parents=True)
        (tmp_path / f"{unit}.service/cgroup.procs").write_text(f"{2**30}\n{child.pid}\n")
        return child.pid

    with ExitStack() as stack:
        yield run


@pytest.mark.parametrize(("script", "state"), [(SLEEP, "S"), (f"input(); {STOP}", "T")])
def test_driver_that_is_stopped_or_reads_no_requests_is_named_unless_oned_is_starting(
    start, monkeypatch, script, state
):
    pid = start(script, state)
    for _ in range(2):
        assert processes.probe_processes({}) == {"hung": {"opennebula": [f"one_tm (PID {pid})"]}}
    monkeypatch.setattr(probes, "units", lambda _names: {"opennebula": "activating"})
    assert processes.probe_processes({}) is None


@pytest.mark.parametrize(
    "process",
    [
        {"script": SLEEP, "setup": "input()"},
        {"script": "while True: pass", "state": "R"},
        {"script": "while True: time.sleep(0.1)"},
        {"script": SLEEP, "name": "ssh node /usr/lib/one/mads/one_tm.rb"},
        {"script": STOP, "state": "T", "unit": "other"},
    ],
    ids=["idle", "busy", "slow", "pipeline", "foreign"],
)
def test_other_processes_raise_no_alarm(start, process):
    start(**process)
    assert processes.probe_processes({}) is None


@pytest.mark.parametrize("driver", ["one_sched", "one_ipam"])
@pytest.mark.parametrize(("script", "state"), [(SLEEP, "S"), (STOP, "T")])
def test_driver_that_serves_one_request_at_a_time_hangs_only_if_stopped(start, driver, script, state):
    start(script, state, DRIVER.replace("one_tm", driver))
    assert bool(processes.probe_processes({})) == (state == "T")


@pytest.mark.skipif(os.geteuid() != 0, reason="needs a network namespace")
@pytest.mark.parametrize("reads", [False, True])
@pytest.mark.parametrize(
    ("unit", "kind"), [("keepalived", "SOCK_RAW, 112"), (r"system-nebula\x2ddhcp.slice/nebula-dhcp@0", "SOCK_DGRAM")]
)
def test_server_hangs_if_it_leaves_packets_unread(start, unit, kind, reads):
    setup = f"""assert ctypes.CDLL(None).unshare(0x40000000) == os.system("ip link set lo up") == 0
own = socket.socket(socket.AF_INET, socket.{kind})
own.bind(("127.0.0.1", 67))
own.sendto(b"x", ("127.0.0.1", 67))
own.recv(99, 0 if {reads} else socket.MSG_PEEK)"""
    start(SLEEP, name="server", unit=unit, setup=setup)
    assert list((processes.probe_processes({}) or {}).get("hung", ())) == ([] if reads else [Path(unit).name])


@pytest.mark.parametrize(
    ("unit", "phrase"), [("opennebula", "other front-ends"), ("haproxy", "KILL haproxy"), ("nebula-dhcp@0", "On node1")]
)
def test_report_names_the_process_and_the_unit_to_restart(unit, phrase):
    (problem,) = list_problems("processes", {"hung": {unit: ["worker (PID 7)"]}})
    assert (problem["code"], problem["severity"]) == ("process_hung", "warning")
    assert "worker (PID 7)" in problem["sentence"]
    assert phrase in problem["next_step"]
    assert problem["next_step"].endswith(f"systemctl restart {unit}")
