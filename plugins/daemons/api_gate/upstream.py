# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Requests to this host's oned and OneFlow. Each has a new connection, and none is ever sent twice."""

from __future__ import annotations

import asyncio
import re
from collections.abc import AsyncIterator, Collection
from contextlib import asynccontextmanager
from types import SimpleNamespace

import aiohttp

from ..lib.user_input import calls
from ..lib.user_input.calls import Call, Refusal

# The load balancers end a request sooner. This only frees the connections to a service that hangs.
TIMEOUT = aiohttp.ClientTimeout(total=None, sock_read=3600)
ERRORS = (aiohttp.ClientError, OSError)


class NotForwarded(Exception):
    """The client's request has not left the gate, so a load balancer may send it elsewhere."""


async def _refuse_retry(_session: aiohttp.ClientSession, request: SimpleNamespace, _event: object) -> None:
    """Keep aiohttp 3.10 and later from repeating a PUT or DELETE whose connection broke."""
    if hasattr(request, "has_connected"):
        raise aiohttp.ServerDisconnectedError
    request.has_connected = True


class Upstream:
    """A service behind the gate."""

    def __init__(self, name: str, url: str, only_post: bool = False) -> None:
        self.name, self._url = name, url
        self.is_draining = False
        once = aiohttp.TraceConfig()
        once.on_connection_create_start.append(_refuse_retry)
        self._session = aiohttp.ClientSession(
            connector=aiohttp.TCPConnector(force_close=True, limit=0),
            cookie_jar=aiohttp.DummyCookieJar(),
            skip_auto_headers=("Accept-Encoding",),
            timeout=TIMEOUT,
            trace_configs=[] if only_post else [once],
        )

    @asynccontextmanager
    async def send(
        self, method: str, path: str, headers: dict[str, str], body: bytes, url: str = ""
    ) -> AsyncIterator[aiohttp.ClientResponse]:
        """Send a request, and yield its response before the body is read."""
        if self.is_draining:
            raise NotForwarded("the API gate is restarting")
        try:
            response = await self._session.request(
                method, (url or self._url) + path, headers=headers, data=body, allow_redirects=False
            )
        except aiohttp.ClientConnectorError:
            raise NotForwarded(f"{self.name} accepts no connections") from None
        async with response:
            yield response

    async def read(self, method: str, session: str, *numbers: int) -> str:
        """Ask oned for a document that a rule needs."""
        return str((await self.ask(method, session, *numbers)).value)

    async def ask(self, method: str, *parameters: int | str, tolerated: Collection[int] = ()) -> calls.Result:
        """Return a result with a document or with one of the tolerated error codes, or raise Refusal."""
        call = Call(method, tuple(map(calls.to_value, parameters)))
        try:
            async with self.send("POST", "/RPC2", {"Content-Type": "text/xml"}, calls.encode(call)) as response:
                result = await asyncio.to_thread(calls.read_result, await response.read())
        except ERRORS:
            raise NotForwarded(f"oned did not answer {method}") from None
        if result.code == calls.AUTHENTICATION:
            raise Refusal("The user name or password is wrong.", calls.AUTHENTICATION)
        if not (result.success or result.code in tolerated) or not isinstance(result.value, str):
            # Clients recognize this text, with which oned refuses calls during an election.
            reason = re.search(r" Cannot process request, [a-z ]{1,60}$", str(result.value))
            raise Refusal(f"The request cannot be checked, because {method} has failed.{reason[0] if reason else ''}")
        return result

    async def close(self) -> None:
        """Close all connections."""
        await self._session.close()
