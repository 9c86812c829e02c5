"""Which steps of a restore wait for one that is running on the same front-end."""

import contextlib
import fcntl
import json
import syslog
from unittest.mock import Mock

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup import cli
from ansible_collections.nebula.ha.plugins.daemons.backup.config import Config
from ansible_collections.nebula.ha.plugins.daemons.backup.restic import Repository, Snapshot
from ansible_collections.nebula.ha.plugins.daemons.backup.restore import control_plane
from ansible_collections.nebula.ha.plugins.daemons.command.events import parse_entry


@pytest.fixture
def running(tmp_path, monkeypatch):
    """Hold the lock, as a running restore does, until a command waits for it. Yield that restore's file."""
    flock = fcntl.flock

    def end_when_awaited(file, operation):
        if not operation & fcntl.LOCK_NB:
            lock.close()
        flock(file, operation)

    monkeypatch.setattr(cli, "LOCK", tmp_path / "lock")
    monkeypatch.setattr(control_plane, "explained_errors", contextlib.nullcontext)
    monkeypatch.setattr(Config, "read", lambda: Config("one1", {}, repository="sftp:backup@nas:/srv"))
    with cli.LOCK.open("w") as lock:
        flock(lock, fcntl.LOCK_EX)
        monkeypatch.setattr(fcntl, "flock", end_when_awaited)
        yield lock


@pytest.mark.parametrize(
    ("prepared", "restored", "waits"), [("", "abc", False), ("", "", True), ("", "other", True), ("abc", "abc", True)]
)
def test_plan_waits_unless_its_backup_is_already_loaded(running, monkeypatch, capsys, prepared, restored, waits):
    monkeypatch.setattr(Repository, "snapshots", lambda _self: [Snapshot("abc", 0, ("verified",))])
    monkeypatch.setattr(control_plane, "read_position", lambda _config: {"prepared": prepared, "restored": restored})
    monkeypatch.setattr(control_plane.ControlPlaneRestore, "plan", lambda _self: ["changes"])
    assert cli.main(["restore-zone", "plan"]) == 0
    assert json.loads(capsys.readouterr().out) == {"backup": "abc", "lines": ["changes"] * waits}
    assert running.closed == waits


@pytest.mark.parametrize(("options", "waits"), [([], True), (["--dry-run"], False)])
def test_vm_restore_says_that_it_waits_and_its_dry_run_does_not_wait(running, monkeypatch, capsys, options, waits):
    monkeypatch.setattr(cli.commands, "restore_vm", lambda *_arguments: [])
    assert cli.main(["restore-vm", "web", *options]) == 0
    assert (running.closed, "Waiting for another restore" in capsys.readouterr().err) == (waits, waits)


@pytest.mark.parametrize(
    ("arguments", "messages"),
    [
        (["restore-vm", "web"], ["Restored backup 12 of VM web as VM 9"]),
        (["restore-vm", "web", "--dry-run"], []),
        (["restore-zone", "finish"], ["Restored the control plane from backup abc"]),
        (["restore-zone", "load"], []),
    ],
)
def test_only_a_completed_restore_is_an_event(running, monkeypatch, arguments, messages):
    backup = Mock(id="abc")
    backup.name = "12"
    restore = Mock(backup=backup, result=9, is_complete=lambda: False, finish=list)
    vms = Mock(read_backups=lambda *_: {7: []}, find_vm=lambda *_: 7, select_backup=lambda *_: backup)
    vms.VmRestore.return_value = restore
    monkeypatch.setattr(cli, "ControlPlaneRestore", lambda *_: restore)
    monkeypatch.setattr(cli.commands, "vm_restore", vms)
    monkeypatch.setattr(cli.commands, "Zone", Mock())
    monkeypatch.setattr(syslog, "openlog", openlog := Mock())
    monkeypatch.setattr(syslog, "syslog", log := Mock())
    assert cli.main(arguments) == 0
    entries = (
        {"SYSLOG_IDENTIFIER": openlog.call_args.args[0], "MESSAGE": call.args[1], "__REALTIME_TIMESTAMP": "1"}
        for call in log.call_args_list
    )
    assert [parse_entry(entry)["message"] for entry in entries] == messages
