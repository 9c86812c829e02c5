"""Servers and clients on the rig's machines."""

from __future__ import annotations

import socket
import socketserver
import threading
from contextlib import ExitStack, suppress

from ansible_collections.nebula.ha.plugins.daemons.gateway.system import entered

from .rig import Machine


def serve(stack: ExitStack, machine: Machine, name: str, port: int = 80) -> None:
    """Answer each TCP connection with a name and the client's address."""

    class Handler(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            self.request.sendall(f"{name} {self.client_address[0]}".encode())

    with entered(machine.net):
        server = stack.enter_context(socketserver.TCPServer(("", port), Handler))
    threading.Thread(target=server.serve_forever, args=(0.1,), daemon=True).start()
    stack.callback(server.shutdown)


def ask(machine: Machine, address: str, port: int = 80, timeout: float = 2) -> str:
    """Return such an answer, or an empty string."""
    with entered(machine.net), suppress(OSError), socket.create_connection((address, port), timeout) as client:
        return client.recv(100).decode()
    return ""


def resolve(machine: Machine, server: str, name: str) -> str:
    """Return a name's IPv4 address, or an empty string."""
    labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
    with entered(machine.net), suppress(OSError), socket.socket(type=socket.SOCK_DGRAM) as client:
        client.settimeout(2)
        client.sendto(b"\0\1\1\0\0\1" + bytes(6) + labels + b"\0\0\1\0\1", (server, 53))
        response = client.recv(512)
        return socket.inet_ntoa(response[-4:]) if response[7] else ""
    return ""
