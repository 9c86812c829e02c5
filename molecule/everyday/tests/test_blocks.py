"""Backups of a VM whose owner adds disks, and takes and reverts snapshots."""

import pytest

from tests.support.backup.disks import MIB, Disk
from tests.support.backup.steps import restore_copy, terminate
from tests.support.everyday.backups import back_up, count_read
from tests.support.everyday.gateways import publish
from tests.support.everyday.tenant import Vm
from tests.support.guests.cloud import POWEROFF, RUNNING, Site

pytestmark = pytest.mark.usefixtures("backups")
DATA = 205 * MIB


def attach(vm: Vm, target: str, image_format: str, mib: int) -> int:
    vm.owner.api.call("one.vm.attach", vm.id, f"DISK=[TYPE=fs,FORMAT={image_format},TARGET={target},SIZE={mib}]")
    return int(vm.wait_for_state(RUNNING).findtext(f"TEMPLATE/DISK[TARGET='{target}']/DISK_ID", ""))


def restore_image(site: Site, vm: Vm, backup: int, disk: int) -> Disk:
    """Restore a disk as `oneimage restore` does."""
    datastore = int(vm.read().findtext("TEMPLATE/DISK/DATASTORE_ID", ""))
    # oned responds only after the driver has read the backup.
    response = site.call("one.image.restore", backup, datastore, f"DISK_ID={disk}", timeout=site.timeout)
    image = int(str(response).split()[-1])
    site.call("one.image.chown", image, vm.owner.id, -1)
    return Disk(site, vm.guest.node, vm.owner.wait_for_image(image).findtext("SOURCE", ""))


def test_second_backup_of_a_volatile_disk_reads_its_changes_and_restores_whole(site: Site, vm: Vm) -> None:
    number = attach(vm, "vdb", "raw", DATA // MIB + 4)
    disk = Disk.of(site, vm.guest, 1)
    written = disk.write("fill", DATA)
    back_up(site, vm)
    assert count_read(site, vm, number) >= written
    disk.write("extents", DATA)
    publish(vm)
    backup = back_up(site, vm)
    assert count_read(site, vm, number) <= DATA / 10
    contents = disk.summarize()
    assert restore_image(site, vm, backup, number).summarize() == contents
    copy = restore_copy(site, vm.guest)
    assert Disk.of_held(site, copy, 1).summarize() == contents
    assert vm.owner.read("vm", copy.number).findtext("TEMPLATE/NIC_ALIAS/PARENT") == "NIC0"
    terminate(site, copy)


def test_volatile_qcow2_disk_restores_as_the_guest_saw_it(site: Site, vm: Vm) -> None:
    number = attach(vm, "vdc", "qcow2", 8)
    device = "$(grep -lx 16384 /sys/block/vd?/size | cut -d/ -f4)"
    vm.expect(f"test -b /dev/{device} && echo found", "found")
    mark = vm.write_mark(device)
    assert restore_image(site, vm, back_up(site, vm), number).read_head().strip(b"\0\n") == mark.encode()


def test_base_of_a_backup_blocks_no_revert(site: Site, vm: Vm) -> None:
    mark = vm.write_mark()
    snapshot = vm.owner.api.call("one.vm.disksnapshotcreate", vm.id, 0, "before")
    vm.wait_for_state(RUNNING)
    # After the first revert, the base is the image's only snapshot.
    for _revert in range(2):
        later, backup = vm.write_mark(), back_up(site, vm)
        vm.act("poweroff-hard", POWEROFF)
        vm.owner.api.call("one.vm.disksnapshotrevert", vm.id, 0, snapshot)
        vm.wait_for_state(POWEROFF)
        vm.act("resume")
        assert vm.read_mark() == mark
    assert later.encode() in restore_image(site, vm, backup, 0).read_head()
