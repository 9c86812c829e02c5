# SPDX-License-Identifier: Apache-2.0
"""The module kvmrc edits the copies that exist."""

from pathlib import Path

from .conftest import Run


def test_existing_copy_is_edited_once_and_keeps_its_mode(run: Run, tmp_path: Path) -> None:
    path, missing = tmp_path / "kvmrc", tmp_path / "node/kvmrc"
    path.write_text("MIGRATE_OPTIONS=--unsafe\n")
    path.chmod(0o640)
    given = {"paths": [str(path), str(missing)], "bandwidth_mb": 100}
    assert run("kvmrc", check=True, **given)["changed"]
    assert path.read_text() == "MIGRATE_OPTIONS=--unsafe\n"
    assert [run("kvmrc", **given)["written"] for _run in range(2)] == [[str(path)], []]
    assert '"--unsafe --bandwidth 100 ' in path.read_text()
    assert (path.stat().st_mode & 0o777, missing.parent.exists()) == (0o640, False)


def test_options_that_need_a_shell_are_kept_with_a_warning(run: Run, tmp_path: Path) -> None:
    path = tmp_path / "kvmrc"
    path.write_text('MIGRATE_OPTIONS="$MINE"\n')
    assert "not a plain list" in run("kvmrc", paths=[str(path)])["warnings"][0]
    assert path.read_text().count("MIGRATE_OPTIONS") == 1
