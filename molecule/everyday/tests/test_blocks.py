"""Nightly backups of a VM whose owner takes and reverts snapshots."""

from __future__ import annotations

import re

import pytest

from tests.support.backup.disks import MIB, Disk
from tests.support.backup.steps import restore_copy, terminate
from tests.support.everyday.tenant import Vm
from tests.support.guests.cloud import RUNNING, Site

pytestmark = pytest.mark.usefixtures("backups")
DATA, POWEROFF = 205 * MIB, (8, 0)


def back_up(site: Site, vm: Vm) -> int:
    """Return the bytes that were read from the second disk."""
    site.shell(site.leader().name, "nebula-backup run", 1800)
    journal = site.shell(vm.guest.node, "journalctl --identifier=nebula-backup --output=cat")
    return int(re.findall(rf"VM {vm.id}: read (\d+) bytes of disk [1-9]", journal)[-1])


def test_second_backup_of_a_volatile_disk_reads_its_changes_and_restores_whole(site: Site, vm: Vm) -> None:
    vm.owner.api.call("one.vm.attach", vm.id, f"DISK=[TYPE=fs,FORMAT=raw,DEV_PREFIX=vd,SIZE={DATA // MIB + 4}]")
    vm.wait_for_state(RUNNING)
    disk = Disk.of(site, vm.guest, 1)
    written = disk.write("fill", DATA)
    assert back_up(site, vm) >= written
    disk.write("extents", DATA)
    assert back_up(site, vm) <= DATA / 10
    contents, copy = disk.summarize(), restore_copy(site, vm.guest)
    assert Disk.of_held(site, copy, 1).summarize() == contents
    terminate(site, copy)

    record = vm.read()
    image, datastore = record.findall("BACKUPS/BACKUP_IDS/ID")[-1].text, record.findtext("TEMPLATE/DISK/DATASTORE_ID")
    number = record.findall("TEMPLATE/DISK/DISK_ID")[-1].text
    created = site.call("one.image.restore", int(image), int(datastore), f"DISK_ID={number}")
    restored = int(str(created).split()[-1])
    site.call("one.image.chown", restored, vm.owner.id, -1)
    assert Disk(site, disk.host, vm.owner.wait_for_image(restored).findtext("SOURCE", "")).summarize() == contents


def test_base_of_a_backup_blocks_no_revert(site: Site, vm: Vm) -> None:
    mark = vm.write_mark()
    snapshot = vm.owner.api.call("one.vm.disksnapshotcreate", vm.id, 0, "before")
    vm.wait_for_state(RUNNING)
    # After the first revert, the base is the image's only snapshot.
    for _revert in range(2):
        vm.write_mark()
        site.shell(site.leader().name, "nebula-backup run", 1800)
        vm.act("poweroff-hard", POWEROFF)
        vm.owner.api.call("one.vm.disksnapshotrevert", vm.id, 0, snapshot)
        vm.wait_for_state(POWEROFF)
        vm.act("resume")
        assert vm.read_mark() == mark
