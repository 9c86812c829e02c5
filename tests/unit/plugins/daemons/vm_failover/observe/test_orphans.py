# SPDX-License-Identifier: Apache-2.0
"""An inherited operation counts as orphaned only if no host has a process that may work on it."""

from __future__ import annotations

import subprocess
from concurrent.futures import wait
from dataclasses import replace
from random import Random

import pytest
from ansible_collections.nebula.ha.plugins.daemons.lib import ssh
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.state import ClusterState
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.observe import orphans
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.driver_processes import (
    COMMAND,
    are_shells_idle,
    parse_processes,
    works_on_frontend,
    works_on_node,
)

from tests.support.ha_manager.states import ACT_POLICY, cloud, make_unresponsive, record, report, vm

NODE = """\
   10       1  9000 /usr/bin/qemu-system-x86_64 -name guest=one-5 -drive file=/var/lib/one//datastores/0/5/disk.0
   20       1  9000 ruby /var/tmp/one/im/kvm.d/monitord-client.rb kvm 1 node1
   21      20     1 bash -s
   22      21     1 virsh domstats one-5
   30      29   500 sshd-session: oneadmin@notty
   31      30   500 bash -s
"""
FRONTEND = "   40      39  9000 ruby /usr/lib/one/mads/one_tm.rb -t 15 -d shared,ceph\n"
COPY = "/bin/bash /var/lib/one/remotes/tm/ceph/cpds node1:/var/lib/one//datastores/0/{}/disk.0 one/one-7 -1 {} 100"


@pytest.mark.parametrize(
    ("command", "works"),
    [
        ("rbd --id libvirt copy one/one-3-5-0 one/one-7", True),
        ("rbd --id libvirt copy one/one-3-50-0 one/one-5", False),
        ("rbd --id libvirt copy one/one-3 one/one-7", True),
        ("restic backup /var/lib/one//datastores/0/5/backup", True),
        ("virsh --connect qemu:///system blockcommit one-5 vda", True),
        ("virsh --connect qemu:///system blockcommit one-6 vda", False),
        ("bash -s", False),
    ],
)
def test_drivers_command_on_a_node_counts_unless_it_names_only_other_vms(command: str, works: bool) -> None:
    assert works_on_node(parse_processes(f"{NODE}32 31 400 {command}"), 5, 60) == works


def test_command_that_names_no_vm_counts_only_if_its_shell_predates_this_leader() -> None:
    assert not works_on_node(parse_processes(f"{NODE}32 31 400 rbd import - one/one-9"), 5, 600)


@pytest.mark.parametrize(
    ("commands", "works"),
    [
        ([], False),
        ([COPY.format(5, 5)], True),
        ([COPY.format(6, 6)], False),
        (["sh -c ssh node1 bash -s ; echo ExitSSHCode: $? 1>&2"], True),
        (["sh -c ssh node10 bash -s ; echo ExitSSHCode: $? 1>&2"], False),
        pytest.param([COPY.format(6, 6)] * 15, True, id="queued"),
    ],
)
def test_drivers_action_on_a_frontend_counts_if_it_may_be_the_vms_or_delay_it(commands: list[str], works: bool) -> None:
    actions = "".join(f"{pid} 40 3 {command}\n" for pid, command in enumerate(commands, 100))
    assert works_on_frontend(parse_processes(FRONTEND + actions), 5, "node1") == works


@pytest.mark.parametrize(("options", "works"), [("kvm -p", False), ("kvm", True)])
def test_action_for_another_vm_counts_if_the_driver_serves_a_node_serially(options: str, works: bool) -> None:
    listing = f"40 39 9000 ruby /usr/lib/one/mads/one_vmm_exec.rb -t 15 -r 0 {options}\n41 40 3 {COPY.format(6, 6)}"
    assert works_on_frontend(parse_processes(listing), 5, "node1") == works


def test_random_process_lists_raise_no_error() -> None:
    random, words = (
        Random(0),
        [*["1", "2", "3", "1", "2", "3", "\n", "\n", "é", "-t"], "bash -s", "/mads/one_tm.rb", "one-1", "9" * 30],
    )
    for _round in range(500):
        processes = parse_processes(" ".join(random.choices(words, k=40)))
        assert all("\n" not in one.command for one in processes)
        assert {works_on_node(processes, 1, 0), works_on_frontend(processes, 1, "2")} <= {True, False}


