# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Make up for writes that oned has lost with its leader, and for which its API has no call.

As with `onedb change-body` and `onedb change-history`, the zone replicates the statements. oned 6.10 and 7.4 read an
object from the database for each use.
"""

from __future__ import annotations

import re
from collections.abc import Mapping

from ....module_utils._api.client import Client
from ....module_utils._placement.scheduler import Guest, Node
from ..env import env


def _update(oned: Client, table: str, changes: Mapping[str, str], condition: str, *columns: str) -> None:
    """Replace parts of the body of a table's rows, and assign further columns."""
    expression = "body"
    for old, new in changes.items():
        expression = f"REPLACE({expression}, '{old}', '{new}')"
    assignments = ", ".join((*columns, f"body = {expression}"))
    oned.call("one.system.sql", f"UPDATE {table} SET {assignments} WHERE {condition}", False)


def close_history(oned: Client, guest: Guest) -> None:
    """End a VM's earlier history records. oned moves no VM whose previous record is open, and bills each open one."""
    if any(record.is_open for record in guest.history[:-1]):
        now = int(env().unix_time())
        # A record contains a copy of the VM, which has an ETIME too.
        changes = {"<ETIME>0</ETIME><VM_MAD>": f"<ETIME>{now}</ETIME><VM_MAD>", "<RETIME>0<": f"<RETIME>{now}<"}
        earlier = f"vid = {guest.id} AND seq < {guest.history[-1].seq} AND etime = 0"
        _update(oned, "history", changes, earlier, f"etime = {now}")


def recount(oned: Client, node: Node, guest: Guest) -> None:
    """Make a node count a VM exactly if it is recorded there. Nothing changes if oned updates the counts meanwhile."""
    document = oned.call("one.host.info", node.id)
    listing = "".join(re.findall(r"<VMS>(?:<ID>\d+</ID>)*</VMS>", document)[:1])
    before = {int(number) for number in re.findall(r"\d+", listing)}
    after = before | {guest.id} if guest.occupies and guest.node == node.id else before - {guest.id}
    if not listing or after == before:
        return
    changes = {listing: f"<VMS>{''.join(f'<ID>{vm}</ID>' for vm in sorted(after))}</VMS>"}
    for tag, size in (("MEM_USAGE", guest.memory), ("CPU_USAGE", guest.cpu), ("RUNNING_VMS", 1)):
        for old in re.findall(rf"<{tag}>(-?\d+)<", document)[:1]:
            new = max(int(old) + size * (len(after) - len(before)), 0) if after else 0
            changes[f"<{tag}>{old}<"] = f"<{tag}>{new}<"
    unchanged = " AND ".join(f"INSTR(body, '{old}')" for old in changes)
    _update(oned, "host_pool", changes, f"oid = {node.id} AND {unchanged}")
