"""The drivers' export of disks, with the real qemu-nbd and qemu-img, and with files in place of Ceph's snapshots."""

import base64
import json
import os
import random
import shutil
import subprocess
import xml.etree.ElementTree as ET

import pytest

from .documents import FILE, vm
from .test_drivers import FILES, ruby

CLUSTER, MIB, TIB = 2**16, 2**20, 2**40


def write_qcow2(path, size, *writes):
    subprocess.run(["qemu-img", "create", "-q", "-f", "qcow2", path, str(size)], check=True)
    commands = [word for write in writes for word in ("-c", f"write -q {write}")]
    subprocess.run(["qemu-io", "-t", "unsafe", "-f", "qcow2", *commands, path], check=True)


def copy_file(source, target):
    ruby(f"require 'nebula_sparse_copy'; NebulaSparseCopy.copy_file('{source}', 'qcow2', '{target}')")


def assert_same(first, second):
    subprocess.run(["qemu-img", "compare", "-q", first, second], check=True)


@pytest.fixture
def ceph(tmp_path):
    """Return a function that starts the Ceph exporter. A snapshot is the file of its name, and rbd prints `extents`."""
    qemu_nbd = shutil.which("qemu-nbd")
    programs = {
        "rbd": "exec cat extents",
        "qemu-nbd": f"name=${{3#rbd:}}; (LISTEN_PID=$BASHPID exec {qemu_nbd} $1 $2 ${{name%:id=one}}) && echo >>closed",
    }
    for name, script in programs.items():
        (tmp_path / name).write_text(f"#!/bin/bash\n{script}\n")
        (tmp_path / name).chmod(0o755)
    (tmp_path / "backup_rbd.rb").write_text("require 'nebula_ceph_export'")
    environment = {"PATH": f"{tmp_path}:{os.environ['PATH']}", "CEPH_USER": "one"}

    def start(previous):
        command = ["ruby", "-I", FILES, "backup_rbd.rb", "a", previous, "a@new", tmp_path / "disk.0.1"]
        return subprocess.Popen(command, cwd=tmp_path, env=environment, stderr=subprocess.PIPE, text=True)

    return start


def test_thin_disk_is_staged_in_the_size_of_its_data(tmp_path):
    writes = ["-P 1 100 7", "-P 2 511M 3M", "-P 0 1G 8M", f"-P 3 {2 * TIB} 512"]
    write_qcow2(tmp_path / "disk", 2 * TIB + 512, *writes)
    copy_file(tmp_path / "disk", tmp_path / "disk.0.0")
    assert_same(tmp_path / "disk", tmp_path / "disk.0.0")
    assert (tmp_path / "disk.0.0").stat().st_size < 4 * MIB
    assert (tmp_path / "progress.disk.0.0").read_text().split() == [str(11 * MIB + 2 * CLUSTER)] * 2


def test_new_cluster_leaves_the_later_data_contiguous_and_unchanged(tmp_path):
    spread = [f"-P {number} {number}G 64k" for number in range(1, 9)]
    write_qcow2(tmp_path / "disk", TIB, *reversed(spread), "-P 9 0 64k")
    copy_file(tmp_path / "disk", tmp_path / "staged")
    assert (tmp_path / "staged").read_bytes().endswith(b"".join(bytes([one]) * CLUSTER for one in (9, *range(1, 9))))


def test_raw_disk_that_begins_with_a_qcow2_header_is_backed_up_as_raw(tmp_path):
    write_qcow2(tmp_path / "disk.0", MIB, "-P 1 0 64k")
    (tmp_path / "vm.xml").write_bytes(base64.encodebytes(ET.tostring(vm(1, disks=[f"{FILE}<DRIVER>raw</DRIVER>"]))))
    ruby(f"""
        class QemuImg; def path = '{tmp_path}/disk.0'; end
        require 'nebula_file_export'
        QemuImg.new.convert('{tmp_path}/disk.0.0', :O => 'qcow2')
    """)
    subprocess.run(["qemu-img", "compare", "-q", "-f", "raw", "disk.0", "disk.0.0"], cwd=tmp_path, check=True)


@pytest.mark.parametrize("seed", range(3))
def test_ceph_increment_holds_only_changed_and_discarded_clusters(tmp_path, ceph, seed):
    generator = random.Random(seed)
    old = generator.randbytes(20 * MIB)
    # The disk has grown.
    new = bytearray(old + bytes(4 * MIB))
    for _change in range(8):
        offset, length = generator.randrange(23 * MIB), generator.randrange(1, 3 * CLUSTER)
        new[offset : offset + length] = generator.choice([bytes, generator.randbytes])(length)
    (tmp_path / "a@old").write_bytes(old)
    (tmp_path / "a@new").write_bytes(new)
    extents = [{"offset": offset, "length": 4 * MIB, "exists": "true"} for offset in range(0, 24 * MIB, 4 * MIB)]
    (tmp_path / "extents").write_text(json.dumps(generator.sample(extents, len(extents))))
    with ceph("old") as export:
        assert (export.stderr.read(), export.wait()) == ("", 0)
    # Both servers have ended by themselves.
    assert (tmp_path / "closed").read_text() == "\n\n"
    assert (tmp_path / "disk.0.1").stat().st_size <= (8 * 4 + 5) * CLUSTER
    subprocess.run(["qemu-img", "rebase", "-u", "-F", "raw", "-b", "a@old", tmp_path / "disk.0.1"], check=True)
    assert_same(tmp_path / "a@new", tmp_path / "disk.0.1")


@pytest.mark.parametrize("missing", ["extents", "a@new"])
def test_failed_ceph_export_is_reported_and_leaves_no_file(tmp_path, ceph, missing):
    (tmp_path / "extents").write_text("[]")
    (tmp_path / "a@new").write_bytes(bytes(MIB))
    (tmp_path / missing).unlink()
    with ceph("NONE") as export:
        assert "The export of a@new failed" in export.stderr.read()
    assert (export.returncode, (tmp_path / "disk.0.1").exists()) == (1, False)


def test_hanging_ceph_export_stops_when_its_staged_file_is_removed(tmp_path, ceph):
    os.mkfifo(tmp_path / "extents")
    with ceph("NONE") as export, (tmp_path / "extents").open("w"):
        (tmp_path / "disk.0.1").unlink()
        assert "The backup was cancelled" in export.stderr.read()
    assert export.returncode == 1
