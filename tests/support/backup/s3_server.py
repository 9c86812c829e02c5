"""MinIO on the lab's own address, as an S3 server outside the cloud."""

from __future__ import annotations

import secrets
import shutil
import subprocess
from pathlib import Path

import yaml

from lab.hosts.plan import CACHE
from tests.support.drift.play import ROOT
from tests.support.pace import TIMEOUT_S
from tests.support.zone.api import wait_for

BUCKET, KEY = "backups", "backup"


def install() -> Path:
    """Return the path of the server, which is installed on first use. Debian has no package of it."""
    version = yaml.safe_load((ROOT / "versions.yml").read_text())["minio"]
    prefix = CACHE / f"minio-{version}"
    if not (prefix / "bin/minio").exists():
        assert shutil.which("micromamba"), "Install micromamba: the S3 tests need it to get MinIO from conda-forge."
        options = ["--yes", "--quiet", "--override-channels", "--channel=conda-forge", f"--prefix={prefix}"]
        subprocess.run(["micromamba", "create", *options, f"minio-server={version}"], check=True)
    return prefix / "bin/minio"


class S3Server:
    """An S3 server with one empty bucket. Its data is deleted when it stops."""

    def __init__(self, address: str, port: int, directory: Path) -> None:
        self._address, self._port, self._directory = address, port, directory
        self._secret = secrets.token_hex(16)
        self.backups = directory / "data" / BUCKET
        # The inventory variables that select this server.
        self.variables = {
            "one_backup_repository": f"s3:http://{address}:{port}/{BUCKET}",
            "one_backup_s3_key": KEY,
            "one_backup_s3_secret": self._secret,
        }

    def __enter__(self) -> S3Server:
        shutil.rmtree(self._directory, ignore_errors=True)
        self.backups.mkdir(parents=True)
        environment = {
            "HOME": str(self._directory),
            "MINIO_ROOT_USER": KEY,
            "MINIO_ROOT_PASSWORD": self._secret,
            "MINIO_BROWSER": "off",
            "MINIO_UPDATE": "off",
        }
        # The server must end with a killed test run, or the next run would find its port taken.
        command = [
            "setpriv",
            "--pdeathsig=KILL",
            install(),
            "server",
            f"--address={self._address}:{self._port}",
            "data",
        ]
        log = self._directory / "log"
        with log.open("wb") as stream:
            self._process = subprocess.Popen(
                command, cwd=self._directory, env=environment, stdout=stream, stderr=stream
            )
        output = wait_for(
            log.read_text, lambda text: "API: http" in text or self._process.poll() is not None, TIMEOUT_S
        )
        assert "API: http" in output, output
        return self

    def __exit__(self, *_error: object) -> None:
        self._process.terminate()
        self._process.wait(TIMEOUT_S)
        shutil.rmtree(self._directory)
