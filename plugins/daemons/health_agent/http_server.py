# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The agent's HTTP server: http.server with an address allowlist and per-client resource limits.

Connections, request size and time are limited. A client with too many connections loses its oldest. An address that is
not allowed gets an immediate 403 and no thread.

Health checks can long-poll. A load balancer that has marked this server down gains nothing from another 503, while its
users wait for the first 200. If it sends `?wait_ms=`, a 503 is delayed for up to that long, and a 200 is sent as soon
as the check passes.
"""

from __future__ import annotations

import functools
import io
import json
import queue
import select
import socket
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from socketserver import TCPServer
from typing import Any, NamedTuple
from urllib.parse import parse_qs

from ...module_utils._raft.leadership import NEVER
from .config import Allowed
from .endpoints import JSON, Response

MAX_REQUEST_BYTES = 4096
REQUEST_SECONDS = 2.0
IDLE_SECONDS = 15.0
# Each connection has a thread, so TasksMax in the agent's unit must be higher.
MAX_CONNECTIONS = 256
MAX_CLIENT_CONNECTIONS = 24
# Threads that wait for a further connection, because starting one is much of the cost of a health check.
SPARE_THREADS = 4
# Load balancers and peers repeat a few requests byte for byte, so each is parsed only once.
MAX_PARSED = 128
MAX_WAIT_MS = 1000
# Seconds by which a tick may run early if the main thread is already awake for a client.
TICK_SLACK = 0.05
# A load balancer repeats its health check within this time.
CHECK_INTERVAL_SECONDS = 2.5
# The header in which HAProxy sends its current state of the checked server (http-check send-state).
STATE = "X-Haproxy-Server-State"

NOT_HTTP = "not an HTTP/1.x request"
_STATUS_LINES = {status.value: f"HTTP/1.1 {status.value} {status.phrase}" for status in HTTPStatus}


def _format_response(response: Response, close: bool, with_body: bool = True) -> bytes:
    status, content_type, body = response
    head = (
        f"{_STATUS_LINES[status]}\r\nContent-Type: {content_type}\r\nContent-Length: {len(body)}\r\n"
        f"Cache-Control: no-store\r\nConnection: {'close' if close else 'keep-alive'}\r\n\r\n"
    )
    return head.encode("ascii") + (body if with_body else b"")


FORBIDDEN = _format_response((403, JSON, b'{"reason": "this address is not allowed"}\n'), close=True)


class _Request(NamedTuple):
    """A valid request. `check` names a load balancer's health check, and is empty for other clients."""

    command: str
    close: bool
    path: str
    max_wait: float
    check: str


class RequestTooLarge(Exception):
    """A request exceeds MAX_REQUEST_BYTES."""


class _RequestReader(io.BufferedIOBase):
    """Limit the total size and duration of each request. A socket timeout would start over with every byte."""

    def __init__(self, connection: socket.socket) -> None:
        self._connection = connection
        self._buffer = b""
        self._remaining = MAX_REQUEST_BYTES
        self._deadline = time.monotonic() + REQUEST_SECONDS

    def next_request(self) -> None:
        """Reset the limits for the next request on a persistent connection."""
        self._remaining = MAX_REQUEST_BYTES
        self._deadline = time.monotonic() + (REQUEST_SECONDS if self._buffer else IDLE_SECONDS)

    def has_input(self) -> bool:
        """Return whether the client has sent more data or closed the connection."""
        poll = select.poll()
        poll.register(self._connection, select.POLLIN)
        return bool(self._buffer or poll.poll(0))

    def readline(self, size: int | None = -1) -> bytes:
        """Return the next complete line. The request's limit applies instead of `size`."""
        while not (length := self._buffer.find(b"\n", 0, self._remaining) + 1):
            if len(self._buffer) > self._remaining:
                raise RequestTooLarge
            self._receive()
        line, self._buffer = self._buffer[:length], self._buffer[length:]
        self._remaining -= length
        return line

    def peek_input(self) -> bytes:
        """Return the unread input, and wait for some if there is none."""
        if not self._buffer:
            self._receive()
        return self._buffer

    def skip_input(self) -> None:
        """Discard what `peek_input` has returned."""
        self._buffer = b""

    @property
    def consumed(self) -> int:
        """The number of bytes that `readline` has returned for this request."""
        return MAX_REQUEST_BYTES - self._remaining

    def _receive(self) -> None:
        left = self._deadline - time.monotonic()
        if left <= 0:
            raise TimeoutError
        self._connection.settimeout(left)
        data = self._connection.recv(MAX_REQUEST_BYTES)
        if not data:
            raise ConnectionAbortedError
        self._buffer += data


