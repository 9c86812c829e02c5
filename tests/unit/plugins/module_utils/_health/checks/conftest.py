# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

import os
import socket
import threading
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health import probes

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


@pytest.fixture
def physical_host(monkeypatch):
    """Simulate a server that has been up for a while."""
    monkeypatch.setattr(probes, "is_container", lambda: False)
    monkeypatch.setattr(probes, "BOOT_GRACE_S", 0)


@pytest.fixture
def install(tmp_path, monkeypatch):
    """Provide install(name, script), which puts a shell script first on the PATH."""
    monkeypatch.setenv("PATH", str(tmp_path), prepend=os.pathsep)

    def write(name, script):
        (tmp_path / name).write_text(f"#!/bin/sh\n{script}\n")
        (tmp_path / name).chmod(0o755)

    return write
