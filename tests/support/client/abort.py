"""Abort many calls with a TCP reset, bounded in count, time and concurrency."""

from __future__ import annotations

import contextlib
import itertools
import socket
import ssl
import struct
import threading
import time
import urllib.parse
import xmlrpc.client
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor

from tests.support.client.rpc import require_local_link

MAX_COUNT = 5000
MAX_SECONDS = 60.0
CONCURRENCY = 40
CONNECT_TIMEOUT_S = 5.0  # timeout for connecting and for the TLS handshake
LATE = 0.02  # seconds after which the balancer has forwarded a call
# With this SO_LINGER value, closing a socket sends RST instead of FIN.
LINGER_RESET = struct.pack("ii", 1, 0)


class Target:
    """An endpoint and the harmless call to abort there, which needs no session and changes nothing."""

    def __init__(self, url: str, ca: str = "") -> None:
        """Reject an address that is not in a lab on this host."""
        parts = urllib.parse.urlsplit(url)
        self.host, self.port = parts.hostname or "", parts.port or 443
        require_local_link(self.host)
        self._context = ssl.create_default_context(cafile=ca) if parts.scheme == "https" else None
        body = xmlrpc.client.dumps(("one.zone.info",), "system.methodExist").encode()
        head = f"POST {parts.path or '/'} HTTP/1.1\r\nHost: {self.host}\r\nContent-Type: text/xml\r\n"
        self.call = f"{head}Content-Length: {len(body)}\r\n\r\n".encode() + body

    @contextlib.contextmanager
    def connected(self) -> Iterator[socket.socket]:
        """Open a connection that is closed with a reset."""
        with socket.create_connection((self.host, self.port), CONNECT_TIMEOUT_S) as connection:
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, LINGER_RESET)
            yield connection

    @contextlib.contextmanager
    def connected_with_tls(self) -> Iterator[socket.socket]:
        """Open a connection like `connected`, and complete the TLS handshake if the URL is https."""
        with self.connected() as connection:
            if self._context is None:
                yield connection
                return
            with self._context.wrap_socket(connection, server_hostname=self.host) as secure:
                yield secure


def connect(target: Target) -> None:
    """Reset right after the TCP handshake."""
    with target.connected():
        pass


def handshake(target: Target) -> None:
    """Reset right after the TLS handshake."""
    with target.connected_with_tls():
        pass


def half(target: Target) -> None:
    """Reset in the middle of the headers."""
    with target.connected_with_tls() as connection:
        connection.sendall(target.call[:30])


def headers(target: Target) -> None:
    """Reset in the middle of the body."""
    with target.connected_with_tls() as connection:
        connection.sendall(target.call[:-20])


def whole(target: Target) -> None:
    """Reset right after a complete request."""
    with target.connected_with_tls() as connection:
        connection.sendall(target.call)


def late(target: Target) -> None:
    """Reset while a complete request is being forwarded or answered."""
    with target.connected_with_tls() as connection:
        connection.sendall(target.call)
        time.sleep(LATE)


KINDS: dict[str, Callable[[Target], None]] = {
    kind.__name__: kind for kind in (connect, handshake, half, headers, whole, late)
}


def abort(
    url: str, ca: str = "", count: int = 600, seconds: float = 20.0, kinds: Sequence[str] = tuple(KINDS)
) -> Counter[str]:
    """Abort `count` calls, or as many as fit in `seconds`. Return the counts by kind, with failures as `refused`."""
    if not 0 < count <= MAX_COUNT or not 0 < seconds <= MAX_SECONDS:
        raise ValueError(f"{count} aborts in {seconds:g} s: the limit is {MAX_COUNT} in {MAX_SECONDS:g} s")
    target = Target(url, ca)
    end = time.monotonic() + seconds
    turns = itertools.islice(itertools.cycle(kinds), count)
    counts: Counter[str] = Counter()
    lock = threading.Lock()

    def work() -> None:
        while time.monotonic() < end:
            with lock:
                kind = next(turns, None)
            if kind is None:
                return
            try:
                KINDS[kind](target)
            except OSError:
                kind = "refused"
            with lock:
                counts[kind] += 1

    with ThreadPoolExecutor(CONCURRENCY) as pool:
        for future in [pool.submit(work) for _ in range(CONCURRENCY)]:
            future.result()
    return counts
