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
PIECE = 100_000
EDGE = "a-piece-ends-here"


@contextlib.contextmanager
def sunstone(folder: Path, address: str, port: int) -> Iterator[subprocess.Popen[bytes]]:
    """Run a web host that stores upload chunks in the given directory."""
    folder.mkdir(exist_ok=True)
    command = ["ruby", str(Path(__file__).with_name("sunstone.rb")), address, str(port), *map(str, ROUTES)]
    environment = {"PATH": "/usr/bin:/bin", "TMPDIR": str(folder), "LANG": "C.UTF-8"}
    with subprocess.Popen(command, env=environment, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        try:
            yield process
        finally:
            process.kill()


def answers(process: subprocess.Popen[bytes], browser: Browser) -> None:
    """Wait until a web host responds."""

    def said() -> bool:
        assert process.poll() is None, f"Sinatra exited with {process.returncode}"
        try:
            return browser.post("/upload_chunk", {})[0] == 400
        except OSError:
            return False

    wait_until("Sinatra answers", said, 60)


@dataclass
class Browser:
    """A logged-in user who uploads files as Sunstone's page does."""

    connect: Callable[[], http.client.HTTPConnection]
    login: str = "token"
    file: str = "disk"
    cookies: dict[str, str] = field(default_factory=dict)

    def post(self, path: str, fields: dict[str, str], piece: bytes | None = None) -> tuple[int, str]:
        """Send a form."""
        parts = [
            f'--{EDGE}\r\nContent-Disposition: form-data; name="{name}"\r\n\r\n{value}\r\n'
            for name, value in {"csrftoken": self.login, **fields}.items()
        ]
        body = "".join(parts).encode()
        if piece is not None:
            head = f'--{EDGE}\r\nContent-Disposition: form-data; name="file"; filename="blob"\r\n'
            body += f"{head}Content-Type: application/octet-stream\r\n\r\n".encode() + piece + b"\r\n"
        with contextlib.closing(self.connect()) as connection:
            kind = {"Content-Type": f"multipart/form-data; boundary={EDGE}", "Cookie": f"rack.session={self.login}"}
            connection.request("POST", path, body + f"--{EDGE}--\r\n".encode(), kind)
            answer = connection.getresponse()
            return answer.status, answer.read().decode()

    def send(self, content: bytes, number: int) -> tuple[int, str]:
        """Send one chunk, numbered from 1. As in Resumable.js, the last chunk includes the remainder."""
        count = max(len(content) // PIECE, 1)
        piece = content[(number - 1) * PIECE : number * PIECE if number < count else None]
        sizes = {"ChunkNumber": number, "ChunkSize": PIECE, "CurrentChunkSize": len(piece), "TotalSize": len(content)}
        fields = {f"resumable{key}": str(value) for key, value in sizes.items()}
        return self.post("/upload_chunk", {**fields, "resumableIdentifier": self.file}, piece)

    def send_all(self, content: bytes, numbers: list[int]) -> None:
        """Send the given chunks, three at a time."""
        with ThreadPoolExecutor(3) as pool:
            assert set(pool.map(lambda number: self.send(content, number), numbers)) == {(200, "")}

    def image(self, name: str = "good") -> tuple[int, dict[str, Any]]:
        """Request an image from the uploaded chunks."""
        template = json.dumps({"image": {"NAME": name}, "ds_id": "1"})
        status, text = self.post("/upload", {"tempfile": self.file, "img": template})
        said = json.loads(text)
        return status, said.get("IMAGE") or said["error"]


def whole(content: bytes) -> tuple[int, dict[str, Any]]:
    """Return the expected response for an image with exactly this content."""
    return 201, {"STATE": "1", "SIZE": len(content), "SHA256": hashlib.sha256(content).hexdigest()}
