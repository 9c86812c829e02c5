# SPDX-License-Identifier: Apache-2.0
"""The rules for VMs that run where OpenNebula does not record them."""

from __future__ import annotations

from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.protection import Setup, evaluate
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.records import correct_allocations
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.rules import decide
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.state import (
    BLOCKLISTED,
    OFF,
    ON,
    Action,
    Decision,
    Policy,
)
from ansible_collections.nebula.ha.plugins.module_utils._placement.lcm_states import STATES
from ansible_collections.nebula.ha.plugins.module_utils._placement.scheduler import SUSPENDED, UNKNOWN

from tests.support.ha_manager.states import (
    ACT_POLICY,
    LIVE_MIGRATE,
    MANAGER,
    MIGRATE,
    MONITOR,
    NAMES,
    NODES,
    POWEROFF_HARD,
    RESUME,
    USER,
    cloud,
    make_unresponsive,
    off,
    only,
    record,
    report,
    steps,
    vm,
)

NUMBERS = {row.name: number for number, row in STATES.items()}
PENDING, STOPPED, DONE, UNDEPLOYED = 1, 4, 6, 9
UNDEPLOY_HARD, STOP = 6, 9
RUNS, ARRIVES = report(running=[1]), report(running=[1], incoming=[1])
CORRECT = "On the leader: sudo -u oneadmin nebula-vm-failover correct 1"
FAILED_OVER = record(MIGRATE, MANAGER, node=2), record(MIGRATE, MANAGER)


def in_state(name, *history):
    return vm(1, *history, state=NUMBERS[name])


def detached(vm_state, action=UNDEPLOY_HARD):
    return vm(1, record(action, USER), state=0, vm_state=vm_state)


def astray(guest, **reports):
    """Return a cloud that records a VM on node1, or on none, and runs it on node2."""
    state = cloud(*[guest] * guest.occupies, **{"node2": RUNS, **reports})
    return replace(state, detached=[guest] * (not guest.occupies))


def status(state, policy=ACT_POLICY):
    (found,) = evaluate(state, policy, Setup(NAMES)).vms
    return found


@pytest.mark.parametrize(
    ("guest", "action"),
    [
        (vm(), Action.CLAIM),
        (vm(1, state=UNKNOWN), Action.FOLLOW),
        (off(1, record(MONITOR)), Action.FOLLOW),
        (off(1, record(POWEROFF_HARD, USER)), Action.FOLLOW),
        (off(1, record(MONITOR), record(RESUME, USER)), Action.FOLLOW),
        (replace(off(1), vm_state=SUSPENDED), Action.FOLLOW),
        (off(1, record(MIGRATE, MANAGER, node=2, ran=0)), Action.ADOPT),
        (detached(UNDEPLOYED), Action.ADOPT),
        (detached(PENDING), Action.ADOPT),
        (detached(STOPPED, STOP), Action.ADOPT),
        (in_state("BOOT_FAILURE", *FAILED_OVER), Action.FINISH),
        (in_state("BOOT_UNDEPLOY_FAILURE"), Action.FINISH),
        (in_state("BOOT_STOPPED_FAILURE"), Action.FINISH),
        (in_state("EPILOG_UNDEPLOY_FAILURE"), Action.FINISH),
        (in_state("PROLOG_MIGRATE_POWEROFF_FAILURE"), Action.FINISH),
    ],
)
def test_wrong_record_is_corrected_in_act_mode_and_otherwise_reported(guest, action):
    state = astray(guest)
    step = only(decide(state, ACT_POLICY))
    assert (step.action, step.target, step.corrects) == (action, NODES[1], True)
    for one, policy in ((state, Policy()), (replace(state, paused=True), ACT_POLICY)):
        found = status(one, policy)
        assert (steps(one, policy), found.state, found.cause, found.remedy) == ([], "unprotected", "record", CORRECT)
        assert found.reason.startswith("runs on node2, but OpenNebula lists it as ")


@pytest.mark.parametrize("name", sorted(NUMBERS))
@pytest.mark.parametrize("history", [(record(),), FAILED_OVER], ids=["owner", "manager"])
def test_no_state_leads_to_a_start_beside_a_running_copy(name, history):
    guest = in_state(name, *history)
    state = replace(astray(guest, node2=report(), node3=RUNS), interrupted=frozenset({1}), orphaned=frozenset({1}))
    for step in decide(state, ACT_POLICY).steps:
        boots = name.startswith("PROLOG") and "POWEROFF" not in name and "SUSPEND" not in name
        assert step.action not in (Action.RESUME, Action.MOVE, Action.RECREATE) and not boots
        assert step.action is not Action.RETRY or name == "MIGRATE"
        assert step.action is not Action.DESTROY or name in ("EPILOG", "EPILOG_FAILURE")
    assert (status(state).cause, bool(status(state).remedy)) == ("record", True)


@pytest.mark.parametrize("name", ["BOOT_POWEROFF", "SHUTDOWN_POWEROFF", "PROLOG_MIGRATE_POWEROFF"])
def test_operation_is_ended_only_when_it_has_no_driver(name):
    state = astray(in_state(name))
    assert steps(state) == []
    assert steps(replace(state, orphaned=frozenset({1}))) == [(Action.FINISH, "vm1")]


@pytest.mark.parametrize(
    "state",
    [
        pytest.param(cloud(vm(), node1=RUNS, node2=ARRIVES), id="virsh migrate in progress"),
        pytest.param(astray(in_state("MIGRATE", record(LIVE_MIGRATE, node=2), record(ran=0)), node1=RUNS), id="live"),
        pytest.param(astray(in_state("SAVE_MIGRATE", record(MIGRATE, node=2), record(ran=0))), id="cold"),
        pytest.param(cloud(vm(1, state=UNKNOWN), node1=RUNS), id="UNKNOWN on its node"),
    ],
)
def test_true_record_is_left_alone(state):
    assert (steps(state), status(state).state) == ([], "protected")


