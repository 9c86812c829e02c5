# SPDX-License-Identifier: Apache-2.0
"""The node's guard, with real processes as VMs and a simulated network and Ceph."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from time import sleep

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover import guard as node_guard
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.ceph import Ceph, CephError
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.cli import main
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.guard import CephProbe, Guard
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.observe import addresses

from tests.support.pace import TIMEOUT_S, wait_until
from tests.support.programs import DAEMONS

OWN = "10.1.0.1"
FRONTENDS = {"192.0.2.11", "192.0.2.12", "192.0.2.13"}
MONITORS = {OWN, "10.1.0.2", "10.1.0.3"}
# A qemu test double. It maps the libraries named on its standard input, as qemu does for a disk, even a hot-plugged
# one.
QEMU = """
import mmap, sys
libraries = [mmap.mmap(file.fileno(), 0) for file in (open(name, "r+b") for name in input().split())]
print(flush=True)
sys.stdin.read()
"""


@dataclass
class Node:
    """A simulated node: the hosts that it can reach, and how Ceph responds. The node is also a Ceph monitor."""

    reaches: set = field(default_factory=lambda: FRONTENDS | MONITORS)
    blocklisted: bool = False
    wrong_key: bool = False
    delay: float = 0.0
    now: float = 1000.0

    def run(self, *words, timeout):
        assert words == ("ceph", "osd", "blocklist", "ls"), "the guard must not depend on a pool"
        delay = self.delay if self.reaches >= MONITORS else 300
        self.now += min(delay, timeout)
        if self.wrong_key or delay > timeout:
            raise CephError("failed")
        return f"{OWN}:0/77 2036\n10.1.0.11:0/0 2036\n" + (f"{OWN}:0/0 2036\n" if self.blocklisted else "")


@pytest.fixture
def node(monkeypatch: pytest.MonkeyPatch) -> Node:
    found = Node()
    # The simulated Ceph monitors do not answer pings.
    monkeypatch.setattr(node_guard, "find_reachable", lambda targets: frozenset(targets) & found.reaches - MONITORS)
    monkeypatch.setattr(node_guard, "accepts", lambda address, _port: address in {OWN, *found.reaches})
    monkeypatch.setattr(addresses, "probe", lambda _host: addresses.HostAddresses((OWN,)))
    monkeypatch.setattr(Ceph, "_run", found.run)
    monkeypatch.setattr(Ceph, "monitors", lambda _ceph: {address: {3300} for address in MONITORS})
    monkeypatch.setattr(f"{DAEMONS}.vm_failover.guard.time.monotonic", lambda: found.now)
    return found


@pytest.fixture
def guests(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[list[subprocess.Popen[bytes]]]:
    """Start the VMs that the guard sees: with a hot-plugged Ceph disk, on other storage, and not OpenNebula's."""
    library = tmp_path / "librbd.so.1"
    library.write_bytes(b"library")
    found = []
    for name, libraries in (("one-1", library), ("one-2", ""), ("mine", library)):
        command = [sys.executable, "-Sc", QEMU, f"guest={name},debug-threads=on"]
        process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        process.stdin.write(f"{libraries}\n".encode())
        process.stdin.flush()
        process.stdout.readline()
        found.append(process)
        (tmp_path / str(process.pid)).symlink_to(f"/proc/{process.pid}")
    monkeypatch.setattr(node_guard, "PROCESSES", tmp_path)
    yield found
    for process in found:
        process.kill()
        process.communicate()


def running(guests: Sequence[subprocess.Popen[bytes]], wanted: list[bool]) -> list[bool]:
    """Return which processes run, waiting for signals to take effect."""
    for _try in range(int(TIMEOUT_S / 0.01)):
        texts = [Path(f"/proc/{one.pid}/stat").read_text() for one in guests]
        found = [text.rpartition(")")[2].split()[0] != "T" for text in texts]
        if found == wanted:
            break
        sleep(0.01)
    return found


def poll_guard(node: Node, guard: Guard, number: int, seconds: float = 1.0) -> None:
    for _poll in range(number):
        node.now += seconds
        guard.poll()


