# SPDX-License-Identifier: Apache-2.0
"""Every LCM state under every fault: the VM is on its way to running again, or is reported with a remedy."""

from __future__ import annotations

from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.notes import plan_notes
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.protection import Setup, evaluate
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.rules import decide
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.state import (
    BLOCKLISTED,
    OFF,
    Action,
    ClusterState,
    Policy,
)
from ansible_collections.nebula.ha.plugins.module_utils._health.vm_protection import DOWN, PROTECTED, VmStatus
from ansible_collections.nebula.ha.plugins.module_utils._placement.lcm_states import STATES
from ansible_collections.nebula.ha.plugins.module_utils._placement.scheduler import Guest

from tests.support.ha_manager.states import (
    ACT_POLICY,
    LIVE_MIGRATE,
    MANAGER,
    MIGRATE,
    MONITOR,
    NAMES,
    RESUME,
    USER,
    cloud,
    make_unresponsive,
    messages,
    off,
    record,
    report,
    steps,
    vm,
)

NUMBERS = {row.name: number for number, row in STATES.items()}
ON_RUNNING_VM = [
    "HOTPLUG",
    "HOTPLUG_NIC",
    "HOTPLUG_SNAPSHOT",
    "HOTPLUG_SAVEAS",
    "HOTPLUG_RESIZE",
    "DISK_SNAPSHOT",
    "DISK_SNAPSHOT_DELETE",
    "BACKUP",
]
IN_TRANSIT = [
    "PROLOG_MIGRATE",
    "PROLOG_MIGRATE_FAILURE",
    "BOOT_MIGRATE",
    "BOOT_MIGRATE_FAILURE",
    "PROLOG_MIGRATE_UNKNOWN",
]
FAIL, FINISH, RETRY = ([(action, "vm1")] for action in (Action.FAIL, Action.FINISH, Action.RETRY))
RUNS, CRASHED, SAVED = report(running=[1]), report(failed=[1]), report(stopped=[1])
ONE = frozenset({1})
SUSPEND, UNDEPLOY, POWEROFF, POWEROFF_HARD, DISK_DETACH, TERMINATE = 10, 5, 19, 20, 22, 27


def busy(name: str, **more: object) -> Guest:
    """Return a VM in a state whose operation takes place on node1."""
    if name in ("MIGRATE", "SAVE_MIGRATE"):
        return vm(1, record(MIGRATE, USER), record(MIGRATE, USER, 2, ran=0), state=NUMBERS[name], **more)
    moved = (record(MIGRATE, USER, 2), record(MIGRATE, USER, ran=0)) if name in IN_TRANSIT else ()
    return vm(1, *moved, state=NUMBERS[name], **more)


def orphan(state: ClusterState) -> ClusterState:
    return replace(state, interrupted=ONE, orphaned=ONE)


def fence(guest: Guest, mark: str = OFF) -> ClusterState:
    return replace(make_unresponsive(cloud(guest, node1=RUNS), mark), interrupted=ONE)


def status(state: ClusterState) -> VmStatus:
    (found,) = evaluate(state, ACT_POLICY, Setup(NAMES)).vms
    return found


@pytest.mark.parametrize("name", [*ON_RUNNING_VM, *IN_TRANSIT, "DISK_RESIZE", "MIGRATE", "SAVE_MIGRATE"])
def test_vm_that_was_running_is_reported_as_down_after_any_fault(name: str) -> None:
    crashed = cloud(busy(name), node1=CRASHED)
    for state in (crashed, orphan(crashed), replace(orphan(crashed), paused=True)):
        assert (status(state).state, status(state).managed) == (DOWN, True)
    assert "onevm recover" in status(crashed).remedy
    for state in (make_unresponsive(crashed), fence(busy(name))):
        assert (status(state).state, status(state).managed) == (DOWN, True)


def test_orphaned_operation_of_any_state_is_ended_or_reported() -> None:
    for row in (row for row in STATES.values() if row.has_driver and row.name != "MIGRATE"):
        for seen in (RUNS, CRASHED):
            found = decide(orphan(cloud(busy(row.name), node1=seen)), ACT_POLICY)
            assert found.steps or "onevm recover" in "".join(found.messages), row.name


def test_operation_of_any_state_is_left_alone_while_its_driver_may_work() -> None:
    for row in (row for row in STATES.values() if row.has_driver and row.name != "MIGRATE"):
        for seen in (RUNS, CRASHED):
            assert steps(replace(cloud(busy(row.name), node1=seen), interrupted=ONE)) == [], row.name


