# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

import os
import stat
from pathlib import Path

import pytest
from ansible.module_utils.basic import AnsibleModule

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
        result = run("text_files", files=files)
    finally:
        os.umask(before)
    assert result["written"] == predicted["written"] == [str(edited), str(new)]
    assert result["diff"] == predicted["diff"]
    assert [diff["before"] for diff in result["diff"]] == ["old\n", ""]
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


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can change owners")
def test_file_owner_is_reset_to_root(run: Run, tmp_path: Path) -> None:
    path = tmp_path / "one"
    path.write_text("text")
    path.chmod(0o644)
    os.chown(path, 65534, 65534)
    assert run("text_files", files={str(path): "text"})["written"] == [str(path)]
    assert (path.stat().st_uid, path.stat().st_gid) == (0, 0)
    assert run("text_files", files={str(path): "text"})["changed"] is False


NOBODY = {"owner": "nobody", "group": "nogroup"}
as_root = pytest.mark.skipif(os.geteuid() != 0, reason="only root can change owners")


def read_access(path):
    status = path.lstat()
    return status.st_uid, status.st_gid, stat.S_IMODE(status.st_mode)


@as_root
def test_declared_directories_and_files_are_written_as_check_mode_predicts(run, tmp_path):
    home, conf, key = (tmp_path / name for name in ("a/home", "a/home/conf", "a/home/key"))
    wanted = {
        "directories": {str(home): {**NOBODY, "mode": "2750"}},
        "files": {str(conf): {"content": "conf\n", "group": "nogroup", "mode": "0640"}},
        "secret_files": {str(key): "key\n"},
    }
    predicted = run("text_files", check=True, **wanted)
    assert list(tmp_path.iterdir()) == []
    result = run("text_files", **wanted)
    assert result["written"] == predicted["written"] == [str(path) for path in (home, conf, key)]
    assert result["diff"] == predicted["diff"]
    assert [read_access(path) for path in (home.parent, home, conf, key)] == [
        (0, 0, 0o755),
        (65534, 65534, 0o2750),
        (0, 65534, 0o640),
        (0, 0, 0o600),
    ]
    assert conf.read_text() == "conf\n"
    assert run("text_files", **wanted)["changed"] is False
    home.chmod(0o777)
    assert run("text_files", **wanted)["written"] == [str(home)]
    assert read_access(home)[2] == 0o2750


@as_root
def test_secret_file_is_neither_returned_nor_logged_and_the_result_is_not_masked(run, tmp_path, monkeypatch):
    logged = []
    monkeypatch.setattr(AnsibleModule, "log", lambda _self, *args, **kwargs: logged.append((args, kwargs)))
    long, short = tmp_path / "nobody-0640", tmp_path / "short"
    long.write_text("old-hunter2")
    secrets = {str(long): {"content": "new-hunter2", "mode": "0640", **NOBODY}, str(short): "short"}
    result = run("text_files", secret_files=secrets)
    assert (result["written"], long.read_text()) == ([str(long), str(short)], "new-hunter2")
    assert logged and "hunter2" not in f"{result} {logged}"


@pytest.mark.parametrize(
    "value",
    [
        {"content": ["hunter2"]},
        {"hunter2": "x"},
        {"content": "x", "hunter2": "x"},
        {"content": "x", "mode": "hunter2"},
        {"content": "hunter2", "mode": 640},
        {"content": "hunter2", "owner": 0},
        {"content": "hunter2", "owner": "no-such-user"},
    ],
)
def test_error_for_an_invalid_file_entry_names_its_path_but_not_its_content(run, tmp_path, value):
    result = run("text_files", secret_files={str(tmp_path / "key"): value})
    assert result["failed"] and str(tmp_path / "key") in result["msg"]
    assert "hunter2" not in str(result) and not list(tmp_path.iterdir())


def test_secret_file_is_created_with_mode_0600_regardless_of_umask(run, tmp_path, monkeypatch):
    modes = []
    monkeypatch.setattr(os, "fchown", lambda descriptor, *_ids: modes.append(os.fstat(descriptor).st_mode & 0o777))
    before = os.umask(0)
    try:
        run("text_files", secret_files={str(tmp_path / "key"): "x"})
    finally:
        os.umask(before)
    assert modes == [0o600]


def test_link_in_place_of_a_file_is_replaced_without_being_read(run, tmp_path):
    shadow, path = tmp_path / "shadow", tmp_path / "conf"
    shadow.write_text("hunter2")
    shadow.chmod(0o600)
    path.symlink_to(shadow)
    result = run("text_files", files={str(path): "x"})
    assert "hunter2" not in str(result)
    assert (path.is_symlink(), shadow.read_text(), read_access(shadow)[2]) == (False, "hunter2", 0o600)


@as_root
@pytest.mark.parametrize("through", ["users-link", "roots-link"])
@pytest.mark.parametrize("option", ["files", "directories"])
def test_user_owned_symlink_to_a_root_owned_directory_is_refused(run, tmp_path, option, through):
    private = tmp_path / "private"
    private.mkdir(mode=0o700)
    (private / "file").write_text("kept")
    (tmp_path / "users-link").symlink_to(private)
    os.lchown(tmp_path / "users-link", 65534, 65534)
    (tmp_path / "roots-link").symlink_to("users-link")
    path = f"{tmp_path}/{through}/file"
    values = {"directories": {f"{tmp_path}/{through}": NOBODY}}
    result = run("text_files", **{option: values.get(option, {path: "x"})})
    assert result["failed"] and "users-link is a symbolic link of user 65534" in result["msg"]
    assert ((private / "file").read_text(), read_access(private)) == ("kept", (0, 0, 0o700))


@as_root
@pytest.mark.parametrize("link_owner", [0, 65534])
def test_symlink_owned_by_root_or_by_the_targets_owner_is_followed(run, tmp_path, link_owner):
    (tmp_path / "moved").mkdir()
    os.chown(tmp_path / "moved", 65534, 65534)
    (tmp_path / "home").symlink_to("moved")
    os.lchown(tmp_path / "home", link_owner, 0)
    run("text_files", files={f"{tmp_path}/home/new/file": "x"})
    assert (tmp_path / "moved/new/file").read_text() == "x"


def test_directory_in_place_of_a_file_is_reported_and_leaves_no_temporary_file(run, tmp_path):
    (tmp_path / "conf").mkdir()
    result = run("text_files", secret_files={f"{tmp_path}/conf": "x"})
    assert result["msg"] == f"Cannot update {tmp_path}/conf: Is a directory."
    assert list(tmp_path.iterdir()) == [tmp_path / "conf"]


def test_contents_are_not_repeated_in_the_invocation_or_the_journal(run, tmp_path, monkeypatch):
    logged = []
    monkeypatch.setattr(AnsibleModule, "log", lambda _self, *args, **kwargs: logged.append((args, kwargs)))
    result = run("text_files", files={str(tmp_path / "program"): "long source"})
    assert result["diff"][0]["after"] == "long source"
    assert logged and "long source" not in f"{result.get('invocation')} {logged}"
