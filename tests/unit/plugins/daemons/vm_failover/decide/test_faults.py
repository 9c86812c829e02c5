# SPDX-License-Identifier: Apache-2.0
"""Rules for nodes with disk or storage faults, for watchdog fencing, and for the VMs on a fenced node."""

from __future__ import annotations

from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.desired import (
    BOOT,
    BOOT_FAILURE,
    BOOT_POWEROFF,
    SHUTDOWN_POWEROFF,
)
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.rules import decide
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.state import (
    BOOT_TIMEOUT_S,
    OFF,
    ON,
    Action,
    ClusterState,
    Lease,
)
from ansible_collections.nebula.ha.plugins.module_utils._placement.scheduler import UNKNOWN

from tests.support.ha_manager.states import (
    ACT_POLICY,
    GIB,
    MANAGER,
    MIGRATE,
    MONITOR,
    NODES,
    POWEROFF_HARD,
    USER,
    cloud,
    make_unresponsive,
    messages,
    off,
    only,
    record,
    report,
    steps,
    vm,
)

FENCE, RELEASE = [(Action.FENCE, "node1")], [(Action.START, "node1")]
DEAD = make_unresponsive(cloud(vm(), node1=report(running=[1])))


def leased(state: ClusterState, revoked: bool = False, expired: bool = False) -> ClusterState:
    return replace(state, bmcs=frozenset(), leases={"node1": Lease("a", 10, revoked, expired)})


def test_node_with_a_dead_root_disk_is_fenced_if_all_its_vms_can_move() -> None:
    assert steps(cloud(vm(), node1=report(running=[1], disk_failed=30.0))) == FENCE
    assert steps(cloud(vm(), node1=report(running=[1], disk_failed=29.0))) == []
    spared = cloud(vm(), vm(2, datastore=100), node1=report(running=[1, 2], disk_failed=30.0))
    assert steps(spared) == []
    assert "node1 cannot write to its root disk, but fencing would stop VMs" in messages(spared)


@pytest.mark.parametrize(
    ("own", "others", "fenced"),
    [
        pytest.param(-60.0, (1000.0, 1000.0), True, id="only this node"),
        pytest.param(-59.0, (1000.0, 1000.0), False, id="below the timeout"),
        pytest.param(-9000.0, (-9000.0, -9000.0), False, id="all nodes"),
        pytest.param(-9000.0, (-9000.0, 1000.0), False, id="two of three nodes"),
        pytest.param(-9000.0, (299.0, 400.0), False, id="others recovered recently"),
        pytest.param(-9000.0, (300.0, 400.0), True, id="others recovered long ago"),
    ],
)
def test_node_is_fenced_for_lost_storage_only_if_the_other_nodes_have_it(
    own: float, others: tuple[float, float], fenced: bool
) -> None:
    state = cloud(vm(), node1=report(own, running=[1]), node2=report(others[0]), node3=report(others[1]))
    assert steps(state) == (FENCE if fenced else [])


def test_node_that_lost_storage_is_not_fenced_if_it_runs_an_unaffected_vm() -> None:
    assert steps(cloud(vm(), vm(2, datastore=100), node1=report(-100.0, running=[1, 2]))) == []


def test_crashed_vm_is_moved_off_a_faulty_node_without_fencing() -> None:
    for faulty in (report(-100.0), report(disk_failed=30.0)):
        assert steps(cloud(off(1, record(POWEROFF_HARD, MANAGER)), node1=faulty)) == [(Action.MOVE, "vm1")]


def test_vm_due_for_a_restart_moves_only_to_a_node_whose_ha_agent_reports() -> None:
    state = cloud(off(1, record(POWEROFF_HARD, MANAGER)), node1=report(shutting_down=True), node2=None)
    assert (
        only(decide(state, ACT_POLICY)).target
        == only(decide(make_unresponsive(state, OFF), ACT_POLICY)).target
        == NODES[2]
    )


def test_node_without_an_agent_is_not_fenced() -> None:
    assert messages(cloud(vm(), node1=None)) == ""


