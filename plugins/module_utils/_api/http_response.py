# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A minimal HTTP response reader.

A health agent reads about 15 responses a second, and the standard library's parser uses more CPU than the rest of the
request.
"""

from __future__ import annotations

import math
import socket
from collections.abc import Callable
from typing import NamedTuple

MAX_HEAD_BYTES = 16 * 1024
MAX_CHUNK_BYTES = 64 * 1024


class HttpResponse(NamedTuple):
    """A complete HTTP response. `ends` is true if the server closes the connection."""

    status: int
    reason: str
    ends: bool
    body: bytes


def receive_chunk(line: socket.socket) -> bytes:
    """Receive the next chunk from a socket. Raise ConnectionResetError if the peer has closed it."""
    chunk = line.recv(MAX_CHUNK_BYTES)
    if not chunk:
        raise ConnectionResetError("closed")
    return chunk


def read_response(receive: Callable[[], bytes], max_bytes: float = math.inf) -> HttpResponse:
    """Read one HTTP response by calling `receive`, which returns the next chunk and raises at the end of input.

    Raise ValueError if the response is malformed or its body exceeds `max_bytes` bytes. A 200 response must have a
    Content-Length, as XML-RPC requires.
    """
    data = b""
    while b"\r\n\r\n" not in data:
        if len(data) > MAX_HEAD_BYTES:
            raise ValueError("has oversized headers")
        data += receive()
    head, _end, body = data.partition(b"\r\n\r\n")
    first, *lines = head.decode("latin-1").split("\r\n")
    version, status, reason = [*first.split(" ", 2), "", ""][:3]
    if not version.startswith("HTTP/") or not status.isdecimal():
        raise ValueError("is not HTTP")
    headers = {name.strip().lower(): value.strip() for name, _colon, value in (line.partition(":") for line in lines)}
    length = headers.get("content-length", "" if status == "200" else "0")
    if not length.isdecimal() or int(length) > max_bytes:
        raise ValueError("has a missing or excessive Content-Length")
    chunks, missing = [body], int(length) - len(body)
    while missing > 0:
        chunks.append(receive())
        missing -= len(chunks[-1])
    return HttpResponse(int(status), reason, headers.get("connection", "").lower() == "close", b"".join(chunks))
