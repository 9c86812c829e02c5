# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

import os
import stat
from pathlib import Path

import pytest

from .conftest import Run

AUTHOR = "the.role"


def format_block(name: str, *lines: str) -> str:
    return "\n".join([f"# BEGIN {name}, written by {AUTHOR}", *lines, f"# END {name}, written by {AUTHOR}", ""])


def test_blocks_are_replaced_added_and_removed_and_the_rest_stays(run: Run, tmp_path: Path) -> None:
    path = tmp_path / "keys"
    path.write_text(
        "mine\n"
        + format_block("a", "old")
        + "between\n"
        + format_block("b", "1", "2")
        + format_block("c", "stays")
        + "last"
    )
    path.chmod(0o644)
    arguments = {
        "path": str(path),
        "author": AUTHOR,
        "mode": "0600",
        "blocks": {"a": "new\n", "b": "", "c": "stays", "d": "more\nlines", "e": ""},
    }
    before = path.read_text()
    predicted = run("text_blocks", **arguments, check=True)
    assert path.read_text() == before
    result = run("text_blocks", **arguments)
    assert result["blocks"] == predicted["blocks"] == ["a", "b", "d"]
    wanted = (
        "mine\n"
        + format_block("a", "new")
        + "between\n"
        + format_block("c", "stays")
        + "last\n"
        + format_block("d", "more", "lines")
    )
    assert path.read_text() == result["diff"]["after"] == predicted["diff"]["after"] == wanted
    assert stat.S_IMODE(path.stat().st_mode) == 0o600
    assert run("text_blocks", **arguments)["changed"] is False


def test_missing_file_is_created_for_a_managed_block(run: Run, tmp_path: Path) -> None:
    path = tmp_path / "keys"
    arguments = {"path": str(path), "author": AUTHOR, "mode": "0600", "blocks": {"a": "one"}}
    assert run("text_blocks", **arguments, check=True)["changed"] is True
    assert not path.exists()
    run("text_blocks", **arguments)
    assert path.read_text() == format_block("a", "one")
    assert stat.S_IMODE(path.stat().st_mode) == 0o600


def test_wrong_mode_of_a_file_with_managed_blocks_is_corrected(run: Run, tmp_path: Path) -> None:
    path = tmp_path / "keys"
    path.write_text(format_block("a", "one"))
    path.chmod(0o666)
    result = run("text_blocks", path=str(path), author=AUTHOR, mode="0600", blocks={"a": "one"})
    assert (result["changed"], result["blocks"]) == (True, [])
    assert stat.S_IMODE(path.stat().st_mode) == 0o600


@pytest.mark.parametrize("marker", ["BEGIN", "END"])
def test_unpaired_marker_line_is_not_treated_as_a_managed_block(run: Run, tmp_path: Path, marker: str) -> None:
    path = tmp_path / "keys"
    path.write_text(f"# {marker} a, written by {AUTHOR}\nsomebody's\n")
    for changed in (True, False):
        result = run("text_blocks", path=str(path), author=AUTHOR, mode="0600", blocks={"a": "one"})
        assert result["changed"] is changed
        assert "somebody's\n" + format_block("a", "one") in path.read_text()


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can change owners")
def test_user_owned_symlink_is_followed_only_to_a_file_of_that_user(run, tmp_path):
    target, path = tmp_path / "target", tmp_path / "keys"
    target.write_text("hunter2\n")
    path.symlink_to(target)
    os.lchown(path, 65534, 65534)
    arguments = {"path": str(path), "author": AUTHOR, "owner": "nobody", "blocks": {"a": "key"}}
    result = run("text_blocks", **arguments)
    assert result["failed"] and "hunter2" not in str(result) and path.is_symlink()
    os.chown(target, 65534, 65534)
    run("text_blocks", **arguments)
    assert path.read_text() == "hunter2\n" + format_block("a", "key")
