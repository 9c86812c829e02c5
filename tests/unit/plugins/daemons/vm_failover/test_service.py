# SPDX-License-Identifier: Apache-2.0
"""The HA manager fences nodes and restarts their VMs elsewhere."""

from __future__ import annotations

import json
import sys
import threading
from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.lib import events, ssh
from ansible_collections.nebula.ha.plugins.daemons.vm_failover import account, status
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.ceph import Ceph
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.cli import main
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.observe import witnesses
from ansible_collections.nebula.ha.plugins.module_utils._api.client import Client
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import vms

from tests.support.doubles.oned import SESSION
from tests.support.doubles.pools import INIT
from tests.support.ha_manager import simulated_site
from tests.support.ha_manager.simulated_site import ADA, BOOT_FAILED, MANAGER, POWEROFF, POWEROFF_HARD, RUNNING, UNKNOWN
from tests.support.pace import TIMEOUT_S, wait_until

site = simulated_site.site


def test_failed_node_is_fenced_evacuated_and_powered_on_again(site):
    site.poll(2)
    assert site.cloud.changes == []
    site.fail_node0()
    site.poll()
    assert site.cloud.guests == {7: (RUNNING, 1), 8: (RUNNING, 1)}
    assert (site.bmc_log, site.cloud.marks) == (["off", "status", "on"], {0: "on"})
    site.reconnect()
    site.poll(3)
    assert (site.cloud.marks, site.waits) == ({0: ""}, "")
    assert site.cloud.commands == [("migrate", 7, MANAGER)]
    assert (site.directory / "closed").read_text().endswith(" node0\n")


def test_leader_whose_oned_is_being_stopped_for_a_bad_link_sends_no_command(site, monkeypatch):
    report, relief = site.report, {"zone": ""}
    monkeypatch.setattr(site, "report", lambda name: (one := report(name)) and replace(one, relief=relief))
    site.restart(name="node1")
    site.fail_node0()
    site.poll()
    assert site.cloud.changes == []
    relief.clear()
    site.poll()
    assert site.cloud.guests[7] == (RUNNING, 1)


def test_fencing_and_restarts_are_recorded_for_monitoring(site):
    site.fail_node0()
    site.poll()
    fenced, restarted = events.read(site.config.events)
    assert (fenced.host, fenced.message) == ("node0", "node0 was fenced: it was powered off through its BMC")
    assert (restarted.host, restarted.vm.endswith(" (7)"), restarted.message.endswith("on node1")) == (
        "node0",
        True,
        True,
    )


def test_stopped_vm_is_moved_off_a_fenced_node_and_stays_off(site):
    site.cloud.power_off(7, POWEROFF_HARD, ADA)
    site.fail_node0()
    site.poll()
    assert (site.cloud.guests[7], site.cloud.commands) == ((POWEROFF, 1), [("migrate", 7, 0)])


def test_failover_uses_oneadmin_if_the_managers_account_cannot_be_created(site):
    site.cloud.trouble = {"user.allocate": "NAME is already taken"}
    site.fail_node0()
    site.poll()
    assert (site.cloud.guests[7], site.cloud.commands) == ((RUNNING, 1), [("migrate", 7, 0)])


@pytest.mark.parametrize("end", ["released", "returned", "no longer leader"])
def test_node_has_a_file_in_the_directory_of_fenced_nodes_only_while_it_is_fenced(site, end):
    site.fail_node0()
    site.until(lambda: site.cloud.marks)
    assert not list(site.config.fenced_nodes.iterdir())
    site.poll(1)
    assert [path.name for path in site.config.fenced_nodes.iterdir()] == ["node0"]
    if end == "released":
        site.until(lambda: site.cloud.marks == {0: "on"})
    elif end == "returned":
        site.reconnect()
    else:
        site.config.leads.unlink()
    site.poll(1)
    assert not list(site.config.fenced_nodes.iterdir())


