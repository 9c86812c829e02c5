# SPDX-License-Identifier: Apache-2.0
"""What the HA manager needs outside the simulator: its files, its process, and node agents on real sockets."""

from __future__ import annotations

import json
import os
import socket
import subprocess
import sys
import threading
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent.protocol import PORT, Channel, Order, ProtocolError

from tests.support.doubles.oned import SESSION
from tests.support.programs import installed

KEY = b"key-of-the-agents"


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


@contextmanager
def run_manager(
    directory: Path, addresses: Mapping[str, str], report: Callable[[str], object], **variables: str
) -> Iterator[subprocess.Popen[bytes]]:
    """Run the manager that `write_config` has set up. The agents answer each order with `report` of their node."""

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

    (directory / "auth").write_text(SESSION)
    (directory / "keys").mkdir()
    variables |= {"VM_FAILOVER_CONFIG": f"{directory}/config", "VM_FAILOVER_AUTH": f"{directory}/auth"}
    with ExitStack() as stack:
        for name, address in addresses.items():
            (directory / "keys" / name).write_bytes(KEY)
            server = stack.enter_context(socket.create_server((address, PORT)))
            stack.callback(server.shutdown, socket.SHUT_RDWR)
            threading.Thread(target=accept, args=(server, name), daemon=True).start()
        command = sys.executable, installed("vm_failover", "cli")
        manager = stack.enter_context(subprocess.Popen(command, env=os.environ | variables))
        stack.callback(manager.kill)
        yield manager
