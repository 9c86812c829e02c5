# SPDX-License-Identifier: Apache-2.0
"""A source's disks are read in place, and nothing outside it is opened."""

import hashlib
import subprocess
import tarfile

import pytest
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.diff_stream import read_image
from ansible_collections.nebula.ha.plugins.daemons.vm_import.model import InputError, Request
from ansible_collections.nebula.ha.plugins.daemons.vm_import.source import open_source

from .samples import CONF, OVF

DATA = bytes(2**17) + b"guest data" * 2**14 + bytes(2**20 - 2**17 - 10 * 2**14)


def qemu_img(directory, *arguments):
    subprocess.run(["qemu-img", *arguments], cwd=directory, check=True, capture_output=True)


def convert(directory, name, image_format, *options):
    (directory / "original").write_bytes(DATA)
    qemu_img(directory, "convert", "-f", "raw", "-O", image_format, *options, "original", name)
    return directory / name


def load(path, **options):
    source = open_source(Request(str(path), **options))
    source.verify(lambda *_progress: None)
    return source


def read(volume):
    content = bytearray(volume.size)
    for part in volume.parts:
        for start, data in read_image(part.address, part.start, part.list_data()):
            content[start : start + len(data)] = data
    return content


def pack(directory, checksum=None):
    disk = convert(directory, "web 1.vmdk", "vmdk", "-o", "subformat=streamOptimized")
    (directory / "web.ovf").write_text(OVF)
    (directory / "web.mf").write_text(
        f"SHA256({disk.name})= {checksum or hashlib.sha256(disk.read_bytes()).hexdigest()}"
    )
    with tarfile.open(directory / "web.ova", "w") as archive:
        for name in ("web.ovf", "web.mf", disk.name):
            archive.add(directory / name, name)
    disk.unlink()
    return directory / "web.ova"


def test_stream_optimized_disk_is_read_inside_its_archive(tmp_path):
    source = load(pack(tmp_path))
    assert [read(volume) for volume in source.volumes] == [DATA, bytes(2**21)]
    assert source.guest.notes[-1] == "The manifest has no checksum for web.ovf."


def test_disk_that_differs_from_the_manifest_is_refused(tmp_path):
    with pytest.raises(InputError, match="does not match its checksum"):
        load(pack(tmp_path, "0" * 64))


@pytest.mark.parametrize(("name", "kind"), [("../disk", tarfile.REGTYPE), ("disk", tarfile.SYMTYPE)])
def test_archive_with_a_link_or_an_outside_path_is_refused(tmp_path, name, kind):
    with tarfile.open(pack(tmp_path), "a") as archive:
        member = tarfile.TarInfo(name)
        member.type = kind
        archive.addfile(member)
    with pytest.raises(InputError, match="is refused"):
        load(tmp_path / "web.ova")


@pytest.mark.parametrize(
    ("name", "options"),
    [
        ("a.vhdx", ()),
        ("a,b:c.qcow2", ("-c",)),
        ("a.vmdk", ("-o", "subformat=monolithicFlat")),
        ("a.vmdk", ("-o", "subformat=twoGbMaxExtentFlat")),
    ],
)
def test_disk_file_is_read_in_each_format(tmp_path, name, options):
    path = convert(tmp_path, f"./{name}", name.rpartition(".")[2], *options)
    assert read(load(path).volumes[0]) == DATA


@pytest.mark.parametrize(
    ("name", "options"),
    [
        ("a.qcow2", "backing_file=b.vmdk,backing_fmt=vmdk"),
        ("a.qcow2", "data_file=c"),
        ("a.vmdk", "backing_file=b.vmdk,backing_fmt=vmdk"),
    ],
)
def test_image_that_depends_on_another_file_is_refused(tmp_path, name, options):
    convert(tmp_path, "b.vmdk", "vmdk")
    qemu_img(tmp_path, "create", "-f", name[2:], "-o", options, name, "1M")
    with pytest.raises(InputError, match="depends on"):
        load(tmp_path / name)


def test_sparse_vmdk_that_defers_to_its_embedded_descriptor_is_refused(tmp_path):
    path = convert(tmp_path, "a.vmdk", "vmdk")
    path.write_bytes(path.read_bytes()[:12] + bytes(8) + path.read_bytes()[20:])
    with pytest.raises(InputError, match="depends on"):
        load(path)