@pytest.mark.parametrize(("owner", "afterwards"), [(ADA, ADA), (0, 0), (99, 0)])
def test_a_locked_vm_moves_and_keeps_its_lock(site, owner, afterwards):
    """The VM's lock also survives a retried start. A lock whose owner was deleted passes to oneadmin."""
    site.cloud.locks, site.cloud.locked = {7: (2, owner)}, 1
    site.fail_node0()
    site.poll()
    assert (site.cloud.guests[7], site.cloud.locks) == ((RUNNING, 1), {7: (2, afterwards)})
    assert set(site.cloud.unlocked.values()) == {""}
    assert {session.partition(":")[0] for session in site.cloud.sessions - {SESSION}} == {account.NAME}


def test_new_leader_locks_a_vm_again_that_was_unlocked_for_its_failover(site):
    site.cloud.locks, site.cloud.trouble = {7: (1, ADA)}, {"vm.lock": "lose"}
    site.fail_node0()
    site.until(lambda: "vm.lock" in site.cloud.calls)
    assert site.cloud.locks == {}
    site.cloud.trouble = {}
    site.restart()
    site.until(lambda: site.cloud.locks)
    assert (site.cloud.locks, site.cloud.unlocked) == ({7: (1, ADA)}, {0: ""})


def test_rejected_command_for_one_vm_does_not_delay_other_vms(site, capsys):
    site.cloud.guests[8], site.cloud.rejecting = (RUNNING, 0), {7}
    site.fail_node0()
    site.poll()
    assert (site.cloud.guests, site.cloud.marks) == ({7: (UNKNOWN, 0), 8: (RUNNING, 1)}, {0: "on 7"})
    assert capsys.readouterr().err.count("vm7 (7) cannot fail over from node0: it was rejected by OpenNebula") == 1
    site.reconnect()
    site.cloud.gone[7] = "failed"
    site.poll(4)
    assert "vm7 (7): Not possible" in capsys.readouterr().err
    site.cloud.rejecting = set()
    site.until(lambda: (site.cloud.guests[7], site.cloud.marks) == ((RUNNING, 0), {0: ""}))


@pytest.mark.parametrize("together", [1, 3])
def test_last_node_to_return_from_a_switch_outage_gets_a_new_timeout_before_fencing(site, together):
    """After a switch outage the nodes return one by one, so the last one looks like a single failure."""
    site.unreachable = {"node0"}
    site.poll(1)
    site.unreachable = {"node0", "node1"}
    site.poll(together)
    site.unreachable = {"node0"}
    site.poll(1)
    assert not site.bmc_log
    site.until(lambda: site.bmc_log)
    assert (site.directory / "bmc").read_text() == "off\n"


def test_ha_manager_on_a_follower_does_nothing(site):
    site.config.leads.unlink()
    site.fail_node0()
    site.poll()
    assert (site.cloud.calls, site.bmc_log) == ([], [])


def test_node_powered_on_by_the_previous_leader_is_not_fenced_while_it_boots(site):
    site.cloud.marks, site.cloud.capacity = {0: "on 7"}, 1000
    site.without_agent = {"node0"}
    site.poll(2)
    site.config.leads.write_text("3")
    site.fail_node0()
    site.poll()
    assert site.bmc_log == []


def test_vms_lost_in_a_reboot_without_fencing_are_resumed(site):
    """Neither a VM that still runs nor one that a user powered off is touched."""
    site.cloud.guests = {8: (RUNNING, 1), 80: (UNKNOWN, 1), 9: (RUNNING, 1)}
    site.unreachable = {"node1"}
    site.poll(3)
    site.reconnect()
    site.cloud.power_off(8)
    site.cloud.power_off(9, POWEROFF_HARD, ADA)
    site.poll(4)
    assert site.cloud.guests == {8: (RUNNING, 1), 80: (UNKNOWN, 1), 9: (POWEROFF, 1)}
    assert (site.cloud.commands, site.cloud.marks) == ([("resume", 8, MANAGER)], {})


def test_bmc_failure_is_reported_and_no_vm_is_moved(site):
    (site.directory / "bmc.broken").touch()
    site.unreachable = {"node0"}
    site.poll()
    assert (site.cloud.commands, site.cloud.marks) == ([], {})
    assert "no route to the BMC" in site.waits
    assert "node0 could not be fenced" in site.waits and "nebula-vm-failover is-off node0" in site.waits
    assert site.bmc_log.count("off") == 4, "a failing BMC is tried every 30 s"
    site.reconnect()
    site.poll(1)
    assert site.waits == ""


