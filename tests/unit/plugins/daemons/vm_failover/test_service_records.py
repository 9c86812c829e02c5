# SPDX-License-Identifier: Apache-2.0
"""The manager and the command `correct` bring a VM's record to its QEMU, and correct the hosts' used capacity."""

from __future__ import annotations

import sqlite3
from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover import commands, status
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.act import bookkeeping
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.records import STRAYS_ATTRIBUTE
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.env import env
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.hosts import LEASE_ATTRIBUTE, UNLOCKED_ATTRIBUTE

from tests.support.ha_manager.model.cloud import DONE, MANAGER, MONITORED, OFF, ONEADMIN
from tests.support.ha_manager.states import NODES, record, vm

CORRECTED = [("poweroff-hard", 1, MANAGER), ("migrate", 1, MANAGER), ("resume", 1, ONEADMIN)]


@pytest.fixture
def copied(site, monkeypatch):
    """An operator has started a second copy of vm1 on node2, for which the manager is not to blame."""
    writers = site.cloud.writers
    monkeypatch.setattr(site.cloud, "writers", lambda guest: writers(guest)[:1])
    site.cloud.hosts[2].run(site.vm)
    site.vm.raced = True


def list_copies(site):
    return [host.name for host in site.hosts if 1 in host.domains]


def test_record_follows_a_vm_that_was_migrated_with_virsh(site):
    site.inject("virsh", host=2)
    site.until(lambda: site.locate() == "node2", 20)
    assert site.commands == CORRECTED


@pytest.mark.parametrize("new_leader", [False, True])
@pytest.mark.parametrize("phase", ["unseen", "seen", "claimed"])
def test_stray_vm_is_not_started_while_its_node_is_silent(site, phase, new_leader):
    site.inject("pause" if phase == "seen" else "nothing")
    site.inject("virsh", host=2)
    site.until(
        {"unseen": lambda: True, "seen": lambda: "has a copy" in site.log, "claimed": lambda: site.commands}[phase]
    )
    site.inject("agent", host=2)
    site.inject("sshd", host=2)
    site.cloud.set_pause("")
    site.run(2)
    if phase != "claimed":
        site.inject("power")
    if new_leader:
        site.restart()
    site.run(40)
    assert "may be running on node2" in site.down[1]
    site.repair()
    site.until(lambda: site.locate() == "node2" and not site.api.zone[STRAYS_ATTRIBUTE])


def test_libvirt_shows_the_copy_that_no_agent_has_reported(site):
    for kind, host in (("virsh", 2), ("agent", 2), ("power", 1)):
        site.inject(kind, host=host)
    site.until(lambda: "whose agent does not respond: node2" in site.waits, 30)
    site.inject("sshd", host=2)
    site.run(30)
    site.repair("agent", "sshd")
    site.until(lambda: site.locate() == "node2")


def test_stray_vm_restarts_once_its_silent_node_is_fenced(site):
    site.inject("virsh", host=2)
    site.until(lambda: site.commands)
    site.inject("link", host=2)
    site.until(lambda: site.locate() == "node1", 30)


def test_stray_vm_with_disks_outside_ceph_waits_for_a_blocklisted_node(start):
    site = start("ceph")
    site.edits["<TM_MAD>ceph</TM_MAD>"] = ""
    site.restart()
    site.inject("virsh", host=2)
    site.inject("link", host=2)
    site.until(lambda: site.cloud.hosts[2].blocklisted)
    site.run(20)
    assert (site.commands, "may be running" in site.down[1]) == ([], True)


@pytest.mark.parametrize("before", ["nothing", "migrate", "crash", "sshd"])
def test_silent_agent_delays_no_other_failover(site, before):
    site.inject(before, host=0 if before == "sshd" else 2)
    site.run(20)
    failed = site.cloud.host(site.vm)
    site.inject("agent", host=0)
    site.inject("power", host=failed.id)
    site.restart()
    site.until(lambda: site.locate() not in (None, failed.name), 26)
    assert not site.calls["zone.update"]


@pytest.mark.parametrize("value", ["1", "1 x 5", "1 1 99999999999", "\N{SUPERSCRIPT TWO} 1 5", "1 1 5 5"])
def test_malformed_attributes_stop_neither_the_status_nor_a_restart(site, value):
    site.node.template |= {UNLOCKED_ATTRIBUTE: value, LEASE_ATTRIBUTE: "name \N{SUPERSCRIPT TWO}"}
    site.api.zone[STRAYS_ATTRIBUTE] = value
    assert site.operate(status.read_state).guests
    site.inject("crash")
    site.until(lambda: site.vm.boots, 20)
    assert not site.calls["vm.lock"]


def test_undeployed_vm_is_deployed_where_it_runs(site):
    site.inject("undeploy")
    site.restart()
    site.until(lambda: site.locate() == "node1", 10)
    assert site.commands == [("deploy", 1, ONEADMIN)]


def test_outdated_report_does_not_start_a_vm_that_was_powered_off(site):
    site.stale["node1"] = {"running": frozenset({1}), "stopped": frozenset()}
    site.inject("poweroff")
    site.until(lambda: site.vm.state == OFF)
    site.restart()
    site.run(20)
    assert site.commands == []


