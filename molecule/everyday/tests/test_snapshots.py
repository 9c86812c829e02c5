"""Snapshots of whole VMs on Ceph. `make bench ROUNDS=snapshot` reports the pauses."""

import re
from datetime import datetime

import pytest

from lab.guest import agent
from lab.hosts import access
from tests.support.everyday.backups import back_up, find_datastore
from tests.support.everyday.snapshots import WRITER, attach_vdb, revert, take
from tests.support.everyday.tenant import DONE, Tenant, Vm
from tests.support.guests import bench
from tests.support.guests.cloud import CMDLINE, IMAGE, POWEROFF, Site
from tests.support.guests.tpm import DEFINE_INDEX, READ_INDEX, UNDEFINE_INDEX, tpm_accepts

FILES = "srv/guest-agent"
WITH_AGENT_AND_FIRMWARE = f"""
MEMORY=256
DISK=[IMAGE={IMAGE}]
DISK=[IMAGE={IMAGE}]
OS=[ARCH=x86_64,MACHINE=q35,FIRMWARE=UEFI,
    KERNEL="/{FILES}/kernel",INITRD="/{FILES}/initrd",KERNEL_CMD="{CMDLINE} rdinit=/{agent.INIT}"]
TPM=[MODEL=tpm-crb]
"""


def list_in_ceph(site: Site, vm: Vm) -> list[str]:
    return re.findall(rf"\S+@nebula_vm_{vm.id}_\S+", site.shell(site.leader().name, "rbd ls --long one"))


def test_snapshot_survives_changes_of_its_vm_and_goes_with_it(site: Site, tenant: Tenant) -> None:
    vm = tenant.start("changing")
    template = "NAME=data\nTYPE=DATABLOCK\nSIZE=4\nPERSISTENT=YES"
    image = tenant.api.call("one.image.allocate", template, int(vm.read().findtext("TEMPLATE/DISK/DATASTORE_ID", "")))
    tenant.wait_for_image(image)
    attach_vdb(vm, IMAGE_ID=image)
    marks = [vm.write_mark(disk) for disk in ("vda", "vdb")]
    snapshot = take(vm)
    assert len(list_in_ceph(site, vm)) == 2
    for disk in ("vda", "vdb"):
        vm.write_mark(disk)
    vm.change("PUT", "diskresize", disk=0, size="16")
    vm.change("POST", "disksnapshotcreate", disk=0, name="disk")
    vm.act("poweroff-hard", POWEROFF)
    with pytest.raises(AssertionError, match="cannot be reverted alone"):
        vm.change("PUT", "disksnapshotrevert", POWEROFF, disk=0, snapshot=0)
    vm.wait_for_state(POWEROFF)
    vm.act("resume")
    site.move(vm.guest, next(node for node in site.hosts() if node != vm.guest.node))

    revert(vm, snapshot)
    assert [vm.read_mark(disk) for disk in ("vda", "vdb")] == marks
    assert vm.run("cat /sys/block/vda/size") == str(16 * 2048)
    vm.act("terminate-hard", DONE)
    assert not list_in_ceph(site, vm)


def test_snapshots_stay_within_the_quota_and_are_deleted_while_the_vm_is_off(site: Site, stranger: Tenant) -> None:
    vm = stranger.start("limited")
    datastore, size = (int(vm.read().findtext(f"TEMPLATE/DISK/{key}", "")) for key in ("DATASTORE_ID", "SIZE"))
    site.call("one.user.quota", stranger.id, f"DATASTORE=[ID={datastore},SIZE={2 * size}]")
    snapshot = take(vm)
    with pytest.raises(AssertionError, match="quota SIZE"):
        take(vm)
    stranger.wait("vm", vm.id, lambda found: len(found.findall("TEMPLATE/SNAPSHOT")) == 1)
    vm.act("poweroff-hard", POWEROFF)
    vm.send("DELETE", "snapshotdelete", snapshot=snapshot)
    stranger.wait("vm", vm.id, lambda found: found.find("TEMPLATE/SNAPSHOT") is None)
    assert not list_in_ceph(site, vm)
    vm.act("resume")
    take(vm)
    vm.act("terminate-hard", DONE)


