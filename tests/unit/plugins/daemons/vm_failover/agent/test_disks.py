# SPDX-License-Identifier: Apache-2.0
"""How the agent finds failed VM disks, and tells slow storage from lost storage."""

from __future__ import annotations

import errno
import os
import queue
import random
import socket
import subprocess
import threading
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent import checks, disks, domains, protocol, service
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent.protocol import CEPH, SHARE, Report
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.ceph import Ceph
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.config import Config
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.state import Policy

from tests.support.pace import TIMEOUT_S
from tests.support.zone.api import wait_for

DATASTORES = "/var/lib/one/datastores"
DEVICES = """
<disk type='network'><source protocol='rbd' name='one/a'/><target dev='vda'/><alias name='virtio-disk0'/></disk>
<disk type='file'><source file='/var/lib/one//datastores/0/1/disk.1'/>
<target dev='vdb'/><alias name='virtio-disk1'/></disk>
<disk type='file'><source file='/srv/cd.iso'/><target dev='sda'/><readonly/><alias name='sata0-0-0'/></disk>
<disk type='file' device='cdrom'><target dev='sdb'/><readonly/><alias name='sata0-0-1'/></disk>
"""


class Node:
    """An agent whose checks the test runs, with libvirt's files, a virsh that prints a file, and a process as QEMU."""

    def __init__(self, directory, monkeypatch):
        self.directory, self.monkeypatch, self.now, self.qemus = directory, monkeypatch, 1000.0, []
        self.unblock = threading.Event()
        for module in (checks, disks):
            monkeypatch.setattr(module, "time", SimpleNamespace(monotonic=lambda: self.now))
        monkeypatch.setattr(service, "CUT_OFF_S", 3600.0)
        monkeypatch.setattr(disks, "STATUS_DIRECTORY", directory)
        monkeypatch.setattr(domains, "LIBVIRT_PID", directory)
        monkeypatch.setattr(checks, "MOUNT_STATISTICS", directory / "mountstats")
        monkeypatch.setattr(disks, "VIRSH", ("sh", "-c", f'cd {directory}; echo "$0" >>calls; cat output'))
        monkeypatch.setattr(socket, "create_server", lambda *_address, **_options: None)
        config = Config("", Path(), {"n": ""}, {}, (), "", Policy(), Ceph("", "", ""), name="n", share=DATASTORES)
        self.agent = service.Agent(config, directory)
        self.disks = self.agent._disks
        self.set_nfs_bytes(0)

    def start_vm(self, mode="r+b", state="state='running' reason='booted'"):
        (self.directory / "disk").touch()
        with (self.directory / "disk").open(mode) as disk:
            qemu = subprocess.Popen(["sleep", "600"], stdin=disk, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.qemus.append(qemu)
        status = self.directory / "one-1.xml"
        status.write_text(
            f"<domstatus {state} pid='{qemu.pid}'><domain><devices>{DEVICES}</devices></domain></domstatus>"
        )
        os.utime(status, ns=(qemu.pid, qemu.pid))
        self.disks.update()

    def faults(self):
        """Check the descriptors twice, so that one check began after the test's last change."""
        for _check in range(2):
            self.await_checks()
            self.disks.update()
        return self.agent.report().disk_faults

    def await_checks(self):
        """Wait for the descriptor checks. While one runs, its VM is in doubt and its counters are read."""
        for check in self.disks._checks.values():
            check._thread.join(TIMEOUT_S)

    def set_nfs_bytes(self, written):
        head = f"device nas:/one mounted on {DATASTORES} with fstype nfs4 statvers=1.1"
        checks.MOUNT_STATISTICS.write_text(f"{head}\n\tbytes:\t0 {int(self.now)} 0 0 0 {written} 0 0\n")

    def count(self, **requests):
        self.now += 5
        lines = (f"@1@{target} rd_req 1\n{target} wr_req {count}\n" for target, count in requests.items())
        (self.directory / "output").write_text("".join(lines))
        self.disks.count()

    def fail_request(self, alias):
        (self.directory / "output").write_text(f"event 'io-error' for domain 'one-1': /a (b) ({alias}) report\n")
        self.disks.listen()

    def block(self, *_arguments):
        self.unblock.wait()


@pytest.fixture
def node(tmp_path, monkeypatch):
    found = Node(tmp_path, monkeypatch)
    yield found
    found.unblock.set()
    for qemu in found.qemus:
        qemu.kill()
        qemu.wait()


def test_healthy_vm_has_no_fault_and_costs_no_call_to_libvirt(node):
    node.start_vm()
    for check in node.agent._storage.values():
        check._works = lambda: True
        check.update()
    node.await_checks()
    node.count()
    assert (node.faults(), (node.directory / "calls").exists()) == ({}, False)


@pytest.mark.parametrize(
    ("mode", "error", "faults"),
    [
        ("r+b", errno.ENOTCONN, {"1": "disconnected"}),
        ("rb", errno.ENOTCONN, {"1": "medium"}),
        ("r+b", errno.EACCES, {}),
    ],
)
def test_vm_with_a_descriptor_on_a_dead_mount_is_named_until_it_has_restarted(node, monkeypatch, mode, error, faults):
    node.start_vm(mode)
    dead = f"/proc/{node.qemus[0].pid}/fd/0"

    def statvfs(path):
        if str(path) == dead:
            raise OSError(error, os.strerror(error))

    monkeypatch.setattr(os, "statvfs", statvfs)
    assert node.faults() == faults
    node.start_vm(mode)
    assert node.faults() == {}


@pytest.mark.parametrize(("reason", "faults"), [("ioerror", {"1": "paused"}), ("migration", {})])
def test_paused_vm_has_a_disk_fault_only_after_an_io_error(node, reason, faults):
    node.start_vm(state=f"state='paused' reason='{reason}'")
    assert node.faults() == faults


def test_io_error_is_reported_until_the_same_disk_completes_requests_without_one(node):
    node.start_vm()
    node.fail_request("virtio-disk1")
    node.count(vda=1, vdb=1)
    node.count(vda=2, vdb=1)
    assert node.faults() == {"1": "errors"}
    node.fail_request("virtio-disk1")
    node.count(vda=3, vdb=2)
    assert node.faults() == {"1": "errors"}
    node.count(vda=3, vdb=3)
    assert node.faults() == {}


def test_vm_on_a_hung_mount_is_stalled_only_while_it_completes_no_request(node, monkeypatch):
    monkeypatch.setattr(os, "statvfs", node.block)
    node.start_vm()
    assert wait_for(lambda: node.disks._checks[1].waiting, bool, TIMEOUT_S)
    seen = []
    for requests in (*range(12), *[11] * 6):
        node.count(vdb=requests)
        node.disks.update()
        seen.append(node.agent.report().disk_faults)
    assert seen == [{}] * 17 + [{"1": "stalled"}]


@pytest.mark.parametrize(("busy", "outages"), [("", (90, 90)), ("nfs", (0, 90)), ("vdb", (0, 90)), ("vda", (90, 0))])
def test_storage_whose_check_hangs_has_an_outage_only_without_other_completed_io(node, busy, outages, capsys):
    node.start_vm()
    for number in range(18):
        node.count(**{target: number * (target == busy) for target in ("vda", "vdb")})
        node.set_nfs_bytes(number * (busy == "nfs"))
        node.agent.watch_progress()
    report = node.agent.report()
    assert (report.storage, (report.outage(SHARE), report.outage(CEPH))) == ({SHARE: -90, CEPH: -90}, outages)
    assert capsys.readouterr().err.count("has completed no I/O") == outages.count(90)


def test_outage_counts_anew_when_a_node_that_was_cut_off_is_asked_again(node):
    node.now += 90
    assert node.agent.report().outage(CEPH) == 90
    node.agent._asked -= service.CUT_OFF_S
    assert node.agent.report().outage(CEPH) == 0
    node.now += 60
    assert node.agent.report().outage(CEPH) == 60


def test_saturated_root_disk_counts_neither_as_dead_nor_as_the_loss_of_ceph(node, monkeypatch):
    def write(_path):
        monkeypatch.setattr(checks, "_write", node.block)
        raise OSError(errno.EIO, "One error before the slow write")

    monkeypatch.setattr(checks, "_write", write)
    node.agent._disk.update()
    threading.Thread(target=node.agent._disk.update, daemon=True).start()
    assert wait_for(lambda: node.agent._disk._writing, bool, TIMEOUT_S)
    node.now += 90
    node.agent.watch_progress()
    report = node.agent.report()
    assert (report.disk_failed, report.outage(CEPH)) == (0.1, 0)


def test_child_processes_do_not_inherit_the_file_of_a_hung_storage_check(node):
    """A child would block while it closes that file, and with it the check of Ceph."""
    path, seen = node.directory / "alive", queue.SimpleQueue()

    def list_open_files():
        return {os.path.realpath(link) for link in Path("/proc/thread-self/fd").iterdir()}

    def hang():
        with path.open("w"):
            seen.put(list_open_files())
            threading.Event().wait()

    with (node.directory / "watchdog").open("w") as device:
        service.repeat(hang, 1.0, opens_shared_files=True)
        assert seen.get(timeout=TIMEOUT_S) & {str(path), device.name} == {str(path)}
        assert list_open_files() & {str(path), device.name} == {device.name}


def test_counters_are_assigned_to_their_vms_although_some_commands_print_nothing():
    generator = random.Random(3)
    for _case in range(100):
        expected, output = {}, ""
        for vm in generator.sample(range(999), 5):
            for target in ("vda", "sdaa"):
                # With --quiet, virsh 9.0 ends an echo without a newline.
                output += f"@{vm}@" + generator.choice(("", "\n"))
                if generator.random() < 0.7:
                    reads, writes = generator.randrange(1 << 60), generator.randrange(9)
                    output += f"{target} rd_req {reads}\n{target} rd_bytes 7\n{target} wr_req {writes}\n"
                    output += f"{target} flush_operations 3\n"
                    expected[vm, target] = reads + writes
        assert disks.parse_counters(output) == expected


def test_report_of_a_full_node_on_which_every_disk_has_failed_fits_in_a_message():
    numbers = range(10**6, 10**6 + domains.MAX_RECORDS)
    faults = dict.fromkeys(map(str, numbers[:500]), protocol.DISCONNECTED)
    report = Report(running=frozenset(numbers[:500]), failed=frozenset(numbers), disk_faults=faults)
    assert len(protocol.encode(report)) < protocol.MAX_LINE - 100
    assert protocol.decode(Report, protocol.encode(report)) == report
