# SPDX-License-Identifier: Apache-2.0
"""Images, from the guard's input to the datastore, with the real qemu-img."""

import bz2
import gzip
import hashlib
import io
import itertools
import lzma
import os
import subprocess
import tarfile
import tempfile
import types
import zipfile
from xml.etree.ElementTree import fromstring

import pytest
from ansible_collections.nebula.ha.plugins.daemons.datastore_guard import imports
from ansible_collections.nebula.ha.plugins.daemons.datastore_guard.policy import TEMPORARY, RefusedError
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import images as health
from ansible_collections.nebula.ha.plugins.module_utils._health.probes import ProbeError
from ansible_collections.nebula.ha.plugins.module_utils._system import sandbox

from ..vm_import.test_source import DATA, convert, qemu_img
from .conftest import to_xml

CEPH = {"driver": "ceph", "store": {"BRIDGE_LIST": "localhost"}}
FILES = {"kind": 2}


def read_disk(path, image_format):
    command = ["qemu-img", "convert", "-f", image_format, "-O", "raw", path, f"{path}.raw"]
    subprocess.run(command, check=True)
    return path.with_suffix(".raw").read_bytes()


def tar(*disks):
    with tarfile.open(fileobj=(file := io.BytesIO()), mode="w") as archive:
        for index, content in enumerate([b"<Envelope/>", *disks]):
            member = tarfile.TarInfo(f"../disk{index}" if index else "vm.ovf")
            member.size = len(content)
            archive.addfile(member, io.BytesIO(content))
    return file.getvalue()


def zip_up(*disks):
    with zipfile.ZipFile(file := io.BytesIO(), "w", zipfile.ZIP_DEFLATED) as archive:
        for index, content in enumerate(disks):
            archive.writestr(f"disk{index}", content)
    return file.getvalue()


@pytest.mark.parametrize(
    "options",
    [
        ["raw"],
        ["qcow2", "-c"],
        ["vmdk"],
        ["vmdk", "-o", "subformat=streamOptimized"],
        ["vdi"],
        ["vhdx", "-o", "block_size=1M"],
        ["vpc", "-o", "force_size=on"],
    ],
    ids=" ".join,
)
def test_disk_arrives_whole(importer, tmp_path, options):
    size, image_format, path = importer.create(importer.offer(convert(tmp_path, "disk", *options).read_bytes()))
    assert importer.list_files() == [path]
    assert (size, image_format, path.stat().st_mode & 0o002) == (1, "raw" if options == ["raw"] else "qcow2", 0)
    assert read_disk(path, image_format) == DATA


@pytest.mark.parametrize(
    ("way", "kind", "pack"),
    [
        ("url", "raw", gzip.compress),
        ("url", "qcow2", bz2.compress),
        ("file", "raw", lzma.compress),
        ("url", "vmdk", tar),
        ("file", "raw", lambda disk: gzip.compress(tar(disk))),
        ("file", "qcow2", zip_up),
    ],
)
def test_packed_disk_is_unpacked_and_its_checksums_are_those_of_the_source(importer, tmp_path, way, kind, pack):
    content = pack(convert(tmp_path, "disk", kind).read_bytes())
    sums = {name: hashlib.new(name, content).hexdigest().upper() for name in ("MD5", "SHA1")}
    size, image_format, path = importer.create(importer.offer(content, way), image={"TEMPLATE": sums}, **CEPH)
    assert (size, image_format, path.read_bytes(), importer.list_files()) == (1, "raw", DATA, [])


def test_wrong_checksum_is_refused(importer):
    assert "SHA1 is" in importer.refuse(importer.offer(DATA), ["CP"], image={"TEMPLATE": {"SHA1": "0" * 40}})


