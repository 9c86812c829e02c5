"""A busy client and a stalling one, for lab hosts only, bounded in count and time."""

from __future__ import annotations

import contextlib
import multiprocessing
import socket
import ssl
import time
import urllib.parse
from collections import Counter
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor

from tests.support.client.rpc import require_local_link

MAX_THREADS, MAX_CONNECTIONS, MAX_SECONDS = 400, 1500, 180.0
TIMEOUT_S = 60.0
# More than HAProxy buffers, so that the request reaches the server behind it.
STALLED_BODY = b"POST %s HTTP/1.1\r\nHost: cloud\r\nContent-Length: 100000\r\n\r\n" + b" " * 20_000


@contextlib.contextmanager
def busy(send: Callable[[], str], threads: int) -> Iterator[Counter[str]]:
    """Repeat a request from many threads during the block. Afterwards, the counter has the outcomes that it returned.

    The threads have their own process, or they would delay the caller's measurements through Python's lock.
    """
    if not 0 < threads <= MAX_THREADS:
        raise ValueError(f"{threads} threads: the limit is {MAX_THREADS}")
    context = multiprocessing.get_context("fork")
    stop, answered, results = context.Event(), context.Semaphore(0), context.SimpleQueue()
    end = time.monotonic() + MAX_SECONDS

    def repeat(_number: int) -> Counter[str]:
        outcomes: Counter[str] = Counter()
        while not stop.is_set() and time.monotonic() < end:
            outcomes[send()] += 1
            answered.release()
        return outcomes

    def run() -> None:
        with ThreadPoolExecutor(threads) as pool:
            results.put(sum(pool.map(repeat, range(threads)), Counter()))

    process, total = context.Process(target=run, daemon=True), Counter[str]()
    process.start()
    try:
        assert all(answered.acquire(timeout=TIMEOUT_S) for _ in range(threads)), "the busy client gets no responses"
        yield total
        assert time.monotonic() < end, "the busy client has stopped before the end of the block"
        stop.set()
        process.join(2 * TIMEOUT_S)
        assert process.exitcode == 0, "the busy client has failed"
        total += results.get()
    finally:
        process.kill()


@contextlib.contextmanager
def stalled(url: str, ca: str, count: int, text: bytes = b"") -> Iterator[list[socket.socket]]:
    """Hold connections that have sent a text, by default the start of a large request, and then do nothing."""
    if not 0 < count <= MAX_CONNECTIONS:
        raise ValueError(f"{count} connections: the limit is {MAX_CONNECTIONS}")
    parts = urllib.parse.urlsplit(url)
    host = parts.hostname or ""
    require_local_link(host)
    context = ssl.create_default_context(cafile=ca) if parts.scheme == "https" else None
    with contextlib.ExitStack() as stack:
        connections = []
        for _ in range(count):
            connection = stack.enter_context(socket.create_connection((host, parts.port or 443), TIMEOUT_S))
            if context:
                connection = stack.enter_context(context.wrap_socket(connection, server_hostname=host))
            connection.sendall(text or STALLED_BODY % (parts.path or "/").encode())
            connections.append(connection)
        yield connections


def is_silent(connection: socket.socket) -> bool:
    """Return whether the server has neither answered on a connection nor closed it."""
    connection.setblocking(False)
    try:
        connection.recv(1)
    except OSError as error:
        return isinstance(error, BlockingIOError | ssl.SSLWantReadError)
    return False
