# SPDX-License-Identifier: Apache-2.0
"""The HA manager fences nodes and restarts their VMs elsewhere."""

from __future__ import annotations

import json
import sys
import threading
from dataclasses import replace
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from ansible_collections.nebula.ha.plugins.daemons.lib import events, ssh
from ansible_collections.nebula.ha.plugins.daemons.vm_failover import account, commands, status
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.act import locks, node_steps
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.cli import main
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.env import env
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.observe import witnesses
from ansible_collections.nebula.ha.plugins.module_utils._api.client import CallError
from ansible_collections.nebula.ha.plugins.module_utils._api.model import Failure, FailureKind
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import vms

from tests.support.doubles.oned import SESSION
from tests.support.ha_manager.model.cloud import BOOT_FAILURE, MANAGER, OFF, ONEADMIN, RUNNING, UNKNOWN, USER
from tests.support.ha_manager.model.faults import FOREVER
from tests.support.ha_manager.model.frontend import Oned, Shell
from tests.support.ha_manager.states import cloud, report, vm
from tests.support.pace import TIMEOUT_S, wait_until


def test_failed_node_is_fenced_evacuated_and_powered_on_again(site):
    closed = site.watch(Shell, "disconnect")
    assert site.changes == []
    site.inject("link")
    site.until(site.has_failed_over)
    assert (site.bmc_log, site.mark) == (["off", "status", "on"], "on")
    site.repair()
    site.until(lambda: not site.mark)
    assert (site.commands, site.waits) == ([("migrate", 1, MANAGER)], "")
    assert [name for _shell, name in closed] == ["node1"]


def test_leader_whose_oned_is_being_stopped_for_a_bad_link_sends_no_command(start):
    site = start("bmc", "shared hosts")
    site.stale[site.leader.name] = {"relief": {"zone": ""}}
    site.inject("link")
    site.run(30)
    assert site.changes == []
    site.stale.clear()
    site.until(site.has_failed_over)


def test_fencing_and_restarts_are_recorded_for_monitoring(site):
    site.inject("link")
    site.until(site.has_failed_over)
    fenced, restarted = events.read(site.config.events)
    assert (fenced.host, fenced.message) == ("node1", "node1 was fenced: it was powered off through its BMC")
    assert (restarted.host, restarted.vm, restarted.message.endswith("on node2")) == ("node1", "vm1 (1)", True)


def test_stopped_vm_is_moved_off_a_fenced_node_and_stays_off(site):
    site.inject("poweroff")
    site.until(lambda: site.vm.state == OFF)
    site.inject("link")
    site.until(lambda: site.mark == "on")
    site.run(10)
    assert (site.vm.state, site.vm.last.node, site.commands) == (OFF, 2, [("migrate", 1, ONEADMIN)])


def test_failover_uses_oneadmin_if_the_managers_account_cannot_be_created(site):
    site.rejecting = {"user.allocate"}
    site.inject("link")
    site.until(site.has_failed_over)
    assert site.commands == [("migrate", 1, ONEADMIN)]


@pytest.mark.parametrize("end", ["released", "returned", "no longer leader"])
def test_node_has_a_file_in_the_directory_of_fenced_nodes_only_while_it_is_fenced(start, end):
    site = start("bmc" if end == "released" else "ceph")
    probes, directory = site.watch(Shell, "disconnect", hangs=True), site.config.fenced_nodes
    site.inject("link")
    site.run(6)
    assert not list(directory.iterdir())
    site.until(lambda: probes)
    assert [path.name for path in directory.iterdir()] == ["node1"]
    if end == "released":
        probes.hangs = False
        site.until(lambda: site.mark == "on")
    elif end == "returned":
        site.repair()
    else:
        site.leader.leads = None
    site.until(lambda: not list(directory.iterdir()), 6)


