# SPDX-License-Identifier: Apache-2.0
"""The agent's copies of TPM state and UEFI variables, and the libvirt hook that restores the variables."""

import errno
import getpass
import os
import subprocess
import time
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent import firmware
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.ceph import Ceph

HOOK = Path(__file__).parents[6] / "roles/kvm_node/files/restore-uefi-variables"
UUID = "0b5a7e1c-3f55-4c0e-9d6e-6f0d1c2b3a49"
FUTURE = time.time() + 86400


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


def test_tpm_state_is_copied_to_the_vm_directory_unless_the_copy_there_is_newer(vm):
    copier = firmware.FirmwareCopier()
    for modified in (100, 200):
        write(vm.state, f"state {modified}", modified)
        copier.update()
        assert (vm.copy.read_text(), vm.copy.stat().st_mode & 0o777) == (f"state {modified}", 0o600)
    write(vm.copy, "from another node", 400)
    write(vm.state, "stale", 300)
    copier.update()
    assert vm.copy.read_text() == "from another node"


@pytest.mark.parametrize(
    ("disk", "error", "is_copied"),
    [
        ("protocol='rbd'", "(108) Cannot send after transport endpoint shutdown", False),
        ("protocol='rbd'", "(110) Connection timed out", False),
        ("protocol='rbd'", "(13) Permission denied", True),
        ("file='/srv/disk.0'", "(108) Cannot send after transport endpoint shutdown", True),
    ],
)
def test_tpm_state_is_not_copied_while_the_vm_may_have_failed_over(vm, tmp_path, monkeypatch, disk, error, is_copied):
    vm.status.write_text(vm.status.read_text().replace("</domain>", f"<disk><source {disk}/></disk></domain>"))
    rados = tmp_path / "rados"
    rados.write_text(f"#!/bin/sh\necho 'error stat-ing: {error}' >&2; exit 1\n")
    rados.chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.defpath}")
    vm.copy.parent.mkdir()
    write(vm.copy, "earlier", 100)
    write(vm.state, "later", 200)
    copier = firmware.FirmwareCopier(Ceph("ceph.conf", "one", "one"))
    copier.update()
    assert vm.copy.read_text() == ("later" if is_copied else "earlier")
    rados.write_text("#!/bin/sh\n")
    copier.update()
    assert vm.copy.read_text() == "later"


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


@pytest.fixture
def store(vm):
    """Return the VM's variable store on this node."""
    firmware.NVRAM_DIRECTORY.mkdir()
    return firmware.NVRAM_DIRECTORY / "one-7_VARS.fd"


@pytest.fixture
def hook(vm, tmp_path):
    """Return a function that runs the hook on the node of a variable store, and returns the store's content."""
    # The hook runs on nodes, which have xmllint. The test host may not, so fake it.
    (tmp_path / "xmllint").write_text(f"#!/bin/sh\necho {vm.directory}\n")
    (tmp_path / "xmllint").chmod(0o755)

    def run(store, operation="prepare"):
        store.parent.mkdir(exist_ok=True)
        environment = {
            "PATH": f"{tmp_path}:{os.defpath}",
            "NVRAM_DIRECTORY": store.parent,
            "NVRAM_OWNER": getpass.getuser(),
        }
        subprocess.run([HOOK, "one-7", operation, "begin", "-"], env=environment, check=True)
        assert [found for found in store.parent.iterdir() if found.suffix != ".sha256"] == [store]
        return store.read_text()

    return run


@pytest.mark.parametrize(
    ("operation", "local", "expected"),
    [("prepare", None, "copy"), ("prepare", 100, "copy"), ("prepare", 300, "local"), ("started", 100, "local")],
)
def test_libvirt_hook_keeps_the_newer_uefi_variables_if_no_checksum_exists(vm, store, hook, operation, local, expected):
    (vm.directory / "nvram").mkdir()
    write(vm.directory / "nvram" / store.name, "copy", 200)
    if local:
        write(store, "local", local)
    assert hook(store, operation) == expected


def test_libvirt_hook_restores_a_deleted_uefi_variable_store(store, hook):
    write(store, "copy", 200)
    firmware.FirmwareCopier().update()
    store.unlink()
    assert hook(store) == "copy"


@pytest.mark.parametrize("copied", [100, FUTURE], ids=["steady clock", "clock set back"])
def test_libvirt_hook_keeps_uefi_variables_that_changed_after_the_last_copy(store, hook, tmp_path, copied):
    write(store, "copy", copied)
    firmware.FirmwareCopier().update()
    restored = tmp_path / "node2" / store.name
    assert hook(restored) == "copy"
    for path in (store, restored):
        write(path, "changed", 200)
        assert hook(path) == "changed"


@pytest.mark.parametrize("left", [100, FUTURE], ids=["steady clock", "clock set back"])
def test_libvirt_hook_replaces_stale_uefi_variables_when_a_vm_returns_to_an_earlier_node(
    store, hook, tmp_path, monkeypatch, left
):
    write(store, "left behind", left)
    firmware.FirmwareCopier().update()
    other = tmp_path / "node2" / store.name
    assert hook(other) == "left behind"
    monkeypatch.setattr(firmware, "NVRAM_DIRECTORY", other.parent)
    write(other, "current", 200)
    firmware.FirmwareCopier().update()
    assert hook(store) == "current"


def test_restarted_agent_replaces_a_tpm_copy_with_a_future_timestamp(vm):
    for modified in (FUTURE, 100, 200):
        write(vm.state, f"state {modified}", modified)
        firmware.FirmwareCopier().update()
        assert vm.copy.read_text() == f"state {modified}"


def test_stale_tpm_state_with_a_future_timestamp_is_not_copied(vm):
    vm.copy.parent.mkdir()
    write(vm.copy, "from another node", 100)
    write(vm.state, "stale", FUTURE)
    firmware.FirmwareCopier().update()
    assert vm.copy.read_text() == "from another node"


def test_failed_tpm_copy_is_retried_after_the_clock_was_set_back(vm, monkeypatch):
    copier = firmware.FirmwareCopier()
    write(vm.state, "before", 7200)
    copier.update()
    write(vm.state, "after", 3600)
    with monkeypatch.context() as patch:
        patch.setattr(firmware, "write_durably", Mock(side_effect=OSError(errno.EIO, "Input/output error")))
        copier.update()
    copier.update()
    assert vm.copy.read_text() == "after"


def test_variable_stores_of_earlier_vms_cost_no_work(vm, monkeypatch):
    monkeypatch.setattr(firmware, "_copy", copy := Mock())
    firmware.NVRAM_DIRECTORY.mkdir()
    for number in range(10):
        (firmware.NVRAM_DIRECTORY / f"one-{number}_VARS.fd").touch()
    firmware.FirmwareCopier().update()
    assert [call.args[0].name for call in copy.call_args_list] == [f"{vm.status.stem}_VARS.fd"]
