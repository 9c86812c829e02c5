"""Run the API gate as systemd does: in a process that inherits sockets which outlive it."""

from __future__ import annotations

import json
import socket
import subprocess
import sys
import urllib.request
from pathlib import Path

from tests.support.pace import TIMEOUT_S
from tests.support.ports import free_port

ROOT = Path(__file__).resolve().parents[2]
LAUNCHER = """
import os, sys
os.dup2(0, 3), os.dup2(1, 4)
from plugins.daemons.api_gate.service import main
main(sys.argv[1:])
"""


class Gate:
    # Python statements that run first in the gate's process, to scale a limit down.
    prelude = ""

    def __init__(self, directory: Path, oned: str, oneflow: str, address="127.0.0.1", ports=(), **settings) -> None:
        self.directory, self.address = directory, address
        self.public, self.services = ports or (free_port(address), free_port(address))
        self._sockets = [socket.create_server((address, port)) for port in (self.public, self.services)]
        directory.mkdir(exist_ok=True)
        (directory / "one_auth").write_text("oneadmin:right\n")
        config = {
            "oned": oned,
            "oneflow": oneflow,
            "hosts": ["127.0.0.1"],
            "server_accounts": {},
            "connections": 50,
            "auth_file": str(directory / "one_auth"),
            "oned_conf": str(directory / "oned.conf"),
            "running_vms": str(directory / "running.json"),
            "objects_per_user": 1000,
            "log_directory": str(directory),
        }
        (directory / "config.json").write_text(json.dumps(config | settings))
        self.start()

    def start(self) -> None:
        command = [sys.executable, "-c", self.prelude + LAUNCHER, self.directory / "config.json"]
        self.process = subprocess.Popen(command, cwd=ROOT, stdin=self._sockets[0], stdout=self._sockets[1])

    def read_status(self) -> dict:
        opener = urllib.request.build_opener()
        opener.addheaders = []
        with opener.open(f"http://{self.address}:{self.services}/status", timeout=TIMEOUT_S) as response:
            return json.load(response)

    def read_log(self, name: str) -> list[dict]:
        path = self.directory / f"{name}.jsonl"
        return list(map(json.loads, path.read_text().splitlines())) if path.exists() else []

    def close(self) -> None:
        self.process.kill()
        self.process.wait()
        for listener in self._sockets:
            listener.close()
