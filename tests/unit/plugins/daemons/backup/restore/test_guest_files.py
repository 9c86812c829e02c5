# SPDX-License-Identifier: Apache-2.0
"""Paths and mounts in a guest's disks. The scenario everyday runs the real libguestfs."""

import random
from unittest.mock import Mock

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup.restore import guest_files

FILESYSTEMS = {"/dev/sda1": "ext4", "/dev/sdb1": "ntfs"}


def test_every_spelling_of_a_path_gives_the_same():
    rng = random.Random(1)
    for _ in range(200):
        names = rng.choices(["etc", "a b", "$x", "ü"], k=rng.randrange(4))
        path = "/" + "/".join(names)
        assert {guest_files.split_path(one) for one in (path, path[1:], f"{path}/")} == {("", path)}
        assert {guest_files.split_path(one) for one in (f"d:{path}", "\\".join(["D:", *names]))} == {("D", path)}


def test_names_cannot_control_the_terminal():
    assert guest_files.escape("ü \x1b[2J\n") == r"ü \x1b[2J\n"


def test_drive_letter_selects_its_file_system_or_none():
    guest = Mock(inspect_os=lambda: ["/dev/sda1"], inspect_get_drive_mappings=lambda _root: {"D": "/dev/sdb1"})
    assert guest_files.choose_mounts(guest, FILESYSTEMS, "", "D") == {"/": "/dev/sdb1"}
    with pytest.raises(RuntimeError, match=r"Choose.*/dev/sdb1 \(ntfs\)"):
        guest_files.choose_mounts(guest, FILESYSTEMS, "", "E")


def test_file_system_that_does_not_mount_fails_only_the_paths_that_need_it():
    def fetch(path):
        guest = Mock(list_filesystems=FILESYSTEMS.copy, inspect_os=lambda: ["/dev/sda1"], realpath=str)
        guest.inspect_get_mountpoints.return_value = {"/srv/data": "/dev/sdb1", "/": "/dev/sda1"}
        guest.mount_ro.side_effect = [None, RuntimeError("bad superblock")]
        guest_files.read(guest, guest_files.FETCH, path, "")
        return guest.tar_out.call_args.args[0]

    assert fetch("/srv/database") == "/srv/database"
    for path in ("/srv", "/srv/data"):
        with pytest.raises(RuntimeError, match="Cannot mount /srv/data"):
            fetch(path)
