"""The costs of backups, recorded for `make bench ROUNDS=backup`, which compares them with the targets."""

from __future__ import annotations

import dataclasses
import secrets
from collections.abc import Callable

import pytest

from tests.support.backup.disks import MIB, TIB, Disk, declare_disk
from tests.support.backup.measure import Cost, measure
from tests.support.backup.sftp_server import BackupServer
from tests.support.backup.steps import ask, real
from tests.support.guests import bench
from tests.support.guests.cloud import Guest, Site

pytestmark = real
SIZES = {"205MiB": 205 * MIB, "2GiB": 2048 * MIB}
RESTIC = "runuser -u oneadmin -- env RESTIC_PASSWORD=plain restic --quiet --repo=sftp:nebula-backup:/srv/backups/{}"

Recorder = Callable[[str, int, str, int, Cost], None]


@pytest.fixture
def record(figures: list[str]) -> Recorder:
    def append(mode: str, data: int, step: str, written: int, cost: Cost) -> None:
        figures.append(f"{mode}, {data / MIB:.0f} MiB, {step}, {written / MIB:.1f} MiB written: {cost}")
        assert cost.uploaded >= written, "the backup lacks some of the random data"
        subject = {"mode": mode, "data": data, "step": step, "written": written}
        bench.store("backup", subject | dataclasses.asdict(cost))

    return append


def start(site: Site, mode: str, size: int, data: int) -> tuple[Guest, Disk, int]:
    """Return a booted VM, its disk, and the number of random bytes on it."""
    guest = site.instantiate("measured", f"{declare_disk(size)} NEBULA_HA_BACKUP={mode}", "one3")
    disk = Disk.of(site, guest)
    written = disk.write("fill", data)
    ask(guest, "record")
    return guest, disk, written


def measure_plain(site: Site, guest: Guest, disk: Disk, server: BackupServer) -> Cost:
    """Pipe the disk into a new repository on the same server."""
    name = f"plain-{secrets.token_hex(2)}"
    restic = RESTIC.format(name)
    site.shell(guest.node, f"cd /; {restic} init", 180)
    script = f"cd /; rbd export --no-progress {disk.name} - | {restic} backup --stdin"
    try:
        return measure(site, guest, server.backups / name, script)
    finally:
        server.shell(f"rm -r /srv/backups/{name}")


@pytest.mark.parametrize("size", SIZES)
@pytest.mark.parametrize("mode", ["FULL", "INCREMENT"])
def test_backups_of_a_filled_disk_upload_all_new_data(
    site: Site, backup_server: BackupServer, record: Recorder, mode: str, size: str
) -> None:
    """The disk is no larger than its data, which is the best case for `rbd export`."""
    data, repository = SIZES[size], backup_server.backups / "vms"
    guest, disk, written = start(site, mode, data + 4 * MIB, data)
    record(mode, data, "plain", written, measure_plain(site, guest, disk, backup_server))
    record(mode, data, "first", written, measure(site, guest, repository))
    for pattern in ("contiguous", "scattered"):
        written = disk.write(pattern, data)
        record(mode, data, pattern, written, measure(site, guest, repository))


def test_backup_of_a_huge_disk_uploads_all_data(site: Site, backup_server: BackupServer, record: Recorder) -> None:
    """There is no plain backup to compare with, because `rbd export` would print 2 TiB."""
    guest, _disk, written = start(site, "FULL", 2 * TIB, SIZES["205MiB"])
    record("FULL", SIZES["205MiB"], "thin", written, measure(site, guest, backup_server.backups / "vms"))
