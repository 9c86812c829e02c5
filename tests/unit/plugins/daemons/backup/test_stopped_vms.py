"""A stopped VM is saved once with the control plane, by the real qemu-img and restic."""

import contextlib
import subprocess
from dataclasses import replace
from unittest.mock import Mock

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup import control_plane, staging, status, stopped_vms, upkeep
from ansible_collections.nebula.ha.plugins.daemons.backup.restic import CONTROL_PLANE, Repository, Snapshot
from ansible_collections.nebula.ha.plugins.daemons.backup.restore import vm as restore
from ansible_collections.nebula.ha.plugins.daemons.backup.restore.chain import Chain
from ansible_collections.nebula.ha.plugins.daemons.backup.state import STATE_ATTRIBUTE
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud import system
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.model import Image, Vm

from . import empty_repository
from .documents import FILE, backup, vm
from .samples import DONE, NOW, SUPPORT

DATA = b"last" * 2**14


class Cloud(Repository):
    """A zone with the undeployed VM 7, and its repository. The database's snapshots are only in memory."""

    def __init__(self, path, monkeypatch):
        super().__init__(str(path / "repository"), {"RESTIC_PASSWORD": "x", "HOME": str(path)})
        empty_repository.create(path / "repository", "x")
        self.home, self.databases, self.pool, self.attributes = path / "0/7", [], [], {}
        for name in ("disk.0", "disk.1", "nvram/one-7_VARS.fd", "tpm/tpm2-00.permall"):
            (self.home / name).parent.mkdir(parents=True, exist_ok=True)
            (self.home / name).write_bytes(DATA)
        record = vm(7, state=(9, 0), disks=[FILE, "<TYPE>fs</TYPE>", "<TYPE>swap</TYPE>"])
        self.vm = replace(Vm.parse(record), stopped=100)
        self.zone = Mock(vm=lambda _: self.vm, vms=lambda: [self.vm], record=lambda _: record, read=lambda *_: record)
        self.zone.configure_mock(images=self.pool.copy, vm_records=list, attributes=self.attributes.copy)
        self.zone.set_attributes = self.attributes.update
        self.save_stream, self.identify = Mock(return_value="files"), str
        monkeypatch.setattr(system, "SERVICE_USER", "root")
        monkeypatch.setattr(restore, "explained_errors", contextlib.nullcontext)
        monkeypatch.setattr(Repository, "of", lambda _config: self)
        monkeypatch.setattr(stopped_vms.datastore, "find", lambda *_: 100)
        monkeypatch.setattr(control_plane, "save_database", lambda _database, _own, tags: self.databases.append(tags))
        monkeypatch.setattr(staging, "compute_spare_mb", lambda *_: 100)
        for module in (staging, stopped_vms):
            monkeypatch.setattr(module, "DATASTORES", str(path))

    def snapshots(self):
        return [*super().snapshots(), *(Snapshot("db", 0, (*tags, "verified")) for tags in self.databases)]

    def back_up(self, **options):
        """Return whether work is left."""
        _saved, errors, deferred = control_plane.save(self.zone, Mock(identify=str), self, self.snapshots(), **options)
        self.attributes[STATE_ATTRIBUTE] = replace(DONE, control_error="".join(errors)).serialize()
        return deferred

    def list_unsaved(self):
        return status.summarize(self.attributes, [self.vm], self.pool, SUPPORT, ["02:00"], NOW)["without"]

    def add_scheduled(self, at):
        self.pool.append(replace(Image.parse(backup(at, 7, at)), job=0))


@pytest.fixture(name="cloud")
def fixture_cloud(tmp_path, monkeypatch):
    return Cloud(tmp_path, monkeypatch)


def test_last_writes_are_saved_once_and_kept_until_a_later_backup(cloud, tmp_path):
    cloud.add_scheduled(100)
    assert cloud.back_up(large_images=False)
    assert cloud.list_unsaved()
    cloud.back_up()
    assert (cloud.back_up(large_images=False), cloud.list_unsaved()) == (False, [])
    assert not (cloud.home / "backup").exists()

    latest, snapshots = restore.select_latest(restore.read_backups(Mock(), cloud.zone)[7]), cloud.snapshots()
    assert upkeep.directory_of(latest.image) == CONTROL_PLANE
    names = {path.rpartition("/")[2] for path in snapshots[0].paths}
    assert names == {"disk.0.0", "disk.1.0", restore.RECORD, restore.TPM_STATE, restore.UEFI_VARIABLES}
    system.run(cloud.command("restore", latest.name, f"--target={tmp_path / snapshots[0].full_id}"))
    file = tmp_path / restore.list_disk_files(latest, snapshots)[1][0]
    subprocess.run(["qemu-img", "compare", file, cloud.home / "disk.1"], check=True)
    assert [extent[:2] for extent in Chain.read([str(file)]).extents(0)] == [(0, len(DATA))]

    assert f"uses={latest.name}" in cloud.databases[-1]
    cloud.add_scheduled(200)
    assert not cloud.back_up(large_images=False)
    assert f"uses={latest.name}" not in cloud.databases[-1]
    cloud.vm = replace(cloud.vm, created=2)
    assert not list(stopped_vms.list_images(cloud.zone, snapshots)), "another VM with the same ID has no claim to it"


def test_copy_is_discarded_if_the_vm_has_run_meanwhile(cloud):
    def save_files(*arguments):
        cloud.vm = replace(cloud.vm, stopped=150)
        return Repository.save_files(cloud, *arguments)

    cloud.save_files = save_files
    cloud.back_up()
    assert not restore.read_backups(Mock(), cloud.zone)
    assert [one["waiting"] for one in cloud.list_unsaved()] == [True]


def test_vm_that_cannot_be_saved_is_named_with_a_remedy(cloud):
    (cloud.home / "disk-switch.json").touch()
    cloud.back_up()
    assert [(one["waiting"], "resume it" in one["reason"]) for one in cloud.list_unsaved()] == [(False, True)]
