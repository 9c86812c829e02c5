# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read VMs from the zone. The pool of a large cloud is too big to read every second, so it is cached."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from dataclasses import dataclass, replace
from functools import lru_cache
from xml.etree import ElementTree

from ....module_utils._api.client import ALL_OWNERS, CallError, Client, Errno
from ....module_utils._api.vm_document import read_vm
from ....module_utils._placement.scheduler import Guest, parse_guests
from ....module_utils._placement.vm_pool import HISTORY_LENGTH, parse_guest
from ..decide.desired import EDITS
from ..env import env

ALL = -1
CLONING_FAILURE = 11
# To update more VMs than this, reading the pool is faster.
MANY = 100
# A VM in an operation is read at every poll, and has seldom changed.
_parse = lru_cache(maxsize=16)(parse_guest)


def read(oned: Client, number: int) -> Guest | None:
    """Read a VM with its history. Return None if it no longer occupies a node."""
    guest = read_any(oned, number)
    return guest if guest and guest.occupies else None


def read_any(oned: Client, number: int) -> Guest | None:
    """Read a VM with its history. Return None if it does not exist, or has never had a node."""
    try:
        return _parse(read_vm(oned.call, number))
    except CallError as error:
        if error.failure.errno != Errno.NO_EXISTS:
            raise
        return None


def read_all(oned: Client) -> list[Guest]:
    """Read all VMs that occupy a node. Each has its last history record only."""
    return parse_guests(oned.call("one.vmpool.infoextended", ALL_OWNERS, ALL, ALL, ALL), stopped=True)


def read_uncloned(oned: Client) -> list[tuple[int, str]]:
    """Return the ID and name of each VM whose image has failed, and which therefore has no node."""
    pool = ElementTree.fromstring(oned.call("one.vmpool.info", ALL_OWNERS, ALL, ALL, CLONING_FAILURE))
    return [(int(vm.findtext("ID", "")), vm.findtext("NAME", "")) for vm in pool.findall("VM")]


def phase(guest: Guest) -> tuple[object, ...]:
    """Return a value that changes with every command that starts, stops or moves a VM."""
    last = [(record.seq, record.action, record.user) for record in guest.history[-1:]]
    return guest.node, guest.vm_state, guest.state, *last


@dataclass(frozen=True)
class Entry:
    """A VM, and the monotonic times at which it was first seen in its phase and with each last history record."""

    guest: Guest
    since: float
    records: dict[int, float]
    # Whether the VM has its whole history, and whether it has been in its phase since the cache was filled.
    complete: bool
    inherited: bool

    @property
    def started(self) -> float:
        """When the VM was first seen after its last start or move. A snapshot or backup adds a record, too."""
        *earlier, first = self.guest.history
        while earlier and earlier[-1].action in EDITS and earlier[-1].node == first.node:
            first = earlier.pop()
        return min(when for seq, when in self.records.items() if seq >= first.seq)


class VmCache:
    """The VMs that occupy a node."""

    def __init__(self, oned: Client) -> None:
        self._oned = oned
        self._filled = False
        self.entries: dict[int, Entry] = {}
        self.detached: dict[int, Entry] = {}

    def read_pool(self) -> None:
        """Update all VMs."""
        self.entries = {guest.id: self._enter(guest, False) for guest in read_all(self._oned)}
        self._filled = True

    def update(self, numbers: Collection[int]) -> None:
        """Update some VMs."""
        if len(numbers) > MANY:
            self.read_pool()
        else:
            self._read_singly(numbers)

    def complete(self, numbers: Iterable[int]) -> bool:
        """Read the history of those VMs that lack it, and return whether there were any."""
        lacking = [vm for vm in numbers if vm in self.entries and not self.entries[vm].complete]
        self._read_singly(lacking)
        return bool(lacking)

    def read_detached(self, numbers: set[int]) -> None:
        """Read those of some VMs that occupy no node, and forget the other such VMs."""
        guests = [guest for vm in sorted(numbers - set(self.entries)) if (guest := read_any(self._oned, vm))]
        self.entries |= {guest.id: self._enter(guest, True) for guest in guests if guest.occupies}
        self.detached = {guest.id: self._enter(guest, True) for guest in guests if not guest.occupies}

    def _read_singly(self, numbers: Iterable[int]) -> None:
        for number in numbers:
            if guest := read(self._oned, number):
                self.entries[number] = self._enter(guest, True)
            else:
                self.entries.pop(number, None)

    def _enter(self, guest: Guest, complete: bool) -> Entry:
        known = (self.entries if guest.occupies else self.detached).get(guest.id)
        if known is None or phase(known.guest) != phase(guest):
            now, last, earlier = env().now(), guest.history[-1].seq, known.records if known else {}
            recent = {seq: when for seq, when in earlier.items() if 0 <= last - seq < HISTORY_LENGTH}
            return Entry(guest, now, {last: now} | recent, complete, not self._filled)
        if known.complete and not complete:
            # The pool lacks the earlier history records, from which these are derived.
            old = known.guest
            guest = replace(guest, history=old.history, before=old.before, copies_files=old.copies_files)
        return replace(known, guest=guest, complete=complete or known.complete)
