# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

import socket
import threading
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from ..probing import LOOPBACK


@pytest.fixture
def serve() -> Iterator[Callable[[Callable[[socket.socket], None]], int]]:
    """Provide serve(handle), which listens on a free port, passes each connection to handle, and returns the port."""
    servers = []

    def start(handle: Callable[[socket.socket], None]) -> int:
        server = socket.create_server((LOOPBACK, 0))
        servers.append(server)

        def accept() -> None:
            while True:
                try:
                    connection, _ = server.accept()
                except OSError:
                    return
                with connection:
                    handle(connection)

        threading.Thread(target=accept, daemon=True).start()
        return int(server.getsockname()[1])

    yield start
    for server in servers:
        # close() alone leaves the thread in accept(), where it can take connections from the descriptor's next user.
        server.shutdown(socket.SHUT_RDWR)
        server.close()


@pytest.fixture
def auth(tmp_path: Path) -> str:
    path = tmp_path / "one_auth"
    path.write_text("oneadmin:secret\n")
    return str(path)
