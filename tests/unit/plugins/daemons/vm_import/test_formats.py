# SPDX-License-Identifier: Apache-2.0
"""A disk is read whole in its true format, or refused with advice that leads to its import."""

import gzip
import hashlib
import os
import re
import shlex
import subprocess
import tarfile
from contextlib import ExitStack

import pytest
from ansible_collections.nebula.ha.plugins.daemons.lib import workspace
from ansible_collections.nebula.ha.plugins.daemons.vm_import import unpack
from ansible_collections.nebula.ha.plugins.daemons.vm_import.model import InputError, Request

from .samples import describe, drive, item
from .test_plan import follow
from .test_source import DATA, convert, load, pack, read

VHD, FIXED_VHD = ("vpc", "-o", "force_size=on"), ("vpc", "-o", "force_size=on,subformat=fixed")
IMAGES = [("a.vhd", VHD), ("a.vhd", FIXED_VHD), ("a.vdi", ("vdi",))]


@pytest.fixture(autouse=True)
def _no_reserve(monkeypatch):
    monkeypatch.setattr(unpack, "measure", lambda _path: workspace.Space(2**40, 0))


def write_ovf(directory, name, uri="", attributes="", more=""):
    disk = f'ovf:capacity="{len(DATA)}" ovf:format="{uri}"'
    (directory / "vm.ovf").write_text(describe([drive(0), more], [disk], file=f'ovf:href="{name}" {attributes}'))
    return directory / "vm.ovf"


def archive(directory, *names):
    sums = (f"SHA256({name})= {hashlib.sha256((directory / name).read_bytes()).hexdigest()}\n" for name in names)
    (directory / "vm.mf").write_text("".join(sums))
    with tarfile.open(directory / "my vm.ova", "w") as ova:
        for name in (*names, "vm.mf"):
            ova.add(directory / name, name)
            (directory / name).unlink()
    return directory / "my vm.ova"


def read_disk(path, **options):
    with ExitStack() as cleanup:
        request = Request(str(path), **{"scratch_dir": str(path.parent), **options})
        source = load(path, **options).unpack(request, cleanup, lambda *_progress: None)
        # Another import starts meanwhile.
        unpack.remove_abandoned(request.scratch_dir)
        return read(source.volumes[0])


def refuse(path, message, **options):
    with pytest.raises(InputError, match=message) as refusal:
        read_disk(path, **options)
    assert not list(path.parent.glob(f"{unpack.PREFIX}*"))
    return str(refusal.value)


def edit_vhd(path, fields):
    content = path.read_bytes()
    footer = bytearray(content[-512:])
    for offset, value in {**fields, 64: bytes(4)}.items():
        footer[offset : offset + 4] = value
    footer[64:68] = (~sum(footer) % 2**32).to_bytes(4, "big")
    path.write_bytes(footer + content[512:-512] + footer)
    return path


@pytest.mark.parametrize(("name", "options"), IMAGES)
def test_vhd_and_vdi_are_read_alone_and_in_an_ova(tmp_path, name, options):
    assert read_disk(convert(tmp_path, name, *options)) == DATA
    assert read_disk(archive(tmp_path, write_ovf(tmp_path, name).name, name)) == DATA


@pytest.mark.parametrize(("name", "options"), IMAGES)
def test_truncated_vhd_or_vdi_is_refused(tmp_path, name, options):
    path = convert(tmp_path, name, *options)
    path.write_bytes(path.read_bytes()[: 2**18])
    refuse(path, "[Cc]opy it again")


def test_vhd_is_not_cut_to_its_geometry(tmp_path):
    assert read_disk(edit_vhd(convert(tmp_path, "a.vhd", *VHD), {28: b"vbox", 56: bytes([0, 30, 4, 17])})) == DATA


def test_differencing_vhd_is_refused(tmp_path):
    refuse(edit_vhd(convert(tmp_path, "a.vhd", *VHD), {60: bytes([0, 0, 0, 4])}), "depends on a parent")


@pytest.mark.parametrize(("uri", "options"), [("", VHD), ("", FIXED_VHD), ("vmdk", ("qcow2",)), ("vmdk", ("raw",))])
def test_disk_in_another_format_than_declared_is_read_only_as_advised(tmp_path, uri, options):
    path = write_ovf(tmp_path, convert(tmp_path, "disk", *options).name, uri)
    assert read_disk(path, **follow(refuse(path, "but looks like"))) == DATA


