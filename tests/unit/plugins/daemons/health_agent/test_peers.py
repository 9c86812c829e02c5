# SPDX-License-Identifier: Apache-2.0
"""The connection to a peer's agent, and the parsing of its status."""

from __future__ import annotations

import contextlib
import dataclasses
import json
import socket
import threading
from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.daemons.health_agent.config import Peer
from ansible_collections.nebula.ha.plugins.daemons.health_agent.peers import (
    AgentConnection,
    PeerError,
    parse_peer_status,
)
from ansible_collections.nebula.ha.plugins.daemons.health_agent.state import PeerStatus
from ansible_collections.nebula.ha.plugins.module_utils._api.model import (
    FailureKind,
    ServerResponse,
    ServerState,
)
from ansible_collections.nebula.ha.plugins.module_utils._raft.leadership import (
    Observation,
)

from tests.support.ports import free_port
from tests.unit.plugins.daemons.health_agent.components import RunningServer
from tests.unit.plugins.daemons.health_agent.harness import WAIT_TIMEOUT_S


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


def test_dead_leaders_state_is_not_kept_for_its_new_process() -> None:
    def on(start: str) -> dict[str, Any]:
        return STATUS["machine"] | {"start": start}

    leader = parse_status(raft=STATUS["raft"] | {"state": "leader"}, machine=on("old"))
    starting = parse_status(leader, 101.0, raft=None, machine=on("new"))
    assert (starting.start, starting.view.raft) == ("new", None)


def test_peers_uptime_is_counted_anew_after_a_gap_in_its_responses() -> None:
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