def test_vm_is_not_resumed_on_its_node_while_libvirt_is_stopped(site):
    site.inject("libvirt")
    site.vm.state = OFF
    site.vm.record(action=MONITORED, run_ended=site.cloud.now)
    site.restart()
    site.run(20)
    assert site.commands == []
    site.repair()
    site.until(site.locate, 30)


def test_command_corrects_the_record_in_report_mode(start):
    site = start("bmc", "report")
    site.inject("virsh", host=2)
    site.run(20)
    assert site.commands == []
    # The model forbids all commands in report mode, even an operator's.
    site.cloud.reports = False
    assert (site.operate(commands.correct, 1, None), site.locate(), site.commands) == (0, "node2", CORRECTED)


def test_command_gives_up_when_opennebula_keeps_rejecting_it(start):
    site = start("bmc", "report")
    site.inject("virsh", host=2)
    site.rejecting.add("vm.action")
    assert (site.operate(commands.correct, 1, None), len(site.calls["vm.action"])) == (1, 3)
    assert "is not corrected. OpenNebula rejects that: Not possible" in site.log


@pytest.mark.usefixtures("copied")
@pytest.mark.parametrize("keep", ["node1", "node2"])
def test_command_keeps_the_chosen_copy(site, keep):
    site.run(20)
    assert [site.operate(commands.correct, 1, wrong) for wrong in (None, "node9")] == [1, 1]
    assert (list_copies(site), site.commands) == (["node1", "node2"], [])
    assert (site.operate(commands.correct, 1, keep), list_copies(site), site.locate()) == (0, [keep], keep)


@pytest.mark.usefixtures("copied")
def test_command_fails_if_a_copy_survives(site):
    site.inject("libvirt")
    assert (site.operate(commands.correct, 1, "node2"), site.commands) == (1, [])
    assert "on node1 cannot be destroyed" in site.log


def test_allocation_of_a_deleted_vm_is_released_after_30_s(site):
    site.node.end(1, "stopped")
    site.vm.state, site.node.leftovers = DONE, {1}
    site.run(28)
    assert site.node.leftovers
    site.until(lambda: not site.node.leftovers, 10)


class Database:
    """Runs the statements of one.system.sql. `meanwhile` is oned's own write after the host has been read."""

    def __init__(self, table, *rows, meanwhile=""):
        self.sql, self.meanwhile = sqlite3.connect(":memory:"), meanwhile
        self.sql.execute(f"CREATE TABLE {table}")
        for row in rows:
            self.sql.execute(f"INSERT INTO {table.split()[0]} VALUES ({', '.join('?' * len(row))})", row)

    def call(self, method, argument, *_rest):
        if method == "one.system.sql":
            return self.sql.execute(argument)
        (body,) = self.sql.execute("SELECT body FROM host_pool WHERE oid = ?", (argument,)).fetchone()
        self.sql.execute("UPDATE host_pool SET body = ?", (self.meanwhile or body,))
        return body

    def dump(self, table):
        rows = self.sql.execute(f"SELECT * FROM {table}").fetchall()
        self.sql.close()
        return rows


def host(*numbers):
    count, listing = len(numbers), "".join(f"<ID>{number}</ID>" for number in numbers)
    usage = f"<MEM_USAGE>{count * 1048576}</MEM_USAGE><CPU_USAGE>{count * 100}</CPU_USAGE>"
    return (
        f"<HOST><ID>1</ID><HOST_SHARE>{usage}<RUNNING_VMS>{count}</RUNNING_VMS></HOST_SHARE><VMS>{listing}</VMS></HOST>"
    )


@pytest.mark.parametrize(
    ("before", "recorded_on", "meanwhile", "after"),
    [
        (host(1, 11), 2, "", host(11)),
        (host(1), 2, "", host()),
        (host(), 1, "", host(1)),
        (host(11), 2, "", host(11)),
        (host(1, 11), 2, host(1, 12), host(1, 12)),
    ],
)
def test_recount_changes_one_vm_and_never_undoes_a_write_of_oned(before, recorded_on, meanwhile, after):
    oned = Database("host_pool (oid, body)", (1, before), meanwhile=meanwhile)
    bookkeeping.recount(oned, NODES[0], vm(1, record(node=recorded_on)))
    assert oned.dump("host_pool") == [(1, after)]


def test_only_the_earlier_open_records_of_the_vm_are_closed(monkeypatch):
    def row(number, seq, end):
        body = f"<ETIME>{end}</ETIME><VM_MAD/><RETIME>{end}</RETIME><VM><ETIME>0</ETIME></VM>"
        return number, seq, end, body.replace("<VM_MAD/>", "<VM_MAD></VM_MAD>")

    monkeypatch.setattr(env(), "unix_time", lambda: 99.5)
    oned = Database("history (vid, seq, etime, body)", row(1, 0, 5), row(1, 1, 0), row(1, 2, 0), row(2, 0, 0))
    bookkeeping.close_history(oned, vm(1, replace(record(), seq=1, is_open=True), replace(record(), seq=2)))
    assert oned.dump("history") == [row(1, 0, 5), row(1, 1, 99), row(1, 2, 0), row(2, 0, 0)]
