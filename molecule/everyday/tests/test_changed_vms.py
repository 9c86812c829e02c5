"""Backups of a VM that writes to two disks, has one replaced, and is undeployed. The tests continue each other."""

from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.support.everyday.backups import back_up, restore_in_place, run_schedule
from tests.support.everyday.snapshots import WRITER, attach_vdb
from tests.support.everyday.tenant import POLL_S, RUNNING, UNDEPLOYED, Tenant, Vm
from tests.support.guests.cloud import Site
from tests.support.status import read_status
from tests.support.zone.api import wait_for

DISKS = ("vda", "vdb")
# Holds up the first disk's writer by its lock, and meanwhile ends the SSH connection of this restore's restic.
DROP_CONNECTION = """
runuser -u oneadmin -- touch /run/lock/nebula-restore--{vm}
exec 9</run/lock/nebula-restore--{vm}
flock 9
for second in $(seq 600); do
    if driver=$(pgrep -n -f 'driver.py restore {vm} ') && pgrep -P $driver -u oneadmin -x python3; then
        kill $(pgrep -P $(pgrep -P $driver -x restic) -x ssh)
        exit
    fi
    sleep 1
done
exit 1
"""


@pytest.fixture(scope="module")
def image(site: Site, vm: Vm, backups: object) -> int:
    """A backup during which the guest has written a counter to both disks in turn."""
    attach_vdb(vm, TYPE="fs", SIZE=8, FORMAT="raw")
    vm.run(WRITER)
    return back_up(site, vm)


def test_disks_of_one_instant_are_restored_across_a_dropped_connection(site: Site, vm: Vm, image: int) -> None:
    later = int(vm.read_mark("vdb"))
    with ThreadPoolExecutor() as pool:
        dropped = pool.submit(site.shell, site.leader().name, DROP_CONNECTION.format(vm=vm.id), 900)
        assert "transfer" not in restore_in_place(vm, image), site.read_log(vm.guest)
        dropped.result()
    first, second = (int(vm.read_mark(disk)) for disk in DISKS)
    assert second < later, "the guest wrote on after the snapshots, and the restore has undone that"
    assert first - second in (0, 1)
    assert not list(site.lab.folder.glob(f"backup-server/srv/backups/vms/{vm.id}/locks/*"))


def test_restore_spares_a_disk_that_has_inherited_an_id(site: Site, vm: Vm, image: int) -> None:
    path = "TEMPLATE/DISK[TARGET='vdb']/DISK_ID"
    disk = vm.read().findtext(path, "")
    vm.owner.api.call("one.vm.detach", vm.id, int(disk))
    assert vm.wait_for_state(RUNNING).find(path) is None
    vm.expect("test -e /sys/block/vdb || echo gone", "gone")
    attach_vdb(vm, TYPE="fs", SIZE=16, FORMAT="raw")
    assert vm.read().findtext(path) == disk
    marks = [vm.write_mark(one) for one in DISKS]
    assert "transfer" in restore_in_place(vm, image)
    assert [vm.read_mark(one) for one in DISKS] == marks
    log = site.shell(site.leader().name, f"cat /var/log/one/{vm.id}.log")
    assert f"disk {disk} was replaced. Restore as a new VM" in log


@pytest.mark.usefixtures("image")
def test_last_writes_of_an_undeployed_vm_are_saved(site: Site, tenant: Tenant, vm: Vm) -> None:
    marks, leader = [vm.write_mark(disk) for disk in DISKS], site.leader().name
    vm.act("undeploy-hard", UNDEPLOYED)
    before = vm.guest
    run_schedule(site, vm)
    assert (vm.guest.state, vm.guest.records) == (UNDEPLOYED, before.records)

    def counts_as_saved() -> bool:
        found = read_status(site.lab, leader).get("backups")
        return bool(found) and vm.id not in [one["id"] for one in found["without"]]

    is_reported = wait_for(counts_as_saved, bool, 120, POLL_S)
    site.shell(leader, f"nebula-backup restore-vm {vm.id}", timeout=900)
    restored = Vm(tenant, site.guests()[f"{before.name}-restored"].number)
    restored.act("release")
    assert [restored.read_mark(disk) for disk in DISKS] == marks
    assert is_reported
