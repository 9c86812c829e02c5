# SPDX-License-Identifier: Apache-2.0
"""The health agent's components in isolation: HTTP server limits, leader file, configuration, log scanner."""

from __future__ import annotations

import contextlib
import dataclasses
import json
import os
import socket
import struct
import subprocess
import threading
import time
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

import pymysql
import pytest
from ansible_collections.nebula.ha.plugins.daemons.health_agent import database as agent_database
from ansible_collections.nebula.ha.plugins.daemons.health_agent.config import Allowed, ConfigError, Peer, parse
from ansible_collections.nebula.ha.plugins.daemons.health_agent.database import LogScanner, QueryTimeout
from ansible_collections.nebula.ha.plugins.daemons.health_agent.draining import calls, count
from ansible_collections.nebula.ha.plugins.daemons.health_agent.fence import FenceProbe
from ansible_collections.nebula.ha.plugins.daemons.health_agent.http_server import (
    MAX_CLIENT_CONNECTIONS,
    MAX_REQUEST_BYTES,
    HttpServer,
)
from ansible_collections.nebula.ha.plugins.daemons.health_agent.leader_file import LeaderFile
from ansible_collections.nebula.ha.plugins.daemons.health_agent.nftables import ONEADMIN, rules
from ansible_collections.nebula.ha.plugins.daemons.health_agent.nftables import main as fence_main
from ansible_collections.nebula.ha.plugins.daemons.health_agent.oned import OnedProbe, digest
from ansible_collections.nebula.ha.plugins.daemons.health_agent.peers import (
    AgentConnection,
    PeerError,
    parse_peer_status,
)
from ansible_collections.nebula.ha.plugins.daemons.health_agent.state import AgentState, DatabaseStatus, PeerStatus
from ansible_collections.nebula.ha.plugins.daemons.health_agent.vote import Vote, VoteReader
from ansible_collections.nebula.ha.plugins.module_utils._api.model import (
    DatabaseState,
    FailureKind,
    LogFacts,
    RaftStatus,
    ServerResponse,
    ServerState,
)
from ansible_collections.nebula.ha.plugins.module_utils._raft.leadership import (
    NEVER,
    Leadership,
    Limits,
    Observation,
    Role,
)
from hypothesis import given
from hypothesis import settings as examples
from hypothesis import strategies as st

from lab.standin.tests.zone import Database
from tests.support.pace import quickest
from tests.support.ports import free_port
from tests.support.programs import DAEMONS
from tests.unit.plugins.daemons.health_agent.harness import SESSION, WAIT_TIMEOUT_S, FakeOned, wait_for

# The HTTP server


class RunningServer:
    def __init__(self, tick_s: float = 0.05) -> None:
        self.port = free_port()
        self.body = b'{"a": 1}\n'
        self.ticks = 0
        self.leads = False
        allowed = Allowed(["127.0.0.1", "127.0.1.0/24"])
        self.server = HttpServer(("127.0.0.1", self.port), allowed, self.page, self.tick, tick_s)
        threading.Thread(target=self.server.serve, daemon=True).start()

    def page(self, path: str) -> tuple[int, str, bytes]:
        if path == "/leader":
            return 200 if self.leads else 503, "application/json", b"{}\n"
        return (200, "application/json", self.body) if path == "/a" else (404, "application/json", b"{}\n")

    def tick(self) -> None:
        self.ticks += 1

    def open(self, source: str = "127.0.0.1") -> socket.socket:
        return socket.create_connection(("127.0.0.1", self.port), WAIT_TIMEOUT_S, source_address=(source, 0))

    def send(self, request: bytes, source: str = "127.0.0.1") -> bytes:
        """Send a request, and read until the server closes the connection."""
        with self.open(source) as connection:
            connection.sendall(request)
            return read_until_closed(connection)


def read_until_closed(connection: socket.socket) -> bytes:
    data = b""
    while more := connection.recv(65536):
        data += more
    return data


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


@pytest.fixture(scope="module")
def http() -> RunningServer:
    return RunningServer()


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
            time.sleep(0.2)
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


def test_long_poll_returns_as_soon_as_the_server_leads(unlimited_wait: None) -> None:
    """The 503 is withheld for as long as the balancer allows, and the 200 does not wait for the next tick."""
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
    """Requests must not pile up behind a long poll. A client that disconnects leaves the waiting list."""
    with http.open() as connection:
        connection.sendall(long_poll_request())
        assert b" 503 " in http.send(b"GET /leader HTTP/1.0\r\n\r\n")
        connection.settimeout(IMMEDIATE_S)
        connection.sendall(GET)
        assert [b" 503 " in read_response(connection), b" 200 " in read_response(connection)] == [True, True]
        connection.sendall(long_poll_request())
    wait_for("an empty waiting list", lambda: not http.server._waiting, IMMEDIATE_S)


