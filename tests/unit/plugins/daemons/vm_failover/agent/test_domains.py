# SPDX-License-Identifier: Apache-2.0
"""The agent derives each VM's outcome from libvirt's files."""

from __future__ import annotations

import itertools
import os

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent import domains
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent.domains import Domains
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent.qemu_log import (
    Outcome,
    Record,
    conclude,
    previous_end,
)
from hypothesis import given, settings
from hypothesis import strategies as st

LIBVIRT = "800"
# The ways in which a VM can end: the sender of a signal to QEMU, libvirt's reason, and the outcome.
ENDS = {
    "guest shutdown": (" from pid 700 (/usr/sbin/libvirtd)", "shutdown", Outcome.STOPPED),
    "guest shutdown, modular daemon": (" from pid 700 (/usr/sbin/virtqemud)", "shutdown", Outcome.STOPPED),
    "guest shutdown, confined QEMU": (f" from pid {LIBVIRT} (<unknown process>)", "shutdown", Outcome.STOPPED),
    "guest shutdown, no signal": (None, "shutdown", Outcome.STOPPED),
    "saved": (f" from pid {LIBVIRT} (/usr/sbin/libvirtd)", "saved", Outcome.STOPPED),
    "SIGKILL": (None, "crashed", Outcome.FAILED),
    "SIGTERM": (" from pid 4242 (-bash)", "shutdown", Outcome.FAILED),
    "SIGTERM, unknown sender": (" from pid 4242 (<unknown process>)", "shutdown", Outcome.FAILED),
    "SIGTERM, no sender": ("", "shutdown", Outcome.FAILED),
    "destroyed": (f" from pid {LIBVIRT} (/usr/sbin/libvirtd)", "destroyed", Outcome.FAILED),
    "failed start": (None, "failed", Outcome.FAILED),
    "migrated": (f" from pid {LIBVIRT} (/usr/sbin/libvirtd)", "migrated", Outcome.UNKNOWN),
}
QUICK = settings(max_examples=100)
earlier_runs = st.lists(st.sampled_from(sorted(ENDS)), max_size=3)
ticks = itertools.count(1)


def stamp():
    minutes, milliseconds = divmod(next(ticks), 60_000)
    return f"2026-03-11 10:{minutes:02}:{milliseconds / 1000:06.3f}+0000"


def start_lines():
    return (
        f"{stamp()}: starting up libvirt version: 11.3.0, package: 11.3.0-3 (Debian), qemu version: 10.0.0\n"
        "LC_ALL=C \\\n/usr/bin/qemu-system-x86_64 \\\n-name guest=one-7,debug-threads=on \\\n-msg timestamp=on\n"
        f"{stamp()}: Domain id=1 is tainted: host-cpu\n"
    )


def end_lines(end):
    sender, reason, _outcome = ENDS[end]
    signal = f"2026-03-11T10:00:00.000000Z qemu-system-x86_64: terminating on signal 15{sender}\n"
    return f"{'' if sender is None else signal}{stamp()}: shutting down, reason={reason}\n"


def write_runs(ends):
    return "".join(start_lines() + end_lines(end) for end in ends)


@QUICK
@given(earlier_runs, st.sampled_from(["", "-device virt", "\0" * 9]), st.sampled_from(sorted(ENDS)))
def test_only_the_last_qemu_run_in_the_libvirt_log_determines_how_a_vm_ended(earlier, remains, end):
    log = write_runs(earlier) + remains + start_lines()
    running = Record(Outcome.RUNNING, previous_end(log))
    log += end_lines(end)
    record = conclude(running, log, LIBVIRT)
    assert (record.outcome, previous_end(log)) == (ENDS[end][2], running.stamp)
    assert conclude(record, log) == conclude(record, "") == record


@QUICK
@given(earlier_runs, st.integers(0, 80), st.sampled_from(["", "\0" * 9]))
def test_power_loss_counts_as_a_vm_failure_wherever_the_log_is_cut_off(earlier, written, padding):
    log, start = write_runs(earlier), start_lines()
    running = Record(Outcome.RUNNING, previous_end(log + start))
    assert conclude(running, log + start[:written] + padding, LIBVIRT).outcome is Outcome.FAILED


class Host:
    """libvirt's directories and the agent's view of them."""

    def __init__(self, directory):
        self.directory, self.stopping = directory, False
        self.restart_agent()

    def restart_agent(self):
        self.domains = Domains(self.directory / "vms.json", lambda: self.stopping)

    def log(self, vm, text, mode="a"):
        path = domains.LOG_DIRECTORY / f"one-{vm}.log"
        with path.open(mode) as handle:
            handle.write(text)
        os.utime(path, (next(ticks),) * 2)

    def start(self, vm):
        self.log(vm, start_lines())
        (domains.STATUS_DIRECTORY / f"one-{vm}.pid").write_text(str(os.getpid()))
        os.utime(domains.STATUS_DIRECTORY, (next(ticks),) * 2)

    def remove(self, vm):
        (domains.STATUS_DIRECTORY / f"one-{vm}.pid").unlink()
        os.utime(domains.STATUS_DIRECTORY, (next(ticks),) * 2)

    def end(self, vm, end):
        self.log(vm, end_lines(end))
        self.remove(vm)

    def outcomes(self):
        self.domains.update()
        report = self.domains.describe()
        assert report.settled
        return {vm: kind for kind in ("running", "stopped", "failed") for vm in getattr(report, kind)}


