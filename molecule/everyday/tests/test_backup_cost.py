"""A VM keeps its repository, so its owner's first backup and a new FS_FREEZE cost only what has changed."""

import re

from tests.support.everyday.backups import back_up, count_read, run_schedule
from tests.support.everyday.snapshots import attach_vdb
from tests.support.everyday.tenant import POWEROFF, Tenant, Vm
from tests.support.guests.cloud import Site

MIB, DATA_MIB = 2**20, 32
WRITE = "dd if=/dev/urandom of=/dev/vdb bs=1M count={} iflag=fullblock conv=fsync"
CHECKSUM = "dd if=/dev/vdb bs=1M iflag=direct status=none | md5sum"


def test_backups_after_the_first_read_only_the_changes(site: Site, tenant: Tenant, vm: Vm, backups: object) -> None:
    attach_vdb(vm, TYPE="fs", SIZE=DATA_MIB, FORMAT="raw")
    disk = int(vm.read().findtext("TEMPLATE/DISK[TARGET='vdb']/DISK_ID", ""))
    assert f"{DATA_MIB}+0 records out" in vm.run(WRITE.format(DATA_MIB))
    run_schedule(site, vm)
    # restic reads, and so can upload, only what its repository's last snapshot of the VM lacks.
    assert count_read(site, vm, disk) >= DATA_MIB * MIB

    vm.write_mark("vdb")
    saved, own = vm.run(CHECKSUM), back_up(site, vm)
    assert count_read(site, vm, disk) < DATA_MIB * MIB / 2
    image = tenant.read("image", own)
    (dated,) = re.findall(r"_t(\d+)_r\d+$", image.findtext("SOURCE", ""))
    assert int(dated) < int(image.findtext("REGTIME", ""))

    vm.write_mark("vdb")
    assert vm.run(CHECKSUM) != saved
    vm.act("poweroff-hard", POWEROFF)
    tenant.api.call("one.vm.updateconf", vm.id, "BACKUP_CONFIG=[FS_FREEZE=AGENT]", 1)
    run_schedule(site, vm)
    assert len(vm.read().findall("BACKUPS/BACKUP_IDS/ID")) == 3
    assert count_read(site, vm, disk) < DATA_MIB * MIB / 2

    tenant.api.call("one.vm.restore", vm.id, own, -1, -1)
    vm.wait_for_state(POWEROFF)
    vm.act("resume")
    assert vm.run(CHECKSUM) == saved
    # OpenNebula's own driver finds the backup too.
    target = int(vm.read().findtext("TEMPLATE/DISK/DATASTORE_ID", ""))
    tenant.wait_for_image(int(tenant.api.call("one.image.restore", own, target, f"DISK_ID={disk}").split()[-1]))
