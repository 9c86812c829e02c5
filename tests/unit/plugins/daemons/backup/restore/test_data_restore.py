"""What the restore of a cloud's images and VMs does with each, and what its repetition does."""

from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup.restic import Snapshot
from ansible_collections.nebula.ha.plugins.daemons.backup.restore import data
from ansible_collections.nebula.ha.plugins.daemons.backup.restore.vm import list_backups
from ansible_collections.nebula.ha.plugins.daemons.backup.restore.vm_template import set_text
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud import system
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.model import ERROR, READY, USED_PERSISTENT, Image
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.system import CloudError

from tests.unit.plugins.daemons.backup import documents
from tests.unit.plugins.daemons.backup.restore.oned import CONFIG, Oned, element

CD = "<TYPE>CDROM</TYPE><IMAGE_ID>1</IMAGE_ID>"


class Cloud(Oned):
    """A restored zone whose datastore is empty. `copied` has the images, and `started` the VMs, that have returned."""

    def __init__(self, directory):
        super().__init__(directory)
        self.parts, self.backups, self.lost = [], [], {}
        self.unlisted, self.errors, self.since = [], [], 5
        self.damaged, self.copied, self.started, self.lines = set(), [], {}, []

    def add_image(self, oid, saved=True, state=READY, stage=""):
        path = self.directory / str(oid)
        image = element("IMAGE", ID=oid, NAME=f"i{oid}", STATE=state, DATASTORE_ID=1, SOURCE=path, REGTIME=9)
        image.append(element("TEMPLATE", NEBULA_HA_RESTORE=f"{oid} {stage}"))
        self.image_pool[oid] = image
        self.parts += [Snapshot(str(oid), 0, (f"image={oid}-9",))] if saved else []

    def add_vm(self, oid, *disks, saved=True):
        self.lost[oid] = documents.vm(oid, state=(6, 0), disks=[documents.FILE, *disks])
        self.backups += [Image.parse(documents.backup(oid + 100, oid, 1))] if saved else []

    def image_delete(self, oid, force):
        """Fail as the Ceph driver does for an image without data."""
        if force:
            del self.image_pool[oid]
        else:
            set_text(self.image_pool[oid], "STATE", ERROR)
            set_text(self.image_pool[oid].find("TEMPLATE"), "ERROR", "No such file or directory")

    def open_image(self, _repository, image, _datastore, _snapshot):
        def execute(_report):
            if image.id in self.damaged:
                raise CloudError("the pack is damaged")
            Path(image.source).touch()
            self.copied.append(image.id)

        return SimpleNamespace(size=1, execute=execute)

    def open_vm(self, _config, _zone, backup):
        vm = backup.image.vm

        def execute(start, _report):
            assert vm not in self.started
            self.started[vm] = start
            return f"VM {vm} was restored."

        return SimpleNamespace(is_complete=lambda: vm in self.started, execute=execute)

    def open_search(self, *_arguments):
        found = [
            (documents.vm(vm), list_backups([Image.parse(documents.backup(-1, vm, 9))])[vm][0]) for vm in self.unlisted
        ]
        return SimpleNamespace(execute=lambda: found, errors=self.errors)

    def restore(self, *starts):
        self.lines = []
        self.lines.extend(data.DataRestore(CONFIG, None).execute(self.parts, self.lost, starts, self.since))
        return sorted(self.lines)


@pytest.fixture
def cloud(tmp_path, monkeypatch):
    cloud = Cloud(tmp_path)
    monkeypatch.setattr(system, "SERVICE_USER", "root")
    monkeypatch.setattr(data.Zone, "of_leader", lambda *_arguments: cloud)
    monkeypatch.setattr(data, "read_backups", lambda *_arguments: list_backups(cloud.backups))
    monkeypatch.setattr(data, "ImageRestore", cloud.open_image)
    monkeypatch.setattr(data, "VmRestore", cloud.open_vm)
    monkeypatch.setattr(data, "Search", cloud.open_search)
    return cloud


def test_only_vms_that_were_running_start_and_a_repetition_restores_nothing(cloud):
    cloud.add_image(1)
    cloud.add_image(2)
    (cloud.directory / "2").touch()
    cloud.add_vm(7, CD)
    cloud.add_vm(8)
    cloud.add_vm(9, saved=False)
    lost = "VM vm9 (9) has no backup, and is lost."
    assert cloud.restore(7, 9) == ["The image i1 (1) was restored.", "VM 7 was restored.", "VM 8 was restored.", lost]
    assert cloud.restore(7, 9) == [lost]
    assert (cloud.copied, cloud.started) == ([1], {7: True, 8: False})


def test_vms_with_unlisted_backups_return_on_hold_although_a_repository_is_unreadable(cloud):
    cloud.add_vm(7, saved=False)
    cloud.unlisted, cloud.errors = [7, 8], ["vms/9: no route"]
    with pytest.raises(CloudError, match=r"are restored. VMs may be missing.*vms/9: no route.*restore_confirm"):
        cloud.restore(7)
    assert (cloud.started, sorted(cloud.lines)) == ({7: False, 8: False}, ["VM 7 was restored.", "VM 8 was restored."])
    cloud.errors = []
    assert cloud.restore(7) == []


def test_failed_image_does_not_hide_an_unreadable_repository(cloud):
    cloud.add_image(1)
    cloud.damaged, cloud.errors = {1}, ["vms/9: no route"]
    with pytest.raises(CloudError, match=r"the pack is damaged. VMs may be missing.*vms/9: no route"):
        cloud.restore()


def test_restore_of_only_the_control_plane_creates_no_vm(cloud):
    cloud.unlisted, cloud.since = [8], None
    assert cloud.restore() == []


def test_failed_image_holds_only_the_vm_that_needs_it_and_is_retried(cloud):
    cloud.add_image(1)
    cloud.add_vm(7, CD)
    cloud.add_vm(8)
    cloud.damaged = {1}
    with pytest.raises(CloudError, match=r"1 of 3 failed.*i1 \(1\) was not restored: the pack is damaged"):
        cloud.restore(7, 8)
    assert cloud.started == {7: False, 8: True}
    assert "VM vm7 (7) needs the missing image i1 (1). VM 7 was restored." in cloud.lines
    cloud.damaged = set()
    assert cloud.restore(7, 8) == ["The image i1 (1) was restored."]


@pytest.mark.parametrize(("whole", "kept"), [(True, [2, 3, 4]), (False, [1, 2, 3, 4])])
def test_only_an_unused_restored_disk_without_data_is_deleted_and_only_with_lost_vms(cloud, whole, kept):
    cloud.add_image(1, saved=False, stage="copied")
    cloud.add_image(2, saved=False, stage="of-vm 5", state=USED_PERSISTENT)
    cloud.add_image(3, saved=False)
    cloud.add_image(4, saved=False, stage="copied")
    (cloud.directory / "4").touch()
    if whole:
        cloud.add_vm(7)
    assert "The image i3 (3) has no data in this backup. Delete it: oneimage delete --force 3" in cloud.restore()
    assert [(image.id, image.error) for image in cloud.images()] == [(oid, "") for oid in kept]