@pytest.mark.parametrize(("owner", "afterwards"), [(USER, USER), (ONEADMIN, ONEADMIN), (99, ONEADMIN)])
def test_a_locked_vm_moves_and_keeps_its_lock(site, owner, afterwards):
    """The VM's lock also survives a retried start. A lock whose owner was deleted passes to oneadmin."""
    site.vm.locked_by, site.vm.broken, site.edits = owner, FOREVER, {"<LOCKED>1<": "<LOCKED>2<"}
    site.rejecting = {"user.info"} if owner == 99 else set()
    site.inject("link")
    site.until(lambda: site.vm.state == BOOT_FAILURE)
    site.vm.broken = 0
    site.until(site.has_failed_over)
    assert (site.vm.locked_by, site.calls["vm.lock"]) == (afterwards, [(1, 2, True)] * 2)
    assert not any(host.template.get(locks.UNLOCKED_ATTRIBUTE) for host in site.hosts)
    valid = {session.partition(":")[0] for session, end in site.api.sessions.items() if end > site.cloud.now}
    assert valid == {"oneadmin", account.NAME}
    for name, token, _seconds, group in site.calls["user.login"]:
        assert group == (name == "ada")
        assert len(token) == 64, "without a token, oned generates a weak one, or revokes all of the user's tokens"


def test_new_leader_locks_a_vm_again_that_was_unlocked_for_its_failover(site):
    def lose(call, oned, method, *arguments):
        if method in lost:
            raise CallError(oned.endpoint, method, Failure(FailureKind.DROPPED, "connection lost"))
        return call(oned, method, *arguments)

    lost = {"one.vm.lock"}
    site.wrap(Oned, "call", lose)
    site.inject("lock")
    site.inject("link")
    site.until(lambda: "Cannot query the zone" in site.log)
    site.restart()
    assert site.vm.locked_by is None
    lost.clear()
    site.run(2)
    assert (site.vm.locked_by, site.node.template[locks.UNLOCKED_ATTRIBUTE]) == (USER, "")


def test_rejected_command_for_one_vm_does_not_delay_other_vms(site):
    site.gather(2)
    site.rejecting = {1}
    site.inject("link")
    site.until(lambda: site.has_failed_over(2), 20)
    site.until(lambda: site.mark == "on 1")
    assert site.vm.state == UNKNOWN
    assert site.log.count("vm1 (1) cannot fail over from node1: it was rejected by OpenNebula") == 1
    site.repair()
    site.until(lambda: "vm1 (1) cannot be restarted: Not possible" in site.waits)
    assert "vm1 (1): Not possible" in site.log
    site.rejecting = set()
    site.until(lambda: (site.locate(), site.mark) == ("node1", ""))


@pytest.mark.parametrize("together", [10, 30])
def test_last_node_to_return_from_a_switch_outage_gets_a_new_timeout_before_fencing(site, together):
    """After a switch outage the nodes return one by one, so the last one looks like a single failure."""
    site.inject("link")
    site.run(2)
    site.inject("link", host=2, seconds=together)
    site.run(together + 6)
    assert not site.bmc_log
    site.until(lambda: not site.node.powered, 10)


def test_ha_manager_on_a_follower_does_nothing(site):
    site.leader.leads = None
    site.run(2)
    site.calls.clear()
    site.inject("link")
    site.run(60)
    assert (site.calls, site.bmc_log) == ({}, [])


def test_node_powered_on_by_the_previous_leader_is_not_fenced_while_it_boots(site):
    site.cloud.slots = 1
    site.inject("agent")
    site.inject("link", seconds=12)
    site.until(lambda: site.mark == "on 1" and site.node.up)
    site.run(4)
    site.bmc_log.clear()
    site.leader.leads = "3"
    site.inject("link")
    site.run(30)
    assert site.bmc_log == []


def test_vms_lost_in_a_reboot_without_fencing_are_resumed(start):
    """A VM that a user powered off is not touched."""
    site = start()
    site.gather(2)
    site.inject("poweroff", vm=2)
    site.run(6)
    site.inject("power", seconds=2)
    site.until(lambda: site.node.up)
    site.cloud.probe(site.node)
    site.until(site.locate)
    assert (site.commands, site.mark) == ([("resume", 1, MANAGER)], "")


def test_unknown_vm_that_has_outlasted_an_outage_without_fencing_is_not_touched(start):
    site = start()
    site.inject("link", seconds=12)
    site.cloud.probe(site.node)
    site.run(40)
    assert (site.vm.state, site.commands, site.mark) == (UNKNOWN, [], "")


