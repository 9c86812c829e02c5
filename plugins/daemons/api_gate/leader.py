# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The leader's oned. A follower's authorizes with the ACL rules that it had at its start (7.4.1, RaftManager.cc)."""

from __future__ import annotations

import asyncio
import math
import time
from collections.abc import AsyncIterator, Mapping
from contextlib import AsyncExitStack, asynccontextmanager
from pathlib import Path

import aiohttp

from . import peers
from .upstream import NotForwarded, Upstream

# A health agent holds this request until its server leads, or for that long.
QUESTION = "/leader?wait_ms=500"
MAX_AGE_S, ELECTION_S = 0.5, 15.0


class Leader(Upstream):
    """This host's oned while it leads, or else another front-end's."""

    def __init__(self, own: str, marker: Path, servers: Mapping[str, str]) -> None:
        """Take the file that exists on the leader, and the URL of each oned by that of its health agent."""
        super().__init__("the leader's oned", own, only_post=True)
        self._marker, self._servers = marker, {agent + QUESTION: oned for agent, oned in servers.items()}
        self._found, self._found_at, self._asking = "", -math.inf, asyncio.Lock()

    @asynccontextmanager
    async def send(
        self, method: str, path: str, headers: dict[str, str], body: bytes, url: str = ""
    ) -> AsyncIterator[aiohttp.ClientResponse]:
        """Wait for a leader, and send a request. If another server is elected meanwhile, raise TimeoutError."""
        deadline = time.monotonic() + ELECTION_S
        while not (url := await self._find()):
            if time.monotonic() > deadline:
                raise NotForwarded("the zone has no leader")
            await asyncio.sleep(MAX_AGE_S / 5)
        async with AsyncExitStack() as stack:
            if url != self._url:
                watcher = asyncio.create_task(self._watch(url, await stack.enter_async_context(asyncio.timeout(None))))
                stack.callback(watcher.cancel)
            yield await stack.enter_async_context(super().send(method, path, headers, body, url))

    async def _watch(self, url: str, limit: asyncio.Timeout) -> None:
        """End a request to a deposed leader, which may be frozen. It occupies one of its user's slots."""
        while await self._find() in (url, ""):
            await asyncio.sleep(MAX_AGE_S)
        limit.reschedule(0)

    async def _find(self) -> str:
        if len(self._servers) < 2 or self._marker.exists():
            return self._url
        async with self._asking:
            if time.monotonic() - self._found_at > MAX_AGE_S:
                leaders = await peers.ask(list(self._servers), bool)
                self._found, self._found_at = next((self._servers[one] for one in leaders), ""), time.monotonic()
            return self._found