@pytest.mark.parametrize(
    ("witness", "confirmed"),
    [("exit 1", True), ("exit 0", False), ("exit 2", False), ("exit 255", False), ("exec sleep 9", False), ("", False)],
)
def test_another_frontend_must_confirm_a_node_failure(site, monkeypatch, witness, confirmed):
    monkeypatch.setattr(site, "ssh", ssh)
    monkeypatch.setattr(ssh.run, "__defaults__", (0.3 if "sleep" in witness else ssh.TIMEOUT_S,))
    monkeypatch.setattr(ssh, "SSH", ("sh", "-c", witness))
    site.restart(witnesses=("fe2",) if witness else ())
    assert witnesses.ask(site.config, "node0") is confirmed


def test_frontend_without_ping_permission_cannot_confirm_a_node_failure(site, monkeypatch):
    def refuse(_addresses):
        raise PermissionError("net.ipv4.ping_group_range")

    monkeypatch.setenv("VM_FAILOVER_CONFIG", str(site.directory / "config"))
    monkeypatch.setattr("threading.excepthook", None)
    monkeypatch.setattr(site, "ping", refuse)
    assert main(["reaches", "192.0.2.1"]) == 2


def test_operators_is_off_command_marks_a_node_as_fenced_unless_the_node_responds(site, monkeypatch, capsys):
    (site.directory / "auth").write_text(SESSION)
    monkeypatch.setenv("VM_FAILOVER_CONFIG", str(site.directory / "config"))
    monkeypatch.setenv("VM_FAILOVER_AUTH", str(site.directory / "auth"))
    # main() replaces threading.excepthook, which monkeypatch then restores.
    monkeypatch.setattr("threading.excepthook", None)
    assert main(["is-off", "node1"]) == 1
    assert main(["is-off", "node9"]) == 1
    assert (site.cloud.marks, "node1 was not marked as off: it responds" in capsys.readouterr().err) == ({}, True)
    site.unreachable = {"node1"}
    assert main(["is-off", "node1"]) == 0
    assert site.cloud.marks == {1: "off"}


def test_vm_start_is_retried_while_its_disk_is_locked(site):
    site.cloud.locked = 3
    site.fail_node0()
    site.poll(5)
    assert site.cloud.guests[7] == (BOOT_FAILED, 1)
    site.poll(5)
    assert (site.cloud.guests[7], site.cloud.marks) == ((RUNNING, 1), {0: "on"})
    assert site.cloud.calls.count("vm.recover") == 3


def test_vm_that_fits_on_no_other_node_starts_when_its_node_returns(site):
    site.cloud.capacity = 1000
    site.fail_node0()
    site.poll()
    assert (site.cloud.marks, site.cloud.guests[7]) == ({0: "on 7"}, (UNKNOWN, 0))
    site.cloud.power_off(7)
    site.reconnect()
    site.poll(4)
    assert (site.cloud.marks, site.cloud.guests[7]) == ({0: ""}, (RUNNING, 0))


def test_vm_destroyed_on_a_briefly_blocklisted_node_is_restarted_there(site, monkeypatch):
    """OpenNebula still shows the VM as running after the HA manager has destroyed its libvirt domain."""
    for name in ("add_to_blocklist", "remove_from_blocklist"):
        monkeypatch.setattr(Ceph, name, lambda _self, _addresses: None)
    monkeypatch.setattr(Ceph, "_query", lambda *_arguments: {})
    monkeypatch.setattr(ssh, "destroy_vms", lambda _node, _stay: site.cloud.gone.setdefault(7, "failed"))
    site.restart(bmcs={}, ceph=Ceph("", "", ""))
    site.unreachable = {"node0"}
    site.until(lambda: site.cloud.marks)
    site.reconnect()
    site.until(lambda: site.cloud.marks == {0: "on 7"})
    site.poll(4)
    assert (site.cloud.marks, site.cloud.guests[7], site.cloud.gone) == ({0: ""}, (RUNNING, 0), {})


def test_blocklisting_failure_is_reported_and_no_vm_is_moved(site, monkeypatch):
    monkeypatch.setenv("PATH", str(site.directory))
    site.restart(bmcs={}, ceph=Ceph("", "", ""))
    site.unreachable = {"node0"}
    site.poll()
    assert "node0 cannot be blocklisted in Ceph" in site.waits
    assert "vm.migrate" not in site.cloud.calls


