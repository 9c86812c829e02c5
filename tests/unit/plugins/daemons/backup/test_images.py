"""Which images a backup of the control plane reads, when it saves the database, and that both formats restore."""

import os
from dataclasses import replace
from types import SimpleNamespace
from xml.etree.ElementTree import fromstring

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup import control_plane, images
from ansible_collections.nebula.ha.plugins.daemons.backup.config import Config
from ansible_collections.nebula.ha.plugins.daemons.backup.restic import Repository, Snapshot
from ansible_collections.nebula.ha.plugins.daemons.backup.restore.images import ImageRestore, find_missing
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud import system
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.model import READY, USED_PERSISTENT, Image
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.system import CloudError, run

FILES = fromstring("<DATASTORE><DS_MAD>fs</DS_MAD></DATASTORE>")


@pytest.fixture(autouse=True)
def without_oneadmin(monkeypatch):
    monkeypatch.setattr(system, "SERVICE_USER", "root")


class Cloud:
    """The zone and the repository. `events` has the images that were read, and the images of each saved database."""

    def __init__(self, directory, monkeypatch, **sizes):
        self.stored, self.events, self.records, self.while_reading = [], [], [], lambda _name: None
        self.deferred = False
        self.pool = [
            Image(oid, name, READY, 1, str(directory / name), persistent=True) for oid, name in enumerate(sizes)
        ]
        for name, size in sizes.items():
            (directory / name).write_bytes(os.urandom(size))
        monkeypatch.setattr(control_plane, "SMALL_IMAGES", 2**19)
        monkeypatch.setattr(control_plane, "save_database", self._save_database)

    def save_stream(self, _producer, tags, *_progress):
        snapshot = Snapshot(str(len(self.stored)), 0, tuple(tags))
        if snapshot.value("image"):
            self.events.append(self._name(snapshot))
            self.while_reading(self._name(snapshot))
        self.stored.append(snapshot)
        return snapshot.id

    def _name(self, snapshot):
        return self.pool[int(snapshot.value("image").partition("-")[0])].name

    def _save_database(self, _database, _repository, tags):
        self.stored.append(Snapshot(str(len(self.stored)), 0, (*tags, "verified")))
        parts = (self.stored[int(part)] for part in self.stored[-1].values("uses"))
        self.events.append({self._name(part) for part in parts if part.value("image")})
        return 1

    def back_up(self, **options):
        self.events = []
        zone = SimpleNamespace(images=lambda: self.pool, vm_records=lambda: self.records, datastores=lambda: {1: FILES})
        zone.vms, zone.attributes = list, dict
        database = SimpleNamespace(identify=str)
        _saved, errors, self.deferred = control_plane.save(zone, database, self, list(self.stored), **options)
        return errors


def test_database_is_saved_before_a_large_image_and_unchanged_images_are_not_read(tmp_path, monkeypatch):
    cloud = Cloud(tmp_path, monkeypatch, large=2**20, small=10)
    cloud.back_up(on_saved=cloud.records.append)
    assert (cloud.events, cloud.records.pop()) == (["small", {"small"}, "large", {"small", "large"}], 1)
    cloud.back_up(large_images=False)
    assert (cloud.events, cloud.deferred) == ([{"small", "large"}], False)
    for name in ("small", "large"):
        os.utime(tmp_path / name, (1, 1))
    cloud.back_up(large_images=False)
    assert (cloud.events, cloud.deferred) == (["small", {"small", "large"}], True)


def test_image_that_is_missing_or_changes_while_it_is_read_is_reported_and_stops_no_other(tmp_path, monkeypatch):
    cloud = Cloud(tmp_path, monkeypatch, missing=1, torn=1, good=1)
    (tmp_path / "missing").unlink()
    cloud.while_reading = lambda name: name == "torn" and os.utime(tmp_path / name, (1, 1))
    missing, torn = cloud.back_up()
    assert "does not exist" in missing
    assert torn == "The image torn (1) was not saved: it changed while it was read"
    assert cloud.events[-1] == {"good"}


@pytest.mark.parametrize(("state", "saved"), [(2, {"disk"}), (3, set())], ids=["hold", "active"])
def test_restored_disk_is_saved_only_while_its_vm_is_on_hold(tmp_path, monkeypatch, state, saved):
    cloud = Cloud(tmp_path, monkeypatch, disk=1)
    cloud.pool = [replace(cloud.pool[0], state=USED_PERSISTENT, wanted=False, restore=("of-vm", "7"))]
    cloud.records = [
        fromstring(f"<VM><STATE>{state}</STATE><TEMPLATE><DISK><IMAGE_ID>0</IMAGE_ID></DISK></TEMPLATE></VM>")
    ]
    cloud.back_up()
    assert cloud.events[-1] == saved


def test_bandwidth_limit_reaches_restic():
    config = Config("one1", {}, repository="sftp:backup@nas:/srv", bandwidth_mbit=100)
    assert "--limit-upload=12207" in Repository.of(config).command("backup").arguments


def test_images_in_the_current_and_the_earlier_format_are_restored(tmp_path):
    repository = Repository(str(tmp_path / "repository"), {"RESTIC_PASSWORD": "x", "HOME": str(tmp_path)})
    run(repository.command("init"))
    disk, layer, data = tmp_path / "disk", tmp_path / "disk.snap/0", os.urandom(10**5)
    layer.parent.mkdir()
    image = Image(1, "disk", READY, 1, str(disk))
    for path in (disk, layer):
        path.write_bytes(data)
    run(repository.command("backup", str(disk), str(layer.parent)))
    images.save(repository, images.find_change(image, FILES, None), [])
    earlier, current = sorted(repository.snapshots(), key=lambda snapshot: len(snapshot.tags))
    for snapshot in (earlier, current):
        disk.unlink()
        layer.unlink()
        assert find_missing([image], {1: FILES}) == [image]
        ImageRestore(repository, image, FILES, snapshot).execute()
        assert (disk.read_bytes(), layer.read_bytes()) == (data, data)
    assert images.find_change(image, FILES, current) is None
    assert sorted(path.name for path in tmp_path.glob("disk*")) == ["disk", "disk.snap"]
    disk.unlink()
    with pytest.raises(CloudError, match="restic dump failed"):
        ImageRestore(repository, image, FILES, replace(current, id="0badbeef")).execute()
    assert not disk.exists()
