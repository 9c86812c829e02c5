# SPDX-License-Identifier: Apache-2.0
"""Files, packages and units of a service, with in-memory test doubles for systemd and dpkg."""

from __future__ import annotations

import os
import time
from pathlib import Path
from typing import Any

import pytest
from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._runtime.layout import render_launcher
from ansible_collections.nebula.ha.plugins.modules import service

from .conftest import Run

START_TIME = "ExecMainStartTimestampMonotonic"


class FakeHost:
    """A host's packages and units, and the commands that it receives."""

    def __init__(self) -> None:
        self.packages = {"memcached"}
        self.dpkg_selection = "i"
        self.state_after_start = "active"
        self.units: dict[str, dict[str, str]] = {}
        self.calls: list[str] = []
        self.failing_commands: set[str] = set()

    def add_unit(self, name: str, **more: str) -> None:
        started = str(int(time.monotonic() * 1e6))
        properties = {"LoadState": "loaded", "ActiveState": "active", "UnitFileState": "enabled", START_TIME: started}
        self.units[name] = {**properties, "StateChangeTimestampMonotonic": started, **more}

    def run_command(self, command: list[str], **_more: Any) -> tuple[int, str, str]:
        arguments = command[1:]
        if command[0] == "dpkg-query":
            listed = [f"{self.dpkg_selection}i  {name}\n" for name in arguments if name in self.packages]
            return 1, "".join(listed), "no packages found"
        if command[0] != "systemctl":
            self.calls.append(" ".join(command))
            return int(command[0] in self.failing_commands), "", ""
        if arguments[0] == "list-units":
            return 0, "".join(f"{name} loaded active\n" for name in self.units if name.startswith("mount@")), ""
        if arguments[0] == "show":
            properties = [self.units.get(name, {"LoadState": "not-found"}) for name in arguments[3:]]
            return 0, "\n".join("".join(f"{key}={value}\n" for key, value in unit.items()) for unit in properties), ""
        self.calls.append(" ".join(arguments))
        if arguments[0] == "start":
            self.units.setdefault(arguments[-1], {})["ActiveState"] = self.state_after_start
        return 0, "", ""


@pytest.fixture
def host(monkeypatch: pytest.MonkeyPatch) -> FakeHost:
    found = FakeHost()
    monkeypatch.setattr(AnsibleModule, "get_bin_path", lambda _self, name, **_more: name)
    monkeypatch.setattr(AnsibleModule, "run_command", found.run_command)
    return found


def test_configured_and_running_service_is_unchanged(run: Run, host: FakeHost, tmp_path: Path) -> None:
    conf = tmp_path / "memcached.conf"
    conf.write_text("-m 64\n")
    os.utime(conf, (0, 0))
    host.add_unit("memcached")
    wanted = {
        "packages": ["memcached"],
        "files": {str(conf): "-m 64\n"},
        "units": {"memcached": {"restart": [str(conf)]}},
    }
    result = run("service", **wanted)
    assert (result["changed"], result["restart"], result["started"], host.calls) == (False, [], [], [])


def test_files_are_written_before_packages_are_installed(run: Run, host: FakeHost, tmp_path: Path) -> None:
    """A file is written after the installation only if a program from the packages must validate it."""
    early, late = tmp_path / "early", tmp_path / "late"
    wanted = {
        "packages": ["haproxy", "memcached"],
        "files": {str(late): "late\n", str(early): "early\n"},
        "validate": {str(late): "haproxy -c %s"},
        "units": {"haproxy": {}},
    }
    first = run("service", **wanted)
    assert (first["missing"], early.exists(), late.exists(), host.calls) == (["haproxy"], True, False, [])
    host.packages.add("haproxy")
    second = run("service", **wanted)
    assert (second["started"], late.read_text()) == (["haproxy"], "late\n")
    assert host.calls[0].startswith("haproxy -c ")
    assert host.calls[1:] == ["enable haproxy", "start --no-block haproxy"]


