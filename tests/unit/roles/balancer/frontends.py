"""Fake front-ends: a health agent with configurable responses, and an oned that records its requests.

Like the real oned, the fake one crashes on a connection that is reset before it is accepted.
"""

from __future__ import annotations

import contextlib
import http.server
import re
import socket
import struct
import threading
import time
from collections.abc import Iterator
from typing import Literal

Behavior = Literal["respond", "close", "reset", "hang", "late"]

RESPONSE = b"<?xml version='1.0'?><methodResponse><params/></methodResponse>"
RESET = struct.pack("ii", 1, 0)
LONG_S = 120.0  # seconds; longer than any test waits


class Listener:
    """A fake service on a front-end's port that accepts up to MAX_CONNECTIONS concurrent connections."""

    MAX_CONNECTIONS = 200

    def __init__(self, address: str, port: int, name: str) -> None:
        self.address, self.port, self.name = address, port, name
        self.behavior: Behavior = "respond"
        self.received: list[str] = []
        self.incomplete = 0
        self.crashed = False
        self.pause = 0.0
        self.release = threading.Event()
        self._slots = threading.Semaphore(self.MAX_CONNECTIONS)
        self.socket = self._open()

    def _open(self) -> socket.socket:
        listening = socket.socket()
        listening.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        listening.bind((self.address, self.port))
        listening.listen(128)
        threading.Thread(target=self._accept, args=(listening,), daemon=True).start()
        return listening

    def close(self) -> None:
        """Refuse all further connections."""
        with contextlib.suppress(OSError):
            self.socket.shutdown(socket.SHUT_RDWR)
        self.socket.close()
        self.release.set()

    def _accept(self, listening: socket.socket) -> None:
        while True:
            self._slots.acquire()
            try:
                connection, _ = listening.accept()
            except OSError:
                return
            try:
                connection.getpeername()
            except OSError:
                self.crashed = True
                listening.close()
                return
            threading.Thread(target=self._serve, args=(connection,), daemon=True).start()

    def _serve(self, connection: socket.socket) -> None:
        with connection, contextlib.suppress(OSError):
            connection.settimeout(LONG_S)
            request = self._read(connection)
            if request is None:
                self.incomplete += 1
            else:
                # Read the behavior first: a test may change it as soon as it sees the request.
                behavior = self.behavior
                self.received.append(request)
                self._respond(connection, behavior)
        self._slots.release()

    def _respond(self, connection: socket.socket, behavior: Behavior) -> None:
        if behavior in ("hang", "late"):
            self.release.wait(LONG_S)
        if behavior == "reset":
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, RESET)
        elif behavior in ("respond", "late"):
            time.sleep(self.pause)
            head = (
                f"HTTP/1.1 200 OK\r\nConnection: close\r\nX-By: {self.name}\r\nContent-Length: {len(RESPONSE)}\r\n\r\n"
            )
            connection.sendall(head.encode() + RESPONSE)

    @staticmethod
    def _read(connection: socket.socket) -> str | None:
        text = b""
        while True:
            head, mark, body = text.partition(b"\r\n\r\n")
            if mark:
                length = re.search(rb"(?i)\r\ncontent-length: *(\d+)", head)
                if len(body) >= (int(length[1]) if length else 0):
                    return body.decode()
            chunk = connection.recv(65536)
            if not chunk:
                return None
            text += chunk


class Agent:
    """A fake health agent that reports whether its server leads and whether it serves reads."""

    def __init__(self, address: str, port: int) -> None:
        self.leads = threading.Event()
        self.serves, self.unresponsive, self.draining = True, False, False
        # The number of requests for /leader.
        self.leader_checks = 0
        self._end = threading.Event()
        agent = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                if agent.unresponsive:
                    agent._end.wait(LONG_S)
                path, _, query = self.path.partition("?")
                if path == "/leader":
                    agent.leader_checks += 1
                    if query and self.headers["X-Haproxy-Server-State"].startswith("DOWN"):
                        # Like the real agent, withhold the 503 from a balancer that can wait.
                        agent.leads.wait(int(query.removeprefix("wait_ms=")) / 1000)
                good = {"/leader": agent.leads.is_set(), "/server": agent.serves}[path]
                body = b"{}" if good else b'{"reason": "not the leader"}'
                self.send_response(404 if agent.draining else 200 if good else 503)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, format: str, *args: object) -> None:  # noqa: A002  # the base class's name
                pass

        self._server = http.server.ThreadingHTTPServer((address, port), Handler)
        # HAProxy closes its check connections with a reset.
        self._server.handle_error = lambda request, client_address: None  # type: ignore[method-assign]
        threading.Thread(target=self._server.serve_forever, kwargs={"poll_interval": 0.02}, daemon=True).start()

    def close(self) -> None:
        """Stop the agent."""
        self._end.set()
        self._server.shutdown()
        self._server.server_close()


class FrontEnd:
    """A fake front-end with a health agent, oned, OneFlow and OneGate."""

    def __init__(self, name: str, address: str, ports: dict[str, int]) -> None:
        """Start all services, as a follower."""
        self.name, self.address, self.ports = name, address, ports
        self.agent = Agent(address, ports["agent"])
        self.oned = Listener(address, ports["oned"], name)
        self.flow = Listener(address, ports["flow"], name)
        self.gate = Listener(address, ports["gate"], name)

    def close(self) -> None:
        """Stop all services."""
        for part in (self.agent, self.oned, self.flow, self.gate):
            part.close()


class Zone:
    """Three front-ends, of which at most one leads."""

    def __init__(self, ports: dict[str, int], base: str = "127.0.7.") -> None:
        """Start the front-ends, with fe1 as the leader."""
        self.ports = ports
        self.servers = [FrontEnd(f"fe{n}", f"{base}{n}", ports) for n in (1, 2, 3)]
        self.set_leaders("fe1")

    def __getitem__(self, name: str) -> FrontEnd:
        return next(server for server in self.servers if server.name == name)

    def __iter__(self) -> Iterator[FrontEnd]:
        return iter(self.servers)

    def set_leaders(self, *names: str) -> None:
        """Make exactly these servers claim leadership."""
        for server in self.servers:
            if server.name in names:
                server.agent.leads.set()
            else:
                server.agent.leads.clear()

    def received(self, part: str = "oned") -> list[tuple[str, str]]:
        """Return the server name and body of each complete request."""
        return [(server.name, body) for server in self for body in getattr(server, part).received]

    def close(self) -> None:
        """Stop all front-ends."""
        for server in self.servers:
            server.close()