def test_server_is_considered_up_until_last_200_expires_or_503_follows() -> None:
    http = RunningServer()
    http.leads = True
    for wait in ("1", "2"):
        assert b" 200 " in http.send(long_poll_request(wait, "UP").replace(b"HTTP/1.1", b"HTTP/1.0"))
    assert http.server.is_considered_up(time.monotonic())
    assert not http.server.is_considered_up(time.monotonic() + WAIT_TIMEOUT_S), "the last 200 has expired"
    http.leads = False
    assert b" 503 " in http.send(long_poll_request("0", "UP").replace(b"HTTP/1.1", b"HTTP/1.0"))
    assert not http.server.is_considered_up(time.monotonic())


# Calls in progress

ADDRESSES = st.tuples(st.integers(0, 2**32 - 1), st.integers(1, 65535)).map(lambda at: f"{at[0]:08X}:{at[1]:04X}")
STATES = st.sampled_from(["01", "06", "08", "0A"])
ROWS = st.lists(st.tuples(ADDRESSES, ADDRESSES, STATES, st.integers(0, 3)), max_size=8)


def kernel_table(rows: Sequence[tuple[str, str, str, int]]) -> str:
    lines = [
        f"{number:4}: {own} {other} {state} 00000000:00000000 00:00000000 00000000 {user:5} 0 1 1 0000000000000000 20"
        for number, (own, other, state, user) in enumerate(rows)
    ]
    return "\n".join(["  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  ...", *lines])


@examples(max_examples=200)
@given(ROWS, st.integers(0, 5), st.integers(0, 5))
def test_open_call_count_ignores_unrelated_and_agent_connections(
    others: list[tuple[str, str, str, int]], users: int, asked: int
) -> None:
    """The kernel's table lists both ends of a local connection."""
    port, own, agent = 2633, "0100007F:0A49", 7
    rest_ = [row for row in others if not any(place.endswith(":0A49") for place in row[:2])]
    clients = [(f"0200000A:{40000 + number:04X}", 0) for number in range(users)]
    clients += [(f"0100007F:{50000 + number:04X}", agent) for number in range(asked)]
    ends = [(own, client, "01", 9869) for client, _user in clients]
    ends += [(client, own, "01", user) for client, user in clients if user]
    assert count(kernel_table([*rest_, *ends]), port, agent) == users


def test_open_api_connections_are_counted_from_the_kernels_tcp_table() -> None:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        port = listener.getsockname()[1]
        assert calls(port, except_uid=-1) == 0
        with socket.create_connection(("127.0.0.1", port)):
            assert calls(port, except_uid=-1) == 1
            assert calls(port, except_uid=os.getuid()) == 0


# The connection to a peer's agent


def test_closed_peer_connection_is_reopened(http: RunningServer) -> None:
    connection = AgentConnection("127.0.0.1", http.port, 2.0)
    assert connection.get("/a") == http.body
    assert connection._socket is not None
    connection._socket.shutdown(socket.SHUT_RDWR)
    assert connection.get("/a") == http.body
    with pytest.raises(PeerError, match="status 404"):
        connection.get("/b")


def test_peer_timeout_and_refusal_are_reported() -> None:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        connection = AgentConnection("127.0.0.1", listener.getsockname()[1], 0.3)
        with pytest.raises(PeerError, match=r"did not respond within 0\.3 s") as caught:
            connection.get("/a")
        assert caught.value.kind is FailureKind.TIMEOUT
    refused = AgentConnection("127.0.0.1", free_port(), 0.3)
    with pytest.raises(PeerError, match="is not running"):
        refused.get("/a")


@pytest.mark.parametrize("head", ["Content-Length: 99999999", "X: y", "Content-Length: -1"])
def test_peer_response_with_invalid_length_is_rejected(head: str) -> None:
    with socket.create_server(("127.0.0.1", 0)) as listener:

        def serve() -> None:
            # The listener may be closed before a second request arrives.
            with contextlib.suppress(OSError):
                for _ in range(2):
                    connection, _address = listener.accept()
                    connection.sendall(f"HTTP/1.1 200 OK\r\n{head}\r\n\r\nbody".encode())

        threading.Thread(target=serve, daemon=True).start()
        with pytest.raises(PeerError, match="missing or excessive Content-Length"):
            AgentConnection("127.0.0.1", listener.getsockname()[1], WAIT_TIMEOUT_S).get("/a")


STATUS: dict[str, Any] = {
    "name": "one2",
    "endpoint": "http://whatever",
    "age": 0.25,
    "raft": {
        "server_id": 1,
        "state": "follower",
        "term": 5,
        "voted_for": -1,
        "commit": 9,
        "index": 10,
        "log_term": 5,
        "fedlog_index": -1,
    },
    "zone": None,
    "version": None,
    "failure": None,
    "machine": {
        "database": "ok",
        "database_detail": "",
        "disk_free": 1,
        "disk_total": 2,
        "log": None,
        "credentials": None,
    },
}
PEER = Peer("one2", "http://10.0.0.2:2633/RPC2", "10.0.0.2", 2640)