@pytest.mark.parametrize("options", [{"store": {"DRIVER": "raw"}}, CEPH])
def test_thin_image_of_500_gib_stays_thin(importer, tmp_path, options):
    qemu_img(tmp_path, "create", "-f", "qcow2", "disk", "500G")
    subprocess.run(["qemu-io", "-c", "write -P 7 499G 64k", tmp_path / "disk"], check=True)
    size, image_format, path = importer.create(importer.offer((tmp_path / "disk").read_bytes()), **options)
    assert (size, image_format, path.stat().st_size) == (512000, "raw", 500 * 2**30)
    assert path.stat().st_blocks < 2048
    with path.open("rb") as file:
        assert os.pread(file.fileno(), 2, 499 * 2**30 - 1) == b"\0\7"


def test_datastores_format_applies_to_a_disk_but_not_to_a_cd(importer):
    url, store = importer.offer(DATA), {"DRIVER": "qcow2"}
    assert [importer.create(url, store=store, image={"TYPE": kind})[1] for kind in (0, 1)] == ["qcow2", "raw"]


@pytest.mark.parametrize("content", [gzip.compress(DATA), tar(DATA), b"echo createType\n"], ids=["gz", "tar", "text"])
def test_kernel_or_context_file_is_stored_as_it_is(importer, content):
    assert importer.create(importer.offer(content, "file"), **FILES)[2].read_bytes() == content


def test_driver_of_another_host_gets_a_new_qcow2_and_no_checksum(importer):
    md5 = hashlib.md5(DATA, usedforsecurity=False).hexdigest()
    options = {"driver": "ceph", "store": {"BRIDGE_LIST": "node1"}, "image": {"TEMPLATE": {"MD5": md5}}}
    path = importer.create(importer.offer(DATA), **options)[2]
    assert (read_disk(path, "qcow2"), importer.list_files()) == (DATA, [])
    assert md5 not in (importer.top / "request").read_text()


@pytest.fixture(scope="module")
def dependent(tmp_path_factory):
    """Images whose data is in a marker beside them."""
    directory = tmp_path_factory.mktemp("dependent")
    marker, base = convert(directory, "marker", "raw"), convert(directory, "base", "vmdk")
    kinds = {
        "backing file": ["qcow2", "-F", "raw", "-b", marker],
        "data file": ["qcow2", "-o", f"data_file={directory}/data"],
        "parent": ["vmdk", "-F", "vmdk", "-b", base],
        "extent": ["vmdk", "-o", "subformat=monolithicFlat"],
        "qed": ["qed", "-F", "raw", "-b", marker],
    }
    for name, options in kinds.items():
        qemu_img(directory, "create", "-f", *options, name, "1M")
    return {name: (directory / name).read_bytes() for name in kinds}


@pytest.mark.parametrize("kind", ["backing file", "data file", "parent", "extent", "qed"])
def test_image_that_refers_to_another_file_is_refused(importer, dependent, kind):
    message = importer.refuse(importer.offer(dependent[kind]))
    assert ("Convert it to qcow2" if kind == "qed" else "depends on a parent disk or on other files") in message


@pytest.mark.parametrize(
    ("pack", "options"), [(gzip.compress, CEPH), (tar, {}), (bytes, FILES), (bytes, {"image": {"TYPE": 1}})]
)
def test_overlay_is_refused_in_every_wrapping_and_datastore(importer, dependent, pack, options):
    importer.refuse(importer.offer(pack(dependent["backing file"]), "file"), **options)


def test_driver_never_gets_a_file_that_it_would_probe_as_an_overlay(importer, dependent):
    url = importer.offer(gzip.compress(gzip.compress(dependent["backing file"])))
    importer.refuse(url, store={"BRIDGE_LIST": "node1"})


@pytest.mark.parametrize("image_format", ["qcow2", "raw", "vmdk"])
def test_guard_does_not_trust_the_sandboxs_result(tmp_path, dependent, image_format):
    (tmp_path / "result").write_bytes(dependent["backing file"])
    with (tmp_path / "result").open() as file, pytest.raises(RefusedError, match="refer to other files"):
        imports._check_result(file.fileno(), image_format, 2**30, is_probed=True)


