# SPDX-License-Identifier: Apache-2.0
"""Restarting VMs on nodes that respond: crashes, stops, limits, cold starts and upgrades."""

from __future__ import annotations

from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.desired import (
    BOOT_POWEROFF,
    FAILOVER_ATTRIBUTE,
    MOVE_FAILED,
    SHUTDOWN_POWEROFF,
    STABLE_S,
)
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.rules import decide
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.state import ON, Action, ClusterState, Policy
from ansible_collections.nebula.ha.plugins.module_utils._placement.scheduler import UNKNOWN, Guest, HistoryRecord

from tests.support.ha_manager.states import (
    ACT_POLICY,
    MANAGER,
    MIGRATE,
    MONITOR,
    NODES,
    ONEADMIN,
    POWEROFF_HARD,
    RESUME,
    USER,
    cloud,
    messages,
    off,
    only,
    record,
    report,
    steps,
    vm,
    why_down,
)

CLAIMED = record(POWEROFF_HARD, MANAGER)
# oned records a resume under the VM's owner.
RESUMED = record(RESUME, USER, ran=2, ago=100)
CRASHED = cloud(vm(), node1=report(failed=[1]))


def crashes(count: int, node: int = 1, ago: int = 100) -> list[HistoryRecord]:
    return [record(POWEROFF_HARD, MANAGER, node, ran=20, ago=ago)] * count


def test_crashed_vm_is_powered_off_by_the_manager_and_then_resumed() -> None:
    assert steps(CRASHED) == [(Action.CLAIM, "vm1")]
    assert why_down(replace(CRASHED, guests=[vm(1, CLAIMED, state=SHUTDOWN_POWEROFF)])) == "is being restarted"
    assert steps(replace(CRASHED, guests=[off(1, CLAIMED)])) == [(Action.RESUME, "vm1")]


def test_vm_is_resumed_if_opennebula_noticed_its_crash_first() -> None:
    assert steps(replace(CRASHED, guests=[off(1, record(MONITOR))])) == [(Action.RESUME, "vm1")]


def test_no_vm_is_restarted_on_an_outdated_or_missing_agent_report() -> None:
    assert steps(replace(CRASHED, unverified=frozenset({1}))) == []
    assert steps(cloud(vm(), node1=report(failed=[1], settled=False))) == []
    assert why_down(cloud(off(1, CLAIMED), node1=None)) == "waits for the agent on node1"


def test_vm_that_may_run_elsewhere_is_not_restarted() -> None:
    arriving = report(running=[1], incoming=[1])
    assert "copy that runs on node2" in why_down(cloud(vm(), node1=report(failed=[1]), node2=arriving))
    assert "may be running on node2" in why_down(replace(cloud(vm(), node2=None), strays=frozenset({1})))
    assert steps(cloud(vm(), node1=report(failed=[1]), node2=None)) == [(Action.CLAIM, "vm1")]


def test_guest_shutdown_is_recorded_and_the_vm_is_not_restarted() -> None:
    state = cloud(vm(), node1=report(stopped=[1]))
    assert steps(state) == [(Action.RECORD_STOP, "vm1")]
    for last in (record(MONITOR), record(POWEROFF_HARD, ONEADMIN)):
        assert why_down(replace(state, guests=[off(1, last)])) == ""


def test_guest_shutdown_cancels_a_pending_restart() -> None:
    state = cloud(off(1, record(MONITOR)), node1=report(stopped=[1]))
    state = replace(state, marks={"node1": ON}, waiting={"node1": (1,)}, unverified=frozenset({1}))
    assert steps(state) == [(Action.DELETE_MARK, "node1")]


@pytest.mark.parametrize("user", [USER, ONEADMIN])
def test_vm_stopped_by_a_user_stays_off_although_the_agent_reports_a_failure(user: int) -> None:
    assert why_down(replace(CRASHED, guests=[off(1, CLAIMED, record(POWEROFF_HARD, user))])) == ""


@pytest.mark.parametrize(("count", "delay"), [(1, 10), (2, 30)])
def test_restart_delay_grows_with_repeated_crashes(count: int, delay: int) -> None:
    assert f"after {delay} s" in why_down(cloud(off(1, CLAIMED, *crashes(count, ago=delay - 1))))
    assert steps(cloud(off(1, CLAIMED, *crashes(count, ago=delay)))) == [(Action.RESUME, "vm1")]


