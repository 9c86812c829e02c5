"""The test double of guacd sends a VNC server's screen as images."""

from __future__ import annotations

import base64
import socket
import socketserver
import struct
import subprocess
import sys
import threading
import zlib

from lab.standin.tests.zone import SHIPPED, wait_for
from tests.support.ports import free_port

PROGRAM = SHIPPED / "opennebula-guacd/usr/share/one/guacd/sbin/guacd"
RED, BLUE, GREEN = (bytes(colour) for colour in ((0, 0, 255, 0), (255, 0, 0, 0), (0, 255, 0, 0)))  # in VNC's byte order


class Screen(socketserver.StreamRequestHandler):
    """A VNC server with a 2x1 pixel screen. It sends the screen in two rectangles, then changes it."""

    def handle(self) -> None:
        self.wfile.write(b"RFB 003.008\n")
        assert self.rfile.read(12) == b"RFB 003.008\n"
        self.wfile.write(b"\x01\x01")
        assert self.rfile.read(1) == b"\x01"
        self.wfile.write(bytes(4))
        assert self.rfile.read(1) == b"\x01"
        self.wfile.write(struct.pack(">2H16xI", 2, 1, 4) + b"name")
        assert self.rfile.read(20)[4:6] == bytes((32, 24))
        assert self.rfile.read(8) == struct.pack(">BxHi", 2, 1, 0)
        parts = [(0, RED), (1, BLUE)]
        while len(self.rfile.read(10)) == 10:
            self.wfile.write(struct.pack(">2xH", len(parts)))
            for left, pixel in parts:
                self.wfile.write(struct.pack(">4Hi", left, 0, 1, 1, 0) + pixel)
            parts = [(0, GREEN)]


def shown(line: bytes) -> bytes:
    """Return the pixel data of a PNG image."""
    picture = base64.b64decode(line)
    start = picture.index(b"IDAT")
    (length,) = struct.unpack(">I", picture[start - 4 : start])
    return zlib.decompress(picture[start + 4 : start + 4 + length])


def test_guacd_double_sends_the_vnc_screen_as_images() -> None:
    port = free_port()
    with (
        socketserver.TCPServer(("127.0.0.1", 0), Screen) as vnc,
        subprocess.Popen([sys.executable, str(PROGRAM), "-f", "-b", "127.0.0.1", "-l", str(port)]) as guacd,
    ):
        threading.Thread(target=vnc.serve_forever, daemon=True).start()

        def answers() -> bool:
            with socket.socket() as asking:
                return asking.connect_ex(("127.0.0.1", port)) == 0

        try:
            wait_for("guacd", answers)
            with socket.create_connection(("127.0.0.1", port), 10) as console, console.makefile("rb") as lines:
                console.sendall(f"127.0.0.1 {vnc.server_address[1]}\n".encode())
                assert shown(lines.readline()) == bytes((0, 255, 0, 0, 0, 0, 255))
                assert shown(lines.readline()) == bytes((0, 0, 255, 0, 0, 0, 255))
        finally:
            guacd.terminate()
            vnc.shutdown()