def test_a_node_with_stale_vms_stays_blocklisted_and_is_reported(site, monkeypatch):
    monkeypatch.setattr(Ceph, "add_to_blocklist", lambda _self, _addresses: None)
    monkeypatch.setattr(Ceph, "_query", lambda *_arguments: {})
    monkeypatch.setattr(ssh, "destroy_vms", lambda _node, _stay: False)
    site.restart(bmcs={}, ceph=Ceph("", "", ""))
    site.unreachable = {"node0"}
    site.until(lambda: site.cloud.marks)
    marks = dict(site.cloud.marks)
    site.reconnect()
    site.until(lambda: "node0 cannot be removed from Ceph's blocklist" in site.waits)
    assert site.cloud.marks == marks
    # The HA manager's message has no full stop, because the health report appends one.
    assert site.waits.endswith("restart it\n")


def test_a_paused_vm_is_resumed_after_a_minute(site, monkeypatch):
    sent = site.directory / "sent"
    monkeypatch.setattr(ssh, "SSH", ("sh", "-c", f"echo $0 $1 >>{sent}"))
    site.cloud.guests[7] = (UNKNOWN, 0)
    site.poll(5)
    assert not sent.exists()
    site.until(sent.exists)
    assert sent.read_text() == "node0 virsh --quiet --connect qemu:///system resume one-7\n"


def test_forced_probes_of_a_returned_node_are_rate_limited(site, monkeypatch):
    """Under load, the probes take longer than the interval between forced probes."""
    site.cloud.marks, site.cloud.nodes[0].probes = {0: "on"}, [INIT]
    monkeypatch.setattr(site.cloud, "_host_status", lambda number, _status: number)
    site.poll(12)
    assert site.cloud.calls.count("host.status") == 2


def test_status_command_does_not_import_the_manager(site, monkeypatch):
    (site.directory / "auth").write_text(SESSION)
    monkeypatch.setenv("VM_FAILOVER_CONFIG", str(site.directory / "config"))
    monkeypatch.setenv("VM_FAILOVER_AUTH", str(site.directory / "auth"))
    monkeypatch.setattr("threading.excepthook", None)
    package = main.__module__.rpartition(".")[0]
    monkeypatch.setitem(sys.modules, f"{package}.service", None)
    monkeypatch.setattr(f"{package}.status.show", lambda *_arguments: 0)
    assert main(["status"]) == 0


@pytest.fixture
def probe_protection(site, monkeypatch):
    """Return the health probe of a manager that listens. Its command yields "command"."""
    monkeypatch.chdir(site.directory)
    config = replace(site.config, waits="waits")
    for name, value in {"SOCKET": "status.sock", "SOCKET_S": TIMEOUT_S, "LEADER_MARKER": ".", "COMMAND": "."}.items():
        monkeypatch.setattr(vms, name, value)
    monkeypatch.setattr(vms, "_has_status_command", lambda: True)
    monkeypatch.setattr(vms.probes, "output", lambda *_command: '"command"')
    monkeypatch.setattr(status, "read_uncloned", lambda _oned: [])
    site.poll()
    assert vms.probe_protection({}) == {"status": "command"}
    # A killed manager leaves its socket behind.
    config.status_socket.touch()
    arguments = (config, lambda: site.session, lambda: site.manager._offers_status)
    threading.Thread(target=status.serve, args=arguments, daemon=True).start()
    wait_until("the manager listens", lambda: vms.probe_protection({}) != {"status": "command"})
    return lambda: vms.probe_protection({})["status"]


def test_manager_gives_the_probe_the_commands_output_without_waiting_for_its_next_poll(site, probe_protection, capsys):
    before = probe_protection()
    site.cloud.gone[7] = "failed"
    status.show(site.config, Client(site.config.endpoint, site.session, TIMEOUT_S), as_json=True)
    assert probe_protection() == json.loads(capsys.readouterr().out) != before


def test_probe_runs_the_command_during_a_failover(site, probe_protection):
    site.fail_node0()
    site.poll(2)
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
