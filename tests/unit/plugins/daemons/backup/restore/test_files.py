# SPDX-License-Identifier: Apache-2.0
"""How a fetched file reaches its target."""

import subprocess
import tarfile
from contextlib import nullcontext
from pathlib import Path
from unittest.mock import Mock

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup.restore import files, guest_files
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.system import CloudError


def fetch(monkeypatch, target, write):
    monkeypatch.setattr(files, "_open_backup", lambda *_: nullcontext(("backup 1.0", [])))
    monkeypatch.setattr(files, "_write", lambda _disks, _request, partial: write(partial))
    list(files.fetch(None, files.Request("web1", "", "/a"), target))


def test_target_needs_no_hard_links(monkeypatch, tmp_path):
    monkeypatch.setattr("os.link", Mock(side_effect=PermissionError))
    fetch(monkeypatch, tmp_path / "a", lambda partial: partial.write_text("data"))
    (file,) = tmp_path.iterdir()
    assert (file.name, file.read_text(), file.stat().st_mode & 0o777) == ("a", "data", 0o600)


def test_file_that_appears_meanwhile_stays(monkeypatch, tmp_path):
    with pytest.raises(CloudError, match="exists"):
        fetch(monkeypatch, tmp_path / "a", lambda _partial: (tmp_path / "a").write_text("other"))
    assert [file.read_text() for file in tmp_path.iterdir()] == ["other"]


@pytest.mark.parametrize("kind", ["ntfs", "ext4"])
def test_archive_from_ntfs_is_kept_and_fails_with_what_it_lacks(monkeypatch, tmp_path, capfdbinary, kind):
    source, target = tmp_path / "guest", tmp_path / "a.tar"
    (source / "sub").mkdir(parents=True)
    (source / "plain").write_text("data")
    (source / "junction").symlink_to("sub")
    (source / "sub/a\nb").symlink_to("unsupported reparse tag 0x80000013")
    guest = Mock(list_filesystems=lambda: {"/dev/sda1": kind}, realpath=str, case_sensitive_path=str)
    guest.find0 = lambda path, file: subprocess.check_call(["find", path, "-mindepth", "1", "-fprintf", file, r"/%P\0"])
    guest.readlinklist = lambda path, names: [
        str(one.readlink()) if one.is_symlink() else "" for one in map(Path(path).joinpath, names)
    ]
    guest.tar_out = lambda path, *_, **_options: subprocess.check_call(["tar", "-C", path, "-cf", "-", "."])
    guest_files.read(guest, guest_files.FETCH, str(source), "/dev/sda1")
    message = r"lacks:\n.*/guest: .* ACLs .*\n.*/guest/sub/a\\nb: its data.*\nIts file"
    with pytest.raises(CloudError, match=message) if kind == "ntfs" else nullcontext():
        fetch(monkeypatch, target, lambda partial: partial.write_bytes(capfdbinary.readouterr().out))
    with tarfile.open(target) as archive:
        assert archive.extractfile("./plain").read() == b"data"
        assert (guest_files.MISSING in archive.getnames()) == (kind == "ntfs")
