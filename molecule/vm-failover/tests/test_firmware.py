"""A VM keeps its UEFI variables and its TPM's state when it fails over."""

import pytest

from tests.support.backup.steps import ask
from tests.support.guests import client, qemu, trial
from tests.support.guests.cloud import CMDLINE, KERNEL
from tests.support.guests.scenario import real_only
from tests.support.guests.tpm import DEFINE_INDEX, READ_INDEX, tpm_accepts

pytestmark = [pytest.mark.soak, real_only]

FIRMWARE = f"""
MEMORY = 256
OS = [ ARCH = "x86_64", MACHINE = "q35", FIRMWARE = "UEFI",
       KERNEL = "/{KERNEL}/kernel", INITRD = "/{KERNEL}/initrd", KERNEL_CMD = "{CMDLINE}" ]
TPM = [ MODEL = "tpm-crb" ]
"""
REQUEST_S = 20


def test_uefi_variables_and_tpm_state_survive_a_failover(site):
    vm = site.instantiate("firmware", FIRMWARE, "node1")
    ask(vm, "record")
    assert not tpm_accepts(vm, READ_INDEX)
    assert tpm_accepts(vm, DEFINE_INDEX)
    assert client.ask(vm.address, "efivar?kept", REQUEST_S) == "kept"
    # Let the client run for a while, which gives the node agent the second it needs to copy the TPM's state.
    with client.Client(vm.address, trial.REQUEST_TIMEOUT_S) as watcher:
        trial.served(watcher)

    site.bmcs.defective.add("node1")
    trial.power(site, vm)
    site.running(vm.name, "node2")
    ask(vm, "record")
    assert qemu.running(site, vm).node == "node2"
    assert client.ask(vm.address, "efivar", REQUEST_S) == "kept"
    assert tpm_accepts(vm, READ_INDEX)