def test_rebooting_node_is_fenced_only_for_vms_that_should_run() -> None:
    stopping = report(failed=[1], shutting_down=True)
    assert steps(make_unresponsive(cloud(node1=stopping))) == []
    assert steps(make_unresponsive(cloud(node1=stopping), seconds=BOOT_TIMEOUT_S)) == FENCE
    patient = replace(ACT_POLICY, boot_timeout=2 * BOOT_TIMEOUT_S)
    assert steps(make_unresponsive(cloud(node1=stopping), seconds=BOOT_TIMEOUT_S), patient) == []
    assert steps(make_unresponsive(cloud(vm(), node1=stopping))) == FENCE


def test_rebooting_node_is_not_fenced_for_vms_that_cannot_move() -> None:
    stopping = report(failed=[1], shutting_down=True)
    for guest in (vm(datastore=100), vm(bound="uses a PCI device of the node")):
        assert steps(make_unresponsive(cloud(guest, node1=stopping))) == []


def test_watchdog_fencing_revokes_the_lease_and_waits_for_its_expiry() -> None:
    assert steps(leased(DEAD)) == [(Action.REVOKE, "node1")]
    for last in ({}, {"node1": report(lease="a")}):
        assert "waiting for its watchdog" in messages(replace(leased(DEAD, revoked=True), last_reports=last))
    assert steps(leased(DEAD, revoked=True, expired=True)) == [(Action.EXPIRE, "node1")]


def test_node_whose_agent_gave_up_its_lease_needs_manual_fencing() -> None:
    state = replace(leased(DEAD, revoked=True), last_reports={"node1": report(lease="")})
    assert steps(state) == []
    assert "is-off node1" in messages(state)


def test_fencing_prefers_the_bmc_to_the_watchdog_and_uses_blocklisting_only_for_ceph_disks() -> None:
    assert steps(replace(leased(DEAD), bmcs=DEAD.bmcs)) == FENCE
    state = replace(leased(DEAD), ceph=True)
    assert steps(state) == [(Action.REVOKE, "node1")]
    assert steps(replace(state, guests=[vm(has_other_disks=False)])) == [(Action.BLOCKLIST, "node1")]


def test_responding_node_with_an_expired_watchdog_lease_does_not_count_as_fenced() -> None:
    broken = cloud(vm(), node1=report(running=[1], disk_failed=90.0))
    assert "cannot be fenced automatically" in messages(leased(broken, revoked=True, expired=True))


def test_revoked_watchdog_lease_is_restored_before_a_vm_starts_on_its_node() -> None:
    state = cloud(off(1, record(POWEROFF_HARD, MANAGER)))
    assert steps(leased(state, revoked=True, expired=True)) == [(Action.RESTORE, "node1")]
    assert steps(leased(state)) == [(Action.RESUME, "vm1")]


def test_pausing_ha_stops_fencing_and_failover() -> None:
    assert "HA is paused" in messages(replace(DEAD, paused=True))
    assert steps(replace(make_unresponsive(cloud(vm(state=UNKNOWN)), OFF), paused=True)) == []


def test_stopped_vms_are_moved_off_a_fenced_node_last_and_stay_off() -> None:
    stopped = off(1, record(POWEROFF_HARD, USER))
    assert steps(make_unresponsive(cloud(stopped, off(2, record(POWEROFF_HARD, MANAGER))), OFF)) == [
        (Action.MOVE, "vm2")
    ]
    assert steps(make_unresponsive(cloud(stopped), OFF)) == [(Action.MOVE_STOPPED, "vm1")]
    assert steps(make_unresponsive(cloud(replace(stopped, system_driver="ceph")), OFF)) == RELEASE


@pytest.mark.parametrize("last_report", [report(running=[1]), None], ids=["same leader", "new leader"])
@pytest.mark.parametrize(
    ("last", "moves"),
    [
        (record(MONITOR), False),
        (record(MONITOR, ago=10), False),
        (record(MONITOR, ago=20), True),
        (record(POWEROFF_HARD, USER), True),
    ],
)
def test_vm_that_oned_finds_off_as_its_fenced_node_returns_is_not_moved_as_stopped(last_report, last, moves) -> None:
    state = make_unresponsive(cloud(off(1, last), node1=last_report), OFF, seconds=9.5)
    assert steps(state) == ([(Action.MOVE_STOPPED, "vm1")] if moves else RELEASE)


