"""A VM is restored from real qcow2 files into a real image, through the programs that run on hosts."""

import base64
import contextlib
import shutil
import subprocess
import xml.etree.ElementTree as ET
from dataclasses import replace
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup.restic import Repository, Snapshot
from ansible_collections.nebula.ha.plugins.daemons.backup.restore import chain, disks, in_place
from ansible_collections.nebula.ha.plugins.daemons.backup.restore.vm import (
    Backup,
    VmRestore,
    list_backups,
    list_disk_files,
    select_backup,
)
from ansible_collections.nebula.ha.plugins.daemons.backup.restore.vm_template import set_text
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud import system, target, uefi, writer
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.model import DISABLED, READY, Image
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.system import MIB, CloudError, Command

from tests.unit.plugins.daemons.backup import documents
from tests.unit.plugins.daemons.backup.restore.oned import CONFIG, Oned, datastore

# Each layer's virtual size and writes. The disk grows, and an increment zeroes, overwrites and adds data.
LAYERS = [
    ("1T", ["write -P 1 0 3M", "write -P 2 512G 1M"]),
    ("2T", ["write -z 1M 128k", "write -P 0 2M 64k", "write -P 3 512G 4k", "write -P 4 2047G 1M"]),
]
CONTENTS = ["1 0 1M", "0 1M 128k", "1 1152k 896k", "0 2M 64k", "1 2112k 960k", "0 3M 1M", "3 512G 4k", "4 2047G 1M"]


class Cloud:
    """A deleted VM of an ordinary user, with a backup in a directory that stands for the mounted repository."""

    def __init__(self, directory):
        self.directory, self.oned = directory, Oned(directory)
        self.record = documents.vm(7, state=(6, 0), disks=[documents.FILE + "<DATASTORE_ID>1</DATASTORE_ID>"], uid=5)
        set_text(self.record, "GID", 100)
        self.oned.vm_pool[7] = self.record
        self.image = Image.parse(documents.backup(9, 7, 100, 200))
        self.batches, self.before_batch, self.reports = 0, lambda: None, []

    def path(self, increment, name):
        return self.directory / f"s9-{increment}" / name

    def snapshots(self):
        return [
            Snapshot(one.name, 0, (), tuple(f"/{file.name}" for file in one.iterdir()))
            for one in self.directory.glob("s9-*")
        ]

    def restore(self, increment=1):
        self.path(increment, "vm.xml").write_bytes(base64.b64encode(ET.tostring(self.record)))
        restore = VmRestore(CONFIG, self.oned, Backup(self.image, self.image.points[increment]))
        return restore.execute(report=self.reports.append)

    def only_image(self):
        (image,) = self.oned.images()
        return image

    def fail_from(self, first, last=1000):
        def fail():
            if first <= self.batches <= last:
                raise CloudError("Input/output error")

        self.before_batch = fail


def qemu_io(path, commands):
    subprocess.run(["qemu-io", "-f", "qcow2", *(f"-c{one}" for one in commands), path], check=True, capture_output=True)


def assert_restored(image):
    qemu_io(image.source, [f"read -P {one}" for one in CONTENTS])


@pytest.fixture(scope="module")
def saved(tmp_path_factory):
    directory, backing = tmp_path_factory.mktemp("repository"), []
    for index, (size, writes) in enumerate(LAYERS):
        path = directory / f"s9-{index}/disk.0.{index}"
        path.parent.mkdir()
        subprocess.run(["qemu-img", "create", "-qf", "qcow2", *backing, path, size], check=True)
        qemu_io(path, writes)
        backing = ["-F", "qcow2", "-b", path]
    # An increment names the source of its backup as its backing file.
    subprocess.run(["qemu-img", "rebase", "-uF", "raw", "-b", directory / "gone", path], check=True)
    return directory


