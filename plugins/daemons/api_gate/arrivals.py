# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Bound the time, number and memory of the connections whose request is incomplete. aiohttp bounds none of them.

When there are too many, the oldest one of the address with the most is closed. A new request is never turned away, so
stalled connections lock nobody out, not even at their own address.
"""

from __future__ import annotations

import asyncio
import socket
from collections.abc import Callable
from dataclasses import dataclass
from typing import cast

from aiohttp import web

HEADERS_S, BODY_S = 10.0, 60.0
MAX_CONNECTIONS, MAX_BYTES = 4096, 64 * 1024 * 1024
# The kernel closes a connection whose client has accepted no byte of the response for this long.
UNREAD_MS = 300_000
TOO_SLOW = (
    b"HTTP/1.1 408 Request Timeout\r\nConnection: close\r\nContent-Type: text/plain\r\nContent-Length: 56\r\n\r\n"
    b"The request arrived too slowly, so it was not executed.\n"
)


@dataclass
class _Arrival:
    address: str
    timer: asyncio.TimerHandle
    size: int = 0


class Arrivals:
    """The incomplete requests of both ports. Each connection carries one request."""

    def __init__(self) -> None:
        self._arrivals: dict[asyncio.Transport, _Arrival] = {}
        self._by_address: dict[str, dict[asyncio.Transport, _Arrival]] = {}
        self._bytes = 0

    def watch(self, runner: web.AppRunner) -> Callable[[], asyncio.Protocol]:
        """Return a protocol factory that registers each connection, and then leaves it to the HTTP server."""
        server = cast("web.Server", runner.server)
        return lambda: _Entrance(self, server())

    def expect(self, transport: asyncio.Transport, address: str, seconds: float) -> None:
        """Give a connection this long for the next part of its request."""
        self.forget(transport)
        arrival = _Arrival(address, asyncio.get_running_loop().call_later(seconds, self._close, transport))
        self._arrivals[transport] = self._by_address.setdefault(address, {})[transport] = arrival
        if len(self._arrivals) > MAX_CONNECTIONS:
            largest = max(self._by_address.values(), key=len)
            self._close(next(iter(largest)))

    def add_bytes(self, transport: asyncio.Transport, size: int) -> None:
        """Count a part of a body."""
        if arrival := self._arrivals.get(transport):
            arrival.size += size
            self._bytes += size
        while self._bytes > MAX_BYTES:
            largest = max(self._by_address.values(), key=lambda group: sum(one.size for one in group.values()))
            self._close(next(oldest for oldest, one in largest.items() if one.size))

    def forget(self, transport: asyncio.Transport) -> None:
        """Stop watching a connection."""
        if arrival := self._arrivals.pop(transport, None):
            arrival.timer.cancel()
            self._bytes -= arrival.size
            del self._by_address[arrival.address][transport]
            if not self._by_address[arrival.address]:
                del self._by_address[arrival.address]

    def close_all(self) -> None:
        """Close the connections whose request is still incomplete."""
        for transport in list(self._arrivals):
            self._close(transport)

    def _close(self, transport: asyncio.Transport) -> None:
        self.forget(transport)
        if not transport.is_closing():
            transport.write(TOO_SLOW)
            transport.abort()


class _Entrance(asyncio.Protocol):
    def __init__(self, arrivals: Arrivals, handler: asyncio.Protocol) -> None:
        self._arrivals, self._handler = arrivals, handler

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        transport.set_protocol(self._handler)
        self._handler.connection_made(transport)
        transport.get_extra_info("socket").setsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, UNREAD_MS)
        address, *_port = transport.get_extra_info("peername") or ("",)
        self._arrivals.expect(cast("asyncio.Transport", transport), address, HEADERS_S)
