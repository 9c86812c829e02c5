"""Backup planning: which backups are due, which VMs they include, and which snapshots expire."""

import time
from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup import catalog, status, vm_plan
from ansible_collections.nebula.ha.plugins.daemons.backup.model import Image, Vm
from ansible_collections.nebula.ha.plugins.daemons.backup.restic import Snapshot
from ansible_collections.nebula.ha.plugins.daemons.backup.state import STATE_ATTRIBUTE, Due, State, find_due
from ansible_collections.nebula.ha.plugins.daemons.backup.system import BackupError
from ansible_collections.nebula.ha.plugins.module_utils._backup.schedule import last_start
from hypothesis import given, settings
from hypothesis import strategies as st

from .documents import FILE, RBD, backup, vm

DAY, HOUR = 86400, 3600
START = int(time.mktime((2026, 6, 10, 2, 0, 0, 0, 0, -1)))
NOW = START + 2 * HOUR
DONE = State(since=START - 9 * DAY, finished=START + 60, vms_run=START, control_run=START, saved=START + 50)
SUPPORT = vm_plan.Support(volatile=False, ceph_on_files=True)


@pytest.mark.parametrize(
    ("state", "request_id", "due"),
    [
        pytest.param(DONE, "", Due(False, False), id="done"),
        pytest.param(DONE, "new", Due(True, True, True), id="requested"),
        pytest.param(replace(DONE, request="old"), "old", Due(False, False), id="request already served"),
        pytest.param(State(since=START + 1), "", Due(False, False), id="enabled after the scheduled time"),
        pytest.param(State(since=START - 1), "", Due(True, True), id="first, or interrupted"),
        pytest.param(replace(DONE, control_run=0), "", Due(False, True), id="only the control plane failed"),
        pytest.param(replace(DONE, vms_run=0, finished=NOW - 60), "", Due(False, False), id="failed just now"),
        pytest.param(replace(DONE, vms_run=0), "", Due(True, True), id="failed an hour ago"),
    ],
)
def test_due_backups_follow_from_state_and_schedule(state, request_id, due):
    assert find_due(state, request_id, ["02:00"], NOW) == due


def test_last_scheduled_backup_time_may_be_on_the_previous_day():
    assert last_start(["02:00", "22:30"], START - 1) == START - 3.5 * HOUR
    assert last_start(["02:00", "22:30"], START) == START


@settings(max_examples=100)
@given(st.text(max_size=200), st.integers(0, 2**40))
def test_backup_state_round_trips_without_characters_that_oned_interprets(error, moment):
    state = State(saved=moment, vms_error=error)
    assert State.parse(state.serialize()) == state
    assert not set('"\\\n<$') & set(state.serialize())
    assert isinstance(State.parse(error), State)


def snapshot(name, days, *tags):
    return Snapshot(name, NOW - days * DAY, ("cloud=a", *tags))


def test_only_old_snapshots_that_no_kept_backup_uses_expire():
    snapshots = [
        snapshot("image", 40),
        snapshot("deleted-image", 40),
        snapshot("old", 30, "verified", "uses=image", "uses=deleted-image"),
        snapshot("interrupted", 3),
        *(snapshot(f"day{days}", days, "verified", "uses=image") for days in (13, 3, 2, 1)),
        snapshot("running", 0.1),
    ]
    assert catalog.find_expired(snapshots, 14, NOW) == {"deleted-image", "old", "interrupted"}
    assert not {"image", "day3", "day2", "day1"} & catalog.find_expired(snapshots, 14, NOW + 999 * DAY)


def test_an_unverified_backup_is_never_restored():
    snapshots = [snapshot("good", 2, "verified"), snapshot("unchecked", 1)]
    assert catalog.select_backup(snapshots, "latest").id == "good"
    with pytest.raises(BackupError, match="no control-plane backup unchecked"):
        catalog.select_backup(snapshots, "unchecked")


def test_repository_of_another_cloud_is_refused():
    catalog.require_own([snapshot("one", 1)], "a")
    with pytest.raises(BackupError, match="another cloud"):
        catalog.require_own([snapshot("one", 1)], "b")


@pytest.mark.parametrize(
    ("document", "obstacle"),
    [
        (vm(1), ""),
        (vm(1, disks=[RBD, "<TYPE>swap</TYPE>", "<TYPE>fs</TYPE>", "<TYPE>CDROM</TYPE>"]), ""),
        (vm(1, disks=[RBD, FILE]), "both in Ceph and in files"),
        (vm(1, disks=["<TYPE>fs</TYPE>"]), "only volatile disks"),
        (vm(1, disks=[RBD, "<TYPE>FILESYSTEM</TYPE>"]), "virtiofs"),
        (vm(1, state=(9, 0)), "not running or powered off"),
    ],
)
def test_vm_that_cannot_be_backed_up_is_reported_with_the_reason(document, obstacle):
    found = vm_plan.find_obstacle(Vm.parse(document), SUPPORT)
    assert obstacle in found
    assert bool(found) == bool(obstacle)