def test_held_package_counts_as_installed(run: Run, host: FakeHost) -> None:
    """The service of a package under `apt-mark hold` is still configured and started."""
    host.dpkg_selection = "h"
    result = run("service", packages=["memcached"], units={"memcached": {}})
    assert (result["missing"], result["started"]) == ([], ["memcached"])


def test_package_with_version_or_architecture_is_left_to_apt(run: Run, host: FakeHost) -> None:
    """Check mode does not run apt, so it accepts any installed version of a pinned package."""
    pinned = {"packages": ["memcached=1.6.*", "memcached:amd64"]}
    assert run("service", **pinned)["missing"] == pinned["packages"]
    assert run("service", check=True, **pinned)["missing"] == []


def test_file_that_fails_validation_is_not_written(run: Run, host: FakeHost, tmp_path: Path) -> None:
    host.failing_commands.add("haproxy")
    path = tmp_path / "haproxy.cfg"
    result = run("service", files={str(path): "nonsense\n"}, validate={str(path): "haproxy -c %s"})
    assert result["failed"] and "haproxy.cfg was not written" in result["msg"]
    assert not path.exists()


def test_units_older_than_their_files_need_a_restart_or_reload(run: Run, host: FakeHost, tmp_path: Path) -> None:
    """An interrupted run wrote the files, so this run changes nothing but must still report the units."""
    conf = tmp_path / "conf"
    conf.write_text("x\n")
    os.utime(conf, (time.time() + 60, time.time() + 60))
    for name in ("one", "two", "three"):
        host.add_unit(name)
    units = {"one": {"restart": [str(conf)], "reload": [str(conf)]}, "two": {"reload": [str(conf)]}, "three": {}}
    result = run("service", files={str(conf): "x\n"}, units=units)
    assert (result["changed"], result["restart"], result["reload"]) == (False, ["one"], ["two"])


@pytest.mark.parametrize("verb", ["restart", "reload"])
def test_option_at_once_restarts_or_reloads_the_unit_immediately(
    verb: str, run: Run, host: FakeHost, tmp_path: Path
) -> None:
    conf = tmp_path / "conf"
    host.add_unit("one")
    host.add_unit("two")
    wanted = {verb: [str(conf)]}
    given = {"files": {str(conf): "x\n"}, "units": {"one": {**wanted, "at_once": True}, "two": wanted}}
    predicted = run("service", check=True, **given)
    assert (predicted["changed"], predicted[verb], host.calls) == (True, ["two"], [])
    conf.write_text("x\n")
    os.utime(conf, (time.time() + 60, time.time() + 60))
    result = run("service", **given)
    assert (result["changed"], result[verb], host.calls) == (True, ["two"], [f"{verb} one"])


def test_check_mode_predicts_starts_and_restarts(run: Run, host: FakeHost, tmp_path: Path) -> None:
    host.add_unit("one")
    conf = tmp_path / "conf"
    wanted = {"files": {str(conf): "x\n"}, "units": {"one": {"restart": [str(conf)]}, "two": {}}}
    result = run("service", check=True, **wanted)
    assert (result["restart"], result["started"], result["changed"]) == (["one"], ["two"], True)
    assert (host.calls, conf.exists()) == ([], False)


def test_externally_started_unit_is_disabled_but_not_stopped(run: Run, host: FakeHost) -> None:
    host.add_unit("flow")
    host.units["gate"] = {"LoadState": "loaded", "ActiveState": "inactive", "UnitFileState": "disabled"}
    other = {"enabled": False, "started": False}
    result = run("service", units={"flow": other, "gate": other})
    assert (result["started"], host.calls) == (["flow"], ["disable flow"])
    assert result["inactive"] == ["gate"]


def test_activating_unit_is_not_awaited_if_wait_is_false(run: Run, host: FakeHost) -> None:
    """For a mount whose server is off, the run continues, and the next run changes nothing."""
    wanted = {"units": {"mount@a.service": {"wait": False}}}
    host.add_unit("mount@a.service", ActiveState="inactive")
    host.state_after_start = "activating"
    assert run("service", **wanted)["started"] == ["mount@a.service"]
    assert run("service", **wanted)["changed"] is False
    assert host.calls == ["start --no-block mount@a.service"]