def test_vm_in_any_state_on_a_fenced_node_is_recovered_or_reported() -> None:
    # A terminated VM only waits for its node to delete its disks.
    for row in (row for row in STATES.values() if row.name not in ("EPILOG", "EPILOG_FAILURE")):
        found = decide(fence(busy(row.name)), ACT_POLICY)
        assert [guest.id for guest, _why in found.down] == [1], row.name


@pytest.mark.parametrize("name", ON_RUNNING_VM)
def test_operation_on_a_running_vm_is_failed_once_its_node_is_fenced_or_its_driver_is_lost(name: str) -> None:
    assert status(cloud(busy(name), node1=RUNS)).state == PROTECTED
    assert steps(replace(fence(busy(name)), interrupted=frozenset())) == FAIL
    assert steps(orphan(cloud(busy(name), node1=CRASHED))) == FAIL
    assert steps(replace(orphan(cloud(busy(name), node1=RUNS)), unplugged=ONE)) == FAIL


@pytest.mark.parametrize("name", ["DISK_RESIZE", "DISK_RESIZE_POWEROFF"])
def test_interrupted_resize_keeps_the_new_size_so_that_no_later_resize_truncates_the_disk(name: str) -> None:
    for state in (fence(busy(name)), orphan(cloud(busy(name), node1=RUNS)), orphan(cloud(busy(name), node1=CRASHED))):
        assert steps(state) == FINISH


def test_operation_on_disks_outside_ceph_is_not_failed_after_blocklisting() -> None:
    assert steps(fence(busy("HOTPLUG_SAVEAS"), BLOCKLISTED)) == []
    assert steps(fence(busy("HOTPLUG_SAVEAS", has_other_disks=False), BLOCKLISTED)) == FAIL


@pytest.mark.parametrize("name", ["HOTPLUG", "HOTPLUG_NIC"])
def test_vm_keeps_a_hot_plugged_device_that_its_qemu_has(name: str) -> None:
    assert steps(orphan(cloud(busy(name), node1=RUNS))) == FINISH


@pytest.mark.parametrize(("name", "on_shared_storage"), [("HOTPLUG", FAIL), ("HOTPLUG_EPILOG_POWEROFF", FINISH)])
def test_interrupted_detachment_is_completed_unless_the_disk_is_a_copy(name: str, on_shared_storage: object) -> None:
    guest = vm(1, record(DISK_DETACH, USER), record(), state=NUMBERS[name], hotplugged="vdb")
    assert steps(orphan(cloud(guest, node1=CRASHED))) == on_shared_storage
    in_ceph = replace(guest, copies_files=True, system_driver="ceph")
    assert steps(orphan(cloud(in_ceph, node1=CRASHED))) == on_shared_storage
    for copied in (replace(guest, datastore=100), replace(in_ceph, system_driver="fs_lvm")):
        assert "onevm recover" in messages(orphan(cloud(copied, node1=CRASHED)))


@pytest.mark.parametrize(
    "name", ["PROLOG_MIGRATE", "PROLOG_MIGRATE_POWEROFF", "PROLOG_RESUME", "EPILOG_STOP", "EPILOG"]
)
def test_interrupted_move_is_repeated_only_if_it_copies_no_files(name: str) -> None:
    assert steps(orphan(cloud(busy(name)))) == RETRY
    assert "complete at their destination" in messages(orphan(cloud(busy(name, copies_files=True))))


def test_cold_migration_continues_only_from_a_complete_checkpoint_that_the_vm_has_not_outlived() -> None:
    saving, restoring = busy("SAVE_MIGRATE"), busy("BOOT_MIGRATE")
    assert [steps(orphan(cloud(saving, node1=one))) for one in (RUNS, CRASHED, SAVED)] == [FAIL, FAIL, FINISH]
    assert [steps(orphan(cloud(restoring, node1=one))) for one in (report(), CRASHED)] == [RETRY, FINISH]
    assert steps(fence(saving)) == FAIL
    assert steps(orphan(cloud(restoring, node1=report(-5.0)))) == []


def test_orphaned_operation_is_only_reported_in_report_mode_and_during_a_pause() -> None:
    state = orphan(cloud(busy("HOTPLUG_SAVEAS"), node1=RUNS))
    assert "onevm recover --failure 1" in messages(state, Policy())
    assert "onevm recover --failure 1" in messages(replace(state, paused=True))


def test_users_stop_is_noted_before_it_is_failed_on_a_fenced_node() -> None:
    state = replace(fence(vm(1, record(SUSPEND, USER), state=NUMBERS["SAVE_SUSPEND"])), stops=ONE)
    assert steps(state) == FAIL
    assert [note for _guest, note in plan_notes(state, ACT_POLICY, decide(state, ACT_POLICY).steps)] == ["stopped 0"]


