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

Manner = Literal["answer", "close", "reset", "hang", "late"]

ANSWER = b"<?xml version='1.0'?><methodResponse><params/></methodResponse>"
RESET = struct.pack("ii", 1, 0)
LONG = 120.0  # seconds; longer than any test waits


class Listener:
    """A fake service on a front-end's port that accepts up to ROOM concurrent connections."""

    ROOM = 200

    def __init__(self, address: str, port: int, name: str) -> None:
        self.address, self.port, self.name = address, port, name
        self.manner: Manner = "answer"
        self.received: list[str] = []
        self.halves = 0
        self.ended = False
        self.pause = 0.0
        self.go_on = threading.Event()
        self._room = threading.Semaphore(self.ROOM)
        self.socket = self._open()

    def _open(self) -> socket.socket:
        listening = socket.socket()
        listening.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        listening.bind((self.address, self.port))
        listening.listen(128)
        threading.Thread(target=self._take, args=(listening,), daemon=True).start()
        return listening

    def close(self) -> None:
        """Refuse all further connections."""
        with contextlib.suppress(OSError):
            self.socket.shutdown(socket.SHUT_RDWR)
        self.socket.close()
        self.go_on.set()

    def _take(self, listening: socket.socket) -> None:
        while True:
            self._room.acquire()
            try:
                connection, _ = listening.accept()
            except OSError:
                return
            try:
                connection.getpeername()
            except OSError:
                self.ended = True
                listening.close()
                return
            threading.Thread(target=self._serve, args=(connection,), daemon=True).start()

    def _serve(self, connection: socket.socket) -> None:
        with connection, contextlib.suppress(OSError):
            connection.settimeout(LONG)
            request = self._read(connection)
            if request is None:
                self.halves += 1
            else:
                # Read the behavior first: a test may change it as soon as it sees the request.
                manner = self.manner
                self.received.append(request)
                self._say(connection, manner)
        self._room.release()

    def _say(self, connection: socket.socket, manner: Manner) -> None:
        if manner in ("hang", "late"):
            self.go_on.wait(LONG)
        if manner == "reset":
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, RESET)
        elif manner in ("answer", "late"):
            time.sleep(self.pause)
            head = f"HTTP/1.1 200 OK\r\nConnection: close\r\nX-By: {self.name}\r\nContent-Length: {len(ANSWER)}\r\n\r\n"
            connection.sendall(head.encode() + ANSWER)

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
        self.serves, self.silent, self.leaves = True, False, False
        # The number of requests for /leader.
        self.asked = 0
        self._end = threading.Event()
        agent = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                if agent.silent:
                    agent._end.wait(LONG)
                path, _, query = self.path.partition("?")
                if path == "/leader":
                    agent.asked += 1
                    if query and self.headers["X-Haproxy-Server-State"].startswith("DOWN"):
                        # Like the real agent, withhold the 503 from a balancer that can wait.
                        agent.leads.wait(int(query.removeprefix("wait_ms=")) / 1000)
                good = {"/leader": agent.leads.is_set(), "/server": agent.serves}[path]
                body = b"{}" if good else b'{"reason": "another leads"}'
                self.send_response(404 if agent.leaves else 200 if good else 503)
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
        self.lead("fe1")

    def __getitem__(self, name: str) -> FrontEnd:
        return next(server for server in self.servers if server.name == name)

    def __iter__(self) -> Iterator[FrontEnd]:
        return iter(self.servers)

    def lead(self, *names: str) -> None:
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