def test_bmc_failure_is_reported_and_no_vm_is_moved(site):
    attempts = site.watch(node_steps, "power_off")
    site.inject("bmc")
    site.inject("link")
    site.until(lambda: len(attempts) == 2)
    assert (site.commands, site.mark) == ([], "")
    assert "no route to the BMC" in site.waits
    assert "node1 could not be fenced" in site.waits and "nebula-vm-failover is-off node1" in site.waits
    assert 30 <= attempts.times[1] - attempts.times[0] < 33
    site.repair()
    site.until(lambda: not site.waits, 10)


@pytest.mark.parametrize(
    ("witness", "confirmed"),
    [("exit 1", True), ("exit 0", False), ("exit 2", False), ("exit 255", False), ("exec sleep 9", False), ("", False)],
)
def test_another_frontend_must_confirm_a_node_failure(config, monkeypatch, witness, confirmed):
    monkeypatch.setattr(ssh.run, "__defaults__", (0.3 if "sleep" in witness else ssh.TIMEOUT_S,))
    monkeypatch.setattr(ssh, "SSH", ("sh", "-c", witness))
    assert witnesses.ask(replace(config, witnesses=("fe2",) if witness else ()), "node0") is confirmed


@pytest.fixture
def command_line(config, tmp_path, monkeypatch):
    (tmp_path / "auth").write_text(SESSION)
    monkeypatch.setenv("VM_FAILOVER_CONFIG", str(tmp_path / "config"))
    monkeypatch.setenv("VM_FAILOVER_AUTH", str(tmp_path / "auth"))
    # main() replaces threading.excepthook, which monkeypatch then restores.
    monkeypatch.setattr("threading.excepthook", None)


@pytest.mark.usefixtures("command_line")
def test_frontend_without_ping_permission_cannot_confirm_a_node_failure(monkeypatch):
    monkeypatch.setattr(env(), "connect", Mock(side_effect=TimeoutError))
    monkeypatch.setattr(env(), "ping", Mock(side_effect=PermissionError("net.ipv4.ping_group_range")))
    assert main(["reaches", "192.0.2.1"]) == 2


def test_operators_is_off_command_marks_a_node_as_fenced_unless_the_node_responds(site):
    site.leader.leads = None
    assert [site.operate(commands.is_off, name) for name in ("node1", "node9")] == [1, 1]
    assert (site.changes, "node1 was not marked as off: it responds" in site.log) == ([], True)
    site.inject("power")
    assert (site.operate(commands.is_off, "node1"), site.mark) == (0, "off")


@pytest.mark.usefixtures("command_line")
def test_command_line_passes_on_the_node_and_the_exit_status_of_is_off(monkeypatch):
    monkeypatch.setattr(commands, "is_off", lambda _config, _oned, name: int(name != "node1"))
    assert [main(["is-off", name]) for name in ("node1", "node9")] == [0, 1]


def test_vm_start_is_retried_while_its_disk_is_locked(site):
    site.inject("broken")
    site.inject("link")
    site.until(lambda: len(site.calls["vm.recover"]) == 2 and site.vm.state == BOOT_FAILURE)
    site.vm.broken = 0
    site.until(site.has_failed_over, 20)
    assert (site.commands[1:], site.mark) == ([("retry", 1, ONEADMIN)] * 3, "on")


def test_vm_that_fits_on_no_other_node_starts_when_its_node_returns(site):
    site.cloud.slots = 1
    site.inject("link")
    site.until(lambda: site.mark == "on 1")
    assert site.vm.state == UNKNOWN
    site.repair()
    site.until(lambda: (site.mark, site.locate()) == ("", "node1"))


def test_vm_destroyed_on_a_briefly_blocklisted_node_is_restarted_there(start):
    """OpenNebula still shows the VM as running after the HA manager has destroyed its libvirt domain."""
    site = start("ceph")
    probes = site.watch(Shell, "disconnect", hangs=True)
    site.inject("link")
    site.until(lambda: probes)
    site.repair()
    site.until(lambda: not site.node.domains)
    assert site.vm.state == RUNNING
    site.until(lambda: site.mark == "on 1")
    probes.hangs = False
    site.until(lambda: (site.mark, site.locate()) == ("", "node1"))


