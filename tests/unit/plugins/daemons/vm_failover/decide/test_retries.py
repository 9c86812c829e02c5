# SPDX-License-Identifier: Apache-2.0
"""A VM in a failure state gets a few attempts, and starts elsewhere only if its node can no longer start it."""

from __future__ import annotations

from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.notes import plan_notes
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.retries import DELAYS_S, RETRIES_ATTRIBUTE
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.rules import decide
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.state import (
    BLOCKLISTED,
    OFF,
    Action,
    ClusterState,
    Policy,
)
from ansible_collections.nebula.ha.plugins.module_utils._placement.scheduler import Guest

from tests.support.ha_manager.states import (
    ACT_POLICY,
    MONITOR,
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

LCM_INIT, PROLOG, CLEANUP_RESUBMIT, BOOT_FAILURE, PROLOG_FAILURE, EPILOG_FAILURE = 0, 1, 15, 36, 39, 40
BOOT, BOOT_UNDEPLOY_FAILURE, BOOT_STOPPED_FAILURE = 2, 47, 48
UNDEPLOY_HARD = 6
UNPREPARED, UNBOOTED = vm(1, record(ran=0), state=PROLOG_FAILURE), vm(1, record(ran=5), state=BOOT_FAILURE)
ELSEWHERE = [(UNPREPARED, Action.RECREATE), (UNBOOTED, Action.FINISH)]


def idle(guest: Guest, **reports: object) -> ClusterState:
    return replace(cloud(guest, **reports), orphaned=frozenset({1}))


@pytest.mark.parametrize("guest", [UNPREPARED, UNBOOTED, vm(state=EPILOG_FAILURE)])
def test_vm_that_keeps_failing_gets_five_attempts_at_growing_intervals(guest: Guest) -> None:
    for delay in DELAYS_S:
        assert steps(replace(idle(guest), unchanged={1: delay - 1})) == []
        step = only(decide(replace(idle(guest), unchanged={1: delay}), ACT_POLICY))
        assert step.action is Action.RETRY
        guest = replace(guest, user_template={RETRIES_ATTRIBUTE: step.retries})
    assert messages(idle(guest)) == ""
    assert steps(make_unresponsive(cloud(guest), OFF)) == [(Action.START, "node1")]


def test_vm_counts_as_down_while_its_failed_start_is_repeated() -> None:
    booting = replace(UNBOOTED, state=BOOT)
    repeated = replace(booting, user_template={RETRIES_ATTRIBUTE: only(decide(idle(UNBOOTED), ACT_POLICY)).retries})
    assert not decide(cloud(booting), ACT_POLICY).down
    assert decide(cloud(repeated), ACT_POLICY).down == ((repeated, "does not run, and waits in the state BOOT"),)
    assert not decide(cloud(repeated, node1=report(running=[1])), ACT_POLICY).down


@pytest.mark.parametrize(
    "note", ["0 start 5", "7 transfer 5", "0 transfer ²", f"0 transfer {'9' * 5000}", "0 transfer -1"]
)
def test_note_of_another_operation_or_of_the_owner_counts_as_no_attempt(note: str) -> None:
    guest = vm(state=EPILOG_FAILURE, user_template={RETRIES_ATTRIBUTE: note})
    assert only(decide(idle(guest), ACT_POLICY)).retries == "0 transfer 1"


@pytest.mark.parametrize("guest", [UNPREPARED, UNBOOTED])
def test_failed_start_is_left_alone_in_doubt(guest: Guest) -> None:
    assert steps(idle(guest), Policy()) == []
    for state in (
        cloud(guest),
        replace(idle(guest), paused=True),
        replace(idle(guest), ceph_full=True, cephfs=True),
        replace(idle(guest), disabled=frozenset({"node1"})),
        replace(idle(guest), clock=idle(guest).clock + 86400),
        idle(replace(guest, user_template={"NEBULA_HA_FAILOVER": "NO"})),
        idle(guest, node1=report(-5.0)),
        idle(guest, node1=report(shutting_down=True)),
        idle(guest, node1=report(disk_failed=5.0)),
        idle(guest, node1=None),
        idle(guest, node2=report(running=[1], incoming=[1])),
        make_unresponsive(idle(guest), seconds=3.0),
        make_unresponsive(idle(guest), BLOCKLISTED),
    ):
        assert steps(state) == []


@pytest.mark.parametrize(("guest", "action"), ELSEWHERE)
def test_failed_start_leaves_a_node_that_is_fenced_or_shuts_down_without_a_transfer(
    guest: Guest, action: Action
) -> None:
    stopping = cloud(guest, node1=report(shutting_down=True, drivers_idle=True))
    for state in (make_unresponsive(cloud(guest), OFF), stopping):
        assert steps(state) == [(action, "vm1")]
        assert steps(replace(state, paused=True)) == []
    assert steps(cloud(guest, node1=report(shutting_down=True, drivers_idle=True, running=[1]))) == []


def test_failed_boot_of_an_undeployed_vm_leaves_a_fenced_node_unless_the_vm_may_run_elsewhere() -> None:
    guest = vm(1, record(UNDEPLOY_HARD, USER, node=2), record(ran=5), state=BOOT_UNDEPLOY_FAILURE)
    assert steps(make_unresponsive(cloud(guest), OFF)) == [(Action.FINISH, "vm1")]
    for state in (
        make_unresponsive(cloud(guest)),
        make_unresponsive(cloud(guest), BLOCKLISTED),
        make_unresponsive(cloud(guest, node2=None), OFF),
        make_unresponsive(cloud(guest, node3=report(running=[1], incoming=[1])), OFF),
        make_unresponsive(cloud(replace(guest, datastore=1)), OFF),
    ):
        assert (Action.FINISH, "vm1") not in steps(state)


def test_prolog_on_a_node_that_shuts_down_is_failed_only_without_a_driver() -> None:
    state = cloud(replace(UNPREPARED, state=PROLOG), node1=report(shutting_down=True, drivers_idle=True))
    assert (steps(state), steps(replace(state, interrupted=frozenset({1})))) == ([], [(Action.FAIL, "vm1")])
    assert steps(replace(state, orphaned=frozenset({1}))) == [(Action.FAIL, "vm1")]


@pytest.mark.parametrize(
    "history", [(record(), record(ran=0)), (replace(record(ran=0), seq=3),), (record(ran=0),) * 10]
)
def test_vm_is_not_recreated_if_it_may_have_run_or_keeps_failing(history: tuple) -> None:
    assert steps(make_unresponsive(cloud(vm(1, *history, state=PROLOG_FAILURE)), OFF)) == [(Action.START, "node1")]
    for state in (LCM_INIT, CLEANUP_RESUBMIT) if len(history) < 10 else ():
        assert "makes no progress" in messages(idle(vm(1, *history, state=state)))


def test_deployment_that_was_interrupted_before_its_prolog_is_scheduled_again() -> None:
    assert steps(idle(replace(UNPREPARED, state=LCM_INIT))) == [(Action.RECREATE, "vm1")]
    assert steps(idle(replace(UNPREPARED, state=CLEANUP_RESUBMIT))) == [(Action.FINISH, "vm1")]


def test_vm_that_opennebula_finds_off_before_it_has_left_its_node_starts_unless_its_owner_stopped_it() -> None:
    state = cloud(UNBOOTED, node1=report(shutting_down=True, drivers_idle=True))
    ((_guest, note),) = plan_notes(state, ACT_POLICY, decide(state, ACT_POLICY).steps)
    noted = {"NEBULA_HA_DESIRED": note}
    assert steps(cloud(off(1, record(MONITOR), user_template=noted))) == [(Action.RESUME, "vm1")]
    assert steps(cloud(off(1, record(MONITOR), user_template=noted), node1=report(stopped=[1]))) == []
    assert steps(cloud(off(1, record(POWEROFF_HARD, USER), user_template=noted))) == []


def test_saved_memory_of_a_stopped_vm_is_not_discarded_if_qemu_fails_to_load_it() -> None:
    guest = replace(UNBOOTED, state=BOOT_STOPPED_FAILURE)
    assert steps(idle(guest)) == [(Action.RETRY, "vm1")]
    assert steps(idle(guest, node1=report(failed=[1]))) == []
