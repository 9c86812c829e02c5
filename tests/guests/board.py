"""Management boards of a lab's machines, as Redfish has them (DSP0266): power on, off, and which of the two it is."""

from __future__ import annotations

import base64
import contextlib
import json
import ssl
import subprocess
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from lab.hosts import machines
from lab.hosts.cgroups import groups
from lab.hosts.plan import Lab

SYSTEMS = "/redfish/v1/Systems/"
RESET = "/Actions/ComputerSystem.Reset"


class Boards(ThreadingHTTPServer):
    """All of them at one address."""

    def __init__(self, lab: Lab, user: str, password: str) -> None:
        super().__init__((str(lab.gateway), 0), Handler)
        self.lab = lab
        self.login = "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()
        # Whether they fail whoever asks them.
        self.broken = False
        # The hosts that ignore the order to power on, and those that were ordered off.
        self.defective: set[str] = set()
        self.fenced: list[str] = []

    def runs(self, name: str) -> bool:
        """Whether a machine has power."""
        return groups().running(self.lab.host(name))

    def reset(self, name: str, kind: str) -> None:
        """Switch a machine on or off, unless it is already."""
        if kind == "ForceOff" and self.runs(name):
            self.fenced.append(name)
            machines.power_cut(self.lab.host(name))
        elif kind == "On" and not self.runs(name) and name not in self.defective:
            machines.start(self.lab, self.lab.host(name), groups())


class Handler(BaseHTTPRequestHandler):
    """One question or order."""

    server: Boards

    def _machine(self) -> str:
        """Whom it is about; nobody where the board has no answer."""
        name = self.path.removeprefix(SYSTEMS).partition("/")[0]
        known = name in {host.name for host in self.server.lab.hosts}
        allowed = self.headers["Authorization"] == self.server.login
        status = 500 if self.server.broken else 401 if not allowed else 200 if known else 404
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        return name if status == 200 else ""

    def do_GET(self) -> None:
        """Say whether the machine has power."""
        if name := self._machine():
            actions = {"#ComputerSystem.Reset": {"target": f"{SYSTEMS}{name}{RESET}"}}
            state = {"PowerState": "On" if self.server.runs(name) else "Off", "Actions": actions}
            self.wfile.write(json.dumps(state).encode())

    def do_POST(self) -> None:
        """Do as told, before the answer ends."""
        order = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if name := self._machine():
            self.server.reset(name, order["ResetType"])

    def log_message(self, format: str, *args: object) -> None:  # noqa: A002
        """Say nothing."""


@contextlib.contextmanager
def serving(lab: Lab, user: str, password: str, folder: Path) -> Iterator[Boards]:
    """Have the boards answer with TLS, with a certificate that nobody vouches for, as boards come."""
    key, certificate = folder / "board.key", folder / "board.crt"
    subject = ["-subj", "/CN=board", "-days", "1", "-keyout", str(key), "-out", str(certificate)]
    subprocess.run(
        ["openssl", "req", "-x509", "-nodes", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", *subject],
        check=True,
        capture_output=True,
    )
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    with Boards(lab, user, password) as boards:
        boards.socket = context.wrap_socket(boards.socket, server_side=True)
        thread = threading.Thread(target=boards.serve_forever, daemon=True)
        thread.start()
        yield boards
        boards.shutdown()
        thread.join()