@pytest.mark.parametrize(("behind", "expected"), [(2, []), (3600, [(Action.RESUME, "vm1")])])
def test_restart_backoff_tolerates_clock_skew_and_does_not_wait_for_a_clock_that_was_set_back(behind, expected) -> None:
    assert steps(cloud(off(1, CLAIMED, *crashes(1, ago=-behind)))) == expected


def test_vm_that_keeps_failing_is_tried_on_another_node_and_then_given_up() -> None:
    history = [CLAIMED, *crashes(3)]
    step = only(decide(cloud(off(1, *history)), ACT_POLICY))
    assert (step.action, step.target) == (Action.MOVE, NODES[1])
    history.append(record(MIGRATE, MANAGER, 2, ran=0))
    assert steps(cloud(off(1, *history))) == steps(cloud(off(1, *history, *crashes(2, 2)))) == [(Action.RESUME, "vm1")]
    assert "failed 6 times in a row" in why_down(cloud(off(1, *history, *crashes(3, 2))))


def test_vm_with_local_disks_is_not_moved_after_its_restart_limit() -> None:
    assert "failed 3 times in a row" in why_down(cloud(off(1, CLAIMED, *crashes(3), datastore=100)))


def test_vms_restart_count_is_reset_by_a_stable_run_or_a_stop_by_its_user() -> None:
    for since in ([record(POWEROFF_HARD, MANAGER, ran=STABLE_S)], [record(POWEROFF_HARD, USER), *crashes(1, ago=0)]):
        assert steps(cloud(off(1, CLAIMED, *crashes(5), *since))) == [(Action.RESUME, "vm1")]


def test_interrupted_vm_start_is_retried_only_if_the_ha_manager_began_it() -> None:
    retry = [(Action.RETRY, "vm1")]
    for before, expected in ((CLAIMED, retry), (record(MONITOR), retry), (record(POWEROFF_HARD, USER), [])):
        state = replace(CRASHED, guests=[vm(1, before, RESUMED, state=BOOT_POWEROFF)])
        assert steps(state) == []
        assert steps(replace(state, interrupted=frozenset({1}))) == expected


@pytest.mark.parametrize("crash", [CLAIMED, record(MONITOR)])
def test_failed_resumes_count_as_restarts_although_recorded_under_the_vms_owner(crash: HistoryRecord) -> None:
    assert steps(replace(CRASHED, guests=[off(1, crash, RESUMED)])) == [(Action.RESUME, "vm1")]
    assert steps(replace(CRASHED, guests=[off(1, crash, *[RESUMED] * 3)])) == [(Action.MOVE, "vm1")]


def test_nodes_fencing_marker_is_deleted_even_if_the_resume_of_its_vm_failed() -> None:
    state = replace(CRASHED, guests=[off(1, record(MONITOR), RESUMED)], marks={"node1": ON}, waiting={"node1": (1,)})
    assert steps(state) == [(Action.DELETE_MARK, "node1"), (Action.RESUME, "vm1")]


def test_failed_resume_is_not_retried_after_a_user_stop_an_upgrade_or_in_report_mode() -> None:
    assert why_down(replace(CRASHED, guests=[off(1, record(POWEROFF_HARD, USER), RESUMED)])) == ""
    assert why_down(cloud(off(1, record(MONITOR), RESUMED))) == ""
    for guest in (off(1, record(MONITOR), RESUMED), vm(1, record(MONITOR), RESUMED, state=BOOT_POWEROFF)):
        assert steps(replace(CRASHED, guests=[guest], interrupted=frozenset({1})), Policy()) == []


def test_failed_vm_move_is_retried_after_a_delay_even_past_the_start_timeout() -> None:
    state = cloud(vm(1, CLAIMED, record(MIGRATE, MANAGER, 2, ran=0, ago=500), state=MOVE_FAILED[0]))
    assert "did not move" in why_down(replace(state, unchanged={1: 10.0}))
    assert steps(replace(state, unchanged={1: 60.0})) == [(Action.RETRY, "vm1")]


