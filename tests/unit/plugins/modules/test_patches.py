# SPDX-License-Identifier: Apache-2.0
"""The life of a patch: installed by the module, lost in an update, reported by health, restored before oned starts."""

import errno
import json
import os
import shutil
from unittest import mock

import pytest
from ansible_collections.nebula.ha.plugins.daemons.patches import restore
from ansible_collections.nebula.ha.plugins.module_utils._health import probes
from ansible_collections.nebula.ha.plugins.module_utils._health.checks.patches import (
    FIREEDGE_UNIT,
    probe_patches,
    reprobe_patches,
)
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.fireedge_needs import SERVER
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.node_scripts import RECORD, read_node_scripts
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.patch_installer import try_patches
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.patch_table import TABLE
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.patches import Edit, Patch, insert_line, remove_line
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.ruby_outline import find_methods
from ansible_collections.nebula.ha.plugins.module_utils._system import safe_paths
from hypothesis import given
from hypothesis import strategies as st

COPIES = ("var/lib/one/remotes", "var/tmp/one")
ORIGINAL, PATCHED = b"# caf\xe9\nstart\nrun\n", b"# caf\xe9\nstart\nload\nrun\n"
EDIT = {"paths": ["remotes/driver"], "line": "load", "after": "^start$"}
FIX = {"name": "fix", "files": ["remotes/new/fix"], "edits": [EDIT]}
OTHER = {"name": "other", "edits": [{"paths": ["remotes/driver"], "line": "last"}]}
RUBY = "class Store\n  def save(name, options = { a: 1, b: 2 })\n    upload\n  end\nend\n"
NEEDS = {"remotes/driver": ["Store#save/2", "upload$"]}


@pytest.fixture
def driver(tmp_path):
    for copy in COPIES:
        (tmp_path / copy).mkdir(parents=True)
        (tmp_path / copy / "VERSION").write_text("6.10.0\n")
        (tmp_path / copy / "driver").write_bytes(ORIGINAL)
        (tmp_path / copy / "driver").chmod(0o750)
    return tmp_path / COPIES[0] / "driver"


@pytest.fixture
def install(run, tmp_path):
    options = {"sources": {"remotes/new/fix": "#!/bin/sh\n"}, "node": True, "root": str(tmp_path)}
    return lambda *table, check=False: run("patches", table=list(table), check=check, **options)


def test_both_copies_get_the_file_before_the_line_that_loads_it(install, driver, tmp_path):
    predicted = install(FIX, check=True)["written"]
    assert driver.read_bytes() == ORIGINAL
    assert install(FIX)["written"] == predicted
    paths = [tmp_path / copy / name for name in ("new/fix", "driver") for copy in COPIES]
    assert predicted[:4] == list(map(str, paths))
    assert [path.stat().st_mode & 0o777 for path in paths] == [0o755, 0o755, 0o750, 0o750]
    assert [path.read_bytes() for path in paths[2:]] == [PATCHED, PATCHED]
    assert not install(FIX)["changed"]


def test_host_without_drivers_is_healthy(install, tmp_path):
    assert not install(FIX)["failed"]
    assert probe_patches({}, str(tmp_path)) == {"missing": []}
    assert not (tmp_path / "var").exists()


def test_dedicated_web_host_gets_only_the_patches_of_the_client_library(install, tmp_path):
    library = tmp_path / "usr/lib/one/ruby/opennebula/vm.rb"
    library.parent.mkdir(parents=True)
    library.write_bytes(ORIGINAL)
    client = {"name": "client", "edits": [EDIT, {**EDIT, "paths": ["lib/ruby/opennebula/vm.rb"]}]}
    server = {"name": "server", "edits": [{**EDIT, "paths": ["lib/mads/one_tm.rb"]}]}
    install(FIX, client, server)
    assert library.read_bytes() == PATCHED
    assert not install(FIX, client, server)["changed"]
    install({**client, "enabled": False})
    assert library.read_bytes() == ORIGINAL


@pytest.mark.parametrize("text", ["run\n", "run\nload\n", "start\nstart\n"])
def test_missing_or_ambiguous_anchor_fails_before_any_change(install, driver, text):
    driver.write_text(text)
    assert install(OTHER, FIX)["msg"].startswith(f"The patch fix does not apply: {driver} has ")
    assert driver.read_text() == text


@pytest.mark.parametrize("optional", [False, True])
def test_missing_file_is_an_error_unless_optional(install, driver, optional):
    driver.unlink()
    assert install({**FIX, "edits": [{**EDIT, "optional": optional}]})["failed"] != optional


