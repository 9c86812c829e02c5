# SPDX-License-Identifier: Apache-2.0
"""Device inspection and erasure, with temporary files as block devices and a script as wipefs."""

from __future__ import annotations

import errno
import json
import os
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._ceph import devices
from ansible_collections.nebula.ha.plugins.module_utils._ceph.disks import Cluster, Device, plan_disks
from ansible_collections.nebula.ha.plugins.module_utils._ceph.label import Label

from .recorded import FSID, LABEL, UUID

SIZE = 3 * devices.EDGE


def install_wipefs(disk: Path, script: str) -> None:
    (disk.parent / "wipefs").write_text(f"#!/bin/sh\n{script}\n")
    (disk.parent / "wipefs").chmod(0o755)


def write(disk: Path, offset: int, data: bytes) -> None:
    with disk.open("r+b") as stream:
        stream.seek(offset)
        stream.write(data)


@pytest.fixture
def disk(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    path = tmp_path / "disk"
    path.write_bytes(bytes(SIZE))
    install_wipefs(path, "")
    (tmp_path / "sys").mkdir()
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setattr(devices, "stat", SimpleNamespace(S_ISBLK=lambda _mode: True))
    monkeypatch.setattr(devices, "BLOCK_DEVICES", tmp_path / "sys")
    return path


def test_symlink_to_a_blank_disk_is_resolved(disk: Path) -> None:
    (disk.parent / "by-id").symlink_to(disk)
    assert devices.inspect(str(disk.parent / "by-id")) == Device(str(disk), SIZE)


@pytest.mark.parametrize("offset", [0, devices.EDGE - 1, SIZE - devices.EDGE, SIZE - 1])
def test_nonzero_byte_near_either_end_of_a_disk_counts_as_data(disk: Path, offset: int) -> None:
    write(disk, offset, b"x")
    assert devices.inspect(str(disk)).contents == "data of an unknown kind"


def test_wipefs_signatures_and_the_bluestore_label_are_reported(disk: Path) -> None:
    found = [{"type": "gpt"}, {"type": "PMBR"}, {"type": "ext4", "label": "home"}, {"type": "swap", "label": None}]
    install_wipefs(disk, f"[ $1 = --no-act ] && echo '{json.dumps({'signatures': found})}'")
    write(disk, 0, LABEL)
    device = devices.inspect(str(disk))
    assert device.contents == "a partition table, ext4 data labelled home, swap data"
    assert device.label == Label(UUID, FSID, 1)


def test_a_disk_that_cannot_be_examined_is_not_blank(disk: Path) -> None:
    install_wipefs(disk, "exit 1")
    assert devices.inspect(str(disk)).error.startswith("it cannot be read")
    assert devices.inspect(f"{disk}2").error == "it does not exist"


def test_regular_file_is_rejected_as_a_disk(tmp_path: Path) -> None:
    (tmp_path / "file").touch()
    assert devices.inspect(str(tmp_path / "file")).error == "it is not a block device"


def test_disk_opened_exclusively_elsewhere_is_busy_and_cannot_be_erased(
    disk: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def refuse(_path: str, flags: int) -> int:
        assert flags & os.O_EXCL
        raise OSError(errno.EBUSY, "busy")

    monkeypatch.setattr(devices, "os", SimpleNamespace(**{**vars(os), "open": refuse}))
    assert devices.inspect(str(disk)).busy
    with pytest.raises(OSError, match="busy"):
        devices.erase(str(disk))


def test_an_erased_disk_is_blank_unless_wipefs_refuses(disk: Path) -> None:
    disk.write_bytes(b"x" * SIZE)
    install_wipefs(disk, "echo in use >&2; exit 1")
    with pytest.raises(OSError, match="in use"):
        devices.erase(str(disk))
    assert b"\0" not in disk.read_bytes()
    install_wipefs(disk, "")
    devices.erase(str(disk))
    assert devices.inspect(str(disk)) == Device(str(disk), SIZE)


def test_search_for_bluestore_labels_skips_rbd_devices(disk: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    files = {"/dev/sda": b"other", "/dev/cciss/c0d0": LABEL, "/dev/rbd0": LABEL}
    for name in ("sda", "gone", "cciss!c0d0", "rbd0"):
        (devices.BLOCK_DEVICES / name).mkdir()

    def open_copy(path: str, mode: str, **_options: int):
        if path not in files:
            raise FileNotFoundError(path)
        disk.write_bytes(files[path])
        return disk.open(mode)

    monkeypatch.setattr(devices, "open", open_copy, raising=False)
    assert devices.find_labelled() == [Device("/dev/cciss/c0d0", label=Label(UUID, FSID, 1))]


@pytest.mark.parametrize(
    ("file", "text", "problems"),
    [("ro", "1", ["read-only"]), ("queue/zoned", "host-managed", ["zoned"]), ("queue/zoned", "host-aware", [])],
)
def test_read_only_and_host_managed_disks_are_refused(disk, file, text, problems):
    (disk.parent / "sys/disk/queue").mkdir(parents=True)
    (disk.parent / "sys/disk" / file).write_text(f"{text}\n")
    named = {"/dev/sdb": replace(devices.inspect(str(disk)), size=2**40)}
    found = [refusal.problem for refusal in plan_disks("one1", named, [], Cluster(FSID)).refusals]
    assert len(found) == len(problems) and all(map(str.__contains__, found, problems))


def test_label_may_be_in_latin_1(disk):
    install_wipefs(disk, r"""printf '{"signatures": [{"type": "ext4", "label": "B\374ro"}]}'""")
    assert devices.inspect(str(disk)).contents == "ext4 data labelled B\ufffdro"
