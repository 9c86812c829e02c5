# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

import getpass
import stat
from pathlib import Path
from typing import Any

import pytest

from .conftest import Run

SECRET = "0123456789abcdef" * 4


@pytest.fixture
def homes(tmp_path: Path) -> tuple[Path, Path]:
    """Return two home directories of oneadmin: one with credentials, and a fresh one."""
    source, target = tmp_path / "source", tmp_path / "target"
    for home in (source, target):
        (home / ".ssh").mkdir(parents=True)
    (source / ".one").mkdir()
    for name, mode in ((".one/one_auth", 0o600), (".one/one_key", 0o600), (".one/sunstone_auth", 0o644)):
        (source / name).write_text(f"{name} {SECRET}\n")
        (source / name).chmod(mode)
    (source / ".ssh" / "id_rsa").write_text("source's own\n")
    (target / ".ssh" / "id_rsa").write_text("target's own\n")
    return source, target


def read(run: Run, home: Path) -> dict[str, Any]:
    result = run("zone_credentials", home=str(home))
    assert (result["failed"], result["changed"]) == (False, False), result
    files: dict[str, Any] = result["files"]
    return files


def write(run: Run, home: Path, files: dict[str, Any], **more: Any) -> dict[str, Any]:
    return run("zone_credentials", home=str(home), files=files, owner=getpass.getuser(), **more)


def test_only_credential_files_are_copied_with_their_modes(run: Run, homes: tuple[Path, Path]) -> None:
    source, target = homes
    (source / ".one/one_auth.4711.2026-01-02@03:04:05~").write_text("a former password\n")
    result = write(run, target, read(run, source))
    assert (result["failed"], result["changed"]) == (False, True), result
    assert result["written"] == [".one/one_auth", ".one/one_key", ".one/sunstone_auth"]
    for name in result["written"]:
        assert (target / name).read_bytes() == (source / name).read_bytes()
        assert stat.S_IMODE((target / name).stat().st_mode) == stat.S_IMODE((source / name).stat().st_mode)
    assert stat.S_IMODE((target / ".one").stat().st_mode) == 0o700
    assert (target / ".ssh" / "id_rsa").read_text() == "target's own\n"
    assert not write(run, target, read(run, source))["changed"]


def test_wrong_mode_of_a_credential_file_is_corrected(run: Run, homes: tuple[Path, Path]) -> None:
    source, target = homes
    write(run, target, read(run, source))
    (target / ".one" / "one_key").chmod(0o644)
    assert write(run, target, read(run, source))["written"] == [".one/one_key"]
    assert stat.S_IMODE((target / ".one" / "one_key").stat().st_mode) == 0o600


def test_check_mode_names_the_files_and_writes_none(run: Run, homes: tuple[Path, Path]) -> None:
    source, target = homes
    result = write(run, target, read(run, source), check=True)
    assert result["changed"]
    assert result["diff"]["after"] == ".one/one_auth\n.one/one_key\n.one/sunstone_auth\n"
    assert not (target / ".one").exists()


def test_result_of_writing_credentials_contains_no_secret(run: Run, homes: tuple[Path, Path]) -> None:
    source, target = homes
    assert SECRET not in str(write(run, target, read(run, source)))


@pytest.mark.parametrize("name", ["../etc/passwd", ".one/../../etc/passwd", "etc/passwd", ".one/", ".ssh/id_rsa"])
def test_path_outside_the_credentials_directory_is_refused(run: Run, homes: tuple[Path, Path], name: str) -> None:
    result = write(run, homes[1], {name: {"content": "", "mode": "0600"}})
    assert result["failed"]
    assert "is not a file in" in result["msg"]
    assert [path.name for path in homes[1].iterdir()] == [".ssh"]


def test_credential_file_with_invalid_base64_content_is_refused(run: Run, homes: tuple[Path, Path]) -> None:
    result = write(run, homes[1], {".one/one_key": {"content": "not base64!", "mode": "0600"}})
    assert result["failed"]
    assert "no valid content and mode" in result["msg"]


def test_missing_user_is_reported_with_a_fix(run: Run, homes: tuple[Path, Path]) -> None:
    result = run("zone_credentials", home=str(homes[1]), files={}, owner="nobody-of-this-name")
    assert result["failed"]
    assert "Install OpenNebula first" in result["msg"]


def test_only_the_requested_credential_files_are_read(run: Run, homes: tuple[Path, Path]) -> None:
    result = run("zone_credentials", home=str(homes[0]), names=[".one/one_key"])
    assert list(result["files"]) == [".one/one_key"]


def test_reading_a_missing_credential_file_fails(run: Run, homes: tuple[Path, Path]) -> None:
    result = run("zone_credentials", home=str(homes[0]), names=[".one/one_key", ".one/oneflow_auth"])
    assert result["failed"]
    assert result["msg"].startswith(f".one/oneflow_auth not found in {homes[0]}. ")
