# SPDX-License-Identifier: Apache-2.0
"""The transfer driver's check. Files are opened by a real qemu-io."""

import io
import subprocess
import sys

import pytest
from ansible_collections.nebula.ha.plugins.daemons.disk_lock import check

IN_CEPH = "<TYPE>RBD</TYPE><SOURCE>one/one-3</SOURCE><CLONE>YES</CLONE>"
VOLATILE = "<TYPE>fs</TYPE><DISK_TYPE>RBD</DISK_TYPE>"


@pytest.fixture
def run(ceph, tmp_path, monkeypatch):
    def run(disk, scope="all"):
        vm = f"<VM><ID>7</ID><TEMPLATE><DISK><DISK_ID>0</DISK_ID>{disk}</DISK></TEMPLATE></VM>"
        monkeypatch.setattr(sys, "stdin", io.TextIOWrapper(io.BytesIO(vm.encode())))
        return check.main([scope, str(tmp_path)])

    return run


@pytest.mark.parametrize(("disk", "image"), [(IN_CEPH, "one-3-7-0"), (VOLATILE, "one-sys-7-0")])
def test_image_is_in_use_until_its_qemu_ends(run, a, disk, image):
    a.start("one-7", image)
    assert (run(disk), run(disk, "files"), run(f"{disk}<SHAREABLE>YES</SHAREABLE>")) == (check.IN_USE, 0, 0)
    a.stop()
    assert run(disk) == 0


def test_image_of_a_fenced_node_may_be_deleted(run, a, report_fenced):
    a.start("one-7", "one-3-7-0")
    report_fenced("a")
    assert run(IN_CEPH) == 0


def test_unreachable_ceph_is_no_answer(run, ceph):
    ceph.is_down = True
    assert run(IN_CEPH) == 1


@pytest.mark.parametrize(("options", "status"), [([], check.IN_USE), (["-r"], 0)])
def test_file_is_in_use_while_qemu_can_write_to_it(run, tmp_path, options, status):
    assert run("<TYPE>FILE</TYPE>") == 0
    (tmp_path / "image").write_bytes(bytes(512))
    (tmp_path / "disk.0").symlink_to("image")
    command = ["qemu-io", *options, "-f", "raw", str(tmp_path / "image")]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as qemu:
        assert qemu.stdout.read(8) == b"qemu-io>"
        assert run("<TYPE>FILE</TYPE>") == status
    assert run("<TYPE>FILE</TYPE>") == 0
