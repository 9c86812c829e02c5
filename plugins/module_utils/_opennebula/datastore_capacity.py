# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give a datastore its first capacity, without which no VM is scheduled (docs/upstream.md, datastore_capacity).

In 6.10.5 and 7.4.0, no call makes oned probe an existing system datastore. So the values go into its record through
Raft, as with `onedb change-body`. The statement replaces only zeros, and therefore undoes no other write.
"""

from __future__ import annotations

import os
import shutil
from functools import partial
from typing import Any
from xml.etree import ElementTree

from .._api.client import Client
from .._api.writer import change, retry_read
from .._health.probes import ProbeValues, run_probes
from .._system.shared_storage import acting_as

CAPACITY = "<TOTAL_MB>{:d}</TOTAL_MB><FREE_MB>{:d}</FREE_MB><USED_MB>{:d}</USED_MB>"
MIB = 2**20


def parse_unmeasured(pool: str) -> dict[int, str]:
    """Return the directories, by ID, of the datastores without a capacity for which oned runs df on a front-end."""
    return {
        int(one.findtext("ID", "")): one.findtext("BASE_PATH", "")
        for one in ElementTree.fromstring(pool)
        if all(one.findtext(f"{name}_MB") == "0" for name in ("TOTAL", "FREE", "USED"))
        if one.findtext("TM_MAD") in ("shared", "qcow2") and one.findtext("DS_MAD") in ("-", "fs")
        if not one.findtext("TEMPLATE/BRIDGE_LIST")
    }


def _measure(path: str) -> ProbeValues:
    # An NFS export may deny root.
    with acting_as(os.stat(os.path.dirname(path)).st_uid):
        usage = shutil.disk_usage(path)
    return {"sizes": [size // MIB for size in (usage.total, usage.free, usage.used)]}


def record_missing(module: Any, client: Client, ids: list[int], wait: float) -> list[int]:
    """Measure those of the datastores that have no capacity, and return their IDs."""
    read = partial(client.info, parse_unmeasured, "one.datastorepool.info")

    def record(number: int, path: str) -> bool:
        found = run_probes({path: (partial(_measure, path), wait)})[path]
        if not any(found.get("sizes", ())):
            why = found["failure"] or "its size is 0"
            module.warn(f"New VMs may stay PENDING, because {path} cannot be measured: {why}. Check its storage.")
            return False
        before, after = CAPACITY.format(0, 0, 0), CAPACITY.format(*found["sizes"])
        statement = f"UPDATE datastore_pool SET body = REPLACE(body, '{before}', '{after}') WHERE oid = {number:d}"
        return change(
            f"the capacity of datastore {number}",
            lambda: client.call("one.system.sql", statement, False),
            lambda: number not in read() or None,
            f"Datastore {number} still has no capacity",
            wait,
        )

    unmeasured = retry_read(module, read, wait) or {}
    return [number for number in ids if number in unmeasured and record(number, unmeasured[number])]
