# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

import json
import signal
import socket
import struct
import threading
from itertools import chain, repeat
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.daemons.cephfs import supervisor


def describe_session(state, nonce=1):
    address = {"type": "v2", "addr": "192.0.2.1:6800", "nonce": nonce}
    return {"mds": 0, "addrs": {"addrvec": [address]}, "state": state}


@pytest.mark.parametrize(
    ("response", "parsed"),
    [(struct.pack(">I", 8) + b'{"a": 1}', {"a": 1}), (struct.pack(">I", 8) + b'{"a"', {}), (b"", {})],
)
def test_admin_socket_query_returns_the_response_or_nothing_if_it_is_incomplete(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, response: bytes, parsed: Any
) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(supervisor, "SOCKET_TIMEOUT_S", 60)
    assert supervisor.query_socket("asok", "status") == {}
    requests = []
    with socket.socket(socket.AF_UNIX) as server:
        server.bind("asok")
        server.listen()

        def respond() -> None:
            with server.accept()[0] as connection:
                requests.append(connection.recv(100))
                connection.sendall(response)

        threading.Thread(target=respond, daemon=True).start()
        assert supervisor.query_socket("asok", "status") == parsed
    assert requests == [json.dumps({"prefix": "status"}).encode() + b"\0"]


@pytest.mark.parametrize(
    ("status", "session", "evicted"),
    [
        ({}, "", False),
        ({"blocklisted": False}, "open", False),
        ({"blocklisted": False}, "opening", False),
        ({"blocklisted": False}, "rejected", True),
        # Recorded on 18.2.7: the host was blocklisted only while its link was down.
        ({"blocklisted": False}, "stale", True),
        # Recorded on 18.2.7: the metadata server has rejected a client whose OSD map is older than its blocklisting.
        ({"blocklisted": False}, "unknown", True),
        ({"blocklisted": True}, "", True),
    ],
)
def test_cephfs_client_is_killed_only_after_eviction(
    monkeypatch: pytest.MonkeyPatch, status: Any, session: str, evicted: bool
) -> None:
    states = chain(["open"], repeat(session))

    def query(_path: str, command: str) -> Any:
        if command == "status":
            return status
        return {"sessions": [describe_session(next(states))]} if session else {}

    monkeypatch.setattr(supervisor, "query_socket", query)
    monkeypatch.setattr(supervisor, "POLL_S", 0.01)
    monkeypatch.setattr(supervisor, "ANNOUNCEMENT_S", 0.02)
    monkeypatch.setattr(signal, "signal", lambda *_arguments: None)
    script = "exec sleep 60" if evicted else '[ "$0" = --admin-socket=asok ] && sleep 0.05; exit $((3 + $?))'
    assert supervisor.main(["asok", "sh", "-c", script]) == (-signal.SIGKILL if evicted else 3)


def list_losses(*history):
    """Return the times at which a session counts as lost. A row of its history has time, state and server's nonce."""
    sessions = supervisor.Sessions()
    return [now for now, state, nonce in history if sessions.is_lost(describe_session(state, nonce), now)]


def test_session_is_lost_after_a_minute_of_being_stale_on_the_same_server():
    assert list_losses((0, "open", 1), (100, "stale", 1), (158, "stale", 1), (160, "stale", 1)) == [160]


@pytest.mark.parametrize("nonce", [1, 2], ids=["seen before the announcement", "seen after the announcement"])
def test_stale_session_survives_the_journal_replay_of_a_restarted_server(nonce):
    assert list_losses((0, "open", 1), (2, "stale", nonce), (30, "stale", 2), (900, "stale", 2)) == []


def test_session_that_is_first_seen_during_a_journal_replay_is_not_lost():
    assert list_losses((0, "stale", 2), (900, "stale", 2)) == []


def test_session_that_was_reopened_can_be_lost_later():
    restart = (0, "open", 1), (2, "stale", 1), (4, "stale", 2), (90, "open", 2)
    assert list_losses(*restart, (200, "stale", 2), (260, "stale", 2)) == [260]
