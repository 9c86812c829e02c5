# SPDX-License-Identifier: Apache-2.0
"""The health agent's HTTP server: request parsing, limits and long polls."""

from __future__ import annotations

import contextlib
import random
import socket
import struct
import time
from http import client
from unittest import mock

import pytest
from ansible_collections.nebula.ha.plugins.daemons.health_agent.http_server import (
    MAX_CLIENT_CONNECTIONS,
    MAX_PARSED,
    MAX_REQUEST_BYTES,
)

from tests.support.pace import quickest
from tests.support.programs import DAEMONS
from tests.unit.plugins.daemons.health_agent.components import RunningServer, read_until_closed
from tests.unit.plugins.daemons.health_agent.harness import WAIT_TIMEOUT_S, wait_for


def read_response(connection: socket.socket) -> bytes:
    """Read one response with a short JSON body."""
    data = b""
    while not data.endswith(b"}\n"):
        more = connection.recv(1)
        assert more, data
        data += more
    return data


def is_closed(connection: socket.socket) -> bool:
    """Return whether the server closed the connection without sending data."""
    try:
        return connection.recv(1) == b""
    except ConnectionError:
        return True
    except TimeoutError:
        return False


GET = b"GET /a HTTP/1.1\r\nHost: x\r\n\r\n"


def test_http_server_handles_get_head_and_unknown_paths(http: RunningServer) -> None:
    reply = http.send(b"GET /a HTTP/1.0\r\n\r\n")
    assert reply.startswith(b"HTTP/1.1 200 OK\r\n")
    assert b"\r\nConnection: close\r\n" in reply
    assert reply.endswith(b'\r\n\r\n{"a": 1}\n')
    assert http.send(b"HEAD /a HTTP/1.0\r\n\r\n").endswith(b"\r\n\r\n")
    assert b" 404 " in http.send(b"GET /b HTTP/1.0\r\n\r\n")


def test_keep_alive_handles_fragmented_and_pipelined_requests(http: RunningServer) -> None:
    with http.open() as connection:
        for byte in GET:
            connection.sendall(bytes([byte]))
        assert b"\r\nConnection: keep-alive\r\n" in read_response(connection)
        connection.sendall(GET + GET + b"GET /a HTTP/1.1\r\nConnection: Close\r\n\r\n")
        assert read_until_closed(connection).count(b"HTTP/1.1 200 OK") == 3


@pytest.mark.parametrize(
    ("request_", "status"),
    [
        (b"POST /a HTTP/1.1\r\n\r\n", b"405"),
        (b"GET /a HTTP/1.1\r\nContent-Length: 5\r\n\r\nhello", b"400"),
        (b"GET /a HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n", b"400"),
        (b"GET http://x/a HTTP/1.1\r\n\r\n", b"400"),
        (b"GET /a\r\n\r\n", b"400"),
        (b"GET /a HTTP/0.9\r\n\r\n", b"400"),
        (b"GET /a HTTP/2.0\r\n\r\n", b"400"),
        (b"\x16\x03\x01\x02\x00\r\n\r\n", b"400"),
        (b"GET /a HTTP/1.1\r\nContent-Type: multipart/mixed; boundary*=idna''x\r\n\r\n", b"400"),
        (b"GET /a HTTP/1.1\r\nX: " + b"x" * MAX_REQUEST_BYTES, b"431"),
    ],
)
def test_invalid_http_request_is_rejected(http: RunningServer, request_: bytes, status: bytes) -> None:
    assert http.send(request_).startswith(b"HTTP/1.1 " + status)


def test_aborted_connections_are_released_silently(http: RunningServer, capfd: pytest.CaptureFixture[str]) -> None:
    for request in (GET, GET[:9], long_poll_request()):
        with http.open() as connection:
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            connection.sendall(request)
    assert b" 200 " in http.send(b"GET /a HTTP/1.0\r\n\r\n")
    wait_for("the connections' release", lambda: not http.server._clients)
    assert capfd.readouterr().err == ""


