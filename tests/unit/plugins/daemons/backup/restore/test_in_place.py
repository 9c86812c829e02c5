"""A restore in place leaves a VM with all its old disks or all its new ones."""

import contextlib
import itertools
import xml.etree.ElementTree as ET
from pathlib import Path
from unittest.mock import Mock

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup import driver
from ansible_collections.nebula.ha.plugins.daemons.backup.restore.in_place_plan import (
    select_backup,
    select_datastore,
    select_disks,
)
from ansible_collections.nebula.ha.plugins.daemons.backup.restore.new_disks import NewDisks
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.model import Image
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.system import CloudError
from ansible_collections.nebula.ha.plugins.daemons.lib.disks import rbd

from tests.unit.plugins.daemons.backup.documents import FILE, RBD, backup, vm
from tests.unit.plugins.daemons.vm_snapshots.conftest import Pool

PERSISTENT, VOLATILE = FILE + "<PERSISTENT>YES</PERSISTENT>", "<TYPE>fs</TYPE>"
DISKS = (RBD, FILE, PERSISTENT, VOLATILE)


class Killed(BaseException):
    pass


class Guest:
    """A VM with a disk of each kind, laid out as OpenNebula's drivers do."""

    def __init__(self, path, monkeypatch):
        self.path, self.pool = path, Pool()
        monkeypatch.setattr(rbd, "run", self.pool.run)
        monkeypatch.setattr("os.fsync", lambda _descriptor: self.pool.before([]))
        self.pool.add("one/one-0-7-0", "old", "nebula_backup_1")
        (path / "disk.1.snap").mkdir(parents=True)
        for name in ("disk.1.snap/0", "disk.1.snap/1", "image", "disk.3", "VARS"):
            (path / name).write_text("old")
        (path / "disk.1").symlink_to("disk.1.snap/1")
        (path / "disk.2").symlink_to(path / "image")

    def stage(self, began=1):
        new, record = NewDisks(self.path, began), vm(7, disks=DISKS)
        new.begin()
        image, *files = new.prepare(7, select_disks(record, record, range(4), -1), {"VARS": b"new"}).values()
        self.pool.add(image, "new")
        for name in files:
            Path(name).write_text("new")
        return new

    def kill_at(self, step):
        counter = itertools.count()

        def before(_words):
            if next(counter) == step:
                raise Killed

        self.pool.before = before

    def read(self):
        names = ("disk.1", "disk.2", "image", "disk.3", "VARS")
        return {*self.pool.read().values(), *((self.path / name).read_text() for name in names)}


def test_restore_that_is_killed_at_any_step_is_settled_with_the_reported_disks(tmp_path, monkeypatch):
    results = []
    for step in itertools.count():
        guest = Guest(tmp_path / str(step), monkeypatch)
        guest.kill_at(step)
        try:
            guest.stage().commit()
            break
        except Killed:
            successor = NewDisks(guest.path, 1)
        successor.settle()
        results.append("new" if successor.is_committed() else "old")
        assert (guest.read(), list(guest.pool)) == ({results[-1]}, ["one/one-0-7-0"])
    assert [result for result, _ in itertools.groupby(results)] == ["old", "new"]
    assert [one.name for one in (guest.path / "disk.1.snap").iterdir()] == ["0"]


@pytest.mark.parametrize("take_over", [lambda path: NewDisks(path, 1).settle(), lambda path: NewDisks(path, 2).begin()])
def test_former_leader_cannot_switch_the_disks(tmp_path, monkeypatch, take_over):
    guest = Guest(tmp_path, monkeypatch)
    stale = guest.stage()
    take_over(tmp_path)
    with pytest.raises(CloudError, match="another front-end"):
        stale.commit()
    assert (guest.read(), list(tmp_path.rglob(".restoring-*"))) == ({"old"}, [])


def test_earlier_success_is_not_taken_for_that_of_a_failed_restore(tmp_path, monkeypatch):
    guest = Guest(tmp_path, monkeypatch)
    guest.stage().commit()
    assert not guest.stage(began=2).is_committed()