def make_guard() -> Guard:
    return Guard({address: address for address in FRONTENDS}, CephProbe(Ceph("", "", "")), 6.0)


ALL_RUNNING, VMS_FROZEN = [True, True, True], [False, False, True]


def isolate(node, guests, reaches=()):
    guard = make_guard()
    node.reaches = set(reaches)
    poll_guard(node, guard, 5)
    assert running(guests, ALL_RUNNING) == ALL_RUNNING
    poll_guard(node, guard, 1)
    assert running(guests, VMS_FROZEN) == VMS_FROZEN
    return guard


@pytest.mark.parametrize("reaches", [FRONTENDS | MONITORS, FRONTENDS, MONITORS])
@pytest.mark.parametrize("trouble", [{}, {"wrong_key": True}, {"delay": 5}, {"delay": 300}])
def test_vms_of_a_healthy_node_are_never_frozen(node, guests, capsys, reaches, trouble):
    vars(node).update(trouble, reaches=reaches)
    poll_guard(node, make_guard(), 12)
    assert (running(guests, ALL_RUNNING), capsys.readouterr().err) == (ALL_RUNNING, "")


def test_vms_of_a_reachable_node_that_was_blocklisted_by_mistake_are_not_frozen(node, guests, capsys):
    node.blocklisted = True
    poll_guard(node, make_guard(), 12)
    assert capsys.readouterr().err == ""


@pytest.mark.parametrize(("reaches", "delay"), [((), 0), (["192.0.2.13"], 0), (MONITORS, 0), (MONITORS, 5)])
def test_vms_of_a_fenced_node_stay_frozen_until_it_leaves_the_blocklist(node, guests, reaches, delay):
    node.blocklisted, node.delay = True, delay
    isolate(node, guests, reaches)
    node.reaches, restarted = FRONTENDS | MONITORS, make_guard()
    poll_guard(node, restarted, 25, 5.0)
    assert running(guests, VMS_FROZEN) == VMS_FROZEN
    node.blocklisted = False
    poll_guard(node, restarted, 1)
    assert running(guests, ALL_RUNNING) == ALL_RUNNING


def test_frozen_vms_resume_after_a_grace_period_if_ceph_rejects_the_key(node, guests):
    node.wrong_key = True
    guard = isolate(node, guests)
    poll_guard(node, guard, 30)
    node.reaches = FRONTENDS | MONITORS
    poll_guard(node, guard, 17, 5.0)
    assert running(guests, VMS_FROZEN) == VMS_FROZEN
    poll_guard(node, guard, 1, 5.0)
    assert running(guests, ALL_RUNNING) == ALL_RUNNING


@pytest.mark.parametrize(("trouble", "wanted"), [("blocklisted", VMS_FROZEN), ("wrong_key", ALL_RUNNING)])
def test_stalled_node_freezes_its_vms_before_querying_ceph(node, guests, capsys, trouble, wanted):
    setattr(node, trouble, True)
    poll_guard(node, make_guard(), 1, 30.0)
    assert capsys.readouterr().err.startswith("<5>This node stalled: freezing one-1, one-2.")
    assert running(guests, wanted) == wanted


@pytest.mark.parametrize(("blocklisted", "wanted"), [(False, ALL_RUNNING), (True, VMS_FROZEN)])
def test_stalled_node_waits_for_one_slow_query_only(node, guests, blocklisted, wanted):
    guard, began = make_guard(), node.now
    node.blocklisted, node.delay = blocklisted, 5
    poll_guard(node, guard, 1, 7.0)
    assert (running(guests, wanted), node.now - began) == (wanted, 12)


def test_guard_freezes_vms_if_the_node_stalls_during_a_ping(node, guests, monkeypatch):
    def stalling_ping(targets):
        node.now += 30
        return frozenset(targets)

    guard, node.blocklisted = make_guard(), True
    monkeypatch.setattr(node_guard, "find_reachable", stalling_ping)
    poll_guard(node, guard, 1)
    assert running(guests, VMS_FROZEN) == VMS_FROZEN