@pytest.fixture
def hosts(monkeypatch: pytest.MonkeyPatch) -> dict[str, str]:
    """The process list of each host that responds, and the VM's libvirt definition."""
    outputs = {"own": FRONTEND, "oneadmin@fe2": FRONTEND, "node1": NODE, "domain": "<target dev='vda' bus='virtio'/>"}

    def run(host: str, command: str) -> subprocess.CompletedProcess[str]:
        output = outputs.get(host if command == COMMAND else "domain")
        return subprocess.CompletedProcess(command, 255 if output is None else 0, output or "")

    monkeypatch.setattr(ssh, "run", run)
    monkeypatch.setattr(orphans, "_list_local", lambda: parse_processes(outputs["own"]))
    monkeypatch.setattr(orphans, "INTERVAL_S", 0)
    return outputs


def check(times: int, device: str = "vda") -> ClusterState:
    state = replace(cloud(vm(5, state=17, hotplugged=device), node1=report(running=[5])), interrupted=frozenset({5}))
    return watch(replace(state, unchanged={5: 15.0}), times)


def watch(state: ClusterState, times: int = 4, finder: orphans.OrphanFinder | None = None) -> ClusterState:
    finder = finder or orphans.OrphanFinder(["fe2"], ACT_POLICY)
    for _check in range(times):
        finder.update(state)
        wait([finder._check] if finder._check else [])
    return finder.update(state)


def test_operation_is_orphaned_after_three_checks_even_if_the_former_leader_is_down(hosts: dict[str, str]) -> None:
    del hosts["oneadmin@fe2"]
    assert (check(2).orphaned, check(3).orphaned) == (set(), {5})
    assert (check(3).unplugged, check(3, "vdb").unplugged) == (set(), {5})


@pytest.mark.parametrize("host", ["own", "oneadmin@fe2"])
def test_operation_is_not_orphaned_while_any_frontend_runs_its_driver(hosts: dict[str, str], host: str) -> None:
    hosts[host] += f"41 40 3 {COPY.format(5, 5)}"
    assert not check(4).orphaned


@pytest.mark.parametrize("failing", ["node1", "domain"])
def test_operation_is_not_orphaned_if_its_node_cannot_be_queried(hosts: dict[str, str], failing: str) -> None:
    del hosts[failing]
    assert not check(4).orphaned


@pytest.mark.usefixtures("hosts")
def test_operation_is_not_orphaned_while_a_frontend_is_too_slow_to_answer(monkeypatch: pytest.MonkeyPatch) -> None:
    run = ssh.run
    monkeypatch.setattr(ssh, "run", lambda host, command: None if host == "oneadmin@fe2" else run(host, command))
    assert not check(4).orphaned


def test_node_is_idle_unless_a_drivers_shell_runs_a_command() -> None:
    listings = (NODE, f"{NODE}32 31 400 rbd clone a b", "")
    assert [are_shells_idle(parse_processes(text)) for text in listings] == [True, False, False]


VM_DRIVER = "50 39 9000 ruby /usr/lib/one/mads/one_vmm_exec.rb -t 15 -r 0 kvm -p\n"
OWN_BACKUP = replace(cloud(vm(5, state=69), node1=report(running=[5])), unchanged={5: 7200.0})


def test_operation_of_this_leader_is_orphaned_only_if_its_driver_is_known_and_idle(hosts: dict[str, str]) -> None:
    assert not watch(OWN_BACKUP).orphaned
    hosts["own"] += VM_DRIVER
    assert not watch(replace(OWN_BACKUP, unchanged={5: 30.0})).orphaned
    assert watch(OWN_BACKUP).orphaned == {5}
    hosts["node1"] += "32 31 400 rbd export one/one-3 -"
    assert not watch(OWN_BACKUP).orphaned
    finder = orphans.OrphanFinder(["fe2"], ACT_POLICY)
    assert watch(make_unresponsive(OWN_BACKUP), finder=finder).orphaned == {5}
    assert not finder.update(OWN_BACKUP).orphaned
    wait([finder._check])
    del hosts["node1"]
    for running, orphaned in (([5], set()), ([], {5})):
        stopping = report(running=running, shutting_down=True, drivers_idle=True)
        assert watch(replace(OWN_BACKUP, reports={"node1": stopping})).orphaned == orphaned


def test_long_operation_of_this_leader_causes_no_ssh(hosts: dict[str, str], monkeypatch: pytest.MonkeyPatch) -> None:
    hosts["own"] += f"{VM_DRIVER}51 50 7200 sh -c ssh node1 bash -s ; echo ExitSSHCode: $? 1>&2"
    monkeypatch.delattr(ssh, "run")
    assert not watch(OWN_BACKUP).orphaned


def test_failed_vm_waits_for_libvirt_and_for_the_commands_on_its_node(hosts: dict[str, str]) -> None:
    state = cloud(vm(5, record(ran=0), state=39))
    assert watch(state).orphaned == {5}
    domain = hosts.pop("domain")
    assert not watch(state).orphaned
    hosts.update(domain=domain, node1=f"{NODE}32 31 400 rbd clone one/one-3@snap one/one-3-5-0")
    assert not watch(state).orphaned
