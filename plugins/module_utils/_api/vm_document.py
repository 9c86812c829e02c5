# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read one VM at a cost that does not grow with its age.

Every backup adds a history record, and each record contains a copy of the VM. For one.vm.info, oned 7.4.0 loads and
parses them all (VirtualMachine::to_xml_extended): megabytes for a VM of three years.
"""

from __future__ import annotations

import base64
from collections.abc import Callable
from typing import Any
from xml.etree import ElementTree

from .client import ALL_OWNERS, CallError
from .model import FailureKind

# The state filter of one.vmpool.infoextended that includes terminated VMs.
ANY_STATE = -2
# The number of records from which a history is cut to that length.
LONG_HISTORY = 50
# The copy of the VM is the last element of a record.
_QUERY = "SELECT SUBSTRING_INDEX(body, '<VM>', 1) AS body FROM history WHERE vid = {:d} AND seq > {:d} ORDER BY seq"
# `onedb purge-history` renumbers the records, so only its time identifies one.
_SINCE = (
    "SELECT body FROM history WHERE vid = {0:d} "
    "AND seq >= (SELECT MAX(seq) FROM history WHERE vid = {0:d} AND stime = {1:d}) ORDER BY seq"
)
_END = b"</HISTORY>"


def read_vm(call: Callable[..., Any], vm: int) -> str:
    """Return a VM's document with its latest history records. A missing VM is the same error as for one.vm.info."""
    pool = ElementTree.fromstring(call("one.vmpool.infoextended", ALL_OWNERS, vm, vm, ANY_STATE))
    for item in pool.findall(f"VM[ID='{vm}']"):
        for history in item.findall("HISTORY_RECORDS"):
            last = int(history.findtext("HISTORY/SEQ") or 0)
            records = _read_records(call, vm, last - LONG_HISTORY) if last >= LONG_HISTORY else []
            # The VM may have moved between the two calls, and a follower forwards only the second to the leader.
            if records and records[-1].findtext("SEQ") == str(last):
                history[:] = records
                return ElementTree.tostring(item, encoding="unicode")
    document: str = call("one.vm.info", vm, False)
    return document


def read_history(call: Callable[..., Any], vm: int, began: int) -> list[ElementTree.Element]:
    """Return the records with their copies of the VM, from the one that began at a time; none if that is gone."""
    result = ElementTree.fromstring(call("one.system.sqlquery", _SINCE.format(vm, began)))
    return [ElementTree.fromstring(base64.b64decode(one.text or "")) for one in result.findall("RESULT/ROW/body64")]


def _read_records(call: Callable[..., Any], vm: int, after: int) -> list[ElementTree.Element]:
    """Return a VM's history records after a sequence number, or none if oned cannot run the query."""
    try:
        result = ElementTree.fromstring(call("one.system.sqlquery", _QUERY.format(vm, after)))
    except CallError as error:
        # Unlike one.vm.info, the query needs a leader and the user oneadmin.
        if not error.refused and error.failure.kind is not FailureKind.ERROR:
            raise
        return []
    # oned encodes a column that holds XML, and appends 64 to its name.
    bodies = (base64.b64decode(column.text or "") for column in result.findall("RESULT/ROW/body64"))
    return [ElementTree.fromstring(body.partition(_END)[0] + _END) for body in bodies]
