# SPDX-License-Identifier: Apache-2.0
"""The agent brings every live migration to an end."""

import socket
import sys
from pathlib import Path
from types import SimpleNamespace

import pytest

from plugins.daemons.lib.process import Done
from plugins.daemons.vm_failover.agent import domains, migrations, service
from plugins.daemons.vm_failover.config import Config
from plugins.daemons.vm_failover.decide.state import Policy
from plugins.module_utils._migration.aborts import parse_aborts

STATUS = "<domstatus state='running'>\n  <job type='none' async='{}' phase='{}' flags='0x2001'>\n</domstatus>"
JOB = """Job type:         Unbounded
Operation:        Outgoing migration
Data processed:   {}.000 MiB
Data remaining:   2.000 GiB
Data total:       128.000 GiB
Auto converge throttle: {}
"""


class Node:
    """A node whose VM 7 is migrating."""

    def __init__(self, directory):
        self.directory = directory
        self.now, self.sent, self.throttle, self.pause, self.abortable = 0, 0, 0, 300, True
        self.commands = []
        self.supervisor = migrations.Supervisor(directory, 2000, 300)
        self.set_job("migration out", "perform3")

    def set_job(self, job, phase):
        (self.directory / "one-7.xml").write_text(STATUS.format(job, phase))

    def virsh(self, *words, **_options):
        command, domain, *values = words[len(migrations.VIRSH) :]
        assert domain == "one-7"
        self.commands.append(command)
        if command == "migrate-setmaxdowntime":
            self.pause = int(values[0])
        if command == "domjobabort" and self.abortable:
            self.set_job("none", "")
        output = {"domjobinfo": JOB.format(self.sent, self.throttle), "migrate-getmaxdowntime": f"{self.pause}\n"}
        return Done(int(command == "domjobabort" and not self.abortable), output.get(command, "").encode(), "")

    def run(self, seconds, throttle=0, mib_per_s=100):
        self.throttle = throttle
        for _step in range(seconds // 10):
            self.now += 10
            self.sent += 10 * mib_per_s
            self.supervisor.update()

    @property
    def reasons(self):
        path = self.directory / "aborted-migrations.json"
        return [one.reason for one in parse_aborts(path.read_bytes(), self.now)] if path.exists() else []


@pytest.fixture
def node(tmp_path, monkeypatch):
    node = Node(tmp_path)
    monkeypatch.setattr(migrations, "STATUS_DIRECTORY", tmp_path)
    monkeypatch.setattr(domains, "LIBVIRT_PID", tmp_path)
    monkeypatch.setattr(migrations, "run", node.virsh)
    monkeypatch.setattr(migrations, "time", SimpleNamespace(monotonic=lambda: node.now, time=lambda: node.now))
    return node


def test_pause_grows_and_the_migration_is_aborted_after_five_minutes_at_full_throttle(node):
    pauses = []
    for throttle in (0, 30, 60, 90):
        node.run(300, throttle)
        pauses.append(node.pause)
    node.run(300, 99)
    assert (pauses, node.reasons) == ([300, 600, 1200, 2000], [])
    node.run(60, 99)
    assert node.commands.count("domjobabort") == 1
    assert node.reasons[0].startswith("has slowed the guest by 99 % for 300 s (")


def test_agent_supervises_with_the_configured_limits(node, monkeypatch):
    loops = []
    monkeypatch.setattr(socket, "create_server", lambda *_address, **_options: None)
    monkeypatch.setattr(service, "repeat", lambda work, *_arguments, **_options: loops.append(work))
    monkeypatch.setattr(service.Meter, "start", lambda _self: None)
    monkeypatch.setattr(service.Agent, "_tick", lambda _self: sys.exit())
    config = Config("", Path(), {"n": ""}, {}, (), "", Policy(), name="n", migration_pause_ms=700, migration_stall_s=50)
    with pytest.raises(SystemExit):
        service.Agent(config, node.directory).run(None)
    (node.supervisor,) = (work.__self__ for work in loops if work.__qualname__ == "Supervisor.update")
    node.run(70, 99)
    assert (node.pause, len(node.reasons)) == (700, 1)


def test_longer_pause_of_an_operator_stays(node):
    node.pause = 10000
    node.run(60, 99)
    assert node.pause == 10000


def test_next_migration_of_the_vm_gets_its_full_time(node):
    node.run(320, mib_per_s=0)
    node.set_job("migration out", "perform3")
    node.run(290, mib_per_s=0)
    assert node.commands.count("domjobabort") == 1
    node.run(30, mib_per_s=0)
    assert (node.commands.count("domjobabort"), len(node.reasons)) == (2, 1)


def test_failed_abort_is_repeated_and_not_reported(node):
    node.abortable = False
    node.run(320, mib_per_s=0)
    assert (node.commands.count("domjobabort"), node.reasons) == (2, [])


@pytest.mark.parametrize(
    "job",
    [("migration in", "prepare"), ("backup", ""), ("migration out", "perform3_done"), ("migration out", "confirm3")],
)
def test_other_jobs_and_a_switchover_are_left_alone(node, job):
    node.set_job(*job)
    node.run(600, 99)
    assert node.commands == []


def test_hung_qemu_does_not_keep_another_migration_from_its_end(node, monkeypatch):
    def virsh(*words, timeout, **options):
        if "one-7" in words:
            return node.virsh(*words, **options)
        assert timeout, "waits forever"
        raise TimeoutError

    for vm in (6, 8):
        (node.directory / f"one-{vm}.xml").write_text(STATUS.format("migration out", "perform3"))
    monkeypatch.setattr(migrations, "run", virsh)
    node.run(320, mib_per_s=0)
    assert len(node.reasons) == 1


def test_stopped_libvirt_is_not_started(node, monkeypatch):
    monkeypatch.setattr(domains, "LIBVIRT_PID", node.directory / "missing")
    node.run(10)
    assert node.commands == []


@pytest.mark.parametrize("damage", [b"", b"{", b"3", b"[[1]]", b'[["a", 1, 2]]', b"\xff", b"[[1e999, 1, 2]]"])
def test_damaged_record_is_replaced(node, damage):
    (node.directory / "aborted-migrations.json").write_bytes(damage)
    node.run(320, mib_per_s=0)
    assert len(node.reasons) == 1
