"""Simulated Redfish BMCs (DSP0266) for lab hosts: power on, power off and power status."""

from __future__ import annotations

import base64
import contextlib
import json
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from lab.hosts import machines, network
from lab.hosts.cgroups import groups
from lab.hosts.plan import Lab
from tests.support.tls import create_server_context, self_signed

SYSTEMS = "/redfish/v1/Systems/"
RESET = "/Actions/ComputerSystem.Reset"


class BmcServer(ThreadingHTTPServer):
    def __init__(self, lab: Lab, user: str, password: str) -> None:
        super().__init__((str(lab.gateway), 0), Handler)
        self.lab = lab
        self.login = "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()
        # Whether the BMCs fail every request.
        self.broken = False
        # The hosts that ignore power-on requests, and the hosts that were powered off.
        self.defective: set[str] = set()
        self.fenced: list[str] = []

    def runs(self, name: str) -> bool:
        return groups().running(self.lab.host(name))

    def reset(self, name: str, kind: str) -> None:
        """Power a host on or off, unless it is already in that state."""
        if kind == "ForceOff" and self.runs(name):
            self.fenced.append(name)
            # The link goes first, or the shared kernel would answer for the host while its processes end.
            network.switch(self.lab.host(name), "down")
            machines.power_cut(self.lab.host(name))
        elif kind == "On" and not self.runs(name) and name not in self.defective:
            machines.start(self.lab, self.lab.host(name), groups())


class Handler(BaseHTTPRequestHandler):
    server: BmcServer

    def _start_response(self) -> str:
        """Send the response headers. Return the requested host, or an empty string after an error."""
        name = self.path.removeprefix(SYSTEMS).partition("/")[0]
        known = name in {host.name for host in self.server.lab.hosts}
        allowed = self.headers["Authorization"] == self.server.login
        status = 500 if self.server.broken else 401 if not allowed else 200 if known else 404
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        return name if status == 200 else ""

    def do_GET(self) -> None:
        if name := self._start_response():
            actions = {"#ComputerSystem.Reset": {"target": f"{SYSTEMS}{name}{RESET}"}}
            state = {"PowerState": "On" if self.server.runs(name) else "Off", "Actions": actions}
            self.wfile.write(json.dumps(state).encode())

    def do_POST(self) -> None:
        """Change the power state before the response ends."""
        order = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if name := self._start_response():
            self.server.reset(name, order["ResetType"])

    def log_message(self, format: str, *args: object) -> None:  # noqa: A002
        """Suppress the request log."""


@contextlib.contextmanager
def serving(lab: Lab, user: str, password: str, directory: Path) -> Iterator[BmcServer]:
    """Serve the BMCs over TLS with a self-signed certificate, like a factory-new BMC."""
    context = create_server_context(*self_signed(directory))
    with BmcServer(lab, user, password) as bmcs:
        bmcs.socket = context.wrap_socket(bmcs.socket, server_side=True)
        thread = threading.Thread(target=bmcs.serve_forever, daemon=True)
        thread.start()
        yield bmcs
        bmcs.shutdown()
        thread.join()
