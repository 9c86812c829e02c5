# SPDX-License-Identifier: Apache-2.0
"""Snapshots on a node, with a script in place of virsh."""

from __future__ import annotations

import os
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.daemons.lib.disks import store
from ansible_collections.nebula.ha.plugins.daemons.lib.disks.rbd import DiskError
from ansible_collections.nebula.ha.plugins.daemons.vm_snapshots import domain, node

from tests.support.zone.api import wait_for

from .records import CLONE, build_vm

IMAGES = ("one/one-3-7-0", "one/one-sys-7-1", "one/one-5")
VM, NAME = Path("7"), "nebula_vm_7_0_9"
TPM, UEFI = Path("swtpm/uuid/tpm2/tpm2-00.permall"), Path("nvram/one-7_VARS.fd")
VIRSH = 'case $1 in dumpxml) cat xml ;; list) echo one-7 ;; *) [ ! -e "$1" ] || . "./$1"; echo "$1" >>log ;; esac'
HELD_AND_RELEASED = ["domfsfreeze", "suspend", "resume", "domfsthaw"]


def define(images=IMAGES, agent="connected"):
    disks = "".join(f"<disk><source protocol='rbd' name='{name}'/></disk>" for name in images)
    Path("xml").write_text(
        f"<domain><name>one-7</name><uuid>uuid</uuid><os><nvram>{UEFI.absolute()}</nvram></os><devices>{disks}"
        f"<channel><target name='org.qemu.guest_agent.0' state='{agent}'/></channel>"
        "<tpm><backend type='emulator'/></tpm></devices></domain>"
    )


def read_log():
    return Path("log").read_text().split()


def write(pool, text):
    for image in pool.values():
        image.data = text
    for file in (TPM, UEFI):
        file.write_text(text)


def fail_on(verb):
    def before(words):
        if verb in words and IMAGES[1] in words[-1]:
            raise DiskError("Ceph fails")

    return before


