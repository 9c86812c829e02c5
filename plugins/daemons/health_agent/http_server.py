# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The agent's HTTP server: a single thread with non-blocking sockets and per-client resource limits.

Connections, request size and time are limited. A client with too many connections loses its oldest. An address that is
not allowed gets an immediate 403 and holds no resources.

Health checks can long-poll. A load balancer that has marked this server down gains nothing from another 503, while its
users wait for the first 200. If it sends `?wait_ms=`, a 503 is delayed for up to that long, and a 200 is sent as soon
as the check passes.

With the standard library's thread-per-connection server, the agent used 1.65 times as much CPU.
"""

from __future__ import annotations

import contextlib
import functools
import os
import selectors
import socket
import time
from typing import Callable, NamedTuple
from urllib.parse import parse_qs

from ...module_utils.zone.leadership import NEVER
from .config import Allowed
from .endpoints import Response

MAX_REQUEST_BYTES = 4096
REQUEST_SECONDS = 2.0
IDLE_SECONDS = 15.0
MAX_CONNECTIONS = 256
MAX_CLIENT_CONNECTIONS = 24
BACKLOG = 128
MAX_WAIT_MS = 1000
# Seconds by which a tick may run early if the thread is already awake for a client.
TICK_SLACK = 0.05
# A load balancer repeats its health check within this time.
CHECK_INTERVAL_SECONDS = 2.5
# The header in which HAProxy sends its current state of the checked server (http-check send-state).
STATE = "x-haproxy-server-state"

REASONS = {
    200: "OK",
    400: "Bad Request",
    403: "Forbidden",
    404: "Not Found",
    405: "Method Not Allowed",
    431: "Request Header Fields Too Large",
    503: "Service Unavailable",
}
TEXT = "application/json"


class _Request(NamedTuple):
    """A valid HTTP request. `max_wait` is the number of seconds for which a 503 may be delayed."""

    path: str
    head_only: bool
    closing: bool
    max_wait: float
    balancer: str


class _Client:
    __slots__ = ("address", "awaits", "closing", "deadline", "inbox", "number", "outbox", "sock")

    def __init__(self, sock: socket.socket, address: str, deadline: float) -> None:
        self.sock = sock
        self.number = sock.fileno()
        self.address = address
        # The selector events registered for this socket, or 0 if it is not registered.
        self.awaits = 0
        self.deadline = deadline
        self.inbox = b""
        self.outbox = b""
        self.closing = False


class HttpServer:
    """An HTTP server that gets its responses from `endpoints` and calls `tick` at least every `interval` seconds."""

    def __init__(
        self,
        endpoint: tuple[str, int],
        allowed: Allowed,
        endpoints: Callable[[str], Response],
        tick: Callable[[], None],
        interval: float,
    ) -> None:
        self._allows = functools.lru_cache(maxsize=64)(allowed.__contains__)
        self._endpoints = endpoints
        self._tick = tick
        self._interval = interval
        self._clients: dict[int, _Client] = {}
        family = socket.AF_INET6 if ":" in endpoint[0] else socket.AF_INET
        self._listener = socket.socket(family, socket.SOCK_STREAM)
        self._listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self._listener.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        # Accept a connection only once data has arrived, which saves one wakeup per health check.
        self._listener.setsockopt(socket.IPPROTO_TCP, socket.TCP_DEFER_ACCEPT, 1)
        self._listener.bind(endpoint)
        self._listener.listen(BACKLOG)
        self._listener.setblocking(False)
        self._selector = selectors.EpollSelector()
        self._selector.register(self._listener, selectors.EVENT_READ)
        # Long polls by file descriptor (client, request, deadline), and the pipe that wakes this thread to re-evaluate
        # them.
        self._waiting: dict[int, tuple[_Client, _Request, float]] = {}
        self._wake_read, self._wake_write = os.pipe()
        for end in (self._wake_read, self._wake_write):
            os.set_blocking(end, False)
        self._selector.register(self._wake_read, selectors.EVENT_READ)
        self._due = 0.0
        # The time at which each load balancer's health check last passed.
        self._last_passed: dict[tuple[str, str], float] = {}

    def is_considered_up(self, now: float) -> bool:
        """Return whether any load balancer still considers this server up."""
        return any(now - moment < CHECK_INTERVAL_SECONDS for moment in self._last_passed.values())

    def set_interval(self, interval: float) -> None:
        """Change the tick interval. Must be called from the server thread."""
        self._interval, self._due = interval, 0.0

    def wake(self) -> None:
        """Have pending long polls re-evaluated after a state change. May be called from any thread."""
        if self._waiting:
            # If the pipe is full, the server thread wakes up anyway.
            with contextlib.suppress(BlockingIOError):
                os.write(self._wake_write, b"!")

    def serve(self) -> None:
        """Serve requests forever."""
        while True:
            now = time.monotonic()
            if now >= self._due - TICK_SLACK:
                self._due = now + self._interval
                self._tick()
                self._expire(now)
                self._resolve_long_polls()
            for key, events in self._selector.select(max(self._due - time.monotonic(), 0.0)):
                client: _Client | None = key.data
                if key.fd == self._wake_read:
                    os.read(self._wake_read, MAX_REQUEST_BYTES)
                    self._resolve_long_polls()
                elif client is None:
                    self._accept()
                elif not self._open(client):
                    continue
                elif events & selectors.EVENT_WRITE:
                    self._flush(client)
                else:
                    self._read(client)

    def _resolve_long_polls(self) -> None:
        """Respond to the long polls that now pass, and to those that would expire before the next tick."""
        for client, request, until in list(self._waiting.values()):
            self._respond(client, request, until if until > self._due else 0.0)
            self._process_requests(client)

    def _accept(self) -> None:
        """Accept one connection. The selector fires again if more are pending."""
        try:
            sock, endpoint = self._listener.accept()
        except OSError:
            # The client has disconnected, or no file descriptor is available.
            return
        sock.setblocking(False)
        address = str(endpoint[0])
        if not self._allows(address):
            self._refuse(sock)
            return
        self._enforce_limits(address)
        client = _Client(sock, address, time.monotonic() + REQUEST_SECONDS)
        self._clients[client.number] = client
        self._read(client)
        if self._open(client) and not client.awaits:
            self._await(client, selectors.EVENT_READ)

    def _refuse(self, sock: socket.socket) -> None:
        """Send a 403 and close the connection.

        The request is read first, because closing with unread data resets the connection and loses the response.
        """
        try:
            sock.send(_response(403, TEXT, b'{"reason": "this address is not allowed"}\n', closing=True))
            sock.recv(MAX_REQUEST_BYTES)
        except OSError:
            # The client has disconnected or has not sent anything yet.
            pass
        sock.close()

    def _enforce_limits(self, address: str) -> None:
        """Close the oldest connection if the per-address or total limit has been reached."""
        same_address = [client for client in self._clients.values() if client.address == address]
        if len(same_address) >= MAX_CLIENT_CONNECTIONS:
            self._close(same_address[0])
        elif len(self._clients) >= MAX_CONNECTIONS:
            self._close(next(iter(self._clients.values())))

    def _expire(self, now: float) -> None:
        for client in [client for client in self._clients.values() if now > client.deadline]:
            self._close(client)

    def _close(self, client: _Client) -> None:
        # The file descriptor may have been reused by a newer client.
        if self._open(client):
            del self._clients[client.number]
            self._waiting.pop(client.number, None)
            if client.awaits:
                self._selector.unregister(client.sock)
            client.sock.close()

    def _open(self, client: _Client) -> bool:
        return self._clients.get(client.number) is client

    def _await(self, client: _Client, events: int) -> None:
        if client.awaits == events:
            return
        if client.awaits:
            self._selector.modify(client.sock, events, client)
        else:
            self._selector.register(client.sock, events, client)
        client.awaits = events

    def _read(self, client: _Client) -> None:
        try:
            data = client.sock.recv(MAX_REQUEST_BYTES)
        except (BlockingIOError, InterruptedError):
            return
        except OSError:
            self._close(client)
            return
        if not data:
            self._close(client)
            return
        client.inbox += data
        self._process_requests(client)

    def _process_requests(self, client: _Client) -> None:
        """Respond to each complete buffered request, as long as the client keeps reading the responses."""
        if client.inbox and client.number in self._waiting:
            # Further data from the client ends its long poll.
            self._respond(client, self._waiting[client.number][1], 0.0)
        while not client.closing and not client.outbox and client.number not in self._waiting and self._open(client):
            head, end, rest = client.inbox.partition(b"\r\n\r\n")
            if not end:
                if len(client.inbox) > MAX_REQUEST_BYTES:
                    client.closing = True
                    self._send(client, _error(431, "the request is too large"))
                return
            client.inbox = rest
            now = time.monotonic()
            client.deadline = now + (REQUEST_SECONDS if rest else IDLE_SECONDS)
            request = _parse_request(head)
            if isinstance(request, _Request):
                self._respond(client, request, now + request.max_wait)
            else:
                client.closing = True
                self._send(client, request)

    def _respond(self, client: _Client, request: _Request, until: float) -> None:
        """Send the response, or hold the request as a long poll if the status is 503 and `until` has not passed."""
        status, kind, body = self._endpoints(request.path)
        if status == 503 and time.monotonic() < until:
            self._waiting[client.number] = client, request, until
            return
        self._waiting.pop(client.number, None)
        if request.balancer:
            self._last_passed[client.address, request.balancer] = time.monotonic() if status == 200 else NEVER
        client.closing = request.closing
        self._send(client, _response(status, kind, body, request.closing, request.head_only))

    def _send(self, client: _Client, data: bytes) -> None:
        client.outbox += data
        self._flush(client)

    def _flush(self, client: _Client) -> None:
        try:
            sent = client.sock.send(client.outbox)
        except (BlockingIOError, InterruptedError):
            sent = 0
        except OSError:
            self._close(client)
            return
        client.outbox = client.outbox[sent:]
        if client.outbox:
            # The send buffer is full. Stop reading from the client and give it REQUEST_SECONDS to catch up.
            if client.awaits != selectors.EVENT_WRITE:
                client.deadline = time.monotonic() + REQUEST_SECONDS
                self._await(client, selectors.EVENT_WRITE)
        elif client.closing:
            self._close(client)
        elif client.awaits == selectors.EVENT_WRITE:
            self._await(client, selectors.EVENT_READ)
            self._process_requests(client)


@functools.lru_cache(maxsize=64)
def _parse_request(head: bytes) -> _Request | bytes:
    """Parse a request head, or return an error response. Cached, because health checks repeat the same requests."""
    lines = head.decode("latin-1").split("\r\n")
    words = lines[0].split(" ")
    if len(words) != 3 or not words[2].startswith("HTTP/1.") or not words[1].startswith("/"):
        return _error(400, "not an HTTP/1.x request")
    method, target, version = words
    headers = {
        name.strip().lower(): value.strip() for name, _colon, value in (sock.partition(":") for sock in lines[1:])
    }
    if "transfer-encoding" in headers or headers.get("content-length", "0") != "0":
        return _error(400, "a request body is not allowed")
    if method not in ("GET", "HEAD"):
        return _error(405, "GET and HEAD only")
    connection = headers.get("connection", "").lower()
    closing = connection == "close" or (version == "HTTP/1.0" and connection != "keep-alive")
    path, _mark, query = target.partition("?")
    state, _mark, balancer = headers.get(STATE, "").partition(";")
    max_wait = _parse_wait(query) if state.startswith("DOWN") else 0.0
    # The first two fields name this server and the load balancer. The others vary between checks.
    return _Request(path, method == "HEAD", closing, max_wait, ";".join(balancer.split(";")[:2]))


def _parse_wait(query: str) -> float:
    """Return the `wait_ms` query parameter in seconds, capped at MAX_WAIT_MS."""
    value = parse_qs(query).get("wait_ms", [""])[0]
    return min(int(value), MAX_WAIT_MS) / 1000 if value.isdecimal() else 0.0


def _response(status: int, kind: str, body: bytes, closing: bool, head_only: bool = False) -> bytes:
    head = (
        f"HTTP/1.1 {status} {REASONS[status]}\r\nContent-Type: {kind}\r\nContent-Length: {len(body)}\r\n"
        f"Cache-Control: no-store\r\nConnection: {'close' if closing else 'keep-alive'}\r\n\r\n"
    ).encode("ascii")
    return head if head_only else head + body


def _error(status: int, reason: str) -> bytes:
    return _response(status, TEXT, b'{"reason": "' + reason.encode("ascii") + b'"}\n', closing=True)
