"""Connections that stay open during a change: one idle between two pages, and others in the middle of a call."""

from __future__ import annotations

import http.client
import threading
import urllib.parse
import xmlrpc.client
from collections import Counter
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager

from tests.support.client.rpc import Connection, require_local_link

CALLS = 3
PAUSE = 1.5  # seconds between pages, and between the halves of a call, so that a call is always in progress

Wait = Callable[[float], bool]


@contextmanager
def held(web: str, api: str, ca: str) -> Iterator[Counter[str]]:
    """Keep the connections busy during the block. The outcomes of all requests are counted when it ends."""
    stop, outcomes = threading.Event(), Counter[str]()

    def count(kind: str, send: Callable[[], int]) -> None:
        try:
            outcomes[f"{kind}: {send()}"] += 1
        except (OSError, http.client.HTTPException) as error:
            outcomes[f"{kind}: {type(error).__name__} {error}"] += 1

    def pages() -> None:
        with closing(_connection(web, ca)) as connection:
            while not stop.wait(PAUSE):
                count("page", lambda: _page(connection, urllib.parse.urlsplit(web).path or "/"))

    def calls(number: int) -> None:
        stop.wait(number * PAUSE / CALLS)
        while not stop.is_set():
            with closing(_connection(api, ca)) as connection:
                count("call", lambda: _call(connection, stop.wait))

    with ThreadPoolExecutor(CALLS + 1) as pool:
        jobs = [pool.submit(pages), *(pool.submit(calls, number) for number in range(CALLS))]
        try:
            yield outcomes
        finally:
            stop.set()
    for job in jobs:
        job.result()


def _connection(url: str, ca: str) -> Connection:
    connection = Connection(urllib.parse.urlsplit(url), 10, ca)
    require_local_link(connection.host)
    return connection


def _status(connection: Connection) -> int:
    answer = connection.getresponse()
    answer.read()
    return answer.status


def _page(connection: Connection, path: str) -> int:
    """Request a page on the previous page's connection, unless the server announced that it would close it."""
    connection.request("GET", path)
    return _status(connection)


def _call(connection: Connection, wait: Wait) -> int:
    """Send the start of a request, pause, and send the rest."""
    body = xmlrpc.client.dumps(("nobody:nothing",), methodname="one.zone.raftstatus").encode()
    connection.putrequest("POST", "/RPC2")
    connection.putheader("Content-Length", str(len(body)))
    connection.endheaders(body[:20])
    wait(PAUSE)
    connection.send(body[20:])
    return _status(connection)