@pytest.mark.parametrize("extent", ["../outside", "{}/outside", "link"])
def test_extent_outside_the_directory_is_refused(tmp_path, extent):
    (tmp_path / "outside").write_bytes(DATA)
    (directory := tmp_path / "source").mkdir()
    (directory / "link").symlink_to("../outside")
    (directory / "a.vmdk").write_text(f'createType="vmfs"\nRW 2048 VMFS "{extent.format(tmp_path)}"\n')
    with pytest.raises(InputError, match="is outside"):
        load(directory / "a.vmdk")


def test_source_in_oneadmins_home_cannot_name_other_files(tmp_path, monkeypatch):
    monkeypatch.setattr(f"{open_source.__module__}.DATASTORES", str(tmp_path / "datastores"))
    (tmp_path / ".ssh").mkdir()
    (tmp_path / ".ssh/id_rsa").write_bytes(DATA)
    (tmp_path / "a.vmdk").write_text('createType="vmfs"\nRW 1 VMFS ".ssh/id_rsa"\n')
    with pytest.raises(InputError, match="directory of its own"):
        load(tmp_path / "a.vmdk")
    assert load(pack(tmp_path)).volumes and load(convert(tmp_path, "a.qcow2", "qcow2")).volumes


def test_source_in_a_temporary_directory_cannot_name_other_files(tmp_path):
    tmp_path.chmod(0o1777)
    (tmp_path / "own").mkdir()
    flat = ("vmdk", "-o", "subformat=monolithicFlat")
    with pytest.raises(InputError, match="directory of its own"):
        load(convert(tmp_path, "a.vmdk", *flat))
    allowed = (convert(tmp_path / "own", "a.vmdk", *flat), pack(tmp_path), convert(tmp_path, "a.qcow2", "qcow2"))
    assert all(load(path).volumes for path in allowed)


@pytest.mark.parametrize("make", [pack, lambda directory: convert(directory, "a.qcow2", "qcow2")], ids=["ova", "qcow2"])
def test_truncated_source_is_refused(tmp_path, make):
    path = make(tmp_path)
    path.write_bytes(path.read_bytes()[: path.stat().st_size * 2 // 3])
    with pytest.raises(InputError, match="Copy it again"):
        load(path)


def test_raw_disk_with_the_header_of_another_format_is_never_probed(tmp_path):
    content = convert(tmp_path, "a.img", "qcow2").read_bytes()
    with pytest.raises(InputError, match="set import_vm_format"):
        load(tmp_path / "a.img")
    assert read(load(tmp_path / "a.img", format="raw").volumes[0]).startswith(content)


def test_proxmox_volumes_are_found_by_storage_with_their_uefi_variables(tmp_path):
    variables = (bytes(32) + (540672).to_bytes(8, "little") + b"_FVH").ljust(540672, b"\xff")
    (tmp_path / "100.conf").write_text(CONF)
    (tmp_path / "vm-100-disk-0.raw").write_bytes(DATA)
    (tmp_path / "vm-100-disk-2").write_bytes(variables + bytes(2**20))
    (tmp_path / "local/images/100").mkdir(parents=True)
    qemu_img(tmp_path, "create", "-f", "qcow2", "local/images/100/vm-100-disk-1.qcow2", "2T")
    source = load(tmp_path / "100.conf")
    assert ([volume.size for volume in source.volumes], source.variables) == ([2**41, 2**20], variables)
    (tmp_path / "vm-100-disk-0.raw").write_bytes(DATA[:4096])
    with pytest.raises(InputError, match="holds 4096 bytes, but scsi10 has 1048576"):
        load(tmp_path / "100.conf")


def test_volumes_of_two_storages_are_not_read_from_one_file(tmp_path):
    (tmp_path / "100.conf").write_text("scsi0: fast:vm-100-disk-0\nscsi1: slow:vm-100-disk-0\n")
    (tmp_path / "vm-100-disk-0").write_bytes(DATA)
    with pytest.raises(InputError, match="Two disks"):
        load(tmp_path / "100.conf")