class _Handler(BaseHTTPRequestHandler):
    """Serve the requests of one connection."""

    server: HttpServer
    rfile: _RequestReader
    wfile: io.BytesIO
    protocol_version = "HTTP/1.1"
    # With the default, HTTP/0.9, the response to a malformed request would have no status line.
    default_request_version = "HTTP/1.0"

    def setup(self) -> None:
        self.rfile = _RequestReader(self.request)
        self.wfile = io.BytesIO()

    def handle_one_request(self) -> None:
        self.command, self.request_version = "", self.default_request_version
        self._input = self.rfile.peek_input()
        if request := self.server.parsed.get(self._input):
            self.rfile.skip_input()
            self.command, self.close_connection = request.command, request.close
            self._respond(request)
        else:
            try:
                super().handle_one_request()
            except RequestTooLarge:
                self.send_error(HTTPStatus.REQUEST_HEADER_FIELDS_TOO_LARGE)
        self.rfile.next_request()

    def parse_request(self) -> bool:
        try:
            if not super().parse_request():
                return False
        except (TypeError, ValueError):
            # The email parser, which reads the headers, raises these for malformed Content-Type parameters.
            self._reject(400, NOT_HTTP)
            return False
        if " HTTP/1." not in self.requestline or not self.path.startswith("/"):
            self._reject(400, NOT_HTTP)
        elif "Transfer-Encoding" in self.headers or self.headers.get("Content-Length", "0").strip() != "0":
            self._reject(400, "a request body is not allowed")
        elif self.command not in ("GET", "HEAD"):
            self._reject(405, "GET and HEAD only")
        else:
            return True
        return False

    def handle_expect_100(self) -> bool:
        """Never invite a request body."""
        return True

    def do_GET(self) -> None:
        path, _mark, query = self.path.partition("?")
        state, _mark, details = self.headers.get(STATE, "").partition(";")
        max_wait = _parse_wait(query) if state.startswith("DOWN") else 0.0
        # The first two fields name this server and the load balancer. The others vary between checks.
        request = _Request(self.command, self.close_connection, path, max_wait, ";".join(details.split(";")[:2]))
        # Otherwise the input was only a part of this request, or included the next.
        if self.rfile.consumed == len(self._input):
            if len(self.server.parsed) >= MAX_PARSED:
                self.server.parsed.clear()
            self.server.parsed[self._input] = request
        self._respond(request)

    def _respond(self, request: _Request) -> None:
        balancer = self.client_address[0], request.check
        response = self.server.respond(request.path, request.max_wait, self.rfile.has_input)
        # A draining agent exits once no check passes, so a failed check is recorded only after the response is sent.
        if request.check and response[0] == 200:
            self.server.record_check(balancer, time.monotonic())
        try:
            self._send(response)
        finally:
            if request.check and response[0] != 200:
                self.server.record_check(balancer, NEVER)

    def do_HEAD(self) -> None:
        self.do_GET()

    def send_error(self, code: int, message: str | None = None, explain: str | None = None) -> None:
        """Report the parser's errors as JSON."""
        if code == HTTPStatus.REQUEST_HEADER_FIELDS_TOO_LARGE:
            self._reject(code, "the request is too large")
        else:
            self._reject(400, NOT_HTTP)

    def log_message(self, *_arguments: Any, **_options: Any) -> None:
        """Keep health checks and their timeouts out of the journal."""

    def _reject(self, status: int, reason: str) -> None:
        self.close_connection = True
        self._send((status, JSON, json.dumps({"reason": reason}).encode("ascii") + b"\n"))

    def _send(self, response: Response) -> None:
        """Send a response in one write, which the client must accept within REQUEST_SECONDS."""
        self.request.settimeout(REQUEST_SECONDS)
        self.request.sendall(_format_response(response, self.close_connection, self.command != "HEAD"))


