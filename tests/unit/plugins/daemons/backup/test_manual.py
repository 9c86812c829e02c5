"""The commands of docs/backup-extract.md as printed, on what the product's writers put into real repositories."""

import os
import re
import shutil
import subprocess
import sys
from array import array

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup import image_stream
from ansible_collections.nebula.ha.plugins.daemons.backup.config import Config
from ansible_collections.nebula.ha.plugins.daemons.block_backup.index import Index
from ansible_collections.nebula.ha.plugins.daemons.block_backup.layout import build_disk

from tests.support.drift.play import ROOT

from ..block_backup.test_layout import DISK, SEGMENT, write
from . import empty_repository

FETCH, JOIN, MERGE, IMAGE = re.findall(r"```bash\n(.*?)```", (ROOT / "docs/backup-extract.md").read_text(), re.DOTALL)
PASSWORDS = {"control-plane": "a b", "vms/job_0": Config("one1", {}, password="a b").vms_password}
pytestmark = pytest.mark.skipif(not shutil.which("restic"), reason="needs restic")


def extract(root, name, save, commands, result):
    empty_repository.create(root / name, PASSWORDS[name])
    (root / "data").write_bytes(DISK)
    (root / "empty").mkdir()
    for script, directory, variables in (
        (save, root, {"RESTIC_REPOSITORY": name, "RESTIC_PASSWORD": PASSWORDS[name]}),
        (commands, root / "empty", {"REPOSITORY": root, "PASSWORD": "a b"}),
    ):
        environment = {"PATH": f"{root}:{os.environ['PATH']}", "HOME": root, **variables}
        subprocess.run(["bash", "-eo", "pipefail", "-c", script], cwd=directory, env=environment, check=True)
    return (root / "empty" / result).read_bytes()


def test_disk_of_changed_blocks(tmp_path):
    index = Index("", "", len(DISK), segments=array("q", [0, 2, 3]), mtimes=array("q", [1] * 3))
    write(build_disk(index, lambda one: DISK[one * SEGMENT : (one + 1) * SEGMENT], 1), tmp_path / "blocks.0")
    assert extract(tmp_path, "vms/job_0", "restic backup --tag one-7 $PWD/blocks.0", FETCH + JOIN, "disk.raw") == DISK


def test_disk_with_an_increment(tmp_path):
    save = f"""
        qemu-img convert -O qcow2 data disk.0.0
        qemu-img create -f qcow2 disk.0.1 {len(DISK)}
        qemu-io -c 'write -P 1 0 64k' disk.0.1
        restic backup --tag one-7 $PWD/disk.0.*
    """
    assert extract(tmp_path, "vms/job_0", save, FETCH + MERGE, "disk.raw") == b"\1" * 2**16 + DISK[2**16 :]


@pytest.mark.parametrize("pack", ["pack-files $PWD/data $PWD/data.snap", "pack-rbd one/one-3"])
def test_image(tmp_path, pack):
    header = image_stream.BANNER + b"s" + len(DISK).to_bytes(8, "little")
    (tmp_path / "diff").write_bytes(header + b"w" + image_stream.EXTENT.pack(0, len(DISK)) + DISK + b"e")
    (tmp_path / "rbd").write_text('#!/bin/sh\nif [ "$1" = snap ]; then echo []; else cat diff; fi')
    save = f"""
        chmod +x rbd; mkdir data.snap; echo other >data.snap/0; ln -s . data.snap/link
        {sys.executable} -I {image_stream.__file__} {pack} | restic backup --stdin --stdin-filename=data --tag image=3-9
    """
    assert extract(tmp_path, "control-plane", save, IMAGE, "image") == DISK
