"""An owner backs up and restores her VM with FireEdge's requests, and cannot harm its scheduled backups."""

import pytest

from tests.support.everyday.backups import run_schedule
from tests.support.everyday.tenant import POWEROFF, RUNNING, RefusedError, Tenant, Vm, to_xml
from tests.support.guests.cloud import Site

DISKS = ("vda", "vdb")
Saved = tuple[int, list[str]]


def list_backups(vm: Vm) -> list[int]:
    return sorted(int(one.text) for one in vm.read().findall("BACKUPS/BACKUP_IDS/ID"))


def write_marks(vm: Vm) -> list[str]:
    return [vm.write_mark(disk) for disk in DISKS]


def keep_last(tenant: Tenant, vm: Vm, count: int) -> None:
    tenant.api.call("one.vm.updateconf", vm.id, f"BACKUP_CONFIG=[KEEP_LAST={count},BACKUP_VOLATILE=YES]", 1)


def restore(tenant: Tenant, vm: Vm, image: int, disk: int = -1) -> list[str]:
    """Restore in place, and return the marks that the guest then reads at its former address."""
    address = vm.guest.address
    vm.act("poweroff-hard", POWEROFF)
    tenant.send("POST", "vm/restore", id=vm.id, imageId=image, incrementId=-1, diskId=disk)
    vm.wait_for_state(POWEROFF)
    assert "restore" not in vm.read().findtext("USER_TEMPLATE/ERROR", "").lower()
    vm.act("resume")
    assert vm.guest.address == address
    return [vm.read_mark(one) for one in DISKS]


@pytest.fixture(scope="module")
def nightly(site: Site, tenant: Tenant, vm: Vm, backups: object) -> Saved:
    """A scheduled backup of an image's clone and a volatile disk."""
    vm.change("PUT", "attach", template=to_xml({"DISK": {"TYPE": "fs", "SIZE": 8, "FORMAT": "qcow2", "TARGET": "vdb"}}))
    vm.expect("ls /dev/vdb", "/dev/vdb")
    keep_last(tenant, vm, 1)
    marks = write_marks(vm)
    run_schedule(site, vm)
    return list_backups(vm)[-1], marks


@pytest.fixture(scope="module")
def datastore(tenant: Tenant, nightly: Saved) -> int:
    return tenant.find("datastore", tenant.read("image", nightly[0]).findtext("DATASTORE"))


def test_keep_last_survives_the_schedule_and_deletes_none_of_its_backups(
    vm: Vm, nightly: Saved, datastore: int
) -> None:
    assert vm.read().findtext("BACKUPS/BACKUP_CONFIG/KEEP_LAST") == "1"
    vm.send("POST", "backup", dsId=datastore, reset=False)
    vm.wait_for_state(RUNNING)
    assert "KEEP_LAST would delete" in vm.read().findtext("USER_TEMPLATE/ERROR", "")
    assert list_backups(vm) == [nightly[0]]


def test_owner_restores_one_disk_from_her_own_backup(tenant: Tenant, vm: Vm, datastore: int) -> None:
    keep_last(tenant, vm, 0)
    saved = write_marks(vm)
    vm.change("POST", "backup", dsId=datastore, reset=False)
    later, own = write_marks(vm), list_backups(vm)[-1]
    assert restore(tenant, vm, own, disk=0) == [saved[0], later[1]]
    tenant.api.call("one.image.delete", own, False)
    tenant.wait("vm", vm.id, lambda _record: own not in list_backups(vm))


def test_owner_restores_a_scheduled_backup_in_place(tenant: Tenant, vm: Vm, nightly: Saved) -> None:
    write_marks(vm)
    tenant.api.call("one.vm.diskresize", vm.id, int(vm.read().findtext("TEMPLATE/DISK[TARGET='vdb']/DISK_ID")), "32")
    vm.wait_for_state(RUNNING)
    assert restore(tenant, vm, nightly[0]) == nightly[1]
    assert vm.run("cat /sys/block/vdb/size") == str(32 * 2048)


def test_nobody_gains_another_right(tenant: Tenant, stranger: Tenant, vm: Vm, nightly: Saved, datastore: int) -> None:
    with pytest.raises(RefusedError, match="Not authorized"):
        stranger.send("POST", "vm/restore", id=vm.id, imageId=nightly[0], incrementId=-1, diskId=-1)
    with pytest.raises(AssertionError, match="Not authorized"):
        stranger.api.call("one.vm.backup", vm.id, datastore, False)
    with pytest.raises(AssertionError, match="Not authorized"):
        tenant.api.call("one.vm.action", "resched", vm.id)


def test_tenant_cannot_create_a_backup_job(stranger: Tenant) -> None:
    with pytest.raises(AssertionError, match="Not authorized"):
        stranger.api.call("one.backupjob.allocate", f"NAME={stranger.name}")


def test_operator_restores_a_vm_whose_owner_has_deleted_all_she_can(
    site: Site, tenant: Tenant, vm: Vm, nightly: Saved
) -> None:
    image, name = nightly[0], vm.read().findtext("NAME")
    for method, *arguments in (("unlock",), ("lock", 3, False), ("update", "", 0), ("delete", True)):
        with pytest.raises(AssertionError, match=r"lock|Not authorized"):
            tenant.api.call(f"one.image.{method}", image, *arguments)
    tenant.api.call("one.vm.action", "terminate-hard", vm.id)
    tenant.wait("vm", vm.id, lambda record: record.findtext("STATE") == "6")
    site.shell(site.leader().name, f"nebula-backup restore-vm {vm.id}", timeout=900)
    restored = Vm(tenant, site.guests()[name].number)
    restored.wait_for_state(RUNNING)
    assert [restored.read_mark(disk) for disk in DISKS] == nightly[1]