@pytest.mark.parametrize(
    ("content", "message"),
    [
        (tar(DATA, DATA), "exactly one disk"),
        (tar(), "exactly one disk"),
        (gzip.compress(DATA)[:-9], "damaged or incomplete"),
        (b"BZh91AY&SY" + DATA, "damaged or incomplete"),
        (b"", "is empty"),
        (b"\x28\xb5\x2f\xfd", "packed with zstd"),
        (gzip.compress(DATA * 3), "larger than the 1 MiB"),
    ],
    ids=["two disks", "no disk", "truncated", "damaged", "empty", "zstd", "larger than measured"],
)
def test_unusable_file_is_refused_with_its_cause(importer, content, message):
    assert message in importer.refuse(importer.offer(content), ["CP"])


def test_truncated_or_oversized_qcow2_is_refused(importer, tmp_path):
    assert "damaged" in importer.refuse(importer.offer(convert(tmp_path, "a", "qcow2").read_bytes()[: 2**18]), ["CP"])
    qemu_img(tmp_path, "resize", "a", "2M")
    assert "larger than the 1 MiB" in importer.refuse(importer.offer((tmp_path / "a").read_bytes()), ["CP"])


@pytest.mark.parametrize("options", [{}, CEPH])
def test_image_that_would_fill_the_disk_is_stopped_and_the_guard_goes_on(importer, options):
    url = importer.offer(gzip.compress(b"x" * 2**20) * 70)
    assert "Not enough free space" in importer.refuse(url, ["CP"], image={"SIZE": 70}, **options)
    assert importer.create(importer.offer(DATA))[0] == 1


def test_only_a_regular_file_in_an_offered_directory_is_read(importer, tmp_path):
    (tmp_path / "marker").write_bytes(DATA)
    (importer.top / "offered/link").symlink_to(tmp_path / "marker")
    os.mkfifo(importer.top / "offered/fifo")
    assert "Only administrators" in importer.refuse(tmp_path / "marker")
    assert "RESTRICTED_DIRS" in importer.refuse(importer.top / "offered/link")
    assert "not a regular file" in importer.refuse(importer.top / "offered/fifo")
    assert "HTTP or HTTPS" in importer.refuse("lxd://images.invalid/a")


@pytest.mark.parametrize("way", ["url", "file"])
@pytest.mark.parametrize("kind", ["backing file", "data file", "extent"])
def test_administrators_image_that_refers_to_another_file_is_refused(importer, dependent, kind, way):
    importer.gate.pages["/importing"] = b"false"
    assert "depends on a parent disk" in importer.refuse(importer.offer(dependent[kind], way), image={"GID": 0})


def test_administrator_imports_from_an_internal_server_and_from_every_safe_directory(importer, tmp_path):
    importer.gate.pages["/importing"] = b"false"
    importer.internal.pages["/image"] = DATA
    with tempfile.NamedTemporaryFile(dir=TEMPORARY, buffering=0) as file:
        file.write(DATA)
        options = {"image": {"GID": 0}, "store": {"SAFE_DIRS": TEMPORARY}}
        for path in (f"{importer.internal.url}/image", file.name):
            assert importer.create(path, **options)[2].read_bytes() == DATA
    for path in importer.list_files():
        path.unlink()
    assert "RESTRICTED_DIRS" in importer.refuse(convert(tmp_path, "disk", "raw"), **options)


@pytest.mark.parametrize(("group", "days", "limit_s"), [(0, 10, None), (0, 31, 30 * 86400), (1, 1, 6 * 3600)])
def test_only_an_administrators_copy_may_take_days(importer, monkeypatch, tmp_path, group, days, limit_s):
    clock, has_replied, polls = [0], sandbox.Job.has_replied, itertools.count()

    def poll(job, wait_s=0):
        """The first wait for a sandbox takes the days."""
        if next(polls):
            return has_replied(job, wait_s)
        clock[0] += days * 86400
        return False

    monkeypatch.setattr(sandbox, "time", types.SimpleNamespace(monotonic=lambda: clock[0]))
    monkeypatch.setattr(sandbox.Job, "has_replied", poll)
    monkeypatch.setattr(sandbox, "DIRECTORY", importer.top / "sockets")
    monkeypatch.setattr(sandbox, "SETTINGS", importer.top / "settings.json")
    image = {"UID": 5, "GID": group, "PATH": importer.offer(DATA), "SIZE": 1}
    request = fromstring(to_xml({"R": {"IMAGE": image, "DATASTORE": {"DS_MAD": "fs", "BASE_PATH": importer.disk}}}))
    result = imports.Imports().copy(request, "7", None)
    if limit_s:
        assert (result.succeeded, result.text.endswith(f"took more than {limit_s} s.")) == (False, True)
    else:
        assert [path.read_bytes() for path in importer.list_files()] == [DATA], result


