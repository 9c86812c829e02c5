# SPDX-License-Identifier: Apache-2.0
"""What the HA manager needs outside the simulator: its files, a leader, and node agents on real sockets."""

from __future__ import annotations

import json
import socket
import threading
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent.protocol import PORT, Channel, Order, ProtocolError

from tests.support.doubles.oned import SESSION

KEY = b"key-of-the-agents"


class Leader:
    """For a mock oned that leads its zone."""

    def _zone_raftstatus(self) -> str:
        numbers = {"SERVER_ID": 0, "STATE": 3, "TERM": 1, "VOTEDFOR": 0, "COMMIT": 1, "LOG_INDEX": 1, "LOG_TERM": 1}
        values = "".join(f"<{tag}>{value}</{tag}>" for tag, value in numbers.items())
        return f"<RAFT>{values}<FEDLOG_INDEX>-1</FEDLOG_INDEX></RAFT>"


def write_config(directory: Path, endpoint: str, addresses: Mapping[str, str], **more: object) -> str:
    """Write the configuration of a leading front-end, and return its path."""
    values = {
        "endpoint": endpoint,
        "leads": str(directory / "leads"),
        "addresses": addresses,
        "boards": {},
        "witnesses": ["fe2"],
        "program": "nebula-vm-failover",
        "policy": {"reports": False},
        "waits": str(directory / "waits"),
        "address_book": str(directory / "addresses.json"),
    }
    (directory / "leads").write_text("1")
    (directory / "config").write_text(json.dumps(values | more))
    return str(directory / "config")


def write_credentials(directory: Path, addresses: Mapping[str, str]) -> dict[str, str]:
    """Write oned's session and the agents' keys, and return the environment variables of the manager's process."""
    (directory / "auth").write_text(SESSION)
    (directory / "keys").mkdir()
    for name in addresses:
        (directory / "keys" / name).write_bytes(KEY)
    return {"VM_FAILOVER_CONFIG": f"{directory}/config", "VM_FAILOVER_AUTH": f"{directory}/auth"}


@contextmanager
def serve_agents(addresses: Mapping[str, str], report: Callable[[str], object]) -> Iterator[None]:
    """Answer each order with `report` of the node's name."""

    def converse(connection: socket.socket, name: str) -> None:
        with connection, suppress(OSError, ProtocolError):
            channel = Channel(connection, KEY, is_agent=True)
            while True:
                channel.receive(Order)
                channel.send(report(name))

    def accept(server: socket.socket, name: str) -> None:
        with suppress(OSError):
            while True:
                threading.Thread(target=converse, args=(server.accept()[0], name), daemon=True).start()

    with ExitStack() as stack:
        for name, address in addresses.items():
            server = stack.enter_context(socket.create_server((address, PORT)))
            stack.callback(server.shutdown, socket.SHUT_RDWR)
            threading.Thread(target=accept, args=(server, name), daemon=True).start()
        yield
