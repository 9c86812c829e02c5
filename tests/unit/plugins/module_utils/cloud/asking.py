# SPDX-License-Identifier: Apache-2.0
"""A question asked as on a machine, and answers over HTTP."""

from __future__ import annotations

import socket
from collections.abc import Callable
from functools import partial
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils.cloud.probes import Options, ProbeValues, run_probes

HERE = "127.0.0.1"
SECONDS = 60.0  # nobody waits for it: a busy machine may


def ask(question: Callable[[Options], ProbeValues | None], **options: Any) -> ProbeValues:
    """What a question answers with these options."""
    return run_probes({"it": (partial(question, {"timeout": SECONDS, **options}), SECONDS)})["it"]


def http(status: str, body: str) -> Callable[[socket.socket], None]:
    """What gives every request this answer."""

    def talk(connection: socket.socket) -> None:
        with connection.makefile("rb") as stream:  # all of the request: what is left unread would reset the connection
            length = 0
            for line in iter(stream.readline, b"\r\n"):
                if line.lower().startswith(b"content-length:"):
                    length = int(line.split(b":")[1])
            stream.read(length)
        connection.sendall(f"HTTP/1.1 {status}\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())

    return talk