def test_crashed_vm_is_reported_during_a_backup_that_began_after_opennebula_found_it_off() -> None:
    assert status(cloud(vm(1, record(MONITOR), state=NUMBERS["BACKUP_POWEROFF"]), node1=CRASHED)).state == DOWN


def test_users_failed_stop_is_noted_even_if_opennebula_has_found_the_vm_off() -> None:
    state = replace(cloud(off(1, record(MONITOR)), node1=CRASHED), stops=ONE)
    assert [note for _guest, note in plan_notes(state, ACT_POLICY, [])] == ["stopped 0"]


def test_users_failed_stop_is_noted_with_failover_disabled_but_not_in_report_mode() -> None:
    state = replace(cloud(vm(user_template={"NEBULA_HA_FAILOVER": "NO"}), node1=CRASHED), stops=ONE)
    assert [note for _guest, note in plan_notes(state, ACT_POLICY, [])] == ["stopped 0"]
    assert plan_notes(state, Policy(), []) == []


def test_stale_copy_on_a_blocklisted_node_does_not_hide_a_failed_start() -> None:
    state = replace(cloud(busy("BOOT_MIGRATE_FAILURE"), node2=RUNS), marks={"node2": BLOCKLISTED}, paused=True)
    assert status(state).state == DOWN


def test_stale_copy_on_the_blocklisted_source_does_not_hide_a_stuck_migration() -> None:
    state = replace(cloud(busy("SAVE_MIGRATE"), node1=RUNS), marks={"node1": BLOCKLISTED}, paused=True)
    assert status(state).state == DOWN


def test_failed_first_start_is_reported_as_advice() -> None:
    found = status(cloud(busy("PROLOG_FAILURE")))
    assert (found.state, found.managed, found.cause) == (DOWN, False, "operation")


@pytest.mark.parametrize("name", ["BOOT_MIGRATE_FAILURE", "BOOT_STOPPED_FAILURE"])
def test_remedy_of_a_failed_restore_works_without_the_checkpoint(name: str) -> None:
    assert "onevm recover --success 1" in status(cloud(busy(name))).remedy


@pytest.mark.parametrize("name", ["PROLOG_MIGRATE_UNKNOWN", "BOOT"])
def test_start_that_waits_in_the_drivers_queue_is_reported_but_never_timed_out(name: str) -> None:
    guest = vm(1, record(MIGRATE, MANAGER, 2), record(MIGRATE, MANAGER, ran=0, ago=3600), state=NUMBERS[name])
    assert steps(cloud(guest)) == []
    assert (status(cloud(guest)).state, status(cloud(guest)).managed) == (DOWN, True)


@pytest.mark.parametrize("name", ["PROLOG", "PROLOG_FAILURE", "PROLOG_MIGRATE", "BOOT", "BOOT_FAILURE", "BOOT_STOPPED"])
def test_start_whose_qemu_runs_is_completed_and_unprotected_until_then(name: str) -> None:
    state = orphan(cloud(busy(name, deploy_id="one-1", copies_files=True), node1=RUNS))
    assert steps(state) == FINISH
    assert (status(state).state, status(state).cause) == ("unprotected", "operation")
    assert "onevm recover --success 1" in status(state).remedy and "--retry" not in status(state).remedy


def test_first_boot_whose_qemu_runs_is_repeated_so_that_opennebula_learns_the_domains_name() -> None:
    assert steps(orphan(cloud(busy("BOOT"), node1=RUNS))) == RETRY


@pytest.mark.parametrize(
    ("name", "action", "expected"),
    [
        ("SHUTDOWN", TERMINATE, Action.RETRY),
        ("SHUTDOWN_POWEROFF", POWEROFF_HARD, Action.RETRY),
        ("SHUTDOWN_POWEROFF", POWEROFF, Action.STOP_AGAIN),
        ("SHUTDOWN_UNDEPLOY", UNDEPLOY, Action.STOP_AGAIN),
    ],
)
def test_interrupted_stop_ends_as_asked_and_stays_graceful(name: str, action: int, expected: Action) -> None:
    guest = vm(1, record(action, USER), state=NUMBERS[name])
    assert steps(orphan(cloud(guest, node1=RUNS))) == [(expected, "vm1")]
    assert steps(orphan(cloud(guest, node1=SAVED))) == steps(replace(fence(guest), interrupted=frozenset())) == FINISH
    assert "--success 1" in messages(orphan(cloud(guest, node1=SAVED)), Policy())