@pytest.fixture(autouse=True)
def guest(pool, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(domain, "VIRSH", ("sh", "-c", VIRSH, "virsh"))
    monkeypatch.setattr(domain, "SWTPM_DIRECTORY", tmp_path / "swtpm")
    monkeypatch.setattr(domain, "NVRAM_DIRECTORY", tmp_path / "nvram")
    monkeypatch.setattr(domain, "RUN_DIRECTORY", tmp_path)
    monkeypatch.setattr(node, "STATUS_DIRECTORY", tmp_path)
    for directory in (VM, TPM.parent, UEFI.parent):
        directory.mkdir(parents=True)
    for name in IMAGES:
        pool.add(name, "")
    Path("log").touch()
    define()
    write(pool, "before")


@pytest.mark.parametrize(("agent", "log"), [("connected", HELD_AND_RELEASED), ("disconnected", ["suspend", "resume"])])
def test_all_disks_are_captured_within_one_pause(pool, agent, log):
    define(agent=agent)
    states = []
    pool.before = lambda words: "create" in words and states.append(read_log()[-1])
    assert node.create(VM, build_vm()) == NAME
    assert (states, read_log()) == (["suspend"] * 3, log)


def test_probe_can_tell_the_pause_from_a_suspension():
    for command in ("suspend", "resume"):
        Path(command).write_text("ls snapshot-* >>seen")
    node.create(VM, build_vm())
    assert Path("seen").read_text().split() == ["snapshot-one-7"] * 2
    assert not Path("snapshot-one-7").exists()


def test_failed_snapshot_releases_the_guest_and_leaves_nothing(pool):
    pool.before = fail_on("create")
    with pytest.raises(DiskError, match="Ceph fails"):
        node.create(VM, build_vm())
    assert read_log() == HELD_AND_RELEASED
    assert not any(image.snapshots for image in pool.values())
    assert not store.list_snapshots(VM)


def test_freeze_that_hangs_is_reported_and_thawed_once_it_succeeds(monkeypatch, capsys):
    wait = domain._wait

    def wait_briefly_for_the_freeze(process):
        monkeypatch.setattr(domain, "HOLD_S", 0.05 if "domfsfreeze" in process.args else 60)
        return wait(process)

    monkeypatch.setattr(domain, "_wait", wait_briefly_for_the_freeze)
    os.mkfifo("domfsfreeze")
    node.create(VM, build_vm())
    Path("domfsfreeze").write_text(":")
    assert "No agent has frozen" in capsys.readouterr().err
    assert wait_for(read_log, lambda log: len(log) == 4, 30, 0.02) == ["suspend", "resume", "domfsfreeze", "domfsthaw"]


@pytest.mark.parametrize(
    ("command", "script", "warning"),
    [
        ("domfsfreeze", "exit 1", "INFO: No agent has frozen the guest"),
        ("domfsthaw", "mkdir once && exit 1; echo Thawed 0 filesystems", "INFO: The guest's freeze has expired"),
        ("domfsthaw", "echo Thawed 10 filesystems", ""),
    ],
)
def test_backup_reports_a_freeze_that_has_failed_or_expired(capsys, command, script, warning):
    Path(command).write_text(script)
    assert node.main(["freeze", "7", "true"]) == 0
    assert capsys.readouterr().err.partition(",")[0] == warning


def test_backup_takes_its_snapshots_together_within_one_pause():
    os.mkfifo("meeting")
    assert node.main(["pause", "7", "sh -c 'echo both >meeting'", "sh -c 'cat meeting >>log'"]) == 0
    assert read_log() == ["suspend", "both", "resume"]


@pytest.mark.parametrize("command", ["false", "sleep 60"])
def test_backup_whose_snapshot_fails_or_hangs_releases_the_guest(monkeypatch, command):
    monkeypatch.setattr(node, "PAUSE_S", 0.2)
    assert (node.main(["freeze", "7", command]), read_log()) == (1, HELD_AND_RELEASED)


def test_interrupted_revert_is_completed_with_the_firmware_unless_the_guest_runs(pool):
    node.create(VM, build_vm())
    write(pool, "after")
    pool.before = fail_on("rollback")
    with pytest.raises(DiskError, match="Ceph fails"):
        node.revert(VM, build_vm())
    pool.before = lambda words: None
    Path("one-7.pid").touch()
    assert node.main(["finish", "7"]) == 1
    Path("one-7.pid").unlink()
    assert node.main(["finish", "7"]) == 0
    assert {*pool.read().values(), (VM / "tpm" / TPM.name).read_text(), (VM / UEFI).read_text()} == {"before"}
    assert not UEFI.exists()


def test_revert_keeps_a_disk_that_was_attached_later(pool):
    define(IMAGES[:1])
    node.create(VM, build_vm([CLONE]))
    define()
    write(pool, "after")
    node.revert(VM, build_vm())
    assert list(pool.read().values()) == ["before", "after", "after"]


def test_persistent_image_leaves_without_snapshots_and_a_revert_then_spares_the_guest(pool):
    node.create(VM, build_vm())
    assert node.main(["mvds", "7/disk.2"]) == 0
    assert [len(image.snapshots) for image in pool.values()] == [1, 1, 0]
    with pytest.raises(DiskError, match="Disk 2 was detached"):
        node.revert(VM, build_vm())
    assert "destroy" not in read_log()


def test_image_that_the_guest_does_not_have_is_not_touched():
    define(IMAGES[:2])
    with pytest.raises(DiskError, match="other disks"):
        node.create(VM, build_vm())


def test_snapshot_that_oned_forgot_goes_with_the_next_operation(pool):
    for number in range(3):
        node.create(VM, build_vm(active=number, others=[0][:number]))
    assert list(pool[IMAGES[0]].snapshots) == [NAME, "nebula_vm_7_2_9"]


def test_single_disk_is_reverted_only_without_snapshots_of_the_vm():
    node.create(VM, build_vm())
    assert node.main(["snap_revert", "7/disk.0"]) == 1
    node.delete(VM, build_vm())
    assert node.main(["snap_revert", "7/disk.0"]) == 0
