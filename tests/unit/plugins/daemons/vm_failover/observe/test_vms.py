# SPDX-License-Identifier: Apache-2.0
"""The cache of VMs keeps what only a VM's whole history shows."""

from __future__ import annotations

from unittest.mock import Mock

from ansible_collections.nebula.ha.plugins.daemons.vm_failover.observe.vms import VmCache

RECORD = "<HISTORY><SEQ>{0}</SEQ><HID>{0}</HID><DS_ID>10{0}</DS_ID><TM_MAD>shared</TM_MAD></HISTORY>"
VM = "<VM><ID>1</ID><STATE>3</STATE><LCM_STATE>8</LCM_STATE><HISTORY_RECORDS>{}</HISTORY_RECORDS></VM>"
ANSWERS = {
    "one.vm.info": VM.format(RECORD.format(0) + RECORD.format(1)),
    "one.vmpool.infoextended": f"<VM_POOL>{VM.format(RECORD.format(1))}</VM_POOL>",
}


def test_move_between_datastores_still_counts_as_a_copy_after_the_pool_is_read_again() -> None:
    cache = VmCache(Mock(call=lambda method, *_arguments: ANSWERS[method]))
    cache.read_pool()
    cache.complete([1])
    cache.read_pool()
    assert cache.entries[1].guest.copies_files
