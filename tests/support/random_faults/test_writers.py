"""The watcher finds a second writer of a disk, and only that."""

import json
import os
import random
import signal
import subprocess
from types import SimpleNamespace

import pytest

from tests.support.guests import qemu
from tests.support.pace import wait_until
from tests.support.random_faults import writers
from tests.support.random_faults.checkers import check_single_writers
from tests.support.random_faults.history import Copy

RBD = {"driver": "rbd", "pool": "one", "image": "one-0-7-0"}
FILE = {"driver": "file", "filename": "/var/lib/one/datastores/0/7/disk.0"}
SITE = SimpleNamespace(lab=SimpleNamespace(host=str))
RUNNING = "running/booted"


def disk(storage, name="a", read_only=False, has_format=False, **device):
    """libvirt 11 gives a raw disk no format node, unlike libvirt 9."""
    nodes = [{**storage, "node-name": name, "read-only": read_only}]
    if has_format:
        below = {**storage, "node-name": f"{name}-storage", "auto-read-only": True}
        nodes = [below, {"driver": "raw", "node-name": name, "read-only": read_only, "file": below["node-name"]}]
    options = [*(("-blockdev", node) for node in nodes), ("-device", {"driver": "virtio-blk", "drive": name, **device})]
    return [word for option, value in options for word in (option, json.dumps(value))]


@pytest.mark.parametrize("seed", range(20))
def test_only_writable_unshared_disks_are_watched(seed):
    rng, command, expected = random.Random(seed), ["qemu", "-device", '{"driver": "virtio-net"}'], set()
    for name in "abcd":
        read_only, has_format, is_shared, is_file = (rng.random() < 0.4 for _ in range(4))
        storage = {**FILE, "filename": f"/{name}"} if is_file else {**RBD, "image": name}
        command += disk(storage, name, read_only, has_format, **({"share-rw": "on"} if is_shared else {}))
        if not read_only and not is_shared:
            expected.add(f"/{name}" if is_file else f"one/{name}")
    assert writers.list_writable_disks(command) == expected


def find(monkeypatch, *states, vms=(7, 7), storage=RBD, options=(), fenced=()):
    """Check QEMUs on one1 and one2. Each has a state and libvirt's reason for it, or one for each reading."""
    processes, readings = {}, {}
    for number, (vm, state) in enumerate(zip(vms, states, strict=True), 1):
        processes.setdefault(vm, []).append(qemu.Process(f"one{number}", number, 0, [*disk(storage), *options]))
        readings[number] = iter([state] * 2 if isinstance(state, str) else state)

    def read_copy(_site, vm, process):
        state, _, reason = next(readings[process.pid]).partition("/")
        status = f"<domstatus state='{state}' reason='{reason}' pid='1'>" if state else ""
        return Copy(vm, process.node, writers.parse_state(status, process.command))

    monkeypatch.setattr(qemu, "list_processes", lambda _site: processes)
    monkeypatch.setattr(writers, "read_copy", read_copy)
    monkeypatch.setattr(writers, "list_fenced", lambda _site: fenced)
    return [one.text for one in check_single_writers(writers.find_shared_disks(SITE))]


def test_two_vms_with_one_disk_are_two_writers(monkeypatch):
    assert find(monkeypatch, RUNNING, RUNNING, vms=(7, 8)) == [
        "VM 7 on one1 (running) and VM 8 on one2 (running) could write to one/one-0-7-0"
    ]


@pytest.mark.parametrize("state", [RUNNING, "paused/user", "paused/ioerror", "paused/starting up", ""])
def test_second_qemu_counts_although_it_is_paused_or_its_state_is_unknown(monkeypatch, state):
    assert find(monkeypatch, RUNNING, state)


@pytest.mark.parametrize(
    ("source", "target", "twice"),
    [
        (RUNNING, "paused/starting up", False),
        (RUNNING, "paused/migration", False),
        ("paused/migration", "running/migrated", False),
        ([RUNNING, "paused/migration"], "running/migrated", False),
        (RUNNING, "running/migrated", True),
        (RUNNING, "running/restored", True),
    ],
)
def test_migration_is_excused_only_while_one_side_is_paused(monkeypatch, source, target, twice):
    assert bool(find(monkeypatch, source, target, options=["-incoming", "defer"])) == twice


def test_blocklist_excuses_only_a_ceph_disk_on_the_listed_host(monkeypatch):
    assert not find(monkeypatch, RUNNING, RUNNING, fenced=["one1"])
    assert find(monkeypatch, RUNNING, RUNNING, fenced=["one3"])
    assert find(monkeypatch, RUNNING, RUNNING, fenced=["one1"], storage=FILE)


def test_process_cannot_write_while_it_is_stopped_or_after_its_exit(monkeypatch):
    monkeypatch.setattr(writers, "groups", lambda: SimpleNamespace(frozen=lambda _host: False))
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as child:

        def expect(state):
            process = qemu.Process("one1", child.pid, 0, [])
            wait_until(state, lambda: writers.read_copy(SITE, 10**9, process).state == state)

        try:
            expect("unknown")
            os.kill(child.pid, signal.SIGSTOP)
            expect("frozen")
        finally:
            os.kill(child.pid, signal.SIGKILL)
        expect("ended")
