# SPDX-License-Identifier: Apache-2.0
"""The HA manager runs the network drivers for VM operations that a leader change interrupted."""

from __future__ import annotations

import base64
from concurrent.futures import wait
from dataclasses import dataclass, replace
from pathlib import Path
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
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.state import BLOCKLISTED, OFF, Policy
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.observe import leader
from ansible_collections.nebula.ha.plugins.module_utils._api.client import Client

from tests.support.ha_manager import simulated_site
from tests.support.ha_manager.simulated_site import ADA, BOOT_POWEROFF, RESUME, RUNNING, Site
from tests.support.ha_manager.states import ACT_POLICY, LIVE_MIGRATE, USER, cloud, make_unresponsive, record, report, vm

site = simulated_site.site

# Each simulated node is a directory: `domains` has the output of virsh, and `rules` that of iptables.
PROGRAMS = {
    "ssh": 'export NODE=$1 ROOT=$(dirname "$0")/..; PATH=$ROOT/bin:$PATH exec sh -c "$2"',
    "virsh": 'cat "$ROOT/$NODE/domains"',
    "sudo": 'test "$*" = "-n iptables -S" && cat "$ROOT/$NODE/rules"',
}
DRIVER = """cd "$ROOT/$NODE"
cat >input
echo "$NODE ${0#*/vnm/} $*" >>../calls
until test ! -e hangs; do sleep 0.05; done
test -e broken && { echo "iptables: No space left" >&2; exit 1; }
case $0 in */post) echo "-N one-7-0-i" >rules ;; *) : >rules ;; esac
"""
CLEAN, POST = "node0 fw/clean node0", "node1 fw/post one-7 node0"


@dataclass
class NetworkSite:
    """The simulated site, whose VM 7 has a filtered NIC, with mock drivers on its nodes."""

    site: Site
    root: Path

    @property
    def calls(self) -> list[str]:
        return (self.root / "calls").read_text().splitlines()

    def poll(self, times: int = 6) -> None:
        """Poll, and wait for the background jobs that each poll starts."""
        for _time in range(times):
            self.site.poll(1)
            steps = self.site.manager._networks
            wait([*steps._jobs.values(), *steps._audits.values()])

    def interrupt_migration(self) -> None:
        """Simulate a live migration of VM 7 to node1 whose driver died after the VM arrived."""
        cloud = self.site.cloud
        cloud.history(7)[-1].update(ACTION=LIVE_MIGRATE, UID=ADA)
        cloud.begin(7, (3, MIGRATING), 1, 0, -1)
        cloud.arrived.add(7)
        (self.root / "node0/domains").write_text("")
        (self.root / "node1/domains").write_text("one-7\none-8\n")

    def finish(self, number: int = 7) -> int:
        return commands.finish_networks(self.site.config, Client(self.site.cloud.url, self.site.session, 5), [number])

    def cause(self) -> str:
        """Return why `status` does not count VM 7 as protected."""
        state = status.read_state(self.site.config, Client(self.site.cloud.url, self.site.session, 5))
        state = replace(state, bmcs=frozenset(self.site.config.addresses))
        return evaluate(state, ACT_POLICY, Setup(frozenset(self.site.config.addresses))).vms[0].cause


@pytest.fixture
def network(site, tmp_path, monkeypatch):
    root = tmp_path / "rack"
    drivers = {f"vnm/{name}/{action}": DRIVER for name in ("fw", "ovswitch") for action in ("post", "clean")}
    scripts = {**drivers, **{f"bin/{name}": text for name, text in PROGRAMS.items()}}
    files = {"calls": "", "node0/domains": "one-7\n", "node0/rules": "-N one-7-0-i\n", "node1/rules": ""}
    for name, text in {**files, **{name: f"#!/bin/sh\n{text}" for name, text in scripts.items()}}.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)
        (root / name).chmod(0o755)
    monkeypatch.setattr(ssh, "SSH", (str(root / "bin/ssh"),))
    monkeypatch.setattr(network_drivers, "DRIVERS", root / "vnm")
    monkeypatch.setattr(site, "read_node_scripts", lambda: str(root))
    monkeypatch.setattr(leader, "follow", lambda *_arguments: None)
    site.cloud.nics[7] = ["fw"]
    return NetworkSite(site, root)