@pytest.mark.parametrize("text", [PATCHED, ORIGINAL + b"load\n"])
def test_line_of_an_earlier_release_is_taken_over(install, driver, text):
    driver.write_bytes(text)
    install(FIX)
    assert driver.read_bytes() == PATCHED


@pytest.mark.parametrize(
    "table", [[], [{**FIX, "enabled": False}], [{**FIX, "since": "7.4"}], [{**FIX, "until": "6.8"}]]
)
def test_unwanted_patch_loses_its_line_before_its_file(install, driver, table):
    install({**FIX, "since": "6.8"})
    assert install(*table)["written"][0] == str(driver)
    assert (driver.read_bytes(), (driver.parent / "new/fix").exists()) == (ORIGINAL, False)


@pytest.mark.parametrize(("target", "inside"), [("real", True), ("../real", False)])
def test_link_is_followed_only_within_the_drivers(install, driver, target, inside):
    driver.rename(driver.parent / target)
    driver.symlink_to(target)
    assert install(FIX)["failed"] != inside
    assert (driver.is_symlink(), driver.read_bytes()) == (True, PATCHED if inside else ORIGINAL)


def test_patch_that_an_update_removed_is_reported_and_restored(install, driver, tmp_path):
    install(FIX)
    driver.write_bytes(ORIGINAL)
    assert probe_patches({}, str(tmp_path)) == {"missing": ["fix"]}
    assert restore.main([], str(tmp_path)) == 0
    assert (driver.read_bytes(), probe_patches({}, str(tmp_path))) == (PATCHED, {"missing": []})


def run_prober(last, root):
    """Return the probe's result as the prober stores it for the next round."""
    return probes.run_probes({"patches": (lambda: reprobe_patches(last, str(root)), 60)})["patches"]


def overwrite_unnoticeably(path):
    before = path.stat()
    path.write_bytes(b"#" * before.st_size)
    os.utime(path, ns=(before.st_atime_ns, before.st_mtime_ns))


@pytest.mark.parametrize("copy", COPIES)
@pytest.mark.parametrize(
    "damage",
    [
        lambda top: overwrite_unnoticeably(top / "driver"),
        lambda top: overwrite_unnoticeably(top / "needed"),
        lambda top: (top / "new/fix").chmod(0o600),
        lambda top: (top / "new/fix").unlink(),
        lambda top: (top / "VERSION").write_text("7.4.0\n"),
    ],
    ids=["edited file", "target of a link", "mode", "deletion", "version"],
)
def test_prober_verifies_the_patches_again_only_after_a_file_changes(install, driver, tmp_path, copy, damage):
    for top in (tmp_path / one for one in COPIES):
        (top / "needed").write_text(RUBY)
        (top / "link").symlink_to("needed")
    install({**FIX, "needs": {"remotes/link": ["Store#save"]}}, {**OTHER, "since": "7.0"})
    first = run_prober(None, tmp_path)
    (tmp_path / copy / "unrelated").touch()
    assert reprobe_patches(first, str(tmp_path)) is first
    assert first["missing"] == []
    damage(tmp_path / copy)
    second = run_prober(first, tmp_path)
    assert second["missing"]
    assert reprobe_patches(second, str(tmp_path)) is not second


@pytest.mark.parametrize("guard", [False, True])
def test_only_a_guard_that_does_not_apply_keeps_oned_from_starting(install, driver, tmp_path, guard):
    install({**FIX, "guard": guard}, OTHER)
    driver.write_text("new\n")
    assert restore.main([], str(tmp_path)) == guard
    assert (driver.read_text(), probe_patches({}, str(tmp_path))) == ("new\nlast\n", {"missing": ["fix"]})


@pytest.mark.parametrize("guard", [False, True])
def test_full_disk_keeps_oned_from_starting_only_without_a_guard(install, driver, tmp_path, guard):
    install({**FIX, "guard": True}, {**OTHER, "guard": guard})
    driver.write_bytes(PATCHED)
    with mock.patch("os.rename", side_effect=OSError(errno.ENOSPC, "full")):
        assert restore.main([], str(tmp_path)) == guard


@pytest.mark.parametrize("guard", [False, True])
def test_unreadable_path_concerns_only_its_own_patch(install, driver, tmp_path, guard):
    install({**FIX, "guard": guard}, {**OTHER, "guard": True})
    (driver.parent / "new").rename(driver.parent / "old")
    (driver.parent / "new").touch()
    assert restore.main([], str(tmp_path)) == guard
    assert probe_patches({}, str(tmp_path)) == {"missing": ["fix"]}


