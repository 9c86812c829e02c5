# SPDX-License-Identifier: Apache-2.0
"""The manager and the command `correct` bring a VM's record to its QEMU, and correct the hosts' used capacity."""

import sqlite3
from dataclasses import replace
from types import SimpleNamespace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.lib import ssh
from ansible_collections.nebula.ha.plugins.daemons.vm_failover import commands, status
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.act import bookkeeping
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.env import env
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.observe.monitor import Observation
from ansible_collections.nebula.ha.plugins.module_utils._api.client import Client

from tests.support.ha_manager import simulated_site
from tests.support.ha_manager.simulated_site import MANAGER, POWEROFF, RUNNING
from tests.support.ha_manager.states import NODES, record, vm
from tests.support.pace import TIMEOUT_S

site = simulated_site.site
UNDEPLOYED, DONE = (9, 0), (6, 0)
CORRECTED = [("poweroff-hard", 7, MANAGER), ("migrate", 7, MANAGER), ("resume", 7, 0)]


@pytest.fixture
def qemu(site, tmp_path, monkeypatch):
    """The nodes that run VM 7, whatever oned records, and those whose libvirt responds."""
    found, report = SimpleNamespace(nodes={"node1"}, libvirt={"node0", "node1"}), site.report

    def describe(name):
        one = report(name)
        return replace(one, running=one.running - {7} | ({7} if name in found.nodes else set()), failed=frozenset())

    def run(name, command, *_timeout):
        if " destroy " in command and name in found.libvirt:
            found.nodes.discard(name)
        answer = {"one-7": "running", "--name": "one-7"}[command.split()[-1]]
        works = name in found.libvirt
        return SimpleNamespace(returncode=not works, stdout=answer * (works and name in found.nodes), stderr="down")

    def observe(_config, _agents):
        reports = {name: site.report(name) for name in site.config.addresses}
        return Observation(reports=reports, last_reports=reports)

    (tmp_path / "deploy").write_text("nebula_repeated_deploy.sh")
    site.cloud.system_driver = "shared"
    site.restart(deploy_script=str(tmp_path / "deploy"))
    monkeypatch.setattr(site, "report", describe)
    monkeypatch.setattr(ssh, "run", run)
    monkeypatch.setattr(status, "observe", observe)
    monkeypatch.setattr(commands.leader, "follow", lambda *_arguments: None)
    return found


def correct(site, keep=None):
    return commands.correct(site.config, Client(site.config.endpoint, site.session, TIMEOUT_S), 7, keep)


def test_record_follows_a_vm_that_was_migrated_with_virsh(site, qemu):
    site.poll(8, 1.0)
    assert (site.cloud.guests[7], site.cloud.commands) == ((RUNNING, 1), CORRECTED)


def test_undeployed_vm_is_deployed_where_it_runs(site, qemu):
    site.cloud.power_off(7, action=6)
    site.cloud.guests[7] = UNDEPLOYED, 0
    site.poll(3, 1.0)
    assert (site.cloud.guests[7], site.cloud.commands) == ((RUNNING, 1), [("deploy", 7, 0)])


def test_outdated_report_does_not_start_a_vm_that_was_powered_off(site, qemu):
    qemu.nodes = {"node0"}
    site.stale["node0"], qemu.nodes = site.report("node0"), set()
    site.cloud.power_off(7, 20, simulated_site.ADA)
    site.poll(3)
    assert site.cloud.commands == []


def test_vm_is_not_resumed_on_its_node_while_libvirt_is_stopped(site, qemu):
    qemu.nodes, qemu.libvirt = {"node0"}, set()
    site.cloud.power_off(7)
    site.poll(3)
    assert site.cloud.guests[7] == (POWEROFF, 0)
    qemu.libvirt = {"node0"}
    site.poll(3)
    assert site.cloud.guests[7] == (RUNNING, 0)


def test_command_corrects_the_record_in_report_mode(site, qemu):
    site.restart(policy=replace(site.config.policy, reports=True))
    site.poll(3)
    assert site.cloud.commands == []
    assert (correct(site), site.cloud.guests[7], site.cloud.commands) == (0, (RUNNING, 1), CORRECTED)


@pytest.mark.parametrize(("keep", "node"), [("node0", 0), ("node1", 1)])
def test_command_keeps_the_chosen_copy(site, qemu, keep, node):
    qemu.nodes = {"node0", "node1"}
    site.poll(3)
    assert (correct(site), correct(site, "node9"), len(qemu.nodes), site.cloud.commands) == (1, 1, 2, [])
    assert (correct(site, keep), qemu.nodes, site.cloud.guests[7]) == (0, {keep}, (RUNNING, node))


def test_command_fails_if_a_copy_survives(site, qemu, capsys):
    qemu.nodes, qemu.libvirt = {"node0", "node1"}, {"node1"}
    assert (correct(site, "node1"), site.cloud.commands) == (1, [])
    assert "on node0 cannot be destroyed" in capsys.readouterr().err


def test_allocation_of_a_deleted_vm_is_released_after_30_s(site, monkeypatch):
    site.cloud.guests[7], site.cloud.leftovers, recounts = (DONE, 0), {1: [7]}, []
    monkeypatch.setattr(bookkeeping, "recount", lambda _oned, node, guest: recounts.append((node.name, guest.id)))
    site.poll(3)
    assert recounts == []
    site.poll(1)
    assert recounts == [("node1", 7)]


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