def test_client_outside_allowlist_is_forbidden(http: RunningServer) -> None:
    assert b" 403 " in http.send(GET, source="127.0.0.2")
    assert b" 200 " in http.send(b"GET /a HTTP/1.0\r\n\r\n", source="127.0.1.9")


def test_slow_request_times_out(http: RunningServer) -> None:
    started = time.monotonic()
    with http.open() as slow:
        slow.sendall(b"GET /a HT")
        slow.settimeout(0.3)
        while not is_closed(slow):
            with contextlib.suppress(OSError):
                slow.sendall(b"x")
            assert time.monotonic() - started < WAIT_TIMEOUT_S
        assert time.monotonic() - started > 1.5


def test_client_that_does_not_read_is_disconnected(http: RunningServer) -> None:
    http.body = b"x" * 3_000_000
    try:
        with http.open() as connection:
            connection.sendall(GET * 5)
            connection.recv(1, socket.MSG_PEEK)  # Wait until the server has begun its response.
            ticks = http.ticks
            assert b" 404 " in http.send(b"GET /b HTTP/1.0\r\n\r\n"), "other clients are not blocked"
            wait_for("further ticks", lambda: http.ticks - ticks > 20)
            wait_for("the client's disconnection", lambda: not http.server._clients)
            took = 0
            with contextlib.suppress(ConnectionError):
                while more := connection.recv(1_000_000):
                    took += len(more)
            assert took < 5 * len(http.body)
    finally:
        http.body = b'{"a": 1}\n'


def test_oldest_connection_is_closed_at_per_client_limit(http: RunningServer, monkeypatch: pytest.MonkeyPatch) -> None:
    # Raise the request timeout, so that only the connection limit closes a connection.
    monkeypatch.setattr(f"{DAEMONS}.health_agent.http_server.REQUEST_SECONDS", 2 * WAIT_TIMEOUT_S)
    connections = [http.open() for _ in range(MAX_CLIENT_CONNECTIONS * 3)]
    try:
        for connection in connections:
            connection.sendall(b"GET /a")
        with http.open() as one:
            one.sendall(GET)
            assert b" 200 " in read_response(one)
        connections[0].settimeout(WAIT_TIMEOUT_S)
        assert is_closed(connections[0])
        with http.open("127.0.1.1") as other:
            other.sendall(GET)
            assert b" 200 " in read_response(other)
    finally:
        for connection in connections:
            connection.close()


@pytest.fixture
def unlimited_wait(monkeypatch: pytest.MonkeyPatch) -> None:
    """Raise the long-poll limit so far that any 503 that a test receives was sent without waiting."""
    monkeypatch.setattr(f"{DAEMONS}.health_agent.http_server.MAX_WAIT_MS", 600_000)


IMMEDIATE_S = 10.0  # seconds: less than IDLE_SECONDS


def long_poll_request(wait: str = "600000", state: str = "DOWN") -> bytes:
    """Build an HAProxy check that allows the response to be delayed by `wait` milliseconds."""
    return f"GET /leader?wait_ms={wait} HTTP/1.1\r\nX-Haproxy-Server-State: {state}; x=y\r\n\r\n".encode()


def test_balancers_long_poll_returns_as_soon_as_the_server_becomes_leader(unlimited_wait: None) -> None:
    """The agent withholds its 503 as long as the balancer allows, and sends the 200 as soon as its server leads."""
    http = RunningServer(tick_s=600.0)
    with http.open() as connection:
        connection.sendall(long_poll_request())
        connection.settimeout(0.3)
        with pytest.raises(TimeoutError):
            connection.recv(1)
        assert b" 503 " in http.send(b"GET /leader HTTP/1.0\r\n\r\n"), "other clients are not blocked"
        http.leads = True
        http.server.wake()
        connection.settimeout(IMMEDIATE_S)
        assert b" 200 " in read_response(connection)


