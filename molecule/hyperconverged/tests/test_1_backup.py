"""Backups of the control plane, to a server that fails in several ways."""

import re
import time
from pathlib import Path

import pytest

from tests.support.backup.sftp_server import BackupServer
from tests.support.backup.steps import SETTINGS, back_up, edited_config, restore
from tests.support.drift.play import run
from tests.support.guests.cloud import Site
from tests.support.guests.hyperconverged import health, spread
from tests.support.zone.api import wait_for


def fail_to_back_up(inventory: Path) -> str:
    (failure, *_others) = run("playbooks/backup.yml", inventory).failures
    return failure


@pytest.mark.slow
def test_backup_contains_the_database_and_the_image(site: Site, inventory: Path, backup_server: BackupServer) -> None:
    backup = back_up(inventory)
    assert re.search(rf"^  {backup}  .*  images: 1$", site.shell("one3", "nebula-backup list"), re.MULTILINE)
    report = wait_for(lambda: health(inventory), lambda found: found["backups"]["saved"], 30)
    assert report["backups"]["age"] < 120
    assert not {code for code in report["codes"] if "backup" in code}
    assert backup_server.checksums()


@pytest.mark.slow
def test_restore_without_a_target_is_refused(inventory: Path) -> None:
    """Actual restores need a real OpenNebula and are in test_4_restore.py."""
    refused = restore(inventory)
    assert "Nothing was restored. Give one of" in " ".join(refused.failures)
    assert not refused.changes


def test_only_root_and_oneadmin_can_read_the_backup_credentials(site: Site) -> None:
    found = site.shell("one2", "stat -c '%a %U' /etc/nebula-ha/backup/*")
    assert found.splitlines() == ["600 root", "600 oneadmin"]


def test_the_backup_server_cannot_use_oneadmins_ssh_agent(site: Site, backup_server: BackupServer) -> None:
    script = "runuser -u oneadmin -- ssh-agent ssh -o ControlPath=none -A nebula-backup 'echo ${SSH_AUTH_SOCK:-none}'"
    assert site.shell("one1", script).split() == ["none"]


@pytest.mark.soak
@pytest.mark.usefixtures("backup_server")
def test_backup_starts_at_the_scheduled_time(site: Site, inventory: Path) -> None:
    spread(site)
    changed = time.time()
    start = (int(changed) // 60 + 4) * 60
    schedule = site.shell("one1", f"date --date=@{start} +%H:%M").strip()
    run(SETTINGS, inventory, f"--extra-vars=one_backup_schedule={schedule}").must_succeed()
    try:
        journal = f"journalctl --unit nebula-backup --since @{changed:.0f} --output short-unix"
        log = wait_for(lambda: site.shell(site.leader().name, journal), re.compile("Backup (com|fail)").search, 600)
    finally:
        run(SETTINGS, inventory).must_succeed()
    assert start <= float(re.findall(r"^(\S+) .*Backup started", log, re.MULTILINE)[-1]) < start + 30
    backups = wait_for(lambda: health(inventory)["backups"], lambda found: found["saved"] >= start, 30)
    assert (backups["saved"] >= start, backups["without"]) == (True, []), log


@pytest.mark.slow
def test_repository_failure_is_reported_and_keeps_existing_backups(
    site: Site, inventory: Path, backup_server: BackupServer
) -> None:
    before = backup_server.checksums()
    backup_server.stop()
    try:
        assert "Connection refused" in fail_to_back_up(inventory)
    finally:
        backup_server.start()
    # Check health instead of the mailbox, because a problem of severity `advice` is mailed only after an hour.
    assert "backup_failed" in wait_for(lambda: health(inventory)["codes"], lambda codes: "backup_failed" in codes, 30)

    with backup_server.full():
        assert "restic" in fail_to_back_up(inventory)

    with edited_config(site, 's/"password": "/&x/'):
        assert "one_backup_password is not the password" in fail_to_back_up(inventory)
    assert before.items() <= backup_server.checksums().items()

    back_up(inventory)
    assert "backup_failed" not in wait_for(
        lambda: health(inventory)["codes"], lambda codes: "backup_failed" not in codes, 30
    )
