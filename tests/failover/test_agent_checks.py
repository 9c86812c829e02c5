# SPDX-License-Identifier: Apache-2.0
"""The agent's checks of disk and storage, and its copies of TPM state and UEFI variables."""

from __future__ import annotations

import errno
import getpass
import os
import socket
import subprocess
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent import checks, firmware
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.ceph import Ceph

HOOK = Path(__file__).parents[2] / "roles/kvm_node/files/restore-uefi-variables"
UUID = "0b5a7e1c-3f55-4c0e-9d6e-6f0d1c2b3a49"


@pytest.fixture
def clock(monkeypatch):
    found = SimpleNamespace(now=100.0)
    monkeypatch.setattr(checks, "time", SimpleNamespace(monotonic=lambda: found.now))
    return found


def raising(number):
    def fail(*_arguments):
        raise OSError(number, os.strerror(number))

    return fail


@pytest.fixture
def share(tmp_path, monkeypatch):
    (tmp_path / "share").mkdir()
    (tmp_path / "link").symlink_to("share")
    monkeypatch.setattr(checks, "MOUNTS", tmp_path / "mounts")
    checks.MOUNTS.write_text(f"nas:/one {tmp_path}/share nfs4 rw,hard 0 0\n")
    return tmp_path / "link"


def test_the_share_works_only_while_it_is_mounted(share):
    mounts = checks.MOUNTS.read_text()
    checks.MOUNTS.write_text(mounts.replace("/share ", "/share2 "))
    assert (checks.share_works(share, "node0"), list(share.iterdir())) == (False, [])
    checks.MOUNTS.write_text(mounts)
    assert checks.share_works(share, "node0")


@pytest.mark.parametrize(("error", "works"), [("ENOSPC", True), ("EACCES", True), ("EIO", False), ("ESTALE", False)])
def test_a_full_share_is_not_lost(share, monkeypatch, error, works):
    monkeypatch.setattr(checks, "_write", raising(getattr(errno, error)))
    assert checks.share_works(share, "node0") is works


def test_ceph_is_reached_by_tcp_if_the_agent_may_not_ping(tmp_path, monkeypatch):
    monkeypatch.setattr(checks, "find_reachable", raising(errno.EACCES))
    ceph = Ceph(str(tmp_path / "ceph.conf"), "", "")
    assert checks.ceph_works(ceph), "no monitor is known"
    with socket.socket() as monitor:
        monitor.bind(("127.0.0.1", 0))
        (tmp_path / "ceph.conf").write_text(f"mon_host = 127.0.0.1:{monitor.getsockname()[1]}\n")
        assert not checks.ceph_works(ceph)
        monitor.listen()
        assert checks.ceph_works(ceph)


def test_storage_uptime_restarts_after_a_failure_or_a_hang(clock):
    results = iter([True, True, False, True, True])
    check, seen = checks.StorageCheck(lambda: next(results)), []
    assert check.seconds() < 0
    for _check in range(4):
        check.update()
        clock.now += 2
        seen.append(check.seconds())
    clock.now += 58
    assert [*seen, check.seconds()] == [2, 4, -4, 2, -60]
    check.update()
    assert check.seconds() == 0


@pytest.mark.parametrize(("error", "seconds"), [(errno.EIO, 10), (errno.EROFS, 10), (errno.ENOSPC, 0)])
def test_a_disk_fails_by_io_errors_and_not_by_being_full(tmp_path, monkeypatch, clock, error, seconds):
    check = checks.DiskCheck(tmp_path / "alive")
    with monkeypatch.context() as patch:
        patch.setattr(checks, "_write", raising(error))
        for _check in range(2):
            check.update()
            clock.now += 5
    assert check.seconds() == seconds
    check.update()
    assert check.seconds() == 0


@pytest.fixture
def vm(tmp_path, monkeypatch):
    """Return the files of a running VM with a TPM."""
    monkeypatch.setattr(firmware, "SWTPM_DIRECTORY", tmp_path / "swtpm")
    monkeypatch.setattr(firmware, "NVRAM_DIRECTORY", tmp_path / "nvram")
    monkeypatch.setattr(firmware, "STATUS_DIRECTORY", tmp_path)
    found = SimpleNamespace(
        status=tmp_path / "one-7.xml",
        state=tmp_path / "swtpm" / UUID / "tpm2" / firmware.TPM_FILE,
        directory=tmp_path / "7",
        copy=tmp_path / "7/tpm" / firmware.TPM_FILE,
    )
    found.state.parent.mkdir(parents=True)
    found.directory.mkdir()
    found.status.write_text(
        f"<domain xmlns:one='urn:one'><uuid>{UUID}</uuid>"
        f"<one:system_datastore><![CDATA[{found.directory}]]></one:system_datastore></domain>"
    )
    return found