UNKNOWN = PeerStatus(Observation("one2", PEER.endpoint), ServerResponse(PEER.endpoint))


def parse_status(before: PeerStatus = UNKNOWN, asked: float = 100.0, **changes: Any) -> PeerStatus:
    text = json.dumps(STATUS | changes).encode()
    return parse_peer_status(text, PEER, asked, before, 1.5)


def test_peer_status_is_dated_by_request_time_minus_reported_age() -> None:
    found = parse_status()
    assert (found.view.seen, found.asked, found.heard) == (99.75, 99.75, 100.0)
    assert found.answer == ServerResponse(PEER.endpoint, found.view.raft)
    assert found.view.raft is not None
    assert found.view.raft.state is ServerState.FOLLOWER
    # A negative age cannot make the status newer than the request.
    assert parse_status(age=-5.0).view.seen == 100.0


def test_last_raft_status_is_kept_when_peers_oned_fails() -> None:
    before = parse_status()
    refused = {"kind": "refused", "detail": "connection refused", "errno": None}
    failed = parse_status(before, 101.0, raft=None, failure=refused)
    assert (failed.view.raft, failed.view.seen, failed.asked) == (before.view.raft, before.view.seen, 100.75)
    assert failed.view.gone
    assert failed.answer.raft is None


def test_peers_responsive_period_restarts_after_a_gap_in_its_responses() -> None:
    first = parse_status()
    second = parse_status(first, 101.0)
    assert (second.heard, second.since) == (101.0, 100.0)
    # A single lost request does not interrupt the peer's responsive period.
    assert parse_status(dataclasses.replace(second, machine=None), 102.0).since == 100.0
    assert parse_status(second, 103.0).since == 103.0


@pytest.mark.parametrize("text", [b"", b"[]", b"\xff", b'{"name": "x"}', json.dumps(STATUS | {"raft": {}}).encode()])
def test_invalid_peer_status_is_rejected(text: bytes) -> None:
    with pytest.raises(PeerError):
        parse_peer_status(text, PEER, 100.0, UNKNOWN, 1.5)


# The leader file, which activates the leader's services

LIMITS = Limits()


def leadership(role: Role, term: int | None = 5, confirmed: float = NEVER) -> Leadership:
    return Leadership(role, "", term, confirmed)


def test_leader_file_tracks_confirmed_leadership(tmp_path: Path) -> None:
    path = tmp_path / "leads"
    leads = LeaderFile(str(path), 0.0)

    def follow(role: Role, now: float, term: int = 5, confirmed: float = NEVER) -> str:
        changed = leads.follow(leadership(role, term, confirmed), now, LIMITS)
        text = path.read_text() if path.exists() else ""
        assert changed is (text != follow.before)  # type: ignore[attr-defined]
        follow.before = text  # type: ignore[attr-defined]
        assert [item.name for item in tmp_path.iterdir()] == (["leads"] if text else [])
        return text

    follow.before = ""  # type: ignore[attr-defined]
    # An unconfirmed leader does not create the file, however recent its last confirmation.
    assert follow(Role.UNCONFIRMED, 0.0, confirmed=0.0) == ""
    assert follow(Role.LEADS, 1.0, confirmed=0.8) == "5\n"
    assert follow(Role.LEADS, 2.0, confirmed=1.8) == "5\n"
    assert follow(Role.UNCONFIRMED, 11.8) == "5\n"
    assert follow(Role.UNCONFIRMED, 11.9) == ""
    assert follow(Role.UNCONFIRMED, 12.0) == ""
    assert follow(Role.LEADS, 13.0, term=6, confirmed=13.0) == "6\n"
    # A new term is not written until it is confirmed.
    assert follow(Role.UNCONFIRMED, 14.0, term=7) == "6\n"
    assert follow(Role.LEADS, 14.5, term=7, confirmed=14.5) == "7\n"
    assert follow(Role.FOLLOWS, 14.6, term=8) == ""
    assert follow(Role.LEADS, 15.0, term=9, confirmed=15.0) == "9\n"
    assert follow(Role.GONE, 15.1) == ""


def test_directory_is_touched_again_after_each_leader_file_change(tmp_path: Path) -> None:
    """systemd also watches the directory, and can miss the first event."""
    leads = LeaderFile(str(tmp_path / "leads"), 0.0)

    def touches_directory(role: Role, now: float) -> bool:
        os.utime(tmp_path, (0, 0))
        changed = leads.follow(leadership(role, 5, now), now, LIMITS)
        return not changed and tmp_path.stat().st_mtime > 0

    assert not touches_directory(Role.FOLLOWS, 1.0)
    for role, begun in ((Role.LEADS, 2.0), (Role.FOLLOWS, 12.0)):
        assert [later for later in (0.0, 0.9, 1.0, 1.1, 5.0) if touches_directory(role, begun + later)] == [1.0]


