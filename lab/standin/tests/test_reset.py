"""A connection reset before accept() terminates oned, like the real one. Other disconnects do not."""

from __future__ import annotations

import contextlib
import socket
import struct
import time

from lab.standin.oned import wire
from lab.standin.tests.zone import SESSION, Oned, wait_for

READ = wire.render_call("one.zone.info", (SESSION, 0, False))


def connect(server: Oned) -> socket.socket:
    return socket.create_connection(("127.0.0.1", server.port), 5)


def reset(connection: socket.socket) -> None:
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    connection.close()


def ended(server: Oned) -> int | None:
    assert server.process is not None
    return server.process.poll()


def test_oned_exits_on_a_connection_reset_before_accept(solo: Oned) -> None:
    for _ in range(40):
        try:
            reset(connect(solo))
        except ConnectionError:
            break
    # systemd treats exit status 1 as a failure, so Restart=on-failure restarts oned.
    assert wait_for("oned to exit", lambda: ended(solo)) == 1
    solo.start()


def test_oned_survives_a_client_that_connects_and_closes(solo: Oned) -> None:
    for _ in range(60):
        # Stay within the listen backlog: when it is full, the kernel delays the next connection by a second.
        for _ in range(10):
            connect(solo).close()
        assert solo.call("one.zone.info", 0, False)[0]
    assert ended(solo) is None


def test_oned_exits_when_it_accepts_a_connection_that_was_reset_in_the_backlog(solo: Oned) -> None:
    """With all slots in use, oned accepts no connection. It exits when it later accepts one that was reset."""
    with contextlib.ExitStack() as ends:
        held = [ends.enter_context(connect(solo)) for _ in range(15)]
        for connection in held:
            # An incomplete request line keeps each accepted connection busy.
            connection.sendall(b"POST /RPC2")
        with connect(solo) as probe:
            probe.settimeout(0.5)
            probe.sendall(b"GET / HTTP/1.0\r\n\r\n")
            with contextlib.suppress(TimeoutError):
                assert probe.recv(1) == b"", "a 16th connection was accepted"
            reset(probe)
        assert ended(solo) is None
        held[0].close()
        assert wait_for("oned to exit", lambda: ended(solo)) == 1


def test_oned_survives_a_connection_reset_after_accept(solo: Oned) -> None:
    head = f"POST /RPC2 HTTP/1.1\r\nContent-Length: {len(READ)}\r\nExpect: 100-continue\r\n\r\n".encode()
    for number in range(40):
        connection = connect(solo)
        connection.sendall(head)
        # The connection is accepted and the headers are read. Now send the whole body, or half of it.
        assert connection.recv(100).startswith(b"HTTP/1.1 100")
        connection.sendall(READ[: len(READ) // (1 + number % 2)])
        reset(connection)
    deadline = time.monotonic() + 1.0
    while time.monotonic() < deadline:
        assert solo.call("one.zone.info", 0, False)[0]
    assert ended(solo) is None