def test_ceph_disks_are_never_backed_up_with_the_file_driver():
    assert "ceph_backup" in vm_plan.find_obstacle(Vm.parse(vm(1)), replace(SUPPORT, ceph_on_files=False))


@pytest.mark.parametrize(
    ("value", "default", "mode"),
    [("", True, "INCREMENT"), ("", False, ""), (" no", True, ""), ("Full", False, "FULL"), ("ja", False, "INCREMENT")],
)
def test_vm_attribute_selects_the_backup_mode(value, default, mode):
    parsed = Vm.parse(vm(1, user=f"<NEBULA_HA_BACKUP>{value}</NEBULA_HA_BACKUP>"), default)
    assert "".join(vm_plan.settings_of(one, True)[0] for one in vm_plan.select_members([parsed], [], SUPPORT)) == mode


def test_vm_in_an_operators_backup_job_is_not_added_to_the_managed_job():
    vms = [replace(Vm.parse(vm(job)), job=job) for job in (3, 4)]
    assert [one.job for one in vm_plan.select_members(vms, [3], SUPPORT)] == [3]


@pytest.mark.parametrize(
    ("head", "not_before", "continues"),
    [
        (backup(7, 1, NOW - 6 * DAY), 0, True),
        (backup(7, 1, NOW - 7 * DAY), 0, False),
        (backup(7, 1, NOW - DAY, datastore=101), 0, False),
        (backup(7, 1, NOW - DAY), NOW - HOUR, False),
        (backup(8, 1, NOW - DAY), 0, False),
    ],
)
def test_new_backup_chain_starts_after_a_week_a_repository_change_or_a_restore(head, not_before, continues):
    guest = replace(Vm.parse(vm(1)), chain=7)
    assert vm_plan.continues_chain(guest, [Image.parse(head)], 100, not_before, NOW) == continues


def test_last_backup_chain_of_a_deleted_vm_is_kept_for_the_retention_period():
    old, older = NOW - 50 * DAY, NOW - 60 * DAY
    chains = [
        backup(1, 1, older),
        backup(2, 1, old),
        backup(3, 2, old),
        backup(4, 3, old),
        backup(5, 4, old, NOW - DAY),
    ]
    ended = {2: NOW - DAY, 3: NOW - 15 * DAY, 4: 0}
    assert [image.id for image in vm_plan.find_expired(map(Image.parse, chains), ended, 14, NOW)] == [1, 4]


def test_chains_referenced_by_a_kept_control_plane_backup_are_kept():
    """VM 2 was deleted between the two control-plane backups, and VM 3 before them."""
    chains = [backup(1, 1, 10), backup(2, 1, 20), backup(3, 1, 40), backup(4, 2, 20), backup(5, 3, 20)]
    images, ended = [*map(Image.parse, chains)], {2: 32, 3: 25}
    assert vm_plan.find_needed(images, ended, [30, 35]) == {2, 4}
    assert vm_plan.find_needed(images, ended, [35, 45]) == {2, 3}


def test_only_old_snapshots_without_a_backup_image_are_orphans():
    snapshots = [snapshot("s1-0", 99), snapshot("lost", 22), snapshot("recent", 20)]
    assert vm_plan.find_orphans(snapshots, [Image.parse(backup(1, 1, 5))], 14, NOW) == {"lost"}


def test_the_status_lists_vms_without_a_recent_backup():
    vms = [*map(Vm.parse, (vm(1), vm(2), vm(3, state=(9, 0)), vm(4, disks=[RBD, FILE])))]
    vms.append(replace(Vm.parse(vm(5)), created=NOW - HOUR))
    images = map(Image.parse, (backup(1, 1, NOW - 9 * DAY, NOW - DAY), backup(2, 2, NOW - 3 * DAY), backup(3, 3, 9)))
    found = status.summarize({STATE_ATTRIBUTE: DONE.serialize()}, vms, images, SUPPORT, ["02:00"], NOW)
    assert [(one["id"], one["overdue"]) for one in found["without"]] == [(2, True), (4, True), (5, False)]
    assert not found["overdue"]
    assert status.summarize({STATE_ATTRIBUTE: DONE.serialize()}, [], [], SUPPORT, ["02:00"], NOW + 2 * DAY)["overdue"]
