# SPDX-License-Identifier: Apache-2.0
"""A fake web host that runs as a local process."""

from __future__ import annotations

import http.client
import os
import subprocess
import time
from pathlib import Path
from urllib.parse import urlencode

from tests.support.pace import TIMEOUT_S, wait_until
from tests.support.ports import free_port

ROOT = Path(__file__).resolve().parents[4]
PRELOADS = [ROOT / f"roles/fireedge/files/{name}.js" for name in ("local_oned", "listen_or_exit", "shared_logins")]


class WebHost:
    """A web host: the role's preload scripts, and a test double that keeps logins as FireEdge does."""

    def __init__(
        self,
        directory: Path,
        name: str,
        cache_port: int,
        store: str = "",
        key: str = "k" * 32,
        manual_timeouts: bool = False,
    ) -> None:
        """Set up the host's files and environment without starting it."""
        self.log = directory / f"{name}.log"
        self.port = free_port()
        home = directory / name
        (home / "var/.one").mkdir(parents=True)
        (home / "var/.one/fireedge_key").write_text(key)
        self._environment = {
            "PATH": os.environ["PATH"],
            "STORE": store,
            "ONE_LOCATION": str(home),
            "NODE_OPTIONS": " ".join(f"--require={path}" for path in PRELOADS),
            "FIREEDGE_CACHE": f"127.0.0.1:{cache_port}",
            "MANUAL_TIMEOUTS": "yes" if manual_timeouts else "",
            "ONE_XMLRPC": "http://127.0.0.1:12633/RPC2",
        }

    def start(self) -> None:
        self.spawn()
        wait_until("the web host responds", self._responds)

    def spawn(self) -> None:
        with self.log.open("a") as log:
            self.process = subprocess.Popen(
                ["node", str(Path(__file__).with_name("fireedge.js")), str(self.port)],
                env=self._environment,
                stdout=log,
                stderr=log,
            )

    def _responds(self) -> bool:
        assert self.process.poll() is None, self.log.read_text()
        try:
            return self.request("options") != ""
        except ConnectionError:
            return False

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def request(self, path: str, **query: str | float) -> str:
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=TIMEOUT_S)
        try:
            connection.request("GET", f"/{path}?{urlencode(query)}")
            return connection.getresponse().read().decode()
        finally:
            connection.close()

    def login(self, user: str, lifetime_s: int = 3600) -> str:
        return self.request("login", user=user, expires=int(time.time()) + lifetime_s)

    def knows(self, user: str, token: str) -> bool:
        return self.request("valid", user=user, token=token) == "true"