@pytest.mark.parametrize(("group", "prefix"), [(0, "admin-"), (1, "")])
def test_only_an_administrators_image_gets_the_units_with_the_longer_limit(importer, group, prefix):
    importer.gate.pages["/importing"] = b"true" if group else b"false"
    (importer.top / "sockets").unlink()
    for way, job in (("url", "download"), ("file", "convert")):
        assert f"nebula-image-{prefix}{job}.socket" in importer.refuse(importer.offer(DATA, way), image={"GID": group})


def test_luks_volume_stays_raw_in_a_qcow2_datastore(importer):
    url, image = importer.offer(b"LUKS\xba\xbe" + DATA), {"GID": 0, "TEMPLATE": {"LUKS_SECRET": "uuid"}}
    assert importer.create(url, image=image, store={"DRIVER": "qcow2"})[1] == "raw"


def test_restores_go_to_the_driver(importer):
    url = "restic://100/3/0:0a1b2c3d/disk.0"
    assert importer.ask("STAT", url, driver="restic", kind=3) == (True, "driver")
    assert importer.ask("CP", url, image={"GID": 0}) == (True, "driver")


def test_image_must_fit_into_the_room_that_the_gate_reports(importer):
    url = importer.offer(bytes(2 * 2**20))
    importer.gate.pages["/importing"] = b"1"
    assert importer.ask("STAT", url) == (
        False,
        "The image exceeds the 1 MiB that snapshots leave of the quota. Delete a snapshot.",
    )
    importer.gate.pages["/importing"] = b"2"
    assert importer.ask("STAT", url) == (True, "2")


def test_gate_without_a_clear_answer_may_hold_a_tenants_call(importer):
    importer.gate.pages.clear()
    assert "one_image_mirrors" in importer.refuse(f"{importer.internal.url}/image")


def test_sandbox_that_is_missing_or_unconfined_refuses_and_fails_the_health_probe(importer, unconfined, monkeypatch):
    monkeypatch.setattr(health, "UNIT", f"{unconfined}/{{}}")
    monkeypatch.setattr(sandbox, "DIRECTORY", importer.top / "sockets")
    monkeypatch.setattr(sandbox, "SETTINGS", importer.top / "settings.json")
    sandbox.SETTINGS.write_text("{")
    with pytest.raises(ProbeError, match="is missing or damaged"):
        health.probe_sandboxes({"timeout": 30})
    importer.configure()
    assert health.probe_sandboxes({"timeout": 30}) == {}
    for directory, message in ((unconfined, "is not confined"), (importer.top, "socket is unavailable")):
        (importer.top / "sockets").unlink()
        (importer.top / "sockets").symlink_to(directory)
        assert message in importer.refuse(importer.offer(DATA)) + importer.refuse(importer.offer(DATA, "file"))
        with pytest.raises(ProbeError, match=message):
            health.probe_sandboxes({"timeout": 30})
    assert importer.mirror.requests == []


def test_source_keeps_oneds_spelling_of_the_datastores_path(importer):
    """oned's BASE_PATH has a double slash, and the driver deletes only a SOURCE that begins with it."""
    base = f"{importer.disk.parent}//{importer.disk.name}"
    succeeded, text = importer.ask("CP", importer.offer(DATA), base=base)
    assert succeeded, text
    assert text.split()[0].rpartition("/")[0] == base
