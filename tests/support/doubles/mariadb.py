# SPDX-License-Identifier: Apache-2.0
"""Two real MariaDB servers for the module tests. SSH between them is a script that records its arguments."""

from __future__ import annotations

import atexit
import functools
import os
import shutil
import subprocess
import tempfile
import time
from pathlib import Path

import pymysql.connections
import pytest

from tests.support.pace import TIMEOUT_S
from tests.support.ports import free_port

# Unlike Debian's releases, the locked PyMySQL prefers TLS, and loads all system CAs for every connection.
pymysql.connections.SSL_ENABLED = False

PASSWORD = "long secret # of ; the test"
needs_mariadb = pytest.mark.skipif(
    not shutil.which("mariadbd") or os.geteuid() != 0, reason="needs the package mariadb-server and root"
)


def reject_tls(directory: Path) -> None:
    """Wrap the client programs, so that they fail like those of MariaDB 11.8.9 after the clock was stepped back."""
    for name in ("mariadb", "mariadb-dump"):
        (directory / name).write_text(
            f'#!/bin/sh\ncase " $* " in *" --skip-ssl "*) exec {shutil.which(name)} "$@";; esac\n'
            "echo 'ERROR 2026 (HY000): TLS/SSL error: certificate is not yet valid' >&2; exit 1\n"
        )
        (directory / name).chmod(0o755)


def list_options(directory: Path) -> list[str]:
    # Use a private tmpdir: a starting server deletes the temporary tables of other servers in the same directory.
    places = [f"--datadir={directory / 'data'}", f"--tmpdir={directory}"]
    return ["--no-defaults", *places, "--user=root", "--innodb-buffer-pool-size=8M", "--innodb-log-file-size=4M"]


@functools.cache
def install_template() -> Path:
    """Initialize one data directory, which all servers of this process copy."""
    directory = Path(tempfile.mkdtemp(prefix="nebula-mariadb-"))
    atexit.register(shutil.rmtree, directory)
    command = ["mariadb-install-db", *list_options(directory), "--auth-root-authentication-method=socket"]
    subprocess.run(command, check=True, capture_output=True)
    return directory / "data"


class Server:
    def __init__(self, directory: Path) -> None:
        self.folder = directory
        self.socket = directory / "s.sock"
        self.port = free_port()
        directory.mkdir(mode=0o755)
        shutil.copytree(install_template(), directory / "data")
        self.process = subprocess.Popen(
            ["mariadbd", *list_options(directory), f"--socket={self.socket}", f"--port={self.port}", "--skip-log-bin"]
            + ["--bind-address=127.0.0.1", f"--pid-file={directory}/pid"],
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )
        deadline = time.monotonic() + TIMEOUT_S
        while subprocess.run([*self.client, "--execute", "SELECT 1"], capture_output=True, check=False).returncode:
            assert time.monotonic() < deadline and self.process.poll() is None
            time.sleep(0.1)

    @property
    def client(self) -> list[str]:
        return ["mariadb", "--no-defaults", "--skip-ssl", f"--socket={self.socket}"]

    def sql(self, text: str) -> str:
        done = subprocess.run(
            [*self.client, "--batch", "--skip-column-names"], input=text, capture_output=True, text=True, check=True
        )
        return done.stdout.strip()

    def stop(self) -> None:
        self.process.terminate()
        self.process.wait(TIMEOUT_S)


SCHEMA = """
CREATE DATABASE opennebula CHARACTER SET utf8mb4;
USE opennebula;
CREATE TABLE logdb (log_index BIGINT UNSIGNED PRIMARY KEY, term INT, applied BOOLEAN, sqlcmd MEDIUMTEXT) ENGINE=InnoDB;
CREATE TABLE zone_pool (oid INT PRIMARY KEY, body MEDIUMTEXT) ENGINE=InnoDB;
"""


# The other tables of a zone's database that modules read.
ZONE_SCHEMA = (
    SCHEMA
    + """
CREATE TABLE db_versioning (oid INT PRIMARY KEY, version VARCHAR(256), timestamp INT) ENGINE=InnoDB;
CREATE TABLE user_pool (oid INT PRIMARY KEY, name VARCHAR(256), body MEDIUMTEXT) ENGINE=InnoDB;
CREATE TABLE host_pool (oid INT PRIMARY KEY, name VARCHAR(128), body MEDIUMTEXT) ENGINE=InnoDB;
CREATE TABLE document_pool (oid INT PRIMARY KEY, name VARCHAR(128), body MEDIUMTEXT) ENGINE=InnoDB;
INSERT INTO db_versioning VALUES (0, '6.10.0', 1765000000);
"""
)


class Machine:
    """A host as the module sees it: programs on PATH, oned.conf, and a directory for the dump."""

    def __init__(self, directory: Path, port: int, monkeypatch: pytest.MonkeyPatch) -> None:
        self.bin = directory / "bin"
        self.bin.mkdir()
        self.seen = directory / "seen"
        self.scratch = directory / "scratch"
        self.scratch.mkdir()
        self.config = directory / "oned.conf"
        self.config.write_text(
            f'DB = [ BACKEND = "mysql", SERVER = "127.0.0.1", PORT = {port}, USER = "oneadmin",\n'
            f'  PASSWD = "{PASSWORD}", DB_NAME = "opennebula" ]\n'
        )
        reject_tls(self.bin)
        self.program("systemctl", "echo inactive")
        self.program("runuser", 'shift 3; exec "$@"')
        # The last argument is the remote command, which runs locally.
        self.program(
            "ssh",
            f'echo "$@" > {self.seen}; ls -l {self.scratch} >> {self.seen}; for last; do :; done; exec sh -c "$last"',
        )
        monkeypatch.setenv("PATH", f"{self.bin}:{os.environ['PATH']}")

    def program(self, name: str, body: str) -> None:
        path = self.bin / name
        path.write_text(f"#!/bin/sh\n{body}\n")
        path.chmod(0o755)

    def places(self, local: Server) -> dict[str, str]:
        return {"source": "127.0.0.1", "config": str(self.config), "socket": str(local.socket)}

    def arguments(self, local: Server) -> dict[str, str]:
        return {**self.places(local), "scratch": str(self.scratch)}
