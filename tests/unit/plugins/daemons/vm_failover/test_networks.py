# SPDX-License-Identifier: Apache-2.0
"""The HA manager runs the network drivers for VM operations that a leader change interrupted."""

from __future__ import annotations

import base64
from dataclasses import replace
from types import SimpleNamespace
from xml.etree import ElementTree

import pytest
from ansible_collections.nebula.ha.plugins.daemons.lib import ssh
from ansible_collections.nebula.ha.plugins.daemons.vm_failover import commands, status
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.act import network_drivers
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.desired import MIGRATING, SHUTDOWN_POWEROFF
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.networks import (
    NetworkJob,
    find_unfinished,
    plan_jobs,
)
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.protection import Setup, evaluate
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.rules import decide
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.state import BLOCKLISTED, OFF
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.env import env

from tests.support.ha_manager.model.cloud import BOOT_POWEROFF
from tests.support.ha_manager.model.frontend import Shell
from tests.support.ha_manager.model.world import SESSION
from tests.support.ha_manager.states import ACT_POLICY, LIVE_MIGRATE, USER, cloud, make_unresponsive, record, report, vm

CLEAN, POST = "node1 fw/clean node1", "node2 fw/post one-1 node1"
UNFINISHED = "NEBULA_HA_UNFINISHED"
DRIVER = """#!/bin/sh
cat >"$0.input"
echo "$NODE ${0#*/vnm/} $*" >>"${0%/vnm/*}/calls"
case $0 in */ovswitch/post) echo "ovs-vsctl: No space left" >&2; exit 1 ;; esac
"""


@pytest.fixture
def drivers(site):
    """Return the calls of the network drivers on the nodes. vm1 has a filtered NIC."""
    calls = []

    def note(execute, shell, host, command):
        if "/vnm/" in command:
            calls.append(f"{host.name} {command.rpartition('/vnm/')[2]}")
        return execute(shell, host, command)

    site.wrap(Shell, "execute", note)
    return calls


def interrupt_migration(site):
    """Have the leader fail after vm1 has arrived on node2 by live migration."""
    site.inject("migrate", host=2)
    site.until(lambda: site.vm.result)
    site.inject("driver")
    site.restart()


def find_cause(site):
    """Return why `status` does not count vm1 as protected."""
    found = evaluate(site.operate(status.read_state), ACT_POLICY, Setup(frozenset(site.config.addresses)))
    return next(one.cause for one in found.vms if one.id == 1)


def test_firewall_rules_of_an_interrupted_migration_are_moved_to_the_target_node_once(site, drivers):
    interrupt_migration(site)
    site.until(lambda: len(drivers) == 2)
    site.idle(400)
    assert (site.locate(), drivers) == ("node2", [CLEAN, POST])
    assert [host.template.get(UNFINISHED) for host in site.cloud.hosts.values()] == [None, "", ""]
    assert (site.waits, find_cause(site)) == ("", "")


def test_each_installed_network_driver_runs_once_with_the_vms_current_record(site, tmp_path, monkeypatch):
    for script in (tmp_path / "vnm" / name / action for name in ("fw", "ovswitch") for action in ("post", "clean")):
        script.parent.mkdir(parents=True, exist_ok=True)
        script.write_text(DRIVER)
        script.chmod(0o755)
    monkeypatch.setattr(ssh, "SSH", ("sh", "-c", 'NODE=$0 exec sh -c "$1"'))
    monkeypatch.setattr(ssh, "domains", lambda node: {"one-1"} if node == "node2" else set())
    monkeypatch.setattr(network_drivers, "DRIVERS", tmp_path / "vnm")
    monkeypatch.setattr(env(), "read_node_scripts", lambda: str(tmp_path))
    nics = "".join(f"<NIC><NIC_ID>1</NIC_ID><VN_MAD>{name}</VN_MAD></NIC>" for name in ("ovswitch", "fw", "../vnm/fw"))
    site.edits = {"</NIC>": f"</NIC>{nics}"}
    site.inject("migrate", host=2)
    oned = SimpleNamespace(call=lambda method, *arguments: site.api.call(SESSION, method, arguments))
    errors = network_drivers.run_job(oned, NetworkJob(1, ("node1",), "node2", True, 1))
    assert errors == {"node1": "", "node2": "ovswitch/post exited with status 1 (ovs-vsctl: No space left)"}
    calls = [call.replace("fw/", f"{name}/") for call in (CLEAN, POST) for name in ("fw", "ovswitch")]
    assert (tmp_path / "calls").read_text().splitlines() == calls
    document = ElementTree.fromstring(base64.b64decode((tmp_path / "vnm/fw/post.input").read_text()))
    assert [one.text for one in document.findall("HISTORY_RECORDS/HISTORY/HOSTNAME")] == ["node2"]
    assert document.findtext("TEMPLATE/NIC/VN_MAD") == "fw"