@pytest.fixture
def cloud(tmp_path, saved, monkeypatch):
    shutil.copytree(saved, tmp_path, dirs_exist_ok=True)
    cloud, transfer = Cloud(tmp_path), disks.transfer

    def count_batch(*pipeline, **options):
        cloud.batches += 1
        cloud.before_batch()
        return transfer(*(replace(one, as_oneadmin=False) for one in pipeline), **options)

    def shell(host, script):
        return Command(["sh", "-c", script], environment={"HOST": host})

    monkeypatch.setattr(Repository, "snapshots", lambda _self: cloud.snapshots())
    monkeypatch.setattr(Repository, "identify", lambda _self: "id")
    monkeypatch.setattr(Repository, "command", lambda *words: Command(["cat", f"{tmp_path}/{words[-2]}{words[-1]}"]))
    monkeypatch.setattr(chain, "mount", lambda _repository: contextlib.nullcontext(tmp_path))
    monkeypatch.setattr(chain, "unlock", lambda _repository: None)
    monkeypatch.setattr(target, "TOOLS", {})
    for name, value in {
        "BATCH": 2 * MIB,
        "QUICK_BATCH_S": 0,
        "PAUSE_S": 0,
        "MONITOR_S": 0,
        "transfer": count_batch,
    }.items():
        monkeypatch.setattr(disks, name, value)
    monkeypatch.setattr(writer, "LOCKS", tmp_path)
    for module in (writer, uefi, system):
        monkeypatch.setattr(module, "remote", shell)
    monkeypatch.setattr(uefi, "DATASTORES", tmp_path)
    return cloud


def test_resized_chain_is_restored_thin_for_its_owner(cloud):
    cloud.restore()
    image, record = cloud.only_image(), cloud.oned.vm_pool[8]
    assert_restored(image)
    assert (image.size_mb, image.owner, image.persistent, image.wanted) == (2 * 2**20, 5, True, False)
    assert (image.name, image.restore) == ("restored-7-9.1-disk-0-of-8", ("of-vm", "8"))
    assert Path(image.source).stat().st_size < 6 * MIB
    assert [record.findtext(name) for name in ("UID", "GID", "STATE")] == ["5", "100", "1"]
    assert {report.total for report in cloud.reports} == {cloud.reports[-1].done} == {5 * MIB - 2**17}


@pytest.mark.parametrize("driver", ["qcow2", "raw"])
def test_ceph_disk_with_a_qcow2_header_is_restored_as_its_guest_saw_it(cloud, driver):
    image = cloud.directory / "rbd"
    subprocess.run(["qemu-img", "create", "-qf", "qcow2", image, "1G"], check=True)
    qemu_io(image, ["write -P 1 900M 1M", "write -P 2 4k 300k", "write -P 0 64k 128k", "write -z 900M 64k"])
    subprocess.run(["qemu-img", "convert", "-f", "raw", "-O", "qcow2", image, cloud.path(0, "disk.0.0")], check=True)
    for name, value in (("DISK_TYPE", "RBD"), ("DRIVER", driver)):
        set_text(cloud.record.find("TEMPLATE/DISK"), name, value)
    cloud.restore(0)
    subprocess.run(["qemu-img", "compare", "-qf", driver, "-F", "qcow2", image, cloud.only_image().source], check=True)


@pytest.mark.parametrize(("saved", "days", "chosen"), [({0}, 1, 1), ({0, 1}, 1, 2), ({0}, 8, 2)])
def test_default_backup_is_an_owners_only_if_it_has_all_disks_or_the_scheduled_one_is_stale(saved, days, chosen):
    scheduled = replace(Image.parse(documents.backup(1, 7, 0)), job=0, disks=frozenset({0, 1}))
    own = replace(Image.parse(documents.backup(2, 7, days * 86400)), disks=frozenset(saved))
    backups = list_backups([scheduled, own])[7]
    assert [select_backup(backups, name).image.id for name in ("", "2.0")] == [chosen, 2]


def test_earlier_increment_of_a_persistent_disk_is_restored_through_a_bridge_host(cloud):
    set_text(cloud.record.find("TEMPLATE/DISK"), "PERSISTENT", "YES")
    set_text(ET.SubElement(cloud.oned.stores[1], "TEMPLATE"), "BRIDGE_LIST", "node1")
    cloud.restore(0)
    image = cloud.only_image()
    qemu_io(image.source, ["read -P 1 0 3M", "read -P 2 512G 1M"])
    assert (image.size_mb, image.restored, image.wanted) == (2**20, False, True)


