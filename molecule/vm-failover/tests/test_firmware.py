"""A VM keeps its UEFI variables and its TPM's state when it fails over."""

import pytest

from tests.support.guests import client, qemu, trial
from tests.support.guests.cloud import CMDLINE, KERNEL
from tests.support.guests.scenario import real_only
from tests.support.zone.api import wait_for

pytestmark = [pytest.mark.soak, real_only]

FIRMWARE = f"""
MEMORY = 256
OS = [ ARCH = "x86_64", MACHINE = "q35", FIRMWARE = "UEFI",
       KERNEL = "/{KERNEL}/kernel", INITRD = "/{KERNEL}/initrd", KERNEL_CMD = "{CMDLINE}" ]
TPM = [ MODEL = "tpm-crb" ]
"""
# TPM2_NV_DefineSpace by the owner with an empty password, and TPM2_NV_ReadPublic (TPM 2.0 Library, part 3).
INDEX = "01500016"
DEFINE_INDEX = (
    f"8002 0000002d 0000012a 40000001 00000009 40000009 0000 00 0000 0000 000e {INDEX} 000b 00020002 0000 0008"
)
READ_INDEX = f"8001 0000000e 00000169 {INDEX}"
BOOT_S, REQUEST_S = 240, 20


def tpm_accepts(vm, command):
    response = client.ask(vm.address, f"tpm?{command.replace(' ', '')}", REQUEST_S)
    return int(response[12:20], 16) == 0


def wait_for_boot(vm):
    assert wait_for(lambda: client.ask(vm.address, "record", trial.REQUEST_TIMEOUT_S), bool, BOOT_S)


def test_uefi_variables_and_tpm_state_survive_a_failover(site):
    vm = site.instantiate("firmware", FIRMWARE, "node1")
    wait_for_boot(vm)
    assert not tpm_accepts(vm, READ_INDEX)
    assert tpm_accepts(vm, DEFINE_INDEX)
    assert client.ask(vm.address, "efivar?kept", REQUEST_S) == "kept"
    # Let the client run for a while, which gives the node agent the second it needs to copy the TPM's state.
    with client.Client(vm.address, trial.REQUEST_TIMEOUT_S) as watcher:
        trial.served(watcher)

    site.bmcs.defective.add("node1")
    trial.power(site, vm)
    site.running(vm.name, "node2")
    wait_for_boot(vm)
    assert qemu.running(site, vm).node == "node2"
    assert client.ask(vm.address, "efivar", REQUEST_S) == "kept"
    assert tpm_accepts(vm, READ_INDEX)
