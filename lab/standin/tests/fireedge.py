"""Run FireEdge's test double in the directory of a test oned, and send requests to it."""

from __future__ import annotations

import http.client
import json
import os
import re
import shutil
import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from lab.standin.tests.zone import SHIPPED, Oned, wait_for
from tests.support.ports import free_port

PAYLOAD = SHIPPED / "opennebula-fireedge"
PROGRAM = PAYLOAD / "usr/lib/one/fireedge/dist/index.js"


@dataclass
class Reply:
    status: int
    headers: dict[str, str]
    text: str

    @property
    def json(self) -> Any:
        return json.loads(self.text)

    @property
    def cookie(self) -> str:
        return self.headers.get("Set-Cookie", "").partition(";")[0]


class FireEdge:
    """A FireEdge process. With `name`, it gets its own directory instead of sharing that of its oned."""

    def __init__(self, oned: Oned, name: str = "") -> None:
        if shutil.which("node") is None:
            pytest.fail("node is missing: install Debian's nodejs")
        self.root = oned.root / name
        self.port = free_port()
        self.uploads = self.root / "uploads"
        self._process: subprocess.Popen[bytes] | None = None
        for folder in (self.uploads, self.root / "var/.one", self.root / "var/remotes/etc/im/kvm-probes.d"):
            folder.mkdir(parents=True, exist_ok=True)
        shutil.copytree(PAYLOAD / "etc/one", self.root / "etc", dirs_exist_ok=True)
        if name:
            shutil.copy(oned.root / "var/.one/sunstone_auth", self.root / "var/.one")
            shutil.copy(oned.root / "var/.one/fireedge_key", self.root / "var/.one")
        self.set("fireedge-server.conf", host="127.0.0.1", port=self.port, one_xmlrpc=oned.endpoint)
        self.set("fireedge/sunstone/sunstone-server.conf", tmpdir=self.uploads)

    def set(self, file: str, **values: object) -> None:
        path = self.root / "etc" / file
        text = path.read_text()
        for name, value in values.items():
            text, found = re.subn(rf"(?m)^{name}: .*$", f"{name}: {json.dumps(str(value))}", text)
            assert found == 1, name
        path.write_text(text)

    def start(self, first: Path | None = None) -> FireEdge:
        """Start the process. `first` is a script that Node.js preloads."""
        options = {"NODE_OPTIONS": f"--require={first}"} if first else {}
        environment = {**os.environ, "ONE_LOCATION": str(self.root), **options}
        with (self.root / "fireedge.log").open("ab") as log:
            self._process = subprocess.Popen(["node", str(PROGRAM)], env=environment, stdout=log, stderr=log)
        wait_for("FireEdge answers", lambda: self.ask("GET", "/").status == 302)
        return self

    def stop(self) -> int:
        assert self._process is not None
        self._process.terminate()
        return self._process.wait(60)

    def ask(
        self,
        method: str,
        path: str,
        cookie: str = "",
        body: object = None,
        kind: str = "application/json",
        timeout: float = 60,
    ) -> Reply:
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=timeout)
        try:
            data = body if isinstance(body, bytes) else json.dumps(body) if body is not None else None
            connection.request(method, path, data, {"Content-Type": kind, "Cookie": cookie})
            answer = connection.getresponse()
            return Reply(answer.status, dict(answer.getheaders()), answer.read().decode())
        finally:
            connection.close()

    def api(self, name: str, cookie: str = "") -> Reply:
        return self.ask("GET", f"/fireedge/api/{name}", cookie)

    def log_in(self, session: str) -> Reply:
        user, _, password = session.partition(":")
        return self.ask("POST", "/fireedge/api/auth", body={"user": user, "token": password})

    def log_out(self, cookie: str) -> Reply:
        return self.ask("POST", "/fireedge/api/auth/logout", cookie)

    def upload(self, cookie: str, *files: bytes, field: str = "files") -> Reply:
        part = f'--xyz\r\nContent-Disposition: form-data; name="{field}"; filename="a.img"\r\n\r\n'.encode()
        body = b"".join(part + file + b"\r\n" for file in files) + b"--xyz--\r\n"
        return self.ask("POST", "/fireedge/api/image/upload", cookie, body, "multipart/form-data; boundary=xyz")
