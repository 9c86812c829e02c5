# SPDX-License-Identifier: Apache-2.0
"""The atomic replacement of a file."""

import errno
import os
from unittest.mock import Mock

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._system.atomic_file import Sync, write_atomically


@pytest.fixture
def path(tmp_path):
    (tmp_path / "file").write_bytes(b"old")
    return tmp_path / "file"


@pytest.mark.parametrize(("mode", "expected"), [(None, 0o640), (0o600, 0o600), (0o755, 0o755)])
def test_umask_applies_only_without_a_mode(path, mode, expected):
    umask = os.umask(0o027)
    try:
        write_atomically(path, b"new", mode=mode)
    finally:
        os.umask(umask)
    assert path.stat().st_mode & 0o777 == expected


@pytest.mark.parametrize(
    ("sync", "expected"), [(Sync.NOTHING, []), (Sync.CONTENT, [b"old"]), (Sync.CONTENT_AND_NAME, [b"old", b"new"])]
)
def test_content_is_synced_before_the_rename_and_the_name_after_it(path, monkeypatch, sync, expected):
    seen = []
    monkeypatch.setattr(os, "fsync", lambda _descriptor: seen.append(path.read_bytes()))
    write_atomically(path, b"new", sync=sync)
    assert seen == expected


def test_failed_write_leaves_only_the_old_file(path, monkeypatch):
    monkeypatch.setattr(os, "fsync", Mock(side_effect=OSError(errno.ENOSPC, "full")))
    with pytest.raises(OSError, match="full"):
        write_atomically(path, b"new", sync=Sync.CONTENT)
    assert [one.read_bytes() for one in path.parent.iterdir()] == [b"old"]


def test_draft_of_a_killed_writer_is_overwritten(path):
    path.with_suffix(".new").write_bytes(b"interrupted")
    write_atomically(path, b"new")
    assert [one.read_bytes() for one in path.parent.iterdir()] == [b"new"]


def test_file_for_an_owner_is_not_written_through_a_link(path):
    path.with_name("other.new").symlink_to(path)
    write_atomically(path.with_name("other"), b"new", mode=0o600, owner=(os.getuid(), os.getgid()))
    assert (path.read_bytes(), path.with_name("other").read_bytes()) == (b"old", b"new")