def test_failed_network_driver_run_is_reported_and_retried_by_the_next_leader(site, drivers):
    broken = {"/post "}
    site.wrap(Shell, "execute", lambda run, *call: None if any(word in call[2] for word in broken) else run(*call))
    interrupt_migration(site)
    site.until(lambda: all(part in site.waits for part in ("VM 1 on node2", "status 1", "finish-network 1")))
    assert (site.locate(), find_cause(site)) == ("node2", "network")
    broken.clear()
    site.restart()
    site.run(6)
    assert (drivers, find_cause(site)) == ([CLEAN, POST], "")


def test_hung_network_driver_does_not_delay_a_vm_restart(site):
    scripts = site.watch(network_drivers, "_run_drivers", hangs=True)
    interrupt_migration(site)
    site.until(lambda: scripts)
    site.inject("crash", vm=3)
    site.until(lambda: site.locate(3), 12)
    assert find_cause(site) == "network"


def test_network_of_a_vm_whose_boot_was_interrupted_is_set_up_before_opennebula_sees_it_run(site, drivers):
    site.inject("crash")
    site.until(lambda: site.vm.state == BOOT_POWEROFF and site.vm.result)
    site.inject("driver")
    site.restart()
    site.run(12)
    assert drivers == [], "the driver may still be running"
    site.until(lambda: drivers, 10)
    assert (site.vm.state, drivers) == (BOOT_POWEROFF, ["node1 fw/post one-1 node1"])


def test_network_of_a_healthy_vm_is_not_touched(site, drivers):
    site.idle(400)
    assert (drivers, site.changes) == ([], [])


def test_missing_firewall_rules_are_repaired_after_a_second_check(site, drivers):
    site.node.rules = {10}
    site.restart()
    site.run(12)
    assert drivers == []
    site.run(20)
    assert drivers == ["node1 fw/post one-1 node1"]


def test_firewall_rules_that_are_being_replaced_or_unreadable_are_not_repaired(site, drivers):
    site.inject("firewall")
    site.restart()
    site.run(10)
    site.node.rules = {1}
    site.run(20)
    site.wrap(Shell, "execute", lambda run, *call: None if "iptables" in call[2] else run(*call))
    site.idle(400)
    assert drivers == []


def test_report_mode_suggests_a_finish_network_command_that_repairs_the_vm(site, drivers):
    site.restart(policy=replace(ACT_POLICY, reports=True))
    interrupt_migration(site)
    site.until(lambda: "finish-network 1" in site.waits)
    assert (drivers, find_cause(site)) == ([], "network")
    assert (site.operate(commands.finish_networks, [1]), "onevm recover --success 1" in site.log) == (1, True)
    site.cloud.succeed(site.vm)
    assert (site.operate(commands.finish_networks, [1]), drivers) == (0, [CLEAN, POST])
    site.run(4)
    assert (find_cause(site), site.waits) == ("", "")


def test_firewall_rules_are_not_removed_while_libvirt_has_the_vm(site, drivers):
    site.leader.leads, site.cloud.hosts[2].template[UNFINISHED] = None, "1"
    site.wrap(Shell, "domains", lambda read, *call: read(*call) | {"one-1"})
    assert (site.operate(commands.finish_networks, [1]), drivers) == (1, ["node1 fw/post one-1 node1"])
    assert "libvirt still has the VM" in site.log


def test_outdated_network_repair_job_does_nothing(site, drivers):
    site.inject("migrate", host=2)
    site.until(site.has_failed_over)
    job = NetworkJob(1, ("node1",), record=0)
    assert (site.operate(lambda _config, oned: network_drivers.run_job(oned, job)), drivers) == ({}, [])


def test_no_network_repair_is_planned_for_a_migration_in_progress():
    guest = vm(1, record(LIVE_MIGRATE, USER), record(node=2, ran=0), state=MIGRATING, network_drivers=("fw",))
    state = cloud(guest, node1=report(running=[1]), node2=report(running=[1]))
    state = replace(state, inherited=frozenset({1}), interrupted=frozenset({1}))
    assert list(find_unfinished(state, ())) == []
    assert plan_jobs(replace(state, unfinished=dict.fromkeys(("node1", "node2"), frozenset({1})))) == []


@pytest.mark.parametrize(("mark", "nodes"), [(BLOCKLISTED, ["node1"]), (OFF, [])])
def test_vm_poweroff_on_a_fenced_node_needs_network_cleanup_only_if_the_node_still_has_power(mark, nodes):
    state = make_unresponsive(cloud(vm(state=SHUTDOWN_POWEROFF, network_drivers=("fw",))), mark)
    assert [name for name, _guest in find_unfinished(state, decide(state, ACT_POLICY).steps)] == nodes


def test_network_of_a_fenced_migration_source_is_cleaned_up_when_it_returns():
    state = replace(cloud(vm(1, record(node=2)), node2=report(running=[1])), unfinished={"node1": frozenset({1})})
    assert plan_jobs(make_unresponsive(state, BLOCKLISTED)) == []
    assert plan_jobs(state) == [NetworkJob(1, ("node1",), "node2", False, 0)]
