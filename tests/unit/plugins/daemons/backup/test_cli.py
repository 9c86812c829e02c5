"""Which steps of a restore wait for one that is running on the same front-end."""

import contextlib
import fcntl
import json

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup import cli
from ansible_collections.nebula.ha.plugins.daemons.backup.config import Config
from ansible_collections.nebula.ha.plugins.daemons.backup.restic import Repository, Snapshot
from ansible_collections.nebula.ha.plugins.daemons.backup.restore import control_plane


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
