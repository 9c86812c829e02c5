# SPDX-License-Identifier: Apache-2.0
"""A signed package repository on the loopback address, with upstream's layout: a directory per series and release."""

from __future__ import annotations

import base64
import shutil
import subprocess
import tempfile
import threading
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

TOKEN = "subscriber:kX3vR8mQ2pLw"


def run(*command: str | Path, cwd: Path | None = None) -> str:
    """Run a program that must not fail."""
    return subprocess.run([str(word) for word in command], cwd=cwd, check=True, capture_output=True, text=True).stdout


@contextmanager
def signing_key(directory: Path) -> Iterator[Path]:
    """Yield a GnuPG home with a temporary signing key, and export the public key to DIRECTORY/repo2.key."""
    # The path of gpg's socket has to be short.
    home = Path(tempfile.mkdtemp(prefix="gpg"))
    gpg = ("gpg", "--homedir", home, "--batch")
    try:
        run(*gpg, "--passphrase", "", "--quick-generate-key", "Test <test@example.org>", "ed25519", "sign", "never")
        (directory / "repo2.key").write_text(run(*gpg, "--armor", "--export"))
        yield home
    finally:
        run("gpgconf", "--homedir", home, "--kill", "all")
        # Ignore errors: the exiting agent removes its sockets at the same time.
        shutil.rmtree(home, ignore_errors=True)


def build_package(directory: Path, version: str) -> None:
    """Build a package of the files in DIRECTORY/opennebula-VERSION, if there are any."""
    source = directory / f"opennebula-{version}"
    (source / "DEBIAN").mkdir(parents=True, exist_ok=True)
    fields = {"Package": "opennebula", "Version": version, "Architecture": "all", "Maintainer": "Test <t@example.org>"}
    lines = [f"{name}: {value}\n" for name, value in {**fields, "Description": "nothing"}.items()]
    (source / "DEBIAN/control").write_text("".join(lines))
    run("dpkg-deb", "--build", "--root-owner-group", "-Znone", source, directory)


def publish(directory: Path, versions: Sequence[str], home: Path) -> None:
    """Publish one directory of upstream's layout, such as repo/6.10/Debian/12."""
    pool, dist = directory / "pool", directory / "dists/stable"
    index = dist / "opennebula/binary-amd64"
    index.mkdir(parents=True)
    pool.mkdir(exist_ok=True)
    for version in versions:
        build_package(pool, version)
    packages = run("apt-ftparchive", "packages", "pool", cwd=directory)
    for architecture in ("amd64", "arm64"):
        (dist / f"opennebula/binary-{architecture}").mkdir(exist_ok=True)
        (dist / f"opennebula/binary-{architecture}/Packages").write_text(packages)
    fields = {"Suite": "stable", "Codename": "stable", "Components": "opennebula", "Architectures": "amd64 arm64"}
    options = [f"--option=APT::FTPArchive::Release::{name}={value}" for name, value in fields.items()]
    (dist / "Release").write_text(run("apt-ftparchive", *options, "release", ".", cwd=dist))
    run("gpg", "--homedir", home, "--batch", "--clearsign", "--output", dist / "InRelease", dist / "Release")


def build_repository(root: Path) -> None:
    """Publish packages under ROOT/repo, by series and by release, as in `repo/6.10/Debian/12`."""
    (root / "repo").mkdir()
    with signing_key(root / "repo") as home:
        for directory, versions in {
            "6.10": ("6.10.0.1-1", "6.10.4-1", "6.10.5-1"),
            "6.10.4": ("6.10.4-1",),
        }.items():
            publish(root / "repo" / directory / "Debian/12", versions, home)


class Handler(SimpleHTTPRequestHandler):
    """Serve files. Paths under /enterprise require the token."""

    def translate_path(self, path: str) -> str:
        """Serve the enterprise repository's URLs from the files of the community repository."""
        return super().translate_path(path.replace("/enterprise/", "/repo/", 1))

    def do_GET(self) -> None:
        """Serve a file, or respond with 401 if the token is required and wrong."""
        wanted = "Basic " + base64.b64encode(TOKEN.encode()).decode()
        if self.path.startswith("/enterprise/") and self.headers.get("Authorization") != wanted:
            self.send_error(401)
        else:
            super().do_GET()

    def log_message(self, format: str, *args: object) -> None:  # noqa: A002 - the name that http.server gives it
        """Suppress the request log."""


@contextmanager
def serve(root: Path) -> Iterator[str]:
    """Serve ROOT and yield its URL."""
    with ThreadingHTTPServer(("127.0.0.1", 0), partial(Handler, directory=str(root))) as server:
        thread = threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.01})
        thread.start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()
            thread.join()