def test_correction_waits_for_a_migration_that_was_declared_successful():
    state = astray(vm(), node1=ARRIVES)
    assert (steps(state), status(state).cause) == ([], "record")


@pytest.mark.parametrize(
    ("state", "remedy"),
    [
        (astray(replace(vm(), copies_files=True)), "`virsh shutdown one-1` on node2"),
        (astray(detached(UNDEPLOYED, action=0)), "`virsh shutdown one-1` on node2"),
        (replace(astray(detached(UNDEPLOYED)), adopts=False), "`virsh shutdown one-1` on node2"),
        (astray(in_state("PROLOG_UNDEPLOY_FAILURE")), "`virsh shutdown one-1` on node2"),
        (astray(detached(DONE)), "on node2: virsh destroy one-1"),
        (astray(vm(), node1=None), "Start nebula-vm-agent on node1"),
    ],
)
def test_record_that_cannot_be_corrected_has_a_remedy(state, remedy):
    assert steps(state) == []
    assert remedy in status(state).remedy


def test_vm_is_started_on_its_own_node_only_once_and_with_the_patch():
    moved = record(MIGRATE, MANAGER, node=2, ran=0)
    assert steps(astray(off(1, moved, record(RESUME, USER, node=2)))) == []
    assert steps(replace(astray(off(1, moved)), adopts=False)) == []
    assert steps(astray(replace(off(1, moved), vm_state=SUSPENDED))) == []
    assert steps(replace(astray(vm(1, state=UNKNOWN)), adopts=False)) == [(Action.CLAIM, "vm1")]


@pytest.mark.parametrize("reports", [{"node1": RUNS}, {"node3": RUNS}])
@pytest.mark.parametrize("policy", [ACT_POLICY, Policy()])
def test_operator_chooses_between_two_copies(reports, policy):
    state = astray(vm(), **reports)
    found = status(state, policy)
    assert (steps(state, policy), found.state, found.cause) == ([], "down", "copies")
    assert "node2" in found.reason and found.remedy.endswith("correct 1 --keep NODE")


def test_copy_on_a_blocklisted_node_is_destroyed_and_not_adopted():
    state = replace(astray(vm(1, *FAILED_OVER), node1=RUNS), marks={"node2": BLOCKLISTED})
    assert (steps(state), status(state).cause != "copies") == ([(Action.CLEAR, "node2")], True)
    assert steps(replace(astray(off(1, *FAILED_OVER)), marks={"node2": BLOCKLISTED})) == [(Action.CLEAR, "node2")]


@pytest.mark.parametrize("action", [MIGRATE, POWEROFF_HARD])
def test_copy_that_has_survived_its_fencing_keeps_the_node_marked_and_is_not_adopted(action):
    state = replace(astray(off(1, record(action, node=2), record(MIGRATE, ran=0))), marks={"node2": ON})
    assert (steps(state), status(state).remedy.endswith("Run there: virsh destroy one-1")) == ([], True)
    assert steps(replace(state, reports={"node1": report(), "node3": report()})) == []


def test_vm_follows_a_live_migration_to_a_node_that_has_just_returned():
    guest = vm(1, record(LIVE_MIGRATE), record(node=2, ran=0), record())
    assert (Action.CLAIM, "vm1") in steps(replace(astray(guest), marks={"node2": ON}))


def test_guest_that_has_suspended_itself_has_a_true_record():
    state = cloud(replace(off(1, record(MONITOR)), vm_state=SUSPENDED), node1=RUNS)
    assert (steps(state), evaluate(state, ACT_POLICY, Setup(NAMES)).vms) == ([], [])


def test_vm_that_is_recorded_on_a_fenced_node_follows_its_copy():
    assert steps(make_unresponsive(astray(vm()), OFF)) == [(Action.FORCE_PROBE, "node1")]
    assert steps(make_unresponsive(astray(off(1)), OFF)) == [(Action.FOLLOW, "vm1")]


def test_record_that_changed_after_the_last_report_of_its_fenced_node_is_corrected():
    state = replace(astray(off(1)), unverified=frozenset({1}))
    assert (steps(state), steps(make_unresponsive(state, OFF))) == ([], [(Action.FOLLOW, "vm1")])


def counted(guest, *nodes):
    state = astray(guest, node2=report())
    return replace(state, nodes=[replace(one, vms=frozenset({1} if one.id in nodes else ())) for one in NODES])


@pytest.mark.parametrize(
    ("state", "names"),
    [
        (counted(detached(DONE), 2), ["node2"]),
        (counted(off(1), 1, 3), ["node3"]),
        (counted(vm(), 2), ["node1", "node2"]),
        (counted(vm(), 1), []),
        (counted(in_state("MIGRATE", record(node=2), record()), 1, 2), []),
        (counted(in_state("EPILOG_FAILURE")), []),
        (replace(counted(vm(), 2), unchanged={1: 10.0}), []),
    ],
)
def test_allocations_follow_the_record_of_a_vm_at_rest(state, names):
    assert [step.node.name for step in correct_allocations(state, ACT_POLICY, Decision()).steps] == names
    found = correct_allocations(state, Policy(), Decision())
    assert (found.steps, [one.endswith("correct 1") for one in found.messages]) == ((), [True] * len(names))


def test_allocation_of_a_vm_with_huge_pages_is_only_reported():
    found = correct_allocations(counted(replace(detached(DONE), page_size=2048), 2), ACT_POLICY, Decision())
    assert (found.steps, "onedb fsck" in found.messages[0]) == ((), True)
