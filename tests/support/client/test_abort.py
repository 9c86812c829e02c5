"""The aborting client: its allowed targets, its limits, and that every connection ends with a reset."""

from __future__ import annotations

import socket
import threading

import pytest

from tests.support.client.abort import KINDS, MAX_SECONDS, abort
from tests.support.client.rpc import NotReachedError
from tests.support.pace import TIMEOUT_S


@pytest.mark.parametrize(("count", "seconds"), [(0, 1), (5001, 1), (1, 0), (1, 61)])
def test_aborting_client_rejects_a_count_or_duration_out_of_bounds(count: int, seconds: float) -> None:
    with pytest.raises(ValueError, match="the limit is"):
        abort("http://127.0.0.1:1/RPC2", count=count, seconds=seconds)


def test_aborting_client_never_contacts_an_address_outside_local_links(monkeypatch: pytest.MonkeyPatch) -> None:
    """When a lab's bridge is gone, the default route would still carry its traffic."""
    monkeypatch.setattr("socket.create_connection", lambda *_: pytest.fail("a connection was attempted"))
    with pytest.raises(NotReachedError, match="the lab is gone"):
        abort("https://198.51.100.10:2633/RPC2")


@pytest.mark.parametrize("kind", KINDS)
def test_every_way_of_aborting_a_call_ends_with_a_tcp_reset(kind: str) -> None:
    """A plain TCP server, without TLS, observes how each aborted connection ends."""
    ends: list[str] = []
    with socket.create_server(("127.0.0.1", 0)) as server:

        def take() -> None:
            connection, _ = server.accept()
            with connection:
                try:
                    while connection.recv(65536):
                        pass
                    ends.append("a graceful close")
                except ConnectionResetError:
                    ends.append("a reset")

        thread = threading.Thread(target=take)
        thread.start()
        assert abort(
            f"http://127.0.0.1:{server.getsockname()[1]}/RPC2", count=1, seconds=MAX_SECONDS, kinds=[kind]
        ) == {kind: 1}
        thread.join(TIMEOUT_S)
    assert ends == ["a reset"]


def test_aborting_client_counts_refused_connections() -> None:
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        assert abort(f"http://127.0.0.1:{unused.getsockname()[1]}/RPC2", count=50, seconds=MAX_SECONDS) == {
            "refused": 50
        }
