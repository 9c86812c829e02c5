"""Web hosts that run the sunstone role's own routes, and a browser that uploads to them."""

from __future__ import annotations

import contextlib
import hashlib
import http.client
import json
import subprocess
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from tests.unit.roles.balancer.proxy import ROOT, wait_until

ROUTES = sorted((ROOT / "roles/sunstone/files").glob("*.rb"))
CHUNK_SIZE = 100_000
BOUNDARY = "form-boundary"


@contextlib.contextmanager
def running_sunstone(directory: Path, address: str, port: int) -> Iterator[subprocess.Popen[bytes]]:
    """Run a web host that stores upload chunks in the given directory."""
    directory.mkdir(exist_ok=True)
    command = ["ruby", str(Path(__file__).with_name("sunstone.rb")), address, str(port), *map(str, ROUTES)]
    environment = {"PATH": "/usr/bin:/bin", "TMPDIR": str(directory), "LANG": "C.UTF-8"}
    with subprocess.Popen(command, env=environment, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        try:
            yield process
        finally:
            process.kill()


def wait_for_sunstone(process: subprocess.Popen[bytes], browser: Browser) -> None:
    """Wait until a web host responds."""

    def responds() -> bool:
        assert process.poll() is None, f"Sinatra exited with {process.returncode}"
        try:
            return browser.post("/upload_chunk", {})[0] == 400
        except OSError:
            return False

    wait_until("Sinatra responds", responds, 60)


@dataclass
class Browser:
    """A logged-in user who uploads files as Sunstone's page does."""

    connect: Callable[[], http.client.HTTPConnection]
    login: str = "token"
    file: str = "disk"
    cookies: dict[str, str] = field(default_factory=dict)

    def post(self, path: str, fields: dict[str, str], chunk: bytes | None = None) -> tuple[int, str]:
        """Send a form."""
        parts = [
            f'--{BOUNDARY}\r\nContent-Disposition: form-data; name="{name}"\r\n\r\n{value}\r\n'
            for name, value in {"csrftoken": self.login, **fields}.items()
        ]
        body = "".join(parts).encode()
        if chunk is not None:
            head = f'--{BOUNDARY}\r\nContent-Disposition: form-data; name="file"; filename="blob"\r\n'
            body += f"{head}Content-Type: application/octet-stream\r\n\r\n".encode() + chunk + b"\r\n"
        with contextlib.closing(self.connect()) as connection:
            kind = {"Content-Type": f"multipart/form-data; boundary={BOUNDARY}", "Cookie": f"rack.session={self.login}"}
            connection.request("POST", path, body + f"--{BOUNDARY}--\r\n".encode(), kind)
            response = connection.getresponse()
            return response.status, response.read().decode()

    def send(self, content: bytes, number: int) -> tuple[int, str]:
        """Send one chunk, numbered from 1. As in Resumable.js, the last chunk includes the remainder."""
        count = max(len(content) // CHUNK_SIZE, 1)
        chunk = content[(number - 1) * CHUNK_SIZE : number * CHUNK_SIZE if number < count else None]
        sizes = {
            "ChunkNumber": number,
            "ChunkSize": CHUNK_SIZE,
            "CurrentChunkSize": len(chunk),
            "TotalSize": len(content),
        }
        fields = {f"resumable{key}": str(value) for key, value in sizes.items()}
        return self.post("/upload_chunk", {**fields, "resumableIdentifier": self.file}, chunk)

    def send_all(self, content: bytes, numbers: list[int]) -> None:
        """Send the given chunks, three at a time."""
        with ThreadPoolExecutor(3) as pool:
            assert set(pool.map(lambda number: self.send(content, number), numbers)) == {(200, "")}

    def create_image(self, name: str = "good") -> tuple[int, dict[str, Any]]:
        """Request an image from the uploaded chunks."""
        template = json.dumps({"image": {"NAME": name}, "ds_id": "1"})
        status, text = self.post("/upload", {"tempfile": self.file, "img": template})
        document = json.loads(text)
        return status, document.get("IMAGE") or document["error"]


def expected_image(content: bytes) -> tuple[int, dict[str, Any]]:
    """Return the expected response for an image with exactly this content."""
    return 201, {"STATE": "1", "SIZE": len(content), "SHA256": hashlib.sha256(content).hexdigest()}
