# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep what a check has read unchanged until oned has answered the checked call."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Hashable
from contextlib import asynccontextmanager
from weakref import WeakValueDictionary


class _Lock:
    def __init__(self) -> None:
        self.queue = asyncio.Lock()
        self.readers = 0
        self.is_unread = asyncio.Event()
        self.is_unread.set()


class Locks:
    """A lock for each key, which serves readers and writers in their order, and exists only while it is in use."""

    def __init__(self) -> None:
        self._locks: WeakValueDictionary[Hashable, _Lock] = WeakValueDictionary()

    @asynccontextmanager
    async def write(self, key: Hashable) -> AsyncIterator[None]:
        """Hold a key alone."""
        lock = self._locks.setdefault(key, _Lock())
        async with lock.queue:
            await lock.is_unread.wait()
            yield

    @asynccontextmanager
    async def read(self, key: Hashable) -> AsyncIterator[None]:
        """Hold a key together with other readers."""
        lock = self._locks.setdefault(key, _Lock())
        async with lock.queue:
            lock.readers += 1
            lock.is_unread.clear()
        try:
            yield
        finally:
            lock.readers -= 1
            if not lock.readers:
                lock.is_unread.set()