@given(st.text("a \r\n\f"), st.text("a \r\n\f"), st.sampled_from([{}, {"after": "^x"}, {"before": "^x"}]))
def test_lines_with_one_anchor_are_idempotent_and_reversible(head, tail, anchor):
    text, lines = f"{head}\nx\n{tail}\n", ("x1", "x2")
    first, second = (Edit([], line, **anchor) for line in lines)
    edited = insert_line(insert_line(text, first, lines), second, lines)
    assert insert_line(edited, first, lines) == insert_line(edited, second, lines) == edited != text
    assert remove_line(remove_line(edited, "x1"), "x2") == text


@pytest.mark.parametrize(
    ("old", "new", "cause"),
    [
        (RUBY, "", "does not define Store#save"),
        ("Store", "Other", "does not define Store#save"),
        ("def ", "def self.", "does not define Store#save"),
        ("name, ", "name, host,\n    ", "with 3 parameters, instead of 2"),
        ("upload", "# upload", "has no code that matches upload$"),
    ],
)
def test_appended_line_counts_only_with_the_code_that_it_overrides(install, driver, tmp_path, old, new, cause):
    guard = {**OTHER, "needs": NEEDS, "guard": True}
    for copy in COPIES:
        (tmp_path / copy / "driver").write_text(RUBY)
    assert not install(guard)["failed"]
    driver.write_text(driver.read_text().replace(old, new))
    assert cause in install(guard)["msg"]
    assert (probe_patches({}, str(tmp_path)), restore.main([], str(tmp_path))) == ({"missing": ["other"]}, 1)
    assert not install({**guard, "enabled": False})["failed"]


def test_rows_stay_readable_for_the_programs_of_an_earlier_release(install, tmp_path):
    install({**OTHER, "needs": NEEDS})
    stored = json.loads((tmp_path / TABLE[1:]).read_text())
    (row,) = stored["patches"]
    assert set(stored["details"]["other"]) == {"needs", "switch"}
    assert set(row) == {"name", "files", "edits", "enabled", "since", "guard"}


@pytest.mark.parametrize(("mode", "missing"), [(0o750, []), (0o700, []), (0o640, ["fix"]), (0o757, ["fix"])])
def test_tightened_mode_is_kept_while_the_owner_can_use_the_file(install, driver, tmp_path, mode, missing):
    install(FIX)
    (driver.parent / "new/fix").chmod(mode)
    assert (probe_patches({}, str(tmp_path)), install(FIX)["changed"]) == ({"missing": missing}, bool(missing))


def test_new_release_is_compared_with_the_installed_one(driver, tmp_path):
    driver.write_text(RUBY)
    new = shutil.copytree(driver.parent, tmp_path / "new" / COPIES[0])
    arguments = ([Patch("fix", {}, [], needs=NEEDS)], str(tmp_path / "new"), str(tmp_path))
    (new / "driver").write_text(RUBY.replace("upload", "# A comment\n    upload") + "other\n")
    assert try_patches(*arguments) == ([], [])
    (new / "driver").write_text(RUBY.replace("upload", "check && upload"))
    assert try_patches(*arguments) == ([], ["fix (Store#save/2 in remotes/driver)"])


@given(st.lists(st.sampled_from(["a", "*b", "c = {}", "d = [1, 2]", "e = f(1, 2)"])), st.sampled_from([", ", ",\n  "]))
def test_methods_belong_to_their_innermost_class(parameters, separator):
    code = (
        f"module A::B\n  class C\n    def x({separator.join(parameters)})\n    end\n  end\n  def y?\n  end\nend\ndef z"
    )
    assert {name: one.parameters for name, one in find_methods(code).items()} == {"C#x": len(parameters), "B#y?": 0}


def test_each_probe_reads_a_driver_once(install, driver, tmp_path):
    install(FIX, OTHER)
    for _probe in range(2):
        with mock.patch.object(safe_paths, "read_file", wraps=safe_paths.read_file) as read:
            assert probe_patches({}, str(tmp_path)) == {"missing": []}
        assert read.call_args_list.count(mock.call(str(driver))) == 1


@pytest.mark.parametrize(
    ("until", "version", "wanted"),
    [("7.4", "7.4.12", True), ("7.4", "7.5.80", False), ("7.4", "6.10.5", True), ("7.4.0", "7.4.1", False)],
)
def test_patch_lasts_to_the_end_of_its_series(until, version, wanted):
    assert Patch("fix", {}, [], until=until).is_wanted(version) == wanted


def test_start_of_oned_replaces_an_ended_patch_with_its_successor(install, driver, tmp_path):
    install({**FIX, "until": "6.10", "guard": True}, {**OTHER, "since": "7.0"})
    assert driver.read_bytes() == PATCHED
    (driver.parent / "VERSION").write_text("7.0.0\n")
    driver.write_text("no anchor\n")
    assert restore.main([], str(tmp_path)) == 0
    assert (driver.read_text(), (driver.parent / "new/fix").exists()) == ("no anchor\nlast\n", False)
    assert probe_patches({}, str(tmp_path))["missing"] == []


