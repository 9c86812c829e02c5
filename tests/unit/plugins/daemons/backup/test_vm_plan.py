"""Which VMs are backed up, and when a backup chain expires."""

from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup import vm_plan
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.model import Image, Vm

from .documents import FILE, RBD, backup, vm
from .samples import DAY, HOUR, NOW, SUPPORT, snapshot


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


def test_volatile_file_beside_ceph_disks_is_included_in_a_full_backup():
    mixed, support = Vm.parse(vm(1, disks=[RBD, "<TYPE>fs</TYPE>"])), replace(SUPPORT, volatile=True)
    assert (vm_plan.find_obstacle(mixed, support), len(support.disks_of(mixed))) == ("", 2)
    assert vm_plan.settings_of(mixed, incremental=True)[0] == "FULL"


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


def test_backup_that_is_dated_in_the_future_is_not_the_latest():
    images = [Image.parse(backup(1, 5, NOW - DAY, NOW - HOUR, NOW + DAY)), Image.parse(backup(2, 5, NOW - 2 * DAY))]
    assert vm_plan.find_latest(images, NOW) == {5: NOW - HOUR}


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


def test_vm_backup_chains_referenced_by_a_retained_control_plane_backup_are_kept():
    """VM 2 was deleted between the two control-plane backups, and VM 3 before them."""
    chains = [backup(1, 1, 10), backup(2, 1, 20), backup(3, 1, 40), backup(4, 2, 20), backup(5, 3, 20)]
    images, ended = [*map(Image.parse, chains)], {2: 32, 3: 25}
    assert vm_plan.find_needed(images, ended, [30, 35]) == {2, 4}
    assert vm_plan.find_needed(images, ended, [35, 45]) == {2, 3}


def test_only_old_restic_snapshots_without_an_opennebula_backup_image_count_as_orphans():
    snapshots = [snapshot("s1-0", 99), snapshot("lost", 57), snapshot("recent", 55)]
    assert vm_plan.find_orphans(snapshots, [Image.parse(backup(1, 1, 5))], 14, NOW) == {"lost"}
