# SPDX-License-Identifier: Apache-2.0
"""The cache of VMs keeps what only a VM's whole history shows."""

from __future__ import annotations

from unittest.mock import Mock

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.observe.vms import VmCache
from ansible_collections.nebula.ha.plugins.module_utils._placement.vm_pool import HISTORY_LENGTH

from tests.support.ha_manager.states import BACKUP, MONITOR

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


@pytest.mark.parametrize("pool_first", [False, True])
@pytest.mark.parametrize(
    ("records", "restarted"),
    [
        ([(0, BACKUP), (0, BACKUP), (0, 0)], False),
        ([(0, MONITOR), (0, BACKUP), (0, 0)], True),
        ([(0, BACKUP), (0, MONITOR), (0, 0)], True),
        ([(0, BACKUP), (1, 0)], True),
    ],
    ids=["backups", "resume and backup", "backup and resume", "other node"],
)
def test_history_record_of_a_backup_does_not_count_as_a_new_start(records, restarted, pool_first) -> None:
    def call(method, *_arguments):
        return (
            VM.format("".join(history)) if method == "one.vm.info" else f"<VM_POOL>{VM.format(history[-1])}</VM_POOL>"
        )

    record = "<HISTORY><SEQ>{}</SEQ><HID>{}</HID><ACTION>{}</ACTION></HISTORY>"
    cache, history = VmCache(Mock(call=call)), [record.format(0, 0, 0)]
    cache.read_pool()
    before = cache.entries[1].started
    history = [record.format(seq, *one) for seq, one in enumerate(records)]
    if pool_first:
        cache.read_pool()
    cache.update([1])
    assert (cache.entries[1].started > before) is restarted


def test_cache_does_not_grow_with_the_backups_of_a_vm_and_still_knows_its_start() -> None:
    record = "<HISTORY><SEQ>{}</SEQ><HID>0</HID><ACTION>{}</ACTION></HISTORY>"
    history, starts = "", []
    cache = VmCache(Mock(call=lambda *_arguments: VM.format(history + record.format(len(starts), 0))))
    for seq in range(2 * HISTORY_LENGTH):
        cache.update([1])
        starts.append(cache.entries[1].started)
        history += record.format(seq, BACKUP)
    assert len(cache.entries[1].records) == HISTORY_LENGTH
    assert set(starts[:HISTORY_LENGTH]) == {starts[0]}