def test_restarted_agent_adopts_the_leader_file(tmp_path: Path) -> None:
    path = tmp_path / "leads"
    path.write_text("5\n")
    leads = LeaderFile(str(path), 100.0)
    assert not leads.follow(leadership(Role.UNCONFIRMED), 109.0, LIMITS)
    assert not leads.follow(leadership(Role.LEADS, 5, 109.0), 109.0, LIMITS)
    assert leads.follow(leadership(Role.UNCONFIRMED), 119.1, LIMITS)
    assert not path.exists()


def test_oned_start_id_is_not_cached(tmp_path: Path) -> None:
    """With a cached start ID, the next oned would be stopped in place of the previous one."""
    link = tmp_path / "start"
    agent = AgentState(parse(settings(start_link=str(link)), ""), 0.0)
    assert agent.start == ""
    for start in ("first", "second"):
        link.symlink_to(start)
        assert agent.start == start
        link.unlink()


def test_unresponsive_leader_is_written_to_fence_file_unless_disabled(tmp_path: Path) -> None:
    peers = [{"name": name, "endpoint": f"http://{name}:2633/RPC2", "address": name, "port": 1} for name in ("b", "c")]
    now = time.monotonic()
    for file, named in (("", []), (str(tmp_path / "fence"), ["b"])):
        agent = AgentState(parse(settings(peers=peers, fence_file=file), ""), now)
        unresponsive, heard = agent.peers
        led = dataclasses.replace(unresponsive.view, raft=RaftStatus(1, ServerState.LEADER, 7, 1, 9, 9, 7, -1))
        agent.peers = [
            dataclasses.replace(unresponsive, view=led, start="s", heard=now - 60, since=now - 90),
            dataclasses.replace(heard, heard=now, since=now - 90),
        ]
        FenceProbe(agent)()
        assert [path.read_text().strip() for path in tmp_path.iterdir()] == named


# Settings


def settings(**changes: Any) -> str:
    values: dict[str, Any] = {
        "name": "one1",
        "endpoint": "http://10.0.0.1:2633/RPC2",
        "listen": {"address": "10.0.0.1", "port": 2640},
        "leads_file": "/run/x",
        "outlived_file": "/run/y",
        "held_file": "/run/z",
        "start_link": "/run/s",
        "fence_file": "/run/f",
        "peers": [],
        "allowed": ["10.0.0.1"],
        "database": {"socket": "/s", "user": "u", "schema": "s", "zone_schema": "z"},
        "disk_paths": ["/"],
    }
    return json.dumps(values | changes)


def test_configured_intervals_and_limits_override_the_defaults() -> None:
    config = parse(settings(intervals={"oned": 0.5}, limits={"services": 7}), "/cred/one_auth")
    assert (config.intervals.oned, config.intervals.peers, config.limits.services) == (0.5, 0.25, 7)
    assert config.session_file == "/cred/one_auth"


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("{", "invalid configuration"),
        ("[]", "invalid configuration"),
        (settings(listen={}), "'address' is missing"),
        (settings(intervals={"onde": 1}), "'intervals' has the unknown key 'onde'; valid keys are database, disk"),
        (settings(limits={"confirm": -1}), "'limits.confirm' is -1"),
        (settings(limits={"confirm": "1"}), "'limits.confirm' is '1'"),
        (settings(allowed=["10.0.0.0/33"]), "'10.0.0.0/33' in 'allowed' has an invalid prefix length"),
        (settings(allowed=["one1"]), "'one1' in 'allowed' is not an IP address"),
    ],
)
def test_invalid_setting_is_named_in_the_error(text: str, message: str) -> None:
    with pytest.raises(ConfigError, match=r".*") as caught:
        parse(text, "")
    assert message in str(caught.value)


@pytest.mark.parametrize(
    ("address", "allowed"),
    [
        ("10.0.0.7", True),
        ("10.0.0.8", False),
        ("192.0.2.255", True),
        ("192.0.3.0", False),
        ("::ffff:10.0.0.7", True),
        ("2001:db8::1", True),
        ("2001:db9::1", False),
        ("fe80::1%eth0", False),
    ],
)
def test_allowlist_matches_addresses_and_networks(address: str, allowed: bool) -> None:
    assert (address in Allowed(["10.0.0.7", "192.0.2.0/24", "2001:db8::/32"])) is allowed
    assert address in Allowed(["0.0.0.0/0", "::/0"])
    assert address not in Allowed([])