def test_guard_with_the_minimum_timeout_does_not_mistake_a_poll_for_a_stall(node, guests, capsys):
    guard = Guard({address: address for address in FRONTENDS}, CephProbe(Ceph("", "", "")), node_guard.HEAD_START * 1)
    poll_guard(node, guard, 3, node_guard.POLL_S)
    assert capsys.readouterr().err == ""


@pytest.mark.parametrize(
    ("result", "trouble", "wanted"),
    [
        ("success", {}, ALL_RUNNING),
        ("success", {"wrong_key": True}, ALL_RUNNING),
        ("success", {"blocklisted": True}, [False, True, True]),
        ("signal", {}, VMS_FROZEN),
    ],
)
def test_stopping_the_vm_guard_resumes_frozen_vms_unless_the_node_is_fenced(
    node, guests, tmp_path, monkeypatch, result, trouble, wanted
):
    isolate(node, guests)
    vars(node).update(trouble, reaches=MONITORS)
    (tmp_path / "config").write_text(json.dumps({"ceph": {"conf": "", "user": "", "pool": ""}}))
    monkeypatch.setenv("VM_FAILOVER_CONFIG", str(tmp_path / "config"))
    monkeypatch.setenv("SERVICE_RESULT", result)
    assert main(["guard", "stopped"]) == 0
    assert running(guests, wanted) == wanted


def test_a_vm_whose_libraries_are_unreadable_counts_as_using_ceph(tmp_path, monkeypatch):
    monkeypatch.setattr(node_guard, "PROCESSES", tmp_path)
    assert node_guard.may_use_ceph(node_guard.Process(1, "one-1", frozen=True))


def test_vms_stay_frozen_on_the_leaders_order_until_the_node_is_off_the_blocklist(node, guests, tmp_path, monkeypatch):
    monkeypatch.setattr(node_guard, "FENCED", tmp_path / "fenced")
    monkeypatch.setattr(node_guard, "HELD", tmp_path / "held")
    guard, frozen = make_guard(), [False, False, True]
    node.reaches, node.blocklisted = FRONTENDS, True
    poll_guard(node, guard, 3)
    assert (running(guests, [True] * 3), node_guard.HELD.exists()) == ([True] * 3, False)
    node_guard.FENCED.touch()
    poll_guard(node, guard, 3, node_guard.CLEANUP_S)
    assert (running(guests, frozen), node_guard.HELD.exists()) == (frozen, True)
    node_guard.release(CephProbe(Ceph("", "", "")))
    assert running(guests, [False, True, True]) == [False, True, True], "the guard's restart resumes no VM in Ceph"
    node.reaches = FRONTENDS | MONITORS
    poll_guard(node, guard, 1)
    assert running(guests, frozen) == frozen
    node.blocklisted = False
    poll_guard(node, guard, 1)
    assert running(guests, [True] * 3) == [True] * 3
    assert not node_guard.FENCED.exists() and not node_guard.HELD.exists()


# posix_spawn blocks the main thread uninterruptibly, as lost storage does, until its child has opened the FIFO.
BLOCKED_QEMU = """
import os, sys, threading
threading.Thread(target=threading.Event().wait, daemon=True).start()
os.posix_spawn("/bin/true", ["true"], {}, file_actions=[(os.POSIX_SPAWN_OPEN, 3, sys.argv[1], os.O_RDONLY, 0)])
sys.stdin.read()
"""


def test_vm_is_frozen_and_resumed_while_its_main_thread_is_blocked_on_storage(tmp_path):
    os.mkfifo(fifo := tmp_path / "storage")
    with subprocess.Popen([sys.executable, "-Sc", BLOCKED_QEMU, fifo], stdin=subprocess.PIPE) as process:

        def has_threads(*states):
            return lambda: sorted(node_guard.read_threads(process.pid).values()) == list(states)

        try:
            wait_until("the main thread is blocked", has_threads("D", "S"))
            vms = [node_guard.Process(process.pid, "one-1", False)]
            node_guard.set_frozen(vms, True, "Fenced")
            wait_until("the other thread has stopped", has_threads("D", "T"), 30)
            node_guard.set_frozen(vms, False, "Released")
            wait_until("the other thread continues", has_threads("D", "S"))
        finally:
            os.close(os.open(fifo, os.O_RDWR))
            process.kill()