@pytest.mark.parametrize(("wait", "least", "most"), [("300", 0.2, 0.8), ("9" * 400, 0.9, 1.5)])
def test_long_poll_ends_after_requested_or_maximum_wait(
    http: RunningServer, wait: str, least: float, most: float
) -> None:
    def measure_wait() -> float:
        started = time.monotonic()
        with http.open() as connection:
            connection.sendall(long_poll_request(wait))
            assert b" 503 " in read_response(connection)
        return time.monotonic() - started

    assert least <= quickest(measure_wait, most) < most


@pytest.mark.parametrize(
    "request_",
    [
        long_poll_request(state="UP"),
        long_poll_request(state="UP 1/2"),
        long_poll_request("0"),
        long_poll_request("-5"),
        long_poll_request("²"),
        long_poll_request(""),
    ],
)
def test_long_poll_returns_503_at_once_if_the_balancer_considers_the_server_up(
    http: RunningServer, unlimited_wait: None, request_: bytes
) -> None:
    """A balancer that sends no valid wait time also gets the 503 immediately."""
    with http.open() as connection:
        connection.settimeout(IMMEDIATE_S)
        connection.sendall(request_)
        assert b" 503 " in read_response(connection)


def test_pipelined_request_ends_a_long_poll(http: RunningServer, unlimited_wait: None) -> None:
    """Requests must not pile up behind a long poll. A client that disconnects is no longer counted as waiting."""
    with http.open() as connection:
        connection.sendall(long_poll_request())
        assert b" 503 " in http.send(b"GET /leader HTTP/1.0\r\n\r\n")
        connection.settimeout(IMMEDIATE_S)
        connection.sendall(GET)
        assert [b" 503 " in read_response(connection), b" 200 " in read_response(connection)] == [True, True]
        connection.sendall(long_poll_request())
    wait_for("an empty waiting list", lambda: not http.server._waiting, IMMEDIATE_S)


def test_agent_assumes_haproxy_sees_it_as_up_until_its_last_200_expires_or_it_sends_503() -> None:
    http = RunningServer()
    http.leads = True
    for wait in ("1", "2"):
        assert b" 200 " in http.send(long_poll_request(wait, "UP").replace(b"HTTP/1.1", b"HTTP/1.0"))
    assert http.server.is_considered_up(time.monotonic())
    assert not http.server.is_considered_up(time.monotonic() + WAIT_TIMEOUT_S), "the last 200 has expired"
    http.leads = False
    assert b" 503 " in http.send(long_poll_request("0", "UP").replace(b"HTTP/1.1", b"HTTP/1.0"))
    assert not http.server.is_considered_up(time.monotonic())


def test_repeated_check_is_parsed_once_and_gets_the_current_state() -> None:
    http, check = RunningServer(), long_poll_request("0", "UP").replace(b"HTTP/1.1", b"HTTP/1.0")
    with mock.patch.object(client, "parse_headers", wraps=client.parse_headers) as parse:
        for leads in (True, False, True):
            http.leads = leads
            assert (b" 200 " if leads else b" 503 ") in http.send(check)
            assert http.server.is_considered_up(time.monotonic()) is leads
    assert parse.call_count == 1
    assert b" 403 " in http.send(check, source="127.0.0.2")


def test_repeated_input_gets_the_same_responses_in_bounded_memory() -> None:
    http, rng = RunningServer(), random.Random(1)
    for number in range(4 * MAX_PARSED):
        method, path = rng.choice(("GET", "HEAD", "POST")), rng.choice(("/a", "/b", "/leader"))
        data = rng.choice((b"", b"", GET)) + f"{method} {path}?{number} HTTP/1.0\r\n\r\n".encode()
        assert http.send(data) == http.send(data) != b""
        assert len(http.server.parsed) <= MAX_PARSED


def test_start_of_a_request_is_not_taken_for_an_earlier_request(http: RunningServer) -> None:
    for path, status in ((b"a", b" 200 "), (b"b", b" 404 ")):
        with http.open() as connection:
            connection.sendall(GET + b"GET /")
            read_response(connection)
            connection.sendall(path + b" HTTP/1.0\r\n\r\n")
            assert status in read_until_closed(connection)