def test_credential_digest_depends_on_password_and_zone(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(f"{DAEMONS}.health_agent.oned.ROUNDS", 10)
    assert digest("oneadmin:a", "one") == digest("oneadmin:a", "one")
    assert len({digest("oneadmin:a", "one"), digest("oneadmin:b", "one"), digest("oneadmin:a", "two")}) == 3


def test_credential_digest_is_updated_after_zone_rename(monkeypatch: pytest.MonkeyPatch) -> None:
    """With a stale digest, running agents would disagree with an agent that starts after the rename."""
    monkeypatch.setattr(f"{DAEMONS}.health_agent.oned.ROUNDS", 10)
    oned = FakeOned("one1", 0, free_port())
    respond = oned.respond
    agent = AgentState(parse(settings(endpoint=oned.endpoint, intervals={"zone": 0}), ""), 0.0)
    probe = OnedProbe(agent, SESSION, lambda: None)
    probe()
    assert agent.credentials == digest(SESSION, "OpenNebula")
    monkeypatch.setattr(oned, "respond", lambda *call: [True, respond(*call)[1].replace("OpenNebula", "new"), 0])
    probe()
    assert agent.credentials == digest(SESSION, "new")
    oned.stop()


# The Raft log table


class Log:
    """A Raft log table in a real MariaDB, with a record of the queries sent to it."""

    def __init__(self, database: Database, name: str) -> None:
        self.name = name
        self.queries: list[str] = []
        self._connection = pymysql.connect(unix_socket=str(database.socket), user="root", autocommit=True)
        self.sql(f"CREATE DATABASE {name}")
        self.sql(f"USE {name}")
        self.sql(
            "CREATE TABLE logdb (log_index BIGINT UNSIGNED PRIMARY KEY, term INTEGER, sqlcmd MEDIUMTEXT, "
            "timestamp INTEGER, fed_index BIGINT UNSIGNED, applied BOOLEAN)"
        )

    def sql(self, text: str) -> Sequence[Sequence[Any]]:
        with self._connection.cursor() as cursor:
            cursor.execute(text)
            return list(cursor.fetchall())

    def query(self, text: str) -> Sequence[Sequence[Any]]:
        self.queries.append(text)
        # Raise the statement timeout, because the host may be busy. The timeout has tests of its own.
        return self.sql(text.replace("{log}", "logdb").replace(f"= {agent_database.CHUNK_SECONDS:g} FOR", "= 60 FOR"))

    def records(self, first: int, last: int, waiting: str = "0") -> None:
        self.sql(f"INSERT INTO logdb SELECT seq, 5, 'x', 0, 0, seq NOT IN ({waiting}) FROM seq_{first}_to_{last}")

    def close(self) -> None:
        self.sql(f"DROP DATABASE {self.name}")
        self._connection.close()


@pytest.fixture
def log(databases: list[Database], directory: Path) -> Iterator[Log]:
    found = Log(databases[0], f"log_{directory.name}")
    yield found
    found.close()


def test_raft_status_is_requested_only_when_it_may_have_changed(
    databases: list[Database], log: Log, tmp_path: Path
) -> None:
    """Between status requests the agent only checks that oned responds, which adds no line to oned's log."""
    log.sql("CREATE TABLE system_attributes (name VARCHAR(128) PRIMARY KEY, body MEDIUMTEXT)")
    oned = FakeOned("one1", 0, free_port())
    text = settings(
        endpoint=oned.endpoint,
        start_link=str(tmp_path / "start"),
        database={"socket": str(databases[0].socket), "user": "root", "schema": log.name, "zone_schema": log.name},
        intervals={"state": 1000, "zone": 1000},
        timeouts={"vote": 30, "first": 30, "oned": 30},
    )
    agent = AgentState(parse(text, ""), 0.0)
    agent.database = DatabaseStatus(DatabaseState.OK)
    probe = OnedProbe(agent, SESSION, lambda: None)

    def poll(vote: str) -> str:
        log.sql(f"REPLACE INTO system_attributes VALUES ('RAFT_STATE', '{vote}')")
        oned.calls.clear()
        probe()
        return oned.calls[0][1].rpartition(".")[2]

    assert [poll("5"), poll("5")] == ["raftstatus", "knock"]
    log.records(1, 120)
    assert poll("5") == "knock"
    assert agent.own.raft is not None and agent.own.raft.log_index == 120
    (tmp_path / "start").symlink_to("another")
    assert [poll("5"), poll("5")] == ["raftstatus", "knock"], "oned has restarted"
    oned.term, oned.state = 6, "candidate"
    assert [poll("6"), poll("6")] == ["raftstatus", "raftstatus"], "a candidate may lead at any moment"
    oned.state, oned.log_term, oned.uncommitted = "leader", 5, 1
    assert [poll("6"), poll("6")] == ["raftstatus", "raftstatus"], "a new leader refuses writes for a moment"
    oned.uncommitted = 0
    assert [poll("6"), poll("6")] == ["raftstatus", "knock"]
    log.sql("DROP TABLE system_attributes")
    probe()
    assert oned.calls[-1][1] == "one.zone.raftstatus", "the vote cannot be read from MariaDB"
    oned.stop()


def test_vote_is_read_without_a_full_log_scan(databases: list[Database], log: Log) -> None:
    log.sql("CREATE TABLE system_attributes (name VARCHAR(128) PRIMARY KEY, body MEDIUMTEXT)")
    log.sql("INSERT INTO system_attributes VALUES ('RAFT_STATE', 'one'), ('USER_QUOTAS', 'two')")
    where = {"socket": str(databases[0].socket), "user": "root", "schema": log.name, "zone_schema": log.name}
    agent = AgentState(parse(settings(database=where, timeouts={"vote": 30}), ""), 0.0)
    agent.database = DatabaseStatus(DatabaseState.OK)
    reader = VoteReader(agent)
    assert reader.read() == Vote("one", 0, 0)
    log.records(1, 5000)

    def rows_read() -> int:
        return sum(int(row[1]) for row in reader._connection.query("SHOW SESSION STATUS LIKE 'Handler_read%'"))

    before = rows_read()
    assert reader.read() == Vote("one", 5000, 5)
    assert rows_read() - before < 50


def scan(scanner: LogScanner, term: int = 5) -> LogFacts | None:
    scanner.refresh(term)
    for _ in range(500):
        if scanner.position >= scanner.applied - 1:
            break
        scanner.step()
    return scanner.facts()


def test_scanner_handles_an_empty_log_and_its_first_record(log: Log) -> None:
    scanner = LogScanner(log.query)
    assert scan(scanner) is None
    log.sql("INSERT INTO logdb VALUES (0, 0, 'first', 0, 0, 1), (18446744073709551615, 0, 'state', 0, 0, 0)")
    assert scan(scanner) == LogFacts(0, 0, 0, terms=((0, 0),))


def test_unapplied_records_at_the_end_of_the_log_do_not_count_as_skipped(log: Log) -> None:
    log.records(0, 60, "30, 58, 59, 60")
    assert scan(LogScanner(log.query)) == LogFacts(0, 60, 57, (30,), 1, ((0, 5),))


def test_skipped_records_deep_in_a_long_log_are_found_and_counted(log: Log) -> None:
    waiting = ", ".join(str(index) for index in [5, *range(20_000, 20_050), 39_999])
    log.records(1, 40_000, waiting)
    scanner = LogScanner(log.query)
    scanner.refresh(5)
    facts = scanner.facts()
    assert facts is not None
    assert facts.skipped == (39_999,), "the tail is scanned first"
    facts = scan(scanner)
    assert facts == LogFacts(1, 40_000, 40_000, (5, *range(20_000, 20_019)), 52, ((1, 5),))
    # No query scans the whole table.
    for text in log.queries:
        assert "LIMIT 1" in text or "SET STATEMENT max_statement_time = 0.05 FOR SELECT" in text
    chunks = [text for text in log.queries if "applied = 0" in text]
    assert len(chunks) >= 40_000 // agent_database.CHUNK_MAX


def test_log_is_rescanned_for_replaced_records_in_a_new_term(log: Log) -> None:
    log.records(1, 20_000)
    scanner = LogScanner(log.query)
    assert scan(scanner) == LogFacts(1, 20_000, 20_000, terms=((1, 5),))
    log.sql("UPDATE logdb SET applied = 0 WHERE log_index IN (100, 19000)")
    scanner.refresh(5)
    facts = scanner.facts()
    assert facts is not None
    assert facts.skipped == (19_000,)
    # Records are replaced when the leader changes, so a new term triggers a full rescan.
    found = scan(scanner, term=6)
    assert found is not None
    assert found.skipped == (100, 19_000)


def test_committed_records_that_stay_unapplied_count_as_skipped(log: Log) -> None:
    log.records(1, 60, "59, 60")
    scanner = LogScanner(log.query)
    scanner.refresh(5, 60)
    assert skipped(scanner) == (), "the record may be about to be applied"
    scanner.refresh(5, 60)
    assert skipped(scanner) == (59, 60)
    # Records that await their commit are not skipped, nor are those that were applied late.
    scanner.refresh(5, 58)
    scanner.refresh(5, 58)
    assert skipped(scanner) == ()
    log.sql("UPDATE logdb SET applied = 1")
    scanner.refresh(5, 60)
    scanner.refresh(5, 60)
    assert skipped(scanner) == ()


def skipped(scanner: LogScanner) -> tuple[int, ...]:
    facts = scanner.facts()
    assert facts is not None
    return facts.skipped


def test_scanner_finds_the_term_boundaries_of_the_log(log: Log) -> None:
    log.sql(
        "INSERT INTO logdb SELECT seq, 1 + (seq > 10) + 2 * (seq > 11) + (seq > 900), 'x', 0, 0, 1 FROM seq_0_to_1000"
    )
    scanner = LogScanner(log.query)
    scanner.refresh(5)
    facts = scanner.facts()
    assert facts is not None
    assert facts.terms == ((0, 1), (11, 2), (12, 4), (901, 5))
    # The boundaries are searched again only when the newest term changes.
    count = len(log.queries)
    scanner.read_bounds()
    assert len(log.queries) - count == 2
    log.sql("DELETE FROM logdb WHERE log_index > 11")
    log.sql("INSERT INTO logdb VALUES (12, 7, 'x', 0, 0, 1)")
    scanner.read_bounds()
    facts = scanner.facts()
    assert facts is not None
    assert facts.terms == ((0, 1), (11, 2), (12, 7))


def test_scanner_follows_a_purged_or_rebuilt_log(log: Log) -> None:
    log.records(1, 9000, "50, 8000")
    scanner = LogScanner(log.query)
    found = scan(scanner)
    assert found is not None
    assert found.skipped == (50, 8000)
    log.sql("DELETE FROM logdb WHERE log_index <= 1000")
    log.sql("UPDATE logdb SET applied = 1")
    # On a busy host a chunk may time out. The next pass retries with a smaller one.
    for _ in range(20):
        scanner.refresh(5)
        if scanner.facts() == LogFacts(1001, 9000, 9000, terms=((1, 5),)):
            break
    assert scanner.facts() == LogFacts(1001, 9000, 9000, terms=((1, 5),))
    log.sql("DELETE FROM logdb")
    log.records(1, 500, "77")
    assert scan(scanner) == LogFacts(1, 500, 500, (77,), 1, ((1, 5),))
    log.sql("DELETE FROM logdb")
    assert scan(scanner) is None


def test_old_skipped_record_is_forgotten_after_database_replacement(log: Log) -> None:
    """The server gets a copy of the leader's database within one term, while its agent keeps running."""
    log.records(1, 20_000, "50, 60, 9000")
    scanner = LogScanner(log.query)
    found = scan(scanner)
    assert found is not None
    assert found.skipped == (50, 60, 9000)
    log.sql("UPDATE logdb SET applied = 1 WHERE log_index <> 60")
    for _ in range(20):
        scanner.read_bounds()
        scanner.step()
    assert skipped(scanner) == (60,)


def test_log_scan_retries_with_a_smaller_chunk_after_a_query_timeout(log: Log) -> None:
    log.records(1, 30_000, "3, 20000")

    def query(text: str) -> Sequence[Sequence[Any]]:
        if "applied = 0" in text:
            first, last = (int(part.split()[0]) for part in (text.split("> ")[1], text.split("<= ")[1]))
            if last - first > 600:
                raise QueryTimeout
        return log.query(text)

    scanner = LogScanner(query)
    scanner.refresh(5)
    assert scanner.position == 0, "the first chunk was too large"
    for _ in range(10):
        facts = scan(scanner)
        assert facts is not None
        if facts.skipped_count == 2:
            break
    assert facts is not None
    assert (facts.skipped_count, facts.applied) == (2, 30_000)
    # If the query for the newest applied record times out, the previous result is kept.
    log.records(30_001, 30_010)

    def later(text: str) -> Sequence[Sequence[Any]]:
        if "applied = 1" in text:
            raise QueryTimeout
        return log.query(text)

    scanner._query = later
    scanner.refresh(5)
    facts = scanner.facts()
    assert facts is not None
    assert (facts.newest, facts.applied) == (30_010, 30_000)


def test_write_timeout_is_reported_without_crashing_the_agent(monkeypatch: pytest.MonkeyPatch) -> None:
    """An operator may have set max_statement_time globally."""

    def query(_connection: object, _text: str) -> Sequence[Sequence[Any]]:
        raise pymysql.OperationalError(agent_database.STATEMENT_TIMEOUT, "max_statement_time exceeded")

    monkeypatch.setattr(agent_database.Connection, "query", query)
    agent = AgentState(parse(settings(), ""), 0.0)
    agent_database.DatabaseProbe(agent)()
    assert (agent.database.state, agent.database.fault) == (
        DatabaseState.REFUSES_WRITES,
        "max_statement_time exceeded",
    )


def test_log_is_not_reported_until_applied_index_is_known(log: Log) -> None:
    """Without the applied index, committed records would look like a rejoining server's uncommitted ones."""
    log.records(1, 10)

    def query(text: str) -> Sequence[Sequence[Any]]:
        if "applied = 1" in text:
            raise QueryTimeout
        return log.query(text)

    with pytest.raises(QueryTimeout):
        LogScanner(query).refresh(5)


def test_slow_query_times_out_and_connection_is_kept(databases: list[Database], log: Log, directory: Path) -> None:
    """MariaDB enforces the limit, and the agent sees a QueryTimeout."""
    where = {"socket": str(databases[0].socket), "user": "root", "schema": log.name, "zone_schema": log.name}
    probe = agent_database.DatabaseProbe(
        AgentState(parse(settings(database=where, timeouts={"database": 60}), ""), 0.0)
    )
    endless = f"SELECT COUNT(*) FROM {log.name}.logdb, seq_1_to_30000 AS a, seq_1_to_30000 AS b WHERE a.seq <> b.seq"
    log.records(1, 1)
    probe._query(f"USE {log.name}")
    connection = probe._connection
    with pytest.raises(QueryTimeout):
        probe._query(f"SET STATEMENT max_statement_time = 0.05 FOR {endless}")
    assert probe._query("SELECT log_index FROM {log}") == ((1,),)
    assert probe._connection is connection
    connection.close()


def test_kernel_accepts_the_fence_rules(tmp_path: Path) -> None:
    """The test runs in its own network namespace. With no peer to block, the table is deleted."""
    (tmp_path / "both").write_text(rules([("192.0.2.1", 2633), ("2001:db8::1", 2634)]))
    (tmp_path / "none").write_text(rules([]))
    script = "nft -f both; nft -f both; nft list table inet nebula_ha_fence; nft -f none; echo then; nft list tables"
    done = subprocess.run(
        ["unshare", "--net", "sh", "-ec", script], cwd=tmp_path, capture_output=True, text=True, check=False
    )
    assert done.returncode == 0, done.stderr
    loaded, _then, left = done.stdout.partition("then\n")
    assert "192.0.2.1 . 2633 timeout 1m" in loaded
    assert "2001:db8::1 . 2634 timeout 1m" in loaded
    assert "meta skuid 9869 ip daddr . tcp dport @silent4 drop" in loaded
    assert left == ""


# Print the source and target addresses of the connections that reach oned's port.
CALLS = """
import socket
for source, target in (("127.0.0.1", "127.0.0.2"), ("127.0.0.2", "127.0.0.1"), ("127.0.0.3", "127.0.0.1")):
    with socket.create_server((target, 2633)), socket.socket() as caller:
        caller.settimeout(0.3)
        caller.bind((source, 0))
        try:
            caller.connect((target, 2633))
            print(source, target)
        except TimeoutError:
            pass
"""


@pytest.mark.parametrize(
    ("unresponsive", "user", "expected"),
    [
        ([], ONEADMIN, ["127.0.0.1 127.0.0.2", "127.0.0.2 127.0.0.1", "127.0.0.3 127.0.0.1"]),
        (["127.0.0.2"], ONEADMIN, ["127.0.0.3 127.0.0.1"]),
        # A balancer may still connect to the fenced leader, but no connection from that leader is accepted.
        (["127.0.0.2"], 0, ["127.0.0.1 127.0.0.2", "127.0.0.3 127.0.0.1"]),
    ],
)
def test_fence_blocks_oned_traffic_in_both_directions(
    tmp_path: Path, unresponsive: list[str], user: int, expected: list[str]
) -> None:
    (tmp_path / "rules").write_text(rules([(address, 2633) for address in unresponsive]))
    script = 'ip link set lo up; nft -f rules; exec setpriv --reuid "$0" --clear-groups "$@"'
    done = subprocess.run(
        ["unshare", "--net", "sh", "-ec", script, str(user), "/usr/bin/python3", "-c", CALLS],
        cwd=tmp_path,
        capture_output=True,
        text=True,
        check=False,
    )
    assert (done.returncode, done.stderr) == (0, "")
    assert done.stdout.splitlines() == expected


def test_only_configured_peers_are_fenced(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Root reads a file that another user writes, so it accepts only names from the configuration."""
    peers = [
        {"name": f"one{number}", "address": f"192.0.2.{number}", "endpoint": f"http://192.0.2.{number}:2633/RPC2"}
        for number in (1, 2)
    ]
    config = tmp_path / "config.json"
    config.write_text(json.dumps({"fence_file": str(tmp_path / "fence"), "peers": peers}))
    (tmp_path / "fence").write_text("one2\n192.0.2.99\n")
    nft = tmp_path / "nft"
    nft.write_text(f"#!/bin/sh\ncat > {tmp_path}/loaded\n")
    nft.chmod(0o755)
    monkeypatch.setattr(f"{DAEMONS}.health_agent.nftables.NFT", str(nft))
    assert fence_main([str(config)]) == 0
    assert (tmp_path / "loaded").read_text() == rules([("192.0.2.2", 2633)])