def write(path, text, modified):
    path.write_text(text)
    os.utime(path, (modified, modified))


def test_tpm_state_is_copied_unless_the_copy_is_newer(vm):
    copier = firmware.FirmwareCopier()
    for modified in (100, 200):
        write(vm.state, f"state {modified}", modified)
        copier.update()
        assert (vm.copy.read_text(), vm.copy.stat().st_mode & 0o777) == (f"state {modified}", 0o600)
    write(vm.copy, "from another node", 400)
    write(vm.state, "stale", 300)
    copier.update()
    assert vm.copy.read_text() == "from another node"


def test_tpm_state_of_another_domain_is_not_copied(vm):
    vm.status.write_text(vm.status.read_text().replace(UUID, UUID[::-1]))
    write(vm.state, "state", 100)
    firmware.FirmwareCopier().update()
    assert not list(vm.directory.iterdir())


def test_a_failed_tpm_copy_is_logged_once_and_retried(vm, capsys):
    copier = firmware.FirmwareCopier()
    write(vm.state, "state", 100)
    vm.directory.rmdir()
    copier.update()
    copier.update()
    assert (capsys.readouterr().err.count("Cannot copy"), vm.directory.exists()) == (1, False)
    vm.directory.mkdir()
    copier.update()
    assert vm.copy.read_text() == "state"


def test_uefi_variables_of_running_vms_are_copied(vm):
    firmware.NVRAM_DIRECTORY.mkdir()
    write(firmware.NVRAM_DIRECTORY / "one-7_VARS.fd", "running", 100)
    write(firmware.NVRAM_DIRECTORY / "one-70_VARS.fd", "stopped", 100)
    firmware.FirmwareCopier().update()
    assert {copy.name: copy.read_text() for copy in (vm.directory / "nvram").iterdir()} == {"one-7_VARS.fd": "running"}


@pytest.mark.parametrize(
    ("operation", "local", "expected"),
    [("prepare", None, "copy"), ("prepare", 100, "copy"), ("prepare", 300, "local"), ("started", 100, "local")],
)
def test_the_hook_restores_uefi_variables_unless_the_nodes_are_newer(vm, tmp_path, operation, local, expected):
    store = firmware.NVRAM_DIRECTORY / "one-7_VARS.fd"
    store.parent.mkdir()
    write(store, "copy", 200)
    firmware.FirmwareCopier().update()
    store.unlink()
    if local:
        write(store, "local", local)
    # The hook runs on nodes, which have xmllint. This machine may not.
    (tmp_path / "xmllint").write_text(f"#!/bin/sh\necho {vm.directory}\n")
    (tmp_path / "xmllint").chmod(0o755)
    environment = {
        "PATH": f"{tmp_path}:{os.defpath}",
        "NVRAM_DIRECTORY": store.parent,
        "NVRAM_OWNER": getpass.getuser(),
    }
    subprocess.run([HOOK, "one-7", operation, "begin", "-"], env=environment, check=True)
    assert [(found.name, found.read_text()) for found in store.parent.iterdir()] == [(store.name, expected)]


def test_each_copy_is_newer_than_the_last_although_the_clock_was_set_back(vm):
    copier, last = firmware.FirmwareCopier(), 0
    for modified in (7200, 3600, 3700, 9000):
        write(vm.state, f"state {modified}", modified)
        copier.update()
        assert vm.copy.read_text() == f"state {modified}"
        assert vm.copy.stat().st_mtime > last
        last = vm.copy.stat().st_mtime


def test_a_failed_copy_is_retried_after_the_clock_was_set_back(vm, monkeypatch):
    copier = firmware.FirmwareCopier()
    write(vm.state, "before", 7200)
    copier.update()
    write(vm.state, "after", 3600)
    with monkeypatch.context() as patch:
        patch.setattr(firmware, "write_durably", raising(errno.EIO))
        copier.update()
    copier.update()
    assert vm.copy.read_text() == "after"