def test_vm_that_its_guest_shut_down_does_not_fail_over() -> None:
    step = only(decide(make_unresponsive(cloud(vm(state=UNKNOWN), node1=report(stopped=[1])), OFF), ACT_POLICY))
    assert (step.action, step.waiting) == (Action.START, ())


def test_higher_priority_vm_gets_scarce_capacity() -> None:
    state = make_unresponsive(cloud(vm(1, state=UNKNOWN), vm(2, state=UNKNOWN, priority=1)), OFF)
    state = replace(state, nodes=[NODES[0], replace(NODES[1], memory=GIB)])
    assert steps(state) == [(Action.MOVE, "vm2")]


@pytest.mark.parametrize("lcm_state", [69, 70])
def test_running_backup_is_aborted_only_after_its_node_is_fenced(lcm_state: int) -> None:
    state = cloud(vm(1, state=lcm_state))
    assert steps(make_unresponsive(state, OFF)) == [(Action.FAIL, "vm1")]
    assert steps(make_unresponsive(state)) == FENCE


@pytest.mark.parametrize("lcm_state", [SHUTDOWN_POWEROFF, BOOT_FAILURE, BOOT, BOOT_POWEROFF])
def test_vm_operation_stuck_on_a_fenced_node_is_finished_by_the_ha_manager(lcm_state: int) -> None:
    state = replace(cloud(vm(1, record(MIGRATE, MANAGER), state=lcm_state)), interrupted=frozenset({1}))
    assert steps(make_unresponsive(state, OFF)) == [(Action.FINISH, "vm1")]
    assert steps(make_unresponsive(state, ON, seconds=BOOT_TIMEOUT_S)) == FENCE


@pytest.mark.parametrize(
    ("uptime", "seen", "fenced"), [(590.0, False, False), (60.0, True, True), (610.0, False, True)]
)
def test_slowly_booting_node_is_not_fenced_right_after_a_site_power_failure(uptime, seen, fenced):
    booted = report(clock=uptime)
    state = make_unresponsive(cloud(vm(), node1=booted if seen else None, node2=booted, node3=booted))
    assert steps(state) == ([(Action.FENCE, "node1")] if fenced else [])


@pytest.mark.parametrize("others", [0, 2])
def test_booting_node_is_not_fenced_while_no_other_node_accepts_vms(others):
    state = make_unresponsive(cloud(vm(), node1=None))
    state = replace(state, nodes=[state.nodes[0], *(replace(one, serves=False) for one in state.nodes[1 : 1 + others])])
    assert "no other node can take its VMs: not fencing yet" in messages(state)
    assert steps(make_unresponsive(state, seconds=BOOT_TIMEOUT_S)) == FENCE
    assert steps(replace(state, frozen=frozenset({"node1"}))) == FENCE


def test_a_broken_node_is_not_fenced_if_that_would_cost_the_quorum():
    state = replace(cloud(vm(), node1=report(running=[1], disk_failed=30.0)), indispensable=frozenset({"node1"}))
    assert "quorum: not fencing" in messages(state)


@pytest.mark.parametrize(
    ("storage", "memory", "reason"),
    [
        ({"share": -5.0}, 1, "needs the shared storage, which node2 cannot access"),
        ({"share": 99.0, "rados": -5.0}, 1, "needs Ceph, which node2 cannot access"),
        ({"share": -5.0}, 1 << 30, "has that capacity"),
    ],
)
def test_stalled_storage_is_not_reported_as_missing_capacity(storage, memory, reason) -> None:
    stalled, guest = replace(report(), storage=storage), vm(state=UNKNOWN, images=("one/disk",), memory=memory)
    state = make_unresponsive(cloud(guest, node2=stalled, node3=stalled), OFF)
    assert reason in " ".join(decide(state, ACT_POLICY).messages)
