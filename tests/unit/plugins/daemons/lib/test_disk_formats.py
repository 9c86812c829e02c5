# SPDX-License-Identifier: Apache-2.0
"""What the headers of disk files tell, compared with qemu-img."""

import random
import subprocess

import pytest
from ansible_collections.nebula.ha.plugins.daemons.lib import disk_formats

SIZE = 5 * 2**30


def create(path, *options):
    subprocess.run(["qemu-img", "create", "-q", "-f", *options, path, str(SIZE)], check=True)
    with path.open("rb") as file:
        return file.read(2**23)


@pytest.mark.parametrize("options", [["qcow2"], ["vmdk"], ["vdi"], ["vhdx"], ["vpc", "-o", "force_size=on"]])
def test_capacity_is_read_from_the_start_of_a_file(tmp_path, options):
    start = create(tmp_path / "disk", *options)
    assert disk_formats.read_capacity(disk_formats.recognize(start), start) == SIZE


@pytest.mark.parametrize("options", [["qed"], ["qcow"], ["parallels"], ["vmdk", "-o", "subformat=monolithicFlat"]])
def test_other_formats_of_qemu_are_not_taken_for_raw_data(tmp_path, options):
    assert disk_formats.is_probed_as_disk(create(tmp_path / "disk", *options))


@pytest.mark.parametrize("content", [bytes(512), b"#!/bin/sh\necho createType\nversion=1\n", b"\x1f\x8b\x08"])
def test_plain_file_is_raw_data(content):
    assert not disk_formats.is_probed_as_disk(content)


@pytest.mark.parametrize("name", disk_formats.SIGNATURES)
def test_random_header_is_recognized_and_then_accepted_or_refused(name):
    generator, (offset, signature) = random.Random(1), disk_formats.SIGNATURES[name]
    for length in range(0, 600, 7):
        header = bytes(offset) + signature + generator.randbytes(length)
        assert disk_formats.recognize(header) == name
        assert disk_formats.find_fault(name, header, b"", len(header))[:2] in ("", "is", "de")
        assert name not in disk_formats.DISKS or disk_formats.read_capacity(name, header) >= 0