def test_host_of_an_earlier_release_has_the_first_directory_for_its_drivers(install, driver, tmp_path):
    install(FIX)
    (tmp_path / RECORD[1:]).unlink()
    (tmp_path / COPIES[1] / "driver").write_bytes(ORIGINAL)
    assert read_node_scripts(str(tmp_path)) == f"/{COPIES[1]}"
    assert probe_patches({}, str(tmp_path))["missing"] == ["fix"]


def test_moved_directory_reaches_files_programs_and_health_despite_the_old_copy(run, driver, tmp_path):
    root = str(tmp_path)
    moved = shutil.copytree(driver.parent, tmp_path / "moved")
    options = {"table": [FIX], "sources": {"remotes/new/fix": "@NODE_SCRIPTS@/tm\n"}, "node": True, "root": root}
    run("patches", **options)
    healthy = run_prober(None, root)
    run("patches", node_scripts="/moved", **options)
    assert (read_node_scripts(root), (moved / "new/fix").read_text()) == ("/moved", "/moved/tm\n")
    assert not run("patches", **options)["changed"]
    (moved / "driver").write_bytes(ORIGINAL)
    assert reprobe_patches(healthy, root)["missing"] == ["fix"]


def write(root, path, text):
    (root / path.lstrip("/")).parent.mkdir(parents=True, exist_ok=True)
    (root / path.lstrip("/")).write_text(text)


@pytest.mark.parametrize("damage", [os.unlink, lambda path: path.write_text("")], ids=["missing", "empty"])
def test_guards_of_a_front_end_do_not_vanish_with_the_drivers_version(install, driver, tmp_path, damage):
    write(tmp_path, "usr/lib/one/mads/one_tm.rb", "start\n")
    table = {**FIX, "since": "6.10", "guard": True}, {**OTHER, "edits": [{**EDIT, "paths": ["lib/mads/one_tm.rb"]}]}
    install(*table)
    damage(driver.parent / "VERSION")
    assert "VERSION is missing or has no version" in install(*table)["msg"]
    assert (probe_patches({}, str(tmp_path)), restore.main([], str(tmp_path))) == ({"missing": ["fix"]}, 1)
    assert driver.read_bytes() == PATCHED


def test_prober_verifies_a_node_again_when_dpkg_has_configured_its_package(install, driver, tmp_path, monkeypatch):
    shutil.rmtree(tmp_path / COPIES[1])
    install(FIX)
    monkeypatch.setattr(probes, "DPKG_STATUS", "/status")
    monkeypatch.setattr(probes, "package", {}.get)
    unpacked = run_prober(None, tmp_path)
    monkeypatch.setattr(probes, "package", {"opennebula-node-kvm": "7.4.0-1"}.get)
    assert reprobe_patches(unpacked, str(tmp_path)) is unpacked
    write(tmp_path, "status", "configured")
    assert reprobe_patches(unpacked, str(tmp_path))["no_drivers"]


@pytest.mark.parametrize(("version", "reported"), [("7.4.0-1", True), ("7.4.0-1+standin1", False)])
def test_node_is_reported_until_it_has_its_drivers(install, driver, tmp_path, monkeypatch, version, reported):
    monkeypatch.setattr(probes, "package", {"opennebula-node-kvm": version}.get)
    shutil.rmtree(tmp_path / COPIES[1])
    assert not install(FIX)["failed"]
    first = run_prober(None, tmp_path)
    assert first.get("no_drivers") == (f"/{COPIES[1]}" if reported else None)
    shutil.copytree(driver.parent, tmp_path / COPIES[1])
    assert set(reprobe_patches(first, str(tmp_path))) == {"missing", "stamp"}


def test_only_a_loaded_guard_that_does_not_fit_fireedge_is_reported(install, tmp_path, monkeypatch):
    monkeypatch.setattr(probes, "package", {"opennebula-fireedge": "7.4.0-1"}.get)
    install(FIX)
    write(tmp_path, FIREEDGE_UNIT, "NODE_OPTIONS=--require=/x/second_factor.js --require=/x/worker_pool.js")
    write(tmp_path, SERVER, 'require("speakeasy").totp.verify({})')
    first = run_prober(None, tmp_path)
    assert "fireedge" not in first
    write(tmp_path, SERVER, 'require("otplib").totp.verify({})')
    (misfit,) = reprobe_patches(first, str(tmp_path))["fireedge"]
    assert "second_factor.js" in misfit and "does not load speakeasy" in misfit