@pytest.fixture
def host(tmp_path, monkeypatch):
    for name in ("STATUS_DIRECTORY", "LOG_DIRECTORY", "LIBVIRT_PID"):
        monkeypatch.setattr(domains, name, tmp_path / name)
    domains.STATUS_DIRECTORY.mkdir()
    domains.LOG_DIRECTORY.mkdir()
    domains.LIBVIRT_PID.write_text(LIBVIRT)
    return Host(tmp_path)


@pytest.fixture
def running(host):
    """Return a host on which VM 7 runs, after an earlier shutdown."""
    host.log(7, write_runs(["guest shutdown"]))
    host.start(7)
    assert host.outcomes() == {7: "running"}
    return host


@pytest.mark.parametrize("stored", [None, "", "{", "[[1]]", '[[1, "odd", ""]]'])
def test_node_agents_first_start_does_not_report_vm_failures_from_before_it(host, stored):
    if stored is not None:
        (host.directory / "vms.json").write_text(stored)
    host.log(1, write_runs(["SIGKILL"]))
    host.log(2, start_lines())
    host.log(3, write_runs(["guest shutdown"]))
    host.start(4)
    for _start in range(2):
        host.restart_agent()
        assert not host.domains.describe().lacks(1)
        assert host.outcomes() == {3: "stopped", 4: "running"}


@pytest.mark.parametrize("agent_runs", [True, False])
@pytest.mark.parametrize(("end", "outcome"), [("SIGKILL", "failed"), ("guest shutdown, confined QEMU", "stopped")])
def test_how_a_vm_ended_is_remembered_across_agent_restarts_and_log_rotation(running, agent_runs, end, outcome):
    running.end(7, end)
    if not agent_runs:
        running.restart_agent()
    assert running.outcomes() == {7: outcome}
    running.log(7, "", "w")
    running.restart_agent()
    assert running.outcomes() == {7: outcome}


def test_agent_reports_no_vm_as_missing_while_libvirt_is_starting_or_stopping_one(running):
    running.start(8)
    running.end(7, "guest shutdown")
    report = running.domains.describe()
    assert (report.running, report.settled, report.lacks(9)) == ({7, 8}, False, False)


def test_vm_whose_shutdown_is_logged_before_libvirts_cleanup_counts_as_stopped(running):
    running.log(7, end_lines("guest shutdown"))
    running.restart_agent()
    assert running.outcomes() == {7: "running"}
    running.remove(7)
    assert running.outcomes() == {7: "stopped"}


@pytest.mark.parametrize("restarted", [False, True])
def test_vm_counts_as_failed_if_a_power_loss_truncates_its_log(running, restarted):
    if restarted:
        running.end(7, "guest shutdown")
        running.start(7)
        assert running.outcomes() == {7: "running"}
    text = (domains.LOG_DIRECTORY / "one-7.log").read_text()
    running.log(7, text[: text.rindex("shutdown\n")] + "shutdown\n", "w")
    running.remove(7)
    running.restart_agent()
    assert running.outcomes() == {7: "failed"}


def test_vm_that_shuts_down_after_a_log_rotation_counts_as_stopped(running):
    running.log(7, "", "w")
    running.end(7, "guest shutdown")
    assert running.outcomes() == {7: "stopped"}


def test_vm_stopped_by_a_host_shutdown_counts_as_failed_but_an_earlier_stop_does_not(running):
    running.start(8)
    running.outcomes()
    running.end(8, "guest shutdown")
    running.outcomes()
    running.stopping = True
    running.end(7, "guest shutdown")
    assert (running.outcomes(), running.domains.describe().shutting_down) == ({7: "failed", 8: "stopped"}, True)
    assert running.domains.is_stored()
    running.stopping = False
    running.restart_agent()
    assert (running.outcomes(), running.domains.describe().shutting_down) == ({7: "failed", 8: "stopped"}, False)


def test_vm_counts_as_running_while_qemu_outlives_its_libvirt_domain(running, monkeypatch):
    monkeypatch.setattr(domains, "_is_qemu", lambda pid: pid == str(os.getpid()))
    running.end(7, "destroyed")
    assert running.outcomes() == running.outcomes() == {7: "running"}
    monkeypatch.setattr(domains, "_is_qemu", lambda _pid: False)
    assert running.outcomes() == {7: "failed"}


def test_agent_forgets_the_oldest_ended_vms_and_does_not_reread_their_logs(running, monkeypatch):
    monkeypatch.setattr(domains, "MAX_RECORDS", 3)
    for vm in (4, 3, 2, 1):
        running.start(vm)
        running.outcomes()
        running.end(vm, "SIGKILL")
    assert running.outcomes() == {7: "running", 2: "failed", 1: "failed"}
    running.restart_agent()
    assert running.outcomes() == {7: "running", 2: "failed", 1: "failed"}


def test_unwritable_state_file_does_not_stop_the_agents_reports(running, capsys):
    (running.directory / "vms.json.new").mkdir()
    running.end(7, "SIGKILL")
    assert running.outcomes() == running.outcomes() == {7: "failed"}
    assert capsys.readouterr().err.count("Cannot store") == 1


def test_vm_is_incoming_until_libvirt_has_ended_its_migration(running):
    def incoming(job):
        status = f"<domstatus state='running' pid='1'>\n  {job}\n  <domain type='kvm'/>\n</domstatus>\n"
        (domains.STATUS_DIRECTORY / "one-7.xml").write_text(status)
        os.utime(domains.STATUS_DIRECTORY, (next(ticks),) * 2)
        running.outcomes()
        return running.domains.describe().incoming

    assert incoming("<job type='none' async='migration in' phase='prepare' flags='0x1'/>") == {7}
    assert incoming("<job type='none' async='migration out' phase='perform3' flags='0x1'/>") == incoming("") == set()
    running.start(8)
    assert running.domains.describe().incoming == {8}