def test_next_backup_deletes_the_image_that_a_former_leader_kept_open(tmp_path, monkeypatch):
    guest = Guest(tmp_path, monkeypatch)
    guest.stage()
    monkeypatch.setattr(driver, "as_oneadmin", contextlib.nullcontext)
    monkeypatch.setattr(driver, "directory_of", lambda _vm: tmp_path)
    monkeypatch.setattr(driver.protection, "is_administrator", Mock(return_value=True))
    zone = Mock(record=vm, pool=lambda _kind: [], images=list)
    for failure, disks in ((rbd.DiskError("image still has watchers"), {"old", "new"}), (None, {"old"})):
        guest.pool.before = Mock(side_effect=failure)
        driver.admit(Mock(), zone, 7)
        assert guest.read() == disks


@pytest.mark.parametrize("off", ["disk_switch", "snapshot_pause"])
def test_restore_in_place_needs_the_workaround_disk_switch(monkeypatch, off):
    for name in ("InPlaceRestore", "Repository", "in_place_plan", "_is_own"):
        monkeypatch.setattr(driver, name, Mock())
    monkeypatch.setattr(driver, "is_switched_off", lambda name: name == off)
    monkeypatch.setattr(driver.datastore, "find", lambda *_: 9)
    zone = Mock(vm=lambda _id: Mock(driver="shared"), vms=list, datastores=lambda: {9: None})
    zone.image.return_value.datastore = 9
    with pytest.raises(CloudError, match=off) if off == "disk_switch" else contextlib.nullcontext():
        driver.restore(Mock(), zone, 7, 3, -1, -1)
    assert driver.InPlaceRestore.called == (off != "disk_switch")


def with_snapshot(disk):
    record = vm(7, disks=DISKS)
    record.append(ET.fromstring(f"<SNAPSHOTS><DISK_ID>{disk}</DISK_ID><SNAPSHOT/></SNAPSHOTS>"))
    return record


@pytest.mark.parametrize(
    ("record", "wanted", "message"),
    [
        (vm(7), -1, "disk 1 was detached"),
        (vm(7, disks=[RBD.replace("<IMAGE_ID>0", "<IMAGE_ID>4")]), 0, "disk 0 was detached"),
        (vm(7, disks=[RBD + "<READONLY>YES</READONLY>"]), 0, "disk 0 was detached"),
        (vm(7, disks=[RBD + "<SHAREABLE>YES</SHAREABLE>"]), 0, "shareable"),
        (vm(7, disks=[*DISKS, RBD]), 4, "does not contain"),
        (with_snapshot(2), -1, "disk 2 has snapshots"),
        (with_snapshot(1), 0, "disk 1 has snapshots"),
    ],
)
def test_harmful_restore_is_refused(record, wanted, message):
    with pytest.raises(CloudError, match=message):
        select_disks(record, vm(7, disks=DISKS), range(4), wanted)


@pytest.mark.parametrize(
    ("record", "wanted", "replaced"),
    [(vm(7), 0, 1), (vm(7, disks=[*DISKS, RBD]), -1, 4), (with_snapshot(0), -1, 4), (with_snapshot(2), 0, 1)],
)
def test_only_the_requested_disks_of_the_backup_are_replaced(record, wanted, replaced):
    assert list(select_disks(record, vm(7, disks=DISKS), range(4), wanted)) == list(range(replaced))


def test_backup_must_be_of_the_same_vm():
    image = Image.parse(backup(9, 7, 100, 200))
    assert [select_backup(image, 7, increment).name for increment in (-1, 0)] == ["9.1", "9.0"]
    with pytest.raises(CloudError, match="another VM"):
        select_backup(image, 8, -1)


def test_volatile_disk_is_written_where_it_is_stored():
    datastores = {0: ET.fromstring("<D/>"), 1: ET.fromstring("<D><DS_MAD>ceph</DS_MAD></D>")}
    record = vm(7, disks=[VOLATILE, VOLATILE + "<DISK_TYPE>RBD</DISK_TYPE><DATASTORE_ID>0</DATASTORE_ID>"])
    assert [select_datastore(disk, 0, datastores) for disk in record.iter("DISK")] == [0, 1]