def test_after_a_power_outage_vms_wait_for_storage_and_restart_despite_the_failed_node_limit() -> None:
    guests = [off(node.id, record(MONITOR, node=node.id)) for node in NODES]
    late = cloud(*guests, **{node.name: report(-900.0, failed=[node.id]) for node in NODES})
    assert messages(late).count("has not mounted the shared storage") == 3
    mounted = cloud(*guests, **{node.name: report(1.0, failed=[node.id]) for node in NODES})
    assert steps(mounted) == [(Action.RESUME, guest.name) for guest in guests]


def test_higher_priority_vm_starts_first_but_delays_others_only_until_a_timeout() -> None:
    low, high = off(1, CLAIMED), off(2, CLAIMED, priority=5)
    state = replace(cloud(low, high), unchanged={1: 1.0})
    assert steps(state) == [(Action.RESUME, "vm2")]
    booting = replace(state, guests=[low, vm(2, CLAIMED, RESUMED, state=BOOT_POWEROFF, priority=5)])
    assert "waits for VMs of a higher priority" in why_down(booting)
    assert steps(replace(booting, unchanged={1: 120.0})) == [(Action.RESUME, "vm1")]


def test_cold_start_briefly_waits_for_a_higher_priority_vm_on_a_slower_node() -> None:
    guests = off(1, CLAIMED), off(2, record(POWEROFF_HARD, MANAGER, 2), priority=5)
    assert steps(cloud(*guests, node1=report(10.0), node2=report(-10.0))) == []
    assert steps(cloud(*guests, node1=report(60.0), node2=report(-10.0))) == [(Action.RESUME, "vm1")]


def test_vm_is_moved_off_a_node_that_shuts_down_unless_it_has_local_disks() -> None:
    stopping = report(failed=[1], shutting_down=True)
    step = only(decide(cloud(off(1, CLAIMED), node1=stopping, node2=stopping), ACT_POLICY))
    assert (step.action, step.target) == (Action.MOVE, NODES[2])
    assert "which is shutting down" in why_down(cloud(off(1, CLAIMED, datastore=100), node1=stopping))


@pytest.mark.parametrize("guest", [vm(), off(1, record(MONITOR))])
def test_no_vm_is_restarted_while_ha_is_paused_in_report_mode_or_with_its_failover_disabled(guest: Guest) -> None:
    state = replace(CRASHED, guests=[guest])
    assert "HA is paused" in why_down(replace(state, paused=True))
    assert "vm_failover_mode is report" in why_down(state, Policy())
    unprotected = replace(guest, user_template={FAILOVER_ATTRIBUTE: "NO"})
    assert "failover is disabled" in why_down(replace(state, guests=[unprotected]))


def test_ha_manager_upgrade_starts_no_vm_that_was_off() -> None:
    """A newly installed agent does not know how VMs ended earlier, and the HA manager's account may not exist yet."""
    state = cloud(off(1, record(MONITOR)), off(2, record(POWEROFF_HARD, ONEADMIN)), off(3, record()))
    assert why_down(state) == why_down(replace(state, account=ClusterState((), ()).account)) == ""


def test_upgraded_ha_manager_restarts_the_vms_that_the_previous_release_left_waiting() -> None:
    guests = vm(1, state=UNKNOWN), off(2, record(MONITOR)), off(3, record(RESUME, ONEADMIN))
    state = cloud(*guests, off(4, record(POWEROFF_HARD, USER)), off(5, record(MONITOR)))
    found = decide(replace(state, marks={"node1": ON}, waiting={"node1": (1, 2, 3, 4)}), ACT_POLICY)
    assert (found.steps[0].action, found.steps[0].waiting) == (Action.UPDATE_MARK, (1, 2, 3))
    assert [(step.action, step.guest) for step in found.steps[1:]] == list(
        zip((Action.CLAIM, Action.RESUME, Action.RESUME), guests, strict=True)
    )


def test_vm_with_failover_disabled_is_resumed_after_two_consecutive_cloud_shutdowns():
    """Both shutdowns ended with a hard poweroff, so the history looks like that of two crashes."""
    history = record(POWEROFF_HARD, MANAGER, ago=400), record(POWEROFF_HARD, MANAGER, ran=120, ago=100)
    assert steps(cloud(off(1, *history, user_template={FAILOVER_ATTRIBUTE: "NO"}))) == [(Action.RESUME, "vm1")]