def test_interrupted_restore_leaves_a_disabled_image_and_resumes(cloud):
    cloud.fail_from(3)
    with pytest.raises(CloudError, match=r"Input/output error.*oneimage delete 50"):
        cloud.restore()
    assert (cloud.only_image().state, cloud.only_image().wanted, list(cloud.oned.vm_pool)) == (DISABLED, False, [7])
    cloud.batches, cloud.before_batch = 0, lambda: None
    cloud.restore()
    assert (cloud.batches, cloud.only_image().id) == (1, 50)
    assert_restored(cloud.only_image())


def test_quick_batches_grow_up_to_a_limit(cloud, monkeypatch):
    monkeypatch.setattr(disks, "BATCH", MIB // 4)
    monkeypatch.setattr(disks, "QUICK_BATCH_S", 600)
    cloud.restore()
    # The 5 MiB go as a quarter, a half, and then whole MiB.
    assert cloud.batches == 7
    assert_restored(cloud.only_image())


def test_transient_read_error_is_retried(cloud):
    cloud.fail_from(2, 2)
    cloud.restore()
    assert cloud.batches == 4
    assert_restored(cloud.only_image())


@pytest.fixture
def restore_in_place(cloud, monkeypatch):
    """A function that restores the VM in place. Its disk is the file disk.0."""
    context = "<CONTEXT><DISK_ID>1</DISK_ID></CONTEXT>"
    record = documents.vm(7, state=(3, 71), disks=[documents.FILE + "<DRIVER>qcow2</DRIVER>"], template=context)
    cloud.oned.vm_pool[7], cloud.oned.system_sqlquery = record, lambda _query: "<SQL_COMMAND/>"
    cloud.path(1, "vm.xml").write_bytes(base64.b64encode(ET.tostring(record)))
    (cloud.directory / "disk.0").write_text("old")
    monkeypatch.setattr(system, "SERVICE_USER", "root")
    monkeypatch.setattr(in_place, "as_oneadmin", contextlib.nullcontext)
    monkeypatch.setattr(in_place, "directory_of", lambda _vm: cloud.directory)
    return lambda: in_place.InPlaceRestore(CONFIG, cloud.oned, Backup(cloud.image, cloud.image.points[1])).execute(-1)


def test_restore_in_place_repeats_only_the_interrupted_batch(cloud, restore_in_place):
    cloud.fail_from(2, 2)
    restore_in_place()
    assert cloud.batches == 4
    assert_restored(replace(cloud.image, source=cloud.directory / "disk.0"))


def test_restore_in_place_does_not_resume_once_the_vm_has_left_it(cloud, restore_in_place):
    def recover_and_fail():
        set_text(cloud.oned.vm_pool[7], "LCM_STATE", 3)
        raise CloudError("Input/output error")

    cloud.before_batch = recover_and_fail
    with pytest.raises(CloudError, match="left the state"):
        restore_in_place()
    assert (cloud.batches, (cloud.directory / "disk.0").read_text()) == (1, "old")


def test_incomplete_image_that_was_enabled_is_replaced(cloud):
    cloud.before_batch = lambda: set_text(cloud.oned.image_pool[50], "STATE", READY)
    with pytest.raises(CloudError, match="was enabled"):
        cloud.restore()
    cloud.before_batch = lambda: None
    cloud.restore()
    assert cloud.only_image().id == 51
    assert_restored(cloud.only_image())


def test_restore_stops_when_another_run_takes_the_image_over(cloud):
    cloud.before_batch = lambda: writer.set_stage(cloud.oned, 50, writer.COPYING, 0, "other")
    with pytest.raises(CloudError, match=r"taken it over$"):
        cloud.restore()
    assert (cloud.batches, cloud.only_image().restore) == (1, ("copying", "0", "other"))


def test_data_that_would_use_the_reserve_of_the_datastore_is_not_written(cloud):
    cloud.oned.stores[1] = datastore(1, free=203)
    with pytest.raises(CloudError, match="needs 4 MiB in the datastore ds1, which can spare 3 MiB"):
        cloud.restore()
    assert cloud.batches == 0


@pytest.mark.parametrize(("firmware", "store"), [("UEFI", "nvram/one-8_VARS.fd"), ("/OVMF.fd", "a $b_VARS.fd")])
def test_uefi_variables_are_in_place_before_the_release(cloud, monkeypatch, firmware, store):
    monkeypatch.setattr(disks, "BATCH", 8 * MIB)
    set_text(cloud.record, "NAME", "a $b")
    set_text(ET.SubElement(cloud.record.find("TEMPLATE"), "OS"), "FIRMWARE", firmware)
    cloud.path(1, "disk.uefi.0").write_bytes(b"variables")
    seen = []
    cloud.oned.vm_action = lambda *_arguments: seen.append((cloud.directory / "0/8" / store).read_bytes())
    cloud.restore()
    assert seen == [b"variables"]


@pytest.mark.parametrize(("state", "left"), [(2, ["0", "100"]), (8, ["0"]), (6, ["0"])], ids=["hold", "off", "done"])
def test_unused_uefi_variables_are_removed_after_the_first_start(cloud, state, left):
    cloud.oned.stores[100] = datastore(100, kind=1)
    record = cloud.oned.vm_pool[8] = documents.vm(8, state=(state, 0))
    set_text(ET.SubElement(record.find("TEMPLATE"), "OS"), "FIRMWARE", "UEFI")
    uefi.restore_variables(CONFIG, cloud.oned, record, cloud.oned.vm(8), b"variables")
    (cloud.directory / "0/8/deployment.0").touch()
    uefi.remove_unused(CONFIG, cloud.oned)
    assert sorted(path.parent.name for path in cloud.directory.glob("*/8")) == left
    assert (cloud.directory / "0/8/nvram/one-8_VARS.fd").read_bytes() == b"variables"


def test_unlisted_backup_returns_as_itself_although_another_vm_has_its_id(cloud, monkeypatch):
    cloud.path(1, "vm.xml").write_bytes(base64.b64encode(ET.tostring(cloud.record)))
    other = cloud.oned.vm_pool[7] = documents.vm(7, uid=6)
    set_text(other, "NAME", "other")
    set_text(cloud.record, "GID", -1)
    set_text(ET.SubElement(cloud.record, "PERMISSIONS"), "GROUP_U", 1)
    opened, open_repository = [], Repository.of
    monkeypatch.setattr(Repository, "of", lambda config, name: opened.append(name) or open_repository(config, name))
    image = replace(cloud.image, id=-1, name="s9-1")
    backup = Backup(image, image.points[1], "vms/job_3", cloud.record, ("A note.",))
    assert "was restored as vm7 (8). A note. It is on hold;" in VmRestore(CONFIG, cloud.oned, backup).execute(False)
    assert_restored(cloud.only_image())
    restored = [cloud.oned.vm_pool[8].findtext(name) for name in ("UID", "GID", "STATE", "PERMISSIONS")]
    assert restored == ["5", "1", "2", str((-1, -1, -1, 0, 0, 0, -1, -1, -1))]
    assert (opened, other.findtext("UID")) == (["vms/job_3"], "6")
    assert VmRestore(CONFIG, cloud.oned, backup).is_complete()


def test_vm_returns_to_an_owner_without_image_quota_whose_group_is_gone(cloud, monkeypatch):
    monkeypatch.setattr(disks, "BATCH", 8 * MIB)
    cloud.oned.over_quota, cloud.oned.groups = True, [0, 1]
    assert "image 50 exceeds the owner's quota" in cloud.restore()
    assert [cloud.oned.vm_pool[8].findtext(name) for name in ("UID", "GID")] == ["5", "1"]


@pytest.mark.parametrize(("base", "error"), [([], "no longer complete"), ([("/disk.1.0",)], "only some increments")])
def test_chain_without_its_base_is_refused(base, error):
    image = Image.parse(documents.backup(9, 7, 100, 200))
    snapshots = [*(Snapshot("s9-0", 0, (), paths) for paths in base), Snapshot("s9-1", 0, (), ("/disk.0.1",))]
    with pytest.raises(CloudError, match=error):
        list_disk_files(Backup(image, image.points[1]), snapshots)
