"""The test double opens the gRPC port set in oned.conf, so that scenarios see the ports of a real 7.4."""

from __future__ import annotations

import socket
from pathlib import Path

import pytest

from lab.standin.tests.zone import NUMBERS, Database, Oned
from tests.support.ports import free_port


def test_grpc_port_is_bound_to_grpc_listen_address(maria: Database, tmp_path: Path) -> None:
    server, port = Oned(tmp_path, f"grpc{next(NUMBERS)}", maria, version="7.4.0"), free_port()
    with (server.root / "etc/oned.conf").open("a") as conf:
        conf.write(f'GRPC_PORT = {port}\nGRPC_LISTEN_ADDRESS = "127.0.0.2"\n')
    server.start()
    try:
        socket.create_connection(("127.0.0.2", port), 10).close()
        with pytest.raises(ConnectionRefusedError):
            socket.create_connection(("127.0.0.1", port), 10)
    finally:
        assert server.stop() == 0
