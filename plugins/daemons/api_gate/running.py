# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check a call against the HA manager's list of the nodes that run each VM. Only the leader has that list."""

from __future__ import annotations

import asyncio
import json
import time
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple
from xml.etree.ElementTree import Element

from ...module_utils._opennebula import host_names
from ..lib.user_input import documents
from ..lib.user_input.calls import AUTHORIZATION, Call, Refusal
from . import peers, releases
from .lookups import Lookups

# A list older than FRESH_S may be that of a former leader.
FRESH_S, MAX_AGE_S = 3.0, 30.0
# A QEMU that has just ended stays listed until the HA manager has asked the node again. It writes once in each poll.
SETTLE_S, SETTLE_WRITES, MAX_WAIT_S, POLL_S = 3.0, 3, 15.0, 0.2


class Listing(NamedTuple):
    """The nodes by VM ID, when they were written by the leader's clock, and how many seconds ago that was."""

    nodes: dict[str, list[str]]
    written: float
    age: float


class RunningVms:
    """This front-end's list, and those of the others."""

    def __init__(self, path: Path, gates: Sequence[str] = ()) -> None:
        self._path, self._urls = path, [f"{gate}/running" for gate in gates]

    def read_own(self) -> Listing | None:
        """Return this front-end's list, unless it is missing or outdated."""
        try:
            written = self._path.stat().st_mtime
            listing = Listing(json.loads(self._path.read_bytes()), written, abs(time.time() - written))
        except (OSError, ValueError):
            return None
        return listing if listing.age <= MAX_AGE_S else None

    async def check(self, call: Call, lookups: Lookups) -> None:
        """Raise Refusal if a VM would lose what it still uses, also by the next lists."""
        subject = releases.find_subject(call)
        started, writes = time.monotonic(), set()
        while (
            subject and (listing := await self._read()) and (refusal := await _judge(call, subject, listing, lookups))
        ):
            writes.add(listing.written)
            waited = time.monotonic() - started
            if (waited >= SETTLE_S and len(writes) > SETTLE_WRITES) or waited >= MAX_WAIT_S:
                raise refusal
            await asyncio.sleep(POLL_S)

    async def _read(self) -> Listing | None:
        """Return the newest list. A follower's oned forwards writes, so its gate must know them too."""
        own = self.read_own()
        if own and own.age < FRESH_S:
            return own
        others = (await peers.ask(self._urls, lambda found: Listing(*found).age < FRESH_S)).values()
        return min(filter(None, [own, *(Listing(*found) for found in others)]), key=lambda one: one.age, default=None)


async def _judge(call: Call, subject: tuple[str, int], listing: Listing, lookups: Lookups) -> Refusal | None:
    kind, number = subject
    vms = (
        [number]
        if kind == "vm"
        else releases.list_vms(call, await lookups.read_as_oneadmin(f"one.{kind}.info", number))
    )
    for vm in vms:
        if nodes := listing.nodes.get(str(vm)):
            document, is_readable = await lookups.read_anew("vm", vm)
            if not len(document) or not releases.judge(call, document, nodes):
                continue
            if refusal := releases.judge(call, document, await _rename(nodes, document, lookups)):
                return refusal if is_readable else Refusal(f"Not authorized to perform USE VM [{vm}].", AUTHORIZATION)
    return None


async def _rename(nodes: list[str], vm: Element, lookups: Lookups) -> list[str]:
    """Give the VM's node the name in its record. An adopted node may be registered under two."""
    recorded = vm.findtext(releases.LAST_NODE, "")
    if recorded in ("", *nodes):
        return nodes
    records = host_names.parse_records(documents.write(await lookups.read_as_oneadmin("one.hostpool.info")))
    same = {record.name for record in await asyncio.to_thread(host_names.resolve_duplicates, records, recorded)}
    return [recorded if node in same else node for node in nodes]
