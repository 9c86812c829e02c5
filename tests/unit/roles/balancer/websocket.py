"""A minimal WebSocket client and echo server, with only the behavior that a balancer sees."""

from __future__ import annotations

import base64
import hashlib
import http.client
import http.server
import socket

GUID = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"


def echo(handler: http.server.BaseHTTPRequestHandler, greeting: str) -> None:
    """Accept a WebSocket upgrade, and echo all data until the client closes the connection."""
    key = hashlib.sha1(f"{handler.headers['Sec-WebSocket-Key']}{GUID}".encode()).digest()  # noqa: S324
    handler.send_response_only(101)
    handler.send_header("Upgrade", "websocket")
    handler.send_header("Connection", "Upgrade")
    handler.send_header("Sec-WebSocket-Accept", base64.b64encode(key).decode())
    handler.end_headers()
    handler.wfile.write(greeting.encode())
    while data := handler.rfile.read(1):
        handler.wfile.write(data)
    handler.close_connection = True


def open_websocket(connection: http.client.HTTPConnection, path: str, cookie: str) -> socket.socket:
    """Request a WebSocket upgrade as a browser does, and return the raw socket."""
    connection.putrequest("GET", path)
    for name, value in {
        "Upgrade": "websocket",
        "Connection": "Upgrade",
        "Sec-WebSocket-Version": "13",
        "Sec-WebSocket-Key": base64.b64encode(bytes(16)).decode(),
        "Cookie": cookie,
    }.items():
        connection.putheader(name, value)
    connection.endheaders()
    stream: socket.socket = connection.sock
    head = b""
    while not head.endswith(b"\r\n\r\n"):
        got = stream.recv(1)
        assert got, f"the connection ended after {head!r}"
        head += got
    assert head.startswith(b"HTTP/1.1 101 "), head
    return stream
