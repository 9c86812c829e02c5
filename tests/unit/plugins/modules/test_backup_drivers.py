# SPDX-License-Identifier: Apache-2.0
"""The module backup_drivers installs patches into each copy of the backup drivers, which load them."""

import grp
import os
import pwd
import stat

import pytest
from ansible_collections.nebula.ha.plugins.modules.backup_drivers import edit_line
from hypothesis import given
from hypothesis import strategies as st

DRIVER = "tm/lib/backup_qcow2.rb"
ORIGINAL = b"# caf\xe9\nrequire 'a'\nrun\n"
LOAD = {"files": [DRIVER], "line": "load", "after": "^require 'a'$"}


def edit(**changes):
    return {"line": "new", "present": True, "after": None, "before": None, **changes}


@pytest.mark.parametrize(
    ("text", "changes", "expected"),
    [
        ("a\nb\na\nc\n", {"after": "^a$"}, "a\nb\na\nnew\nc\n"),
        ("a\nb\na\nc\n", {"before": "^a$"}, "a\nb\nnew\na\nc\n"),
        ("a\nb", {"before": "^c$"}, "a\nb\nnew\n"),
        ("a\x0cnew\n", {}, "a\x0cnew\nnew\n"),
        ("# new\n", {}, "# new\nnew\n"),
        ("", {}, "new\n"),
        ("new\na\n", {"after": "^a$"}, "new\na\n"),
        ("new\na\r\nnew\r\n", {"present": False}, "a\r\n"),
    ],
)
def test_edit_line_function_places_the_line_like_lineinfile(text, changes, expected):
    assert edit_line(text, edit(**changes)) == expected


@given(st.text("ab \r\n"), st.sampled_from([{}, {"after": "^a"}, {"before": "b$"}]))
def test_edit_line_is_idempotent_and_reversible(text, anchor):
    edited = edit_line(f"{text}\n", edit(**anchor))
    assert "\nnew\n" in f"\n{edited}"
    assert edit_line(edited, edit(**anchor)) == edited
    assert edit_line(edited, edit(present=False)) == f"{text}\n"


@pytest.fixture
def patch_drivers(run, tmp_path):
    (tmp_path / "tm/lib").mkdir(parents=True)
    (tmp_path / DRIVER).write_bytes(ORIGINAL)
    (tmp_path / DRIVER).chmod(0o750)

    def runner(*lines, check=False):
        return run(
            "backup_drivers",
            corrections={"fix.rb": "fixed\n"},
            copies=[{"path": str(root), "lines": list(lines)} for root in (tmp_path / "unregistered", tmp_path)],
            owner=pwd.getpwuid(os.geteuid()).pw_name,
            group=grp.getgrgid(os.getegid()).gr_name,
            check=check,
        )

    return runner


def test_backup_driver_patch_is_written_before_the_line_that_loads_it(patch_drivers, tmp_path):
    fix, driver = tmp_path / "tm/lib/fix.rb", tmp_path / DRIVER
    lines = LOAD, {**LOAD, "line": "load more"}
    predicted = patch_drivers(*lines, check=True)
    assert (fix.exists(), driver.read_bytes()) == (False, ORIGINAL)
    assert patch_drivers(*lines)["written"] == predicted["written"] == [str(fix), str(driver)]
    assert driver.read_bytes() == b"# caf\xe9\nrequire 'a'\nload more\nload\nrun\n"
    assert [stat.S_IMODE(path.stat().st_mode) for path in (fix, driver)] == [0o644, 0o750]
    assert not (tmp_path / "unregistered").exists()
    assert not patch_drivers(*lines)["changed"]


def test_patch_file_with_a_wrong_mode_and_a_backup_driver_reset_to_the_original_are_repaired(patch_drivers, tmp_path):
    patch_drivers(LOAD)
    (tmp_path / "tm/lib/fix.rb").chmod(0o666)
    (tmp_path / DRIVER).write_bytes(ORIGINAL)
    assert len(patch_drivers(LOAD)["written"]) == 2


def test_disabling_the_workaround_restores_the_original_backup_driver(patch_drivers, tmp_path):
    patch_drivers(LOAD)
    assert not patch_drivers({**LOAD, "files": ["missing", DRIVER], "present": False})["failed"]
    assert (tmp_path / DRIVER).read_bytes() == ORIGINAL


def test_missing_backup_driver_is_an_error(patch_drivers, tmp_path):
    assert patch_drivers({**LOAD, "files": ["missing"]})["msg"].startswith(f"{tmp_path}/missing is missing")


def test_symlinked_driver_is_patched_once_and_stays_a_symlink(patch_drivers, tmp_path):
    (tmp_path / "link").symlink_to(DRIVER)
    patch_drivers({**LOAD, "files": ["link", DRIVER]})
    assert (tmp_path / "link").is_symlink()
    assert (tmp_path / DRIVER).read_bytes().count(b"load\n") == 1


@pytest.fixture
def private_file(tmp_path_factory):
    path = tmp_path_factory.mktemp("private") / "shadow"
    path.write_text("hunter2\n")
    return path


def test_symlink_that_leaves_the_driver_directory_is_refused(patch_drivers, tmp_path, private_file):
    (tmp_path / "link").symlink_to(private_file)
    result = patch_drivers({**LOAD, "files": ["link"]})
    assert result["failed"] and result["msg"].startswith(f"{tmp_path}/link is a symbolic link to {private_file}")
    assert private_file.read_text() == "hunter2\n"


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can change owners")
@pytest.mark.parametrize(("owner", "followed"), [(0, True), (65534, False)])
def test_symlink_to_a_root_owned_directory_is_followed_only_if_root_owns_the_link(
    patch_drivers, tmp_path, private_file, owner, followed
):
    (tmp_path / "tm/shared").symlink_to(private_file.parent)
    os.lchown(tmp_path / "tm/shared", owner, owner)
    result = patch_drivers({**LOAD, "files": ["tm/shared/shadow"]})
    assert (not result["failed"], "load" in private_file.read_text()) == (followed, followed)