def test_blocklisting_failure_is_reported_and_no_vm_is_moved(start):
    site = start("ceph")
    site.leader.faults["storage"] = FOREVER
    site.inject("link")
    site.until(lambda: "node1 cannot be blocklisted in Ceph" in site.waits)
    site.run(10)
    assert (site.commands, site.node.mark) == ([], "shuts-out")


def test_a_paused_vm_is_resumed_after_a_minute(site):
    sent = site.watch(Shell, "succeeds")
    site.inject("io error")
    site.cloud.probe(site.node)
    site.restart()
    site.run(56)
    assert not sent
    site.until(lambda: not site.node.paused, 10)
    assert [call[1:] for call in sent] == [("node1", "virsh --quiet --connect qemu:///system resume one-1")]


def test_forced_probes_of_a_returned_node_are_rate_limited(site, monkeypatch):
    """Under load, the probes take longer than the interval between forced probes."""
    monkeypatch.setattr(site.cloud, "probe", lambda _host: None)
    site.mark, site.node.probe_due = "on", site.cloud.now
    site.idle(120)
    assert len(site.calls["host.status"]) == 2


@pytest.mark.usefixtures("command_line")
def test_status_command_does_not_import_the_manager(monkeypatch):
    package = main.__module__.rpartition(".")[0]
    monkeypatch.setitem(sys.modules, f"{package}.service", None)
    monkeypatch.setattr(f"{package}.status.show", lambda *_arguments: 0)
    assert main(["status"]) == 0


def test_manager_offers_its_status_except_during_a_failover(site, monkeypatch):
    monkeypatch.setattr(status, "serve", serve := Mock())
    site.manager.serve_status()
    is_willing = serve.call_args.args[2]
    assert is_willing()
    site.inject("link")
    site.until(lambda: not is_willing(), 6)


@pytest.fixture
def manager():
    """What the status socket's manager reads, and whether it answers."""
    return SimpleNamespace(state=cloud(vm(), node1=report(running=[1])), is_willing=True)


@pytest.fixture
def probe_protection(config, manager, tmp_path, monkeypatch):
    """Return the health probe of a manager that listens. Its command yields "command"."""
    monkeypatch.chdir(tmp_path)
    config = replace(config, waits="waits")
    for name, value in {"SOCKET": "status.sock", "SOCKET_S": TIMEOUT_S, "LEADER_MARKER": ".", "COMMAND": "."}.items():
        monkeypatch.setattr(vms, name, value)
    monkeypatch.setattr(vms, "_has_status_command", lambda: True)
    monkeypatch.setattr(vms.probes, "output", lambda *_command: '"command"')
    monkeypatch.setattr(status, "read_uncloned", lambda _oned: [])
    monkeypatch.setattr(status, "read_state", lambda *_arguments: manager.state)
    assert vms.probe_protection({}) == {"status": "command"}
    # A killed manager leaves its socket behind.
    config.status_socket.touch()
    arguments = (config, lambda: SESSION, lambda: manager.is_willing)
    threading.Thread(target=status.serve, args=arguments, daemon=True).start()
    wait_until("the manager listens", lambda: vms.probe_protection({}) != {"status": "command"})
    return lambda: vms.probe_protection({})["status"]


def test_manager_reads_the_commands_output_anew_for_each_probe(config, manager, probe_protection, capsys):
    before = probe_protection()
    manager.state = cloud(vm(), node1=report(failed=[1]))
    status.show(config, None, as_json=True)
    assert probe_protection() == json.loads(capsys.readouterr().out) != before


def test_probe_runs_the_command_while_the_manager_offers_no_status(manager, probe_protection):
    manager.is_willing = False
    assert probe_protection() == "command"


def test_probe_runs_the_command_while_the_managers_status_fails_or_hangs(probe_protection, monkeypatch):
    released = threading.Event()
    for fault, seconds in ((lambda *_: 1 / 0, TIMEOUT_S), (lambda *_: released.wait(), 0.05)):
        with monkeypatch.context() as patch:
            patch.setattr(status, "read_state", fault)
            patch.setattr(vms, "SOCKET_S", seconds)
            assert probe_protection() == "command"
    released.set()
    assert probe_protection()["vms"]
