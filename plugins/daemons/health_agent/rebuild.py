# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Replace the database of a server with a gap by a copy of the leader's. The start guard does this before oned starts.

The own database is dumped first, and the copy is complete on disk before anything is overwritten. While the file COPY
exists, oned's unit does not start, and the next start guard loads it again.
"""

from __future__ import annotations

import gzip
import os
import select
import shutil
import subprocess
import tempfile
import time
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import suppress
from pathlib import Path
from typing import IO, cast

from ...module_utils._api.model import HostFacts
from ...module_utils._database import peer
from ...module_utils._database.mariadb import DUMP, DUMP_TRAILER, NO_TLS
from ...module_utils._system.atomic_file import sync_directory
from .config import Config

COPY = "copy.sql.gz"
DRAFT = "draft"
KEPT_DUMPS = 2
CHUNK = 2**20
# Seconds without output after which a dump is given up.
STALL_S = 300.0


class Rebuild:
    """The steps of a rebuild, which raise OSError. They call `tick` at least once a second."""

    def __init__(self, config: Config, tick: Callable[[], None]) -> None:
        self._config, self._tick = config, tick
        self._directory = Path(config.rebuild_directory)
        self._client = ["--no-defaults", *NO_TLS, f"--socket={config.database.socket}", "--max-allowed-packet=1G"]
        self.copy = self._directory / COPY

    def dump_own(self, position: str, size: int) -> Path:
        """Dump the local database of `size` bytes, unless an earlier attempt has done so at this log position."""
        self._directory.mkdir(mode=0o700, parents=True, exist_ok=True)
        (self._directory / DRAFT).unlink(missing_ok=True)
        path = self._directory / f"before-{position}.sql.gz"
        older = sorted(set(self._directory.glob("before-*.sql.gz")) - {path}, key=os.path.getmtime, reverse=True)
        for dump in older[KEPT_DUMPS - 1 :]:
            dump.unlink()
        # The compressed dump and copy together are usually smaller than the tables.
        require_space(self._directory, size - (path.stat().st_size if path.exists() else 0))
        if not path.exists():
            self._save(["mariadb-dump", *self._client, *DUMP, self._config.database.zone_schema], "", path)
        return path

    def fetch(self, address: str) -> None:
        """Save a dump of a peer's database as the copy."""
        try:
            values = peer.database_values(self._config.oned_conf)
            source = {"source": address, "user": "oneadmin", "database": self._config.database.zone_schema}
            program = " ".join(["mariadb-dump", *DUMP, f"'{peer.database_name(source, values)}'"])
        except peer.PeerError as error:
            raise OSError(str(error)) from None
        self._save(peer.ssh_command(source, program, str), peer.defaults_file(values), self.copy)

    def load(self) -> None:
        """Replace the database with the copy, and delete that."""
        with ThreadPoolExecutor(1) as pool:
            loading = pool.submit(self._load)
            while not wait([loading], 1).done:
                self._tick()
            loading.result()
        self.copy.unlink()

    def _load(self) -> None:
        # In binary mode, the client obeys no shell command in the copy.
        command = ["mariadb", *self._client, "--binary-mode"]
        with (
            gzip.open(self.copy) as source,
            # In memory, because the failure may be a full disk.
            tempfile.TemporaryFile(dir=os.path.dirname(self._config.held_file)) as errors,
            subprocess.Popen(command, stdin=subprocess.PIPE, stderr=errors) as client,
        ):
            # The client's exit status reports why it has stopped reading.
            with suppress(BrokenPipeError), cast("IO[bytes]", client.stdin) as pipe:
                # DROP DATABASE is not atomic, and this table shows the next start guard that the load is complete.
                pipe.write(f"DROP TABLE IF EXISTS `{self._config.database.zone_schema}`.zone_pool;\n".encode())
                shutil.copyfileobj(source, pipe, CHUNK)
            if client.wait():
                errors.seek(0)
                # The other lines quote the statement, which may contain secrets.
                cause = next((line for line in errors if line.startswith(b"ERROR")), b"no error output")
                text = cause.decode(errors="replace").split(" near ")[0].strip()
                raise OSError(f"MariaDB cannot load the copy: {text}")

    def _save(self, command: Sequence[str], stdin: str, path: Path) -> None:
        """Compress a dump into a private file, which gets its name only when it is complete and on disk."""
        draft = self._directory / DRAFT
        try:
            with open(os.open(draft, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "wb") as file:
                with gzip.GzipFile(fileobj=file, mode="wb", compresslevel=1) as packed:
                    self._run_dump(command, stdin, packed.write)
                file.flush()
                os.fsync(file.fileno())
            draft.rename(path)
        finally:
            draft.unlink(missing_ok=True)
        sync_directory(self._directory)

    def _run_dump(self, command: Sequence[str], stdin: str, write: Callable[[bytes], object]) -> None:
        with (
            tempfile.TemporaryFile(dir=self._directory) as errors,
            subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors, bufsize=0) as dump,
        ):
            try:
                with suppress(BrokenPipeError), cast("IO[bytes]", dump.stdin) as pipe:
                    pipe.write(stdin.encode())
                end = self._pump(cast("IO[bytes]", dump.stdout), write)
            except BaseException:
                dump.kill()
                raise
            if dump.wait() or not end.rstrip().rpartition(b"\n")[2].startswith(DUMP_TRAILER):
                errors.seek(0)
                raise OSError(f"the dump is incomplete: {peer.tail_stderr(errors.read())}")

    def _pump(self, source: IO[bytes], write: Callable[[bytes], object]) -> bytes:
        """Pass on a command's output, and return the end of it."""
        end, progressed = b"", time.monotonic()
        while time.monotonic() - progressed < STALL_S:
            self._tick()
            if select.select([source], [], [], 1)[0]:
                if not (chunk := source.read(CHUNK)):
                    return end
                require_space(self._directory, len(chunk))
                write(chunk)
                end, progressed = (end + chunk)[-200:], time.monotonic()
        raise OSError(f"the dump has stalled for {STALL_S:g} s")


def require_space(directory: str | Path, size: int = 0) -> None:
    """Leave so much space that health does not call the disk full, because Ceph and MariaDB may share it."""
    total, _used, free = shutil.disk_usage(directory)
    if HostFacts(disk_free=free - size, disk_total=total).disk_full:
        raise OSError(f"the disk of {directory} has too little space")
