# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

import os
import stat
from pathlib import Path

import pytest

from .conftest import Run


def test_only_changed_files_are_written(run: Run, tmp_path: Path) -> None:
    kept, edited, new = (tmp_path / name for name in ("kept", "edited", "folder/below/new"))
    kept.write_text("same\n")
    edited.write_text("old\n")
    os.utime(kept, (0, 0))
    files = {str(kept): "same\n", str(edited): "{{ as it is }}\n", str(new): "new\n"}
    predicted = run("text_files", files=files, check=True)
    assert (edited.read_text(), new.exists()) == ("old\n", False)
    before = os.umask(0o077)
    try:
        made = run("text_files", files=files)
    finally:
        os.umask(before)
    assert made["written"] == predicted["written"] == [str(edited), str(new)]
    assert made["diff"] == predicted["diff"]
    assert [one["before"] for one in made["diff"]] == ["old\n", ""]
    assert {str(path): path.read_text() for path in (kept, edited, new)} == files
    assert kept.stat().st_mtime == 0
    modes = {stat.S_IMODE(path.stat().st_mode) for path in (new, new.parent, new.parent.parent)}
    assert modes == {0o644, 0o755}
    assert run("text_files", files=files)["changed"] is False


def test_file_is_made_world_readable(run: Run, tmp_path: Path) -> None:
    path = tmp_path / "one"
    path.write_text("text")
    path.chmod(0o600)
    assert run("text_files", files={str(path): "text"})["written"] == [str(path)]
    assert stat.S_IMODE(path.stat().st_mode) == 0o644


@pytest.mark.skipif(os.geteuid() != 0, reason="only root gives files away")
def test_file_owner_is_reset_to_root(run: Run, tmp_path: Path) -> None:
    path = tmp_path / "one"
    path.write_text("text")
    path.chmod(0o644)
    os.chown(path, 65534, 65534)
    assert run("text_files", files={str(path): "text"})["written"] == [str(path)]
    assert (path.stat().st_uid, path.stat().st_gid) == (0, 0)
    assert run("text_files", files={str(path): "text"})["changed"] is False
