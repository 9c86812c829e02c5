"""Backups with settings other than the default: increments, and a frozen file system."""

from __future__ import annotations

import pytest

from lab.guest import agent
from lab.hosts import access
from tests.support.backup.disks import MIB, TIB, Disk, declare_disk
from tests.support.backup.measure import measure
from tests.support.backup.sftp_server import BackupServer
from tests.support.backup.steps import ask, list_backups, real, restore_copy, terminate
from tests.support.guests.cloud import CMDLINE, IMAGE, Site

pytestmark = real
DATA = 32 * MIB
FILES = "srv/guest-agent"
WITH_AGENT = f"""
MEMORY=128
DISK=[IMAGE={IMAGE}]
DISK=[IMAGE={IMAGE}]
OS=[KERNEL="/{FILES}/kernel",INITRD="/{FILES}/initrd",KERNEL_CMD="{CMDLINE} rdinit=/{agent.INIT}"]
FEATURES=[ACPI=YES,GUEST_AGENT=YES]
BACKUP_CONFIG=[FS_FREEZE=AGENT]
"""
# The offsets of s_magic and s_feature_incompat, and their values (Documentation/filesystems/ext4/super.rst in Linux).
MAGIC_AT, MAGIC, FEATURES_AT, NEEDS_RECOVERY = 1024 + 0x38, b"\x53\xef", 1024 + 0x60, 0x4


def test_each_increment_is_restored_with_its_own_data(site: Site, backup_server: BackupServer) -> None:
    guest = site.instantiate("increments", f"{declare_disk(2 * TIB)} NEBULA_HA_BACKUP=INCREMENT", "one2")
    disk, states = Disk.of(site, guest), []
    for pattern in ("fill", "scattered"):
        written = disk.write(pattern, DATA)
        ask(guest, "record")
        cost = measure(site, guest, backup_server.backups / "vms")
        states.append(disk.summarize())
        assert written <= cost.uploaded < 3 * written + MIB
    backups = list_backups(site, guest)
    assert [name.partition(".")[2] for name in backups] == ["0", "1"]
    assert states[0] != states[1]
    for backup, state in zip(backups, states, strict=True):
        copy = restore_copy(site, guest, backup)
        assert Disk.of_held(site, copy).summarize() == state
        terminate(site, copy)


def needs_recovery(ext4: bytes) -> bool:
    """Return the flag that ext4 sets while it is mounted, and clears while it is frozen."""
    assert ext4[MAGIC_AT:].startswith(MAGIC)
    return bool(ext4[FEATURES_AT] & NEEDS_RECOVERY)


@pytest.mark.parametrize("mode", ["FULL", "INCREMENT"])
def test_backup_with_fs_freeze_holds_a_frozen_file_system(site: Site, mode: str) -> None:
    for name in ("kernel", "initrd"):
        access.put(site.lab, site.lab.host("one2"), f"{FILES}/{name}", (agent.built() / name).read_bytes())
    guest = site.instantiate("frozen", f"{WITH_AGENT}NEBULA_HA_BACKUP={mode}", "one2")
    ask(guest, "record")
    disk = Disk.of(site, guest, 1)
    mounted = disk.read_head()
    assert (needs_recovery(mounted), agent.UNSYNCED in mounted) == (True, False)

    site.shell(guest.node, "nebula-backup run", 900)
    assert needs_recovery(disk.read_head()), "the file system was not thawed"
    saved = Disk.of_held(site, restore_copy(site, guest), 1).read_head()
    assert (needs_recovery(saved), agent.UNSYNCED in saved) == (False, True)