@pytest.mark.usefixtures("backups")
def test_backup_after_a_revert_holds_the_reverted_disk(site: Site, tenant: Tenant) -> None:
    vm = tenant.start("saved")
    datastore = find_datastore(site)
    mark, snapshot = vm.write_mark(), take(vm)
    vm.write_mark()
    vm.change("POST", "backup", dsId=datastore, reset=False)
    revert(vm, snapshot)
    assert vm.read_mark() == mark
    vm.change("POST", "backup", dsId=datastore, reset=False)
    latest = max(int(one.text) for one in vm.read().findall("BACKUPS/BACKUP_IDS/ID"))
    vm.write_mark()
    vm.act("poweroff-hard", POWEROFF)
    tenant.send("POST", "vm/restore", id=vm.id, imageId=latest, incrementId=-1, diskId=-1)
    assert vm.wait_for_state(POWEROFF).find("TEMPLATE/SNAPSHOT") is None
    assert not list_in_ceph(site, vm)
    vm.act("resume")
    assert vm.read_mark() == mark
    vm.act("terminate-hard", DONE)


def test_snapshot_holds_the_frozen_file_system_and_the_firmware(site: Site, tenant: Tenant) -> None:
    node = min(site.hosts())
    for name in ("kernel", "initrd"):
        access.put(site.lab, site.lab.host(node), f"{FILES}/{name}", (agent.built() / name).read_bytes())
    # Only an administrator may name a kernel.
    vm = Vm(tenant, site.instantiate(f"{tenant.name}-agent", WITH_AGENT_AND_FIRMWARE, node).number)
    site.call("one.vm.chown", vm.id, tenant.id, -1)
    vm.boot_id()
    assert tpm_accepts(vm.guest, DEFINE_INDEX)
    snapshot = take(vm)
    site.shell(node, f"rbd export one/{max(list_in_ceph(site, vm))} - | grep -aq '{agent.UNSYNCED.decode()}'")
    assert vm.run("echo thawed >/data/later && cat /data/later") == "thawed"
    assert vm.run("QUERY_STRING=later /www/cgi-bin/efivar").endswith("later")
    assert tpm_accepts(vm.guest, UNDEFINE_INDEX)

    revert(vm, snapshot)
    assert "No such file" in vm.run("/www/cgi-bin/efivar")
    assert tpm_accepts(vm.guest, READ_INDEX)
    vm.act("terminate-hard", DONE)


@pytest.mark.usefixtures("backups")
@pytest.mark.parametrize("mib", [16, 2**21])
def test_snapshot_or_backup_pauses_a_writing_guest_briefly(site: Site, tenant: Tenant, mib: int) -> None:
    vm = tenant.start(f"writing-{mib}")
    attach_vdb(vm, TYPE="fs", FORMAT="raw", SIZE=mib)
    vm.run(WRITER)
    node, log = vm.guest.node, f"/run/lab-events-{vm.id}"
    watch = f"stdbuf -oL virsh event one-{vm.id} --event lifecycle --loop --timestamp --timeout 1800"
    watcher = int(site.shell(node, f"{watch} >{log} 2>&1 </dev/null & echo $!"))
    for _ in range(3):
        take(vm)
        back_up(site, vm)
    events = site.shell(node, f"kill {watcher}; cat {log}; rm {log}")
    vm.act("terminate-hard", DONE)
    began, ended = (
        [datetime.fromisoformat(stamp) for stamp in re.findall(rf"(?m)^(.*?)\+0000: .* {event} ", events)]
        for event in ("Suspended", "Resumed")
    )
    pauses = [(end - start).total_seconds() for start, end in zip(began, ended, strict=True)]
    for first, operation in enumerate(("snapshot", "backup")):
        bench.store("snapshot", {"operation": operation, "mib": mib, "pauses": pauses[first::2]})
    assert len(pauses) == 6
    assert max(pauses) < 10
