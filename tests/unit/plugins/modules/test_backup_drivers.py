# SPDX-License-Identifier: Apache-2.0
"""The corrections are installed into each copy of the backup drivers, and loaded at the right place."""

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
def test_line_is_placed_as_by_lineinfile(text, changes, expected):
    assert edit_line(text, edit(**changes)) == expected


@given(st.text("ab \r\n"), st.sampled_from([{}, {"after": "^a"}, {"before": "b$"}]))
def test_edit_is_idempotent_and_reversible(text, anchor):
    edited = edit_line(f"{text}\n", edit(**anchor))
    assert "\nnew\n" in f"\n{edited}"
    assert edit_line(edited, edit(**anchor)) == edited
    assert edit_line(edited, edit(present=False)) == f"{text}\n"


@pytest.fixture
def correct(run, tmp_path):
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


def test_backup_driver_patch_is_written_before_the_line_that_loads_it(correct, tmp_path):
    fix, driver = tmp_path / "tm/lib/fix.rb", tmp_path / DRIVER
    lines = LOAD, {**LOAD, "line": "load more"}
    predicted = correct(*lines, check=True)
    assert (fix.exists(), driver.read_bytes()) == (False, ORIGINAL)
    assert correct(*lines)["written"] == predicted["written"] == [str(fix), str(driver)]
    assert driver.read_bytes() == b"# caf\xe9\nrequire 'a'\nload more\nload\nrun\n"
    assert [stat.S_IMODE(path.stat().st_mode) for path in (fix, driver)] == [0o644, 0o750]
    assert not (tmp_path / "unregistered").exists()
    assert not correct(*lines)["changed"]


def test_drift_is_repaired(correct, tmp_path):
    correct(LOAD)
    (tmp_path / "tm/lib/fix.rb").chmod(0o666)
    (tmp_path / DRIVER).write_bytes(ORIGINAL)
    assert len(correct(LOAD)["written"]) == 2


def test_disabled_workaround_restores_the_driver(correct, tmp_path):
    correct(LOAD)
    assert not correct({**LOAD, "files": ["missing", DRIVER], "present": False})["failed"]
    assert (tmp_path / DRIVER).read_bytes() == ORIGINAL


def test_missing_driver_is_an_error(correct, tmp_path):
    assert correct({**LOAD, "files": ["missing"]})["msg"].startswith(f"{tmp_path}/missing is missing")


def test_linked_driver_stays_a_link(correct, tmp_path):
    (tmp_path / "link").symlink_to(DRIVER)
    correct({**LOAD, "files": ["link", DRIVER]})
    assert (tmp_path / "link").is_symlink()
    assert (tmp_path / DRIVER).read_bytes().count(b"load\n") == 1


@pytest.fixture
def private(tmp_path_factory):
    path = tmp_path_factory.mktemp("private") / "shadow"
    path.write_text("hunter2\n")
    return path


def test_link_out_of_the_drivers_is_refused(correct, tmp_path, private):
    (tmp_path / "link").symlink_to(private)
    result = correct({**LOAD, "files": ["link"]})
    assert result["failed"] and result["msg"].startswith(f"{tmp_path}/link is a symbolic link to {private}")
    assert private.read_text() == "hunter2\n"


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can change owners")
@pytest.mark.parametrize(("owner", "followed"), [(0, True), (65534, False)])
def test_link_to_a_directory_of_root_is_followed_only_if_it_is_roots(correct, tmp_path, private, owner, followed):
    (tmp_path / "tm/shared").symlink_to(private.parent)
    os.lchown(tmp_path / "tm/shared", owner, owner)
    result = correct({**LOAD, "files": ["tm/shared/shadow"]})
    assert (not result["failed"], "load" in private.read_text()) == (followed, followed)