def test_wildcard_of_units_to_stop_spares_units_declared_to_run(run: Run, host: FakeHost) -> None:
    host.add_unit("mount@a.service")
    host.add_unit("mount@b.service")
    result = run("service", units={"mount@b.service": {}}, stopped=["mount@*.service", "haproxy"])
    assert (result["changed"], host.calls) == (True, ["disable mount@a.service", "stop mount@a.service"])


def test_changed_unit_files_trigger_daemon_reload(
    run: Run, host: FakeHost, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The daemon reload also covers units that another role manages, and files that an interrupted run wrote."""
    monkeypatch.setattr(service, "UNITS", f"{tmp_path}/")
    files = {f"{tmp_path}/{name}": "x\n" for name in ("oned.service.d/guard.conf", "own.path", "mount@.service")}
    host.add_unit("oned.service")
    run("service", files=files)
    assert host.calls == []
    host.add_unit("oned.service", NeedDaemonReload="yes")
    host.add_unit("mount@.service", NeedDaemonReload="no")
    assert run("service", files=files)["changed"] is False
    assert host.calls == ["daemon-reload"]
    assert service.find_affected_units(files, ["oned", "own.path"]) == [], "each unit is queried once"


def test_boot_time_configuration_is_applied_at_once(
    run: Run, host: FakeHost, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    directory = f"{tmp_path}/"
    monkeypatch.setattr(service, "APPLY_COMMANDS", {directory: (["test", "%s"], ["apply", "%s"])})
    path = f"{directory}one"
    run("service", files={path: "x\n"})
    host.failing_commands.add("test")
    result = run("service", files={path: "x\n"})
    assert (result["changed"], host.calls) == (True, [f"test {path}", f"test {path}", f"apply {path}"])


def test_ruby_service_settings_are_edited_once(run: Run, host: FakeHost, tmp_path: Path) -> None:
    conf = tmp_path / "flow.conf"
    conf.write_text(":host: 127.0.0.1\n:port: 2474\n")
    wanted = {str(conf): {"settings": {"host": "192.0.2.1"}}}
    result = run("service", settings=wanted)
    assert (result["written"], conf.read_text()) == ([str(conf)], ":host: '192.0.2.1'\n:port: 2474\n")
    assert run("service", settings=wanted)["changed"] is False
    assert "is not a list" in run("service", settings={str(conf): {"items": {"host": ["x"]}}})["msg"]


@pytest.fixture
def drop_in(tmp_path, monkeypatch):
    """The first drop-in of chrony, written before the service started."""
    monkeypatch.setattr("ansible_collections.nebula.ha.plugins.module_utils._system.systemd.UNITS", f"{tmp_path}/")
    path = tmp_path / "chrony.service.d/nebula-ha.conf"
    path.parent.mkdir()
    path.write_text("x\n")
    os.utime(path, (0, 0))
    return str(path)


def test_units_first_drop_in_triggers_daemon_reload_although_systemd_reports_no_need(run, host, drop_in):
    host.add_unit("chrony", Id="chrony.service", NeedDaemonReload="no", DropInPaths="")
    wanted = {"files": {drop_in: "x\n"}, "units": {"chrony": {"restart": [drop_in], "at_once": True}}}
    assert run("service", check=True, **wanted)["changed"]
    assert (host.calls, Path(drop_in).stat().st_mtime) == ([], 0)
    assert run("unit_info", name="chrony")["reload"]
    run("service", **wanted)
    assert host.calls == ["daemon-reload", "restart chrony"]
    assert Path(drop_in).stat().st_mtime > 0


def test_loaded_drop_in_needs_no_reload(run, host, drop_in):
    host.add_unit("chrony", Id="chrony.service", NeedDaemonReload="no", DropInPaths=f"/run/other.conf {drop_in}")
    result = run("service", files={drop_in: "x\n"}, units={"chrony": {"restart": [drop_in]}})
    assert (result["changed"], result["restart"], host.calls) == (False, [], [])


@pytest.mark.parametrize("check", [False, True])
def test_obsolete_directories_are_removed_only_when_their_replacement_is_written(run, host, tmp_path, check):
    old, new, other = (tmp_path / name for name in ("lib-1", "lib-12", "data"))
    for directory in (old, new, other):
        directory.mkdir()
        (directory / "main.py").write_text("")
    wanted = {"obsolete": [f"{tmp_path}/lib-*"], "check": check}
    assert run("service", **wanted)["removed"] == []
    result = run("service", files={str(new / "main.py"): ""}, **wanted)
    assert (result["changed"], result["removed"]) == (True, [str(old)])
    assert (old.exists(), new.exists(), other.exists()) == (check, True, True)


@pytest.mark.parametrize("check", [True, False])
def test_file_mode_change_alone_needs_no_restart(run, host, tmp_path, check):
    conf = tmp_path / "conf"
    conf.write_text("x\n")
    conf.chmod(0o644)
    os.utime(conf, (1, 1))
    host.add_unit("one")
    result = run("service", check=check, secret_files={str(conf): "x\n"}, units={"one": {"restart": [str(conf)]}})
    assert (result["written"], result["restart"], conf.stat().st_mtime) == ([str(conf)], [], 1)
    assert conf.stat().st_mode & 0o777 == (0o644 if check else 0o600)


@pytest.mark.parametrize("check", [True, False])
def test_changed_secret_file_needs_a_restart(run, host, tmp_path, check):
    conf = tmp_path / "conf"
    conf.write_text("old\n")
    host.add_unit("one")
    wanted = {"secret_files": {str(conf): "one"}}
    assert run("service", check=check, units={"one": {"restart": [str(conf)]}}, **wanted)["restart"] == ["one"]


def test_paths_owned_by_a_missing_user_are_deferred_until_packages_are_installed(run, host, tmp_path):
    early, home, below = (str(tmp_path / name) for name in ("early", "home", "home/conf"))
    wanted = {"files": {early: "x", below: "x"}, "directories": {home: {"owner": "no-such-user"}}}
    assert run("service", check=True, packages=["haproxy"], **wanted)["written"] == [home, early, below]
    assert run("service", check=True, users=["no-such-user"], **wanted)["written"] == [home, early, below]
    assert run("service", packages=["haproxy"], **wanted)["written"] == [early]
    assert list(tmp_path.iterdir()) == [tmp_path / "early"]
    assert f"owner or group of {home} does not exist" in run("service", **wanted)["msg"]


def test_validator_output_is_hidden_for_a_secret(run, tmp_path):
    path = tmp_path / "key"
    result = run("service", secret_files={str(path): "hunter2"}, validate={str(path): "sh -c 'cat %s; false'"})
    assert result["failed"] and "hunter2" not in str(result) and not path.exists()


def test_program_restarts_only_in_its_turn_which_a_killed_run_leaves_due(run, host, tmp_path, monkeypatch):
    monkeypatch.setattr(service, "provides", lambda _root, _entries: True)
    launcher, conf = str(tmp_path / "run"), str(tmp_path / "conf")
    host.add_unit("gate")
    host.add_unit("other")
    files = {launcher: render_launcher("gate.cli-0", "/opt"), conf: ""}
    units = {"gate": {"at_once": True, "restart": [launcher]}, "other": {"at_once": True, "restart": [conf]}}
    assert run("service", files=files, units=units)["needs_turn"] == ["gate"]
    assert host.calls == ["restart other"]
    del units["other"]
    assert run("service", files=files, units=units)["needs_turn"] == ["gate"]
    assert run("service", files=files, units=units, check=True)["needs_turn"] == []
    assert run("service", units=units, has_turn=True)["changed"]
    assert host.calls == ["restart other", "restart gate"]
