# SPDX-License-Identifier: Apache-2.0
"""Reading an old VM gives the result of one.vm.info, but oned loads only its latest history records."""

from __future__ import annotations

import base64
import sqlite3
from contextlib import closing
from dataclasses import asdict

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.observe import vms
from ansible_collections.nebula.ha.plugins.module_utils._api.client import Client, Errno
from ansible_collections.nebula.ha.plugins.module_utils._api.vm_document import LONG_HISTORY
from ansible_collections.nebula.ha.plugins.module_utils._placement.vm_pool import parse_guests

VM = "<VM><ID>7</ID><STATE>3</STATE><LCM_STATE>3</LCM_STATE><HISTORY_RECORDS>{}</HISTORY_RECORDS></VM>"
RECORD = "<HISTORY><SEQ>{0}</SEQ><HID>{0}</HID><ETIME>{1}</ETIME></HISTORY>"


class Oned(Client):
    def __init__(self, count, unclosed=(), sql_error=(), lag=0):
        super().__init__("http://oned.invalid", "a:b", 1)
        self.records = [RECORD.format(seq, int(seq not in (*unclosed, count - 1))) for seq in range(count)]
        self.replicated = self.records[: count - lag]
        self.sql_error, self.loaded = sql_error, 0

    def call(self, method, *arguments):
        if method == "one.vmpool.infoextended":
            return f"<VM_POOL>{VM.format(self.replicated[-1])}</VM_POOL>"
        if method == "one.vm.info":
            self.loaded += len(self.replicated)
            return VM.format("".join(self.replicated))
        if self.sql_error:
            return self._result(method, ([False, *self.sql_error],))
        with closing(sqlite3.connect(":memory:")) as database:
            database.create_function("SUBSTRING_INDEX", 3, lambda text, mark, _count: text.partition(mark)[0])
            database.execute("CREATE TABLE history (vid, seq, body)")
            for seq, record in enumerate(self.records):
                # The records that a restore writes have no copy of the VM.
                body = record.replace("</HISTORY>", "<VM><A:B/></VM></HISTORY>") if seq % 2 else record
                database.executemany("INSERT INTO history VALUES (?, ?, ?)", [(7, seq, body), (8, seq, body)])
            bodies = [base64.encodebytes(body.encode()).decode() for (body,) in database.execute(*arguments)]
        self.loaded += len(bodies)
        rows = "".join(f"<ROW><body64>{body}</body64></ROW>" for body in bodies)
        return f"<SQL_COMMAND><RESULT>{rows}</RESULT></SQL_COMMAND>"


@pytest.mark.parametrize("count", [1, LONG_HISTORY, LONG_HISTORY + 1, 1100])
def test_cost_of_reading_a_vm_is_bounded(count):
    oned = Oned(count)
    guest = vms.read(oned, 7)
    assert oned.loaded <= LONG_HISTORY
    assert asdict(guest) == asdict(*parse_guests(oned.call("one.vm.info")))


@pytest.mark.parametrize(
    ("text", "errno"), [("Not authorized", Errno.AUTHORIZATION), ("no leader found", Errno.INTERNAL)]
)
def test_vm_is_read_in_full_if_oned_cannot_run_the_query(text, errno):
    assert vms.read(Oned(100, sql_error=(text, int(errno))), 7).before == 98


def test_state_from_a_follower_is_not_combined_with_a_later_host_from_the_leader():
    assert vms.read(Oned(100, lag=1), 7).node == 98


def test_only_the_previous_record_makes_a_vm_count_as_arriving():
    assert vms.read(Oned(10, unclosed=[3]), 7).runs
    assert not vms.read(Oned(10, unclosed=[8]), 7).runs
