# SPDX-License-Identifier: Apache-2.0
"""Helpers to run a probe as a host would, and to serve canned HTTP responses."""

from __future__ import annotations

import socket
from collections.abc import Callable
from functools import partial
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._health.probes import Options, ProbeValues, run_probes

from tests.support.pace import TIMEOUT_S

LOOPBACK = "127.0.0.1"


def run_probe(probe: Callable[[Options], ProbeValues | None], **options: Any) -> ProbeValues:
    """Run a probe with these options and return its result."""
    return run_probes({"it": (partial(probe, {"timeout": TIMEOUT_S, **options}), TIMEOUT_S)})["it"]


def http_responder(status: str, body: str) -> Callable[[socket.socket], None]:
    """Return a connection handler that sends this response to every request."""

    def handle(connection: socket.socket) -> None:
        with connection.makefile("rb") as stream:  # read the whole request: unread data would reset the connection
            length = 0
            for line in iter(stream.readline, b"\r\n"):
                if line.lower().startswith(b"content-length:"):
                    length = int(line.split(b":")[1])
            stream.read(length)
        connection.sendall(f"HTTP/1.1 {status}\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())

    return handle