def test_firewall_rules_of_an_interrupted_migration_are_moved_to_the_target_node_once(network):
    network.interrupt_migration()
    network.poll(40)
    assert (network.site.cloud.guests[7], network.calls) == ((RUNNING, 1), [CLEAN, POST])
    assert (network.site.cloud.unfinished, network.site.waits, network.cause()) == ({0: "", 1: ""}, "", "")
    document = ElementTree.fromstring(base64.b64decode((network.root / "node1/input").read_text()))
    assert [one.text for one in document.findall("HISTORY_RECORDS/HISTORY/HOSTNAME")] == ["node1"]
    assert document.findtext("TEMPLATE/NIC/VN_MAD") == "fw"


def test_each_installed_network_driver_runs_once(network):
    network.site.cloud.nics[7] = ["fw", "ovswitch", "fw", "../bin"]
    network.interrupt_migration()
    network.poll()
    assert [call.split()[1] for call in network.calls] == ["fw/clean", "ovswitch/clean", "fw/post", "ovswitch/post"]


def test_failed_network_driver_run_is_reported_and_retried_by_the_next_leader(network):
    network.interrupt_migration()
    (network.root / "node1/broken").touch()
    network.poll()
    assert (network.site.cloud.guests[7], network.cause()) == ((RUNNING, 1), "network")
    assert all(part in network.site.waits for part in ("VM 7 on node1", "No space left", "finish-network 7"))
    (network.root / "node1/broken").unlink()
    network.site.restart()
    network.poll(3)
    assert (network.calls.count(CLEAN), network.calls[-1], network.cause()) == (1, POST, "")


def test_hung_network_driver_does_not_delay_a_vm_restart(network):
    network.interrupt_migration()
    (network.root / "node1/hangs").touch()
    try:
        network.site.poll(4)
        network.site.cloud.gone[8] = "failed"
        network.site.poll(4)
        assert ("resume", 8, simulated_site.MANAGER) in network.site.cloud.commands
        assert network.cause() == "network"
    finally:
        (network.root / "node1/hangs").unlink()
        network.poll(1)


def test_network_of_a_vm_whose_boot_was_interrupted_is_set_up_before_opennebula_sees_it_run(network):
    network.site.cloud.nics[7] = ["ovswitch"]
    network.site.cloud.begin(7, BOOT_POWEROFF, 0, RESUME, ADA)
    network.site.cloud.arrived.add(7)
    network.poll(1)
    assert network.calls == [], "the driver may still be running"
    network.poll()
    assert network.calls == ["node0 ovswitch/post one-7 node0"]


def test_network_of_a_healthy_vm_is_not_touched(network):
    network.poll(40)
    assert (network.calls, network.site.cloud.changes) == ([], [])


def test_missing_firewall_rules_are_repaired_after_a_second_check(network):
    (network.root / "node0/rules").write_text("-N one-70-0-i\n")
    network.poll(2)
    assert network.calls == []
    network.poll(10)
    assert network.calls == ["node0 fw/post one-7 node0"]


def test_firewall_rules_that_are_being_replaced_or_unreadable_are_not_repaired(network):
    (network.root / "node0/rules").write_text("")
    network.poll(2)
    (network.root / "node0/rules").write_text("-N one-7-0-i\n")
    network.poll()
    (network.root / "node0/rules").unlink()
    network.poll(40)
    assert network.calls == []


def test_report_mode_suggests_a_finish_network_command_that_repairs_the_vm(network, capsys):
    network.site.restart(policy=Policy(reports=True))
    network.interrupt_migration()
    network.poll()
    assert (network.calls, network.cause(), "finish-network 7" in network.site.waits) == ([], "network", True)
    assert (network.finish(), "onevm recover --success 7" in capsys.readouterr().err) == (1, True)
    network.site.cloud.guests[7] = RUNNING, 1
    assert (network.finish(), network.calls) == (0, [CLEAN, POST])
    network.poll()
    assert (network.cause(), network.site.waits) == ("", "")


def test_firewall_rules_are_not_removed_while_libvirt_has_the_vm(network, capsys):
    network.site.cloud.unfinished[1] = "7"
    (network.root / "node1/domains").write_text("one-7\n")
    assert (network.finish(), network.calls) == (1, ["node0 fw/post one-7 node0"])
    assert "libvirt still has the VM" in capsys.readouterr().err


def test_outdated_network_repair_job_does_nothing(network):
    oned = Client(network.site.cloud.url, network.site.session, 5)
    network.interrupt_migration()
    assert (network_drivers.run_job(oned, NetworkJob(7, ("node0",), record=0)), network.calls) == ({}, [])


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