class HttpServer(ThreadingHTTPServer):
    """Serve `endpoints`, and call `tick` at least every `interval` seconds. The two never run concurrently."""

    request_queue_size = 128

    def __init__(
        self,
        address: tuple[str, int],
        allowed: Allowed,
        endpoints: Callable[[str], Response],
        tick: Callable[[], None],
        interval: float,
    ) -> None:
        self._allows = functools.lru_cache(maxsize=64)(allowed.__contains__)
        self._endpoints = endpoints
        self._tick = tick
        self._interval = interval
        self._due = 0.0
        self._endpoints_lock = threading.Lock()
        # The client address of each connection, oldest first.
        self._clients: dict[socket.socket, str] = {}
        self._clients_lock = threading.Lock()
        self._spare: list[queue.SimpleQueue[tuple[Any, Any]]] = []
        self.parsed: dict[bytes, _Request] = {}
        # One event for each pending long poll.
        self._waiting: set[threading.Event] = set()
        # The time at which each load balancer's health check last passed.
        self._last_passed: dict[tuple[str, str], float] = {}
        self.address_family = socket.AF_INET6 if ":" in address[0] else socket.AF_INET
        super().__init__(address, _Handler)

    def is_considered_up(self, now: float) -> bool:
        """Return whether any load balancer still considers this server up."""
        return any(now - moment < CHECK_INTERVAL_SECONDS for moment in self._last_passed.copy().values())

    def record_check(self, balancer: tuple[str, str], passed: float) -> None:
        """Record when a load balancer's health check passed, or NEVER if it failed."""
        self._last_passed[balancer] = passed

    def set_interval(self, interval: float) -> None:
        """Change the tick interval. Must be called from the thread that runs `serve`."""
        self._interval, self._due = interval, 0.0

    def wake(self) -> None:
        """Have pending long polls re-evaluated after a state change. May be called from any thread."""
        for event in self._waiting.copy():
            event.set()

    def serve(self) -> None:
        """Accept connections forever. Ticks run in this thread, so systemd's watchdog also covers the server."""
        # handle_request would build a selector for each connection.
        listener = select.poll()
        listener.register(self.socket, select.POLLIN)
        while True:
            now = time.monotonic()
            if now >= self._due - TICK_SLACK:
                self._due = now + self._interval
                with self._endpoints_lock:
                    self._tick()
                self.wake()
            if listener.poll(max(self._due - time.monotonic(), 0.0) * 1000):
                self._accept()

    def _accept(self) -> None:
        try:
            request, client_address = self.get_request()
        except OSError:
            return
        if self.verify_request(request, client_address):
            self.process_request(request, client_address)
        else:
            self.shutdown_request(request)

    def respond(self, path: str, max_wait: float, interrupted: Callable[[], bool]) -> Response:
        """Return the response for a path. A 503 is delayed until the last tick within `max_wait` seconds."""
        if not max_wait:
            with self._endpoints_lock:
                return self._endpoints(path)
        until = time.monotonic() + max_wait
        changed = threading.Event()
        self._waiting.add(changed)
        try:
            while True:
                with self._endpoints_lock:
                    response = self._endpoints(path)
                left = until - time.monotonic()
                if response[0] != 503 or left <= 0 or interrupted():
                    return response
                changed.wait(left)
                changed.clear()
                if until <= self._due:
                    until = 0.0
        finally:
            self._waiting.discard(changed)

    def server_bind(self) -> None:
        """Bind without HTTPServer's reverse DNS lookup, which blocks while DNS is down."""
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        # Accept a connection only once data has arrived, which saves one wakeup per health check.
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_DEFER_ACCEPT, 1)
        self.socket.setblocking(False)
        TCPServer.server_bind(self)

    def verify_request(self, request: Any, client_address: Any) -> bool:
        """Send a 403 to an address that is not allowed, without waiting for it."""
        if self._allows(client_address[0]):
            return True
        with suppress(OSError):
            request.setblocking(False)
            request.send(FORBIDDEN)
            # Closing with unread data would reset the connection and lose the response.
            request.recv(MAX_REQUEST_BYTES)
        return False

    def process_request(self, request: Any, client_address: Any) -> None:
        """Give a connection a thread. If a limit has been reached, end the oldest connection first."""
        with self._clients_lock:
            same_address = [client for client, address in self._clients.items() if address == client_address[0]]
            if len(same_address) >= MAX_CLIENT_CONNECTIONS:
                self._evict(same_address[0])
            elif len(self._clients) >= MAX_CONNECTIONS:
                self._evict(next(iter(self._clients)))
            self._clients[request] = client_address[0]
        if self._spare:
            self._spare.pop().put((request, client_address))
            return
        try:
            super().process_request(request, client_address)
        except RuntimeError:
            # No thread is available.
            self.shutdown_request(request)

    def _evict(self, client: socket.socket) -> None:
        del self._clients[client]
        with suppress(OSError):
            client.shutdown(socket.SHUT_RDWR)
        self.wake()

    def process_request_thread(self, request: Any, client_address: Any) -> None:
        """Serve connections. Only network errors are ignored: any other must crash the agent, like a probe's."""
        inbox: queue.SimpleQueue[tuple[Any, Any]] = queue.SimpleQueue()
        while True:
            try:
                with suppress(OSError):
                    self.finish_request(request, client_address)
            finally:
                self.shutdown_request(request)
            if len(self._spare) >= SPARE_THREADS:
                return
            self._spare.append(inbox)
            request, client_address = inbox.get()

    def shutdown_request(self, request: Any) -> None:
        with self._clients_lock:
            self._clients.pop(request, None)
        super().shutdown_request(request)


def _parse_wait(query: str) -> float:
    """Return the `wait_ms` query parameter in seconds, capped at MAX_WAIT_MS."""
    value = parse_qs(query).get("wait_ms", [""])[0]
    return min(int(value), MAX_WAIT_MS) / 1000 if value.isdecimal() else 0.0