def test_termination_deletes_no_disks_that_a_qemu_may_use() -> None:
    guest = vm(1, record(TERMINATE, USER), state=NUMBERS["SHUTDOWN"])
    assert steps(orphan(cloud(guest, node2=RUNS))) == FAIL
    assert steps(fence(guest, BLOCKLISTED)) == FAIL
    for name in ("node1", "node2"):
        (step,) = decide(orphan(cloud(replace(guest, state=NUMBERS["EPILOG"]), **{name: RUNS})), ACT_POLICY).steps
        assert (step.action, step.node.name) == (Action.DESTROY, name)


@pytest.mark.parametrize("mark", ["", BLOCKLISTED])
def test_terminated_vm_is_destroyed_on_another_node_while_its_own_is_down(mark: str) -> None:
    def find_destroyed(name: str, policy: Policy = ACT_POLICY, paused: bool = False) -> list[str]:
        state = replace(make_unresponsive(cloud(busy(name), node2=RUNS), mark), paused=paused)
        return [step.node.name for step in decide(state, policy).steps if step.action is Action.DESTROY]

    assert find_destroyed("EPILOG_FAILURE") == ["node2"]
    assert not find_destroyed("EPILOG_UNDEPLOY_FAILURE")
    assert not find_destroyed("EPILOG_FAILURE", Policy())
    assert not find_destroyed("EPILOG_FAILURE", paused=True)


def test_terminated_vm_does_not_keep_its_fenced_node_powered_off() -> None:
    assert steps(replace(fence(busy("EPILOG_FAILURE")), interrupted=frozenset())) == [(Action.START, "node1")]


@pytest.mark.parametrize("name", ["RESTORE", "DISK_SNAPSHOT_REVERT_POWEROFF"])
def test_restore_and_revert_are_only_reported(name: str) -> None:
    assert "may be incomplete" in messages(orphan(cloud(busy(name))))
    assert steps(fence(busy(name))) == []


@pytest.mark.parametrize(
    ("name", "seen", "limit"), [("BOOT", RUNS, 240), ("SHUTDOWN", SAVED, 240), ("SHUTDOWN", RUNS, 900)]
)
def test_driver_that_outlasts_its_work_is_reported(name: str, seen: object, limit: float) -> None:
    state = cloud(busy(name), node1=seen)
    assert messages(replace(state, unchanged={1: limit - 1})) == ""
    assert "makes no progress" in messages(replace(state, unchanged={1: limit}))


@pytest.mark.parametrize("name", ["BACKUP", "HOTPLUG_SAVEAS", "BOOT_MIGRATE", "SAVE_MIGRATE", "MIGRATE", "EPILOG"])
def test_operation_of_a_large_vm_may_take_a_day(name: str) -> None:
    state = replace(cloud(busy(name), node1=RUNS), unchanged={1: 86400.0})
    assert (messages(state), status(state).state) == ("", PROTECTED)


def test_vm_fails_over_if_its_node_failed_before_the_result_of_its_resume_arrived() -> None:
    state = make_unresponsive(cloud(off(1, record(POWEROFF, USER), record(RESUME, USER)), node1=RUNS), OFF)
    assert steps(state) == [(Action.MOVE, "vm1")]


@pytest.mark.parametrize("name", ["PROLOG", "PROLOG_MIGRATE_UNKNOWN", "BOOT"])
def test_deploy_script_without_its_patch_is_not_run_for_a_running_vm(name: str) -> None:
    state = replace(orphan(cloud(busy(name), node1=RUNS)), adopts=False)
    assert steps(state) == []
    assert "first run `virsh shutdown one-1`" in messages(state)
    assert steps(replace(orphan(cloud(busy(name), node1=CRASHED)), adopts=False)) == RETRY
    assert steps(replace(state, guests=[busy("BOOT", deploy_id="one-1")])) == FINISH


def test_vm_that_crashed_on_the_target_of_a_reverted_migration_restarts_even_after_a_failed_resume() -> None:
    lost = off(1, record(LIVE_MIGRATE, USER), record(node=2, ran=0), replace(record(MONITOR), seq=2))
    assert steps(cloud(lost)) == steps(cloud(lost, node1=SAVED, node2=CRASHED)) == []
    state = cloud(lost, node2=CRASHED)
    assert steps(state) == [(Action.RESUME, "vm1")]
    ((_guest, note),) = plan_notes(state, ACT_POLICY, decide(state, ACT_POLICY).steps)
    for action, managed in ((RESUME, [1]), (MONITOR, [])):
        history = (*lost.history, replace(record(action), seq=3))
        later = replace(lost, history=history, user_template={"NEBULA_HA_DESIRED": note})
        assert [guest.id for guest, _why in decide(cloud(later), ACT_POLICY).down] == managed
