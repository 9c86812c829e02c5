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
        guest.pread.return_value = b""
        guest.mount_ro.side_effect = [None, RuntimeError("bad superblock")]
        guest_files.read(guest, guest_files.FETCH, path, "")
        return guest.tar_out.call_args.args[0]

    assert fetch("/srv/database") == "/srv/database"
    for path in ("/srv", "/srv/data"):
        with pytest.raises(RuntimeError, match="Cannot mount /srv/data"):
            fetch(path)


@pytest.mark.parametrize("source", ["UUID=not-saved", "PARTUUID=1-02", "/bound"])
@pytest.mark.parametrize("filesystems", [FILESYSTEMS, {"/dev/sda1": "ext4"}])
def test_mount_that_libguestfs_skips_does_not_pass_for_an_empty_directory(source, filesystems):
    guest = Mock(list_filesystems=filesystems.copy, inspect_os=lambda: ["/dev/sda1"], realpath=str)
    guest.inspect_get_mountpoints.return_value = {"/boot": "/dev/sdb1"}
    guest.pread.return_value = f"PARTUUID=1-01 / ext4 rw\n{source} /srv/data/ auto rw".encode()
    for path in ("/srv", "/srv/data"):
        with pytest.raises(RuntimeError, match="mounts at /srv/data"):
            guest_files.read(guest, guest_files.FETCH, path, "")
    guest_files.read(guest, guest_files.FETCH, "/etc", "")
    guest_files.read(guest, guest_files.FETCH, "/srv", "/dev/sda1")
    assert [call.args[0] for call in guest.tar_out.call_args_list] == ["/etc", "/srv"]


def test_only_data_that_is_mounted_at_boot_counts_in_any_layout_of_fstab():
    rng = random.Random(1)
    lines = ["", "#/dev/vdb /old xfs rw", "/swap none swap sw", "tmpfs /tmp tmpfs rw", "/dev/sr0 /cd udf user,noauto"]
    lines += [r"LABEL=a /a\040b xfs rw 0 2", "/dev/vdc /c/ ext4"]
    for _ in range(100):
        rng.shuffle(lines)
        text = "\n".join(rng.choice(["", " "]) + one.replace(" ", rng.choice([" ", "\t", "  "])) for one in lines)
        assert sorted(map(str, guest_files.parse_fstab(text))) == ["/a b", "/c"]


@pytest.mark.parametrize(
    "entry",
    ["nas:/www {} nfs defaults,_netdev 0 0", "//nas/www {} cifs noauto,x-systemd.automount", "www {} virtiofs"],
)
def test_directory_on_another_server_is_not_reported_as_restored(entry):
    guest = Mock(list_filesystems=lambda: {"/dev/sda1": "ext4"}, realpath=str)
    guest.pread.return_value = f"UUID=1 / ext4\n{entry.format('/var/www')}\n#{entry.format('/etc')}".encode()
    for path in ("/var", "/var/www"):
        with pytest.raises(RuntimeError, match="/var/www is on another server, and not in the backup"):
            guest_files.read(guest, guest_files.FETCH, path, "")
    guest_files.read(guest, guest_files.FETCH, "/etc", "")
    guest_files.read(guest, guest_files.FETCH, "/var", "/dev/sda1")
    assert guest.tar_out.call_count == 2