def test_disk_file_is_not_read_as_raw_against_its_name_and_contents(tmp_path):
    path = convert(tmp_path, "a.vhd", *VHD)
    assert read_disk(path, **follow(refuse(path, "is vhd by its name and contents", format="raw"))) == DATA
    path.write_bytes(DATA)
    assert read_disk(path, format="raw") == DATA


def test_file_is_a_raw_disk_only_with_the_declared_capacity(tmp_path):
    (tmp_path / "disk").write_bytes(DATA[:4608])
    refuse(write_ovf(tmp_path, "disk"), "holds 4608 bytes", format="raw")
    (tmp_path / "disk").write_bytes(content := b"conectix" + DATA[8:])
    assert read_disk(tmp_path / "vm.ovf") == content


@pytest.mark.parametrize("name", ["a.vmdk.gz", "a.vmdk", "a.raw.gz"])
def test_gzipped_disk_is_read_alone_and_in_an_ova(tmp_path, name):
    (tmp_path / name).write_bytes(gzip.compress(convert(tmp_path, "plain", name.split(".")[1]).read_bytes()))
    assert read_disk(tmp_path / name) == DATA
    write_ovf(tmp_path, name, attributes='ovf:compression="gzip"')
    assert read_disk(archive(tmp_path, "vm.ovf", name)) == DATA


def test_disk_with_another_compression_is_found_once_it_is_decompressed(tmp_path):
    subprocess.run(["xz", "-0", convert(tmp_path, "a.vmdk", "vmdk")], check=True)
    refuse(path := write_ovf(tmp_path, "a.vmdk.xz", "vmdk"), "compressed with xz. Decompress it")
    subprocess.run(["xz", "-d", tmp_path / "a.vmdk.xz"], check=True)
    assert read_disk(path) == DATA


@pytest.mark.parametrize("encode", [bytes, gzip.compress])
def test_split_disk_needs_all_its_chunks(tmp_path, encode):
    content = encode(convert(tmp_path, "plain", "vmdk").read_bytes())
    half = len(content) // 2 + 1
    path = write_ovf(tmp_path, "a.vmdk", attributes=f'ovf:size="{len(content)}" ovf:chunkSize="{half}"')
    (tmp_path / "a.vmdk.000000000").write_bytes(content[:half])
    refuse(path, "no file a.vmdk.000000001")
    (tmp_path / "a.vmdk.000000001").write_bytes(content[half:])
    assert read_disk(path) == DATA


def test_unpacking_stops_at_damage_and_before_the_file_system_is_full(tmp_path, monkeypatch):
    (path := tmp_path / "a.raw.gz").write_bytes(gzip.compress(DATA * 3)[:-20])
    refuse(path, "damaged or incomplete")
    refuse(path, "import_vm_scratch_dir is scratch", scratch_dir="scratch")
    # A Ceph monitor needs a share of the system's disk, however large that is.
    monkeypatch.setattr(unpack, "measure", workspace.measure)
    monkeypatch.setattr(workspace, "SYSTEM_DATA", tmp_path)
    total, free = 2000 * 2**30, 200 * 2**30 + 2**19
    monkeypatch.setattr(os, "statvfs", lambda _path: os.statvfs_result((1, 1, total, free, free, 0, 0, 0, 0, 0)))
    refuse(path, "less than 204800 MiB .* Set import_vm_scratch_dir")


def run_advice(message, directory):
    directory.mkdir()
    subprocess.run(shlex.split(re.search("`(tar .*?)`", message)[1]), cwd=directory, check=True)
    return directory


def test_compressed_ova_is_imported_as_advised(tmp_path):
    (path := tmp_path / "web.ova.gz").write_bytes(gzip.compress(pack(tmp_path).read_bytes()))
    assert read_disk(run_advice(refuse(path, "import the .ovf"), tmp_path / "empty") / "web.ovf") == DATA


def test_descriptor_in_an_ova_is_corrected_as_advised(tmp_path):
    write_ovf(tmp_path, convert(tmp_path, "a.raw", "raw").name, more=item(10, Address="unknown"))
    message = refuse(archive(tmp_path, "vm.ovf", "a.raw"), "invalid MAC.*delete the line of vm.ovf from vm.mf")
    path = run_advice(message, tmp_path / "empty") / "vm.ovf"
    path.write_text(path.read_text().replace("unknown", ""))
    refuse(path, "If you have edited it")
    path.with_suffix(".mf").write_text(path.with_suffix(".mf").read_text().partition("\n")[2])
    assert read_disk(path) == DATA
