# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Save, migrate and restore the local database for another series of OpenNebula, as root on MariaDB's socket."""

from __future__ import annotations

import os
import shutil
import socket
import subprocess
import tempfile
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path
from typing import IO, Any

from .._opennebula.paths import ONE_AUTH
from .._system.atomic_file import sync_directory
from .log_table import ABOVE
from .mariadb import NO_TLS

SCRATCH = "nebula_rehearsal"
FSCK_LOG = "/var/log/one/onedb-fsck.log"
# The tables of the users' objects.
POOLS = (
    *("vm", "image", "template", "network", "vn_template", "secgroup", "vmgroup", "vrouter", "document", "backupjob"),
    *("user", "group", "host", "cluster", "datastore", "vdc"),
)
DONE = 6
# The document types of OneFlow's services and templates.
FLOW_TYPES = "100, 101"


class MigrationError(Exception):
    """A step has failed. The message is written for the operator."""


@dataclass(frozen=True)
class Database:
    """A database on the local MariaDB."""

    name: str
    socket: str
    # Descriptors that the commands inherit, so that a lock outlasts a killed module.
    locks: Sequence[int] = ()

    def _run(
        self, program: str, *arguments: str, stdin: Any = subprocess.DEVNULL, stdout: Any = subprocess.PIPE
    ) -> str:
        command = [program, "--no-defaults", *NO_TLS, f"--socket={self.socket}", "--user=root", *arguments]
        done = subprocess.run(
            command, stdin=stdin, stdout=stdout, stderr=subprocess.PIPE, pass_fds=self.locks, check=False
        )
        if done.returncode:
            raise MigrationError(f"{program} failed: {done.stderr.decode(errors='replace').strip()[-500:]}")
        return bytes(done.stdout or b"").decode(errors="replace")

    def query(self, statement: str) -> list[str]:
        """Run a statement in the database, and return its rows."""
        options = ("--batch", "--skip-column-names", "--default-character-set=utf8mb4", f"--database={self.name}")
        return self._run("mariadb", *options, f"--execute={statement}").splitlines()

    def _dump(self, target: IO[bytes], *arguments: str) -> None:
        self._run("mariadb-dump", "--single-transaction", "--max-allowed-packet=1G", *arguments, stdout=target)

    def _load(self, source: IO[bytes], *arguments: str) -> None:
        self._run("mariadb", "--max-allowed-packet=1G", *arguments, stdin=source)

    def read_applied(self) -> int:
        """Return the index of the last applied Raft record."""
        return int(self.query(f"SELECT IFNULL(MAX(log_index), 0) FROM logdb WHERE applied AND log_index < {ABOVE}")[0])

    def read_size_mb(self) -> int:
        """Return the size of the tables and their indexes."""
        total = "CEIL(IFNULL(SUM(data_length + index_length), 0) / 1048576)"
        return int(self.query(f"SELECT {total} FROM information_schema.tables WHERE table_schema = DATABASE()")[0])

    def list_dropped(self) -> list[str]:
        """Describe the objects that the migrator from 6.10 to 7.0 would drop."""
        vms = "SELECT CONCAT('the imported VM ', name, ' (', oid, ')') FROM vm_pool"
        documents = "SELECT CONCAT('the document ', name, ' (', oid, ')') FROM document_pool"
        queries = {
            "vm_import": f"{vms} WHERE state <> {DONE} AND oid IN (SELECT vmid FROM vm_import)",
            "document_pool": f"{documents} WHERE type NOT IN ({FLOW_TYPES})",
        }
        tables = self.query("SHOW TABLES")
        return [row for table, query in queries.items() if table in tables for row in self.query(query)]

    def count_objects(self) -> dict[str, int]:
        """Count the rows of each pool, and the VMs that are not terminated."""
        tables = self.query("SHOW TABLES")
        sources = {table: table for pool in POOLS if (table := f"{pool}_pool") in tables}
        if "vm_pool" in sources:
            sources["VMs that are not terminated"] = f"vm_pool WHERE state <> {DONE}"
        counts = self.query("; ".join(f"SELECT COUNT(*) FROM {source}" for source in sources.values()))
        return dict(zip(sources, map(int, counts), strict=False))

    def save(self, path: Path) -> None:
        """Write a dump, which exists only when it is complete. It contains passwords."""
        draft = path.with_suffix(".new")
        try:
            with open(os.open(draft, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "wb") as file:
                self._dump(file, "--add-drop-database", "--databases", self.name)
                os.fsync(file.fileno())
            draft.rename(path)
        finally:
            draft.unlink(missing_ok=True)
        sync_directory(path.parent)

    def restore(self, path: Path) -> None:
        """Load a dump, and delete it: once oned has run again, a second load would lose writes."""
        with path.open("rb") as file:
            self._load(file)
        path.unlink()
        sync_directory(path.parent)

    def drop_scratch(self) -> None:
        """Delete the rehearsal's copy."""
        self._run("mariadb", f"--execute=DROP DATABASE IF EXISTS {SCRATCH}")

    def rehearse(self, directory: Path) -> list[str]:
        """Migrate and check a copy. Return what onedb's check has found in it."""
        (collation,) = self.query("SELECT @@collation_database")
        try:
            self.query(f"CREATE OR REPLACE DATABASE {SCRATCH} COLLATE {collation}")
            with tempfile.TemporaryFile(dir=directory) as file:
                # The triggers' owner has no rights on the copy.
                self._dump(file, "--skip-triggers", self.name)
                file.seek(0)
                self._load(file, f"--database={SCRATCH}")
            return replace(self, name=SCRATCH).migrate(directory, repair=True)
        finally:
            self.drop_scratch()

    def migrate(self, directory: Path, repair: bool) -> list[str]:
        """Run the installed migrators, and `onedb fsck` if `repair` is set. Return the errors that it has found."""
        # They were never acknowledged, and the new leader would run their statements against the new tables.
        self.query(f"DELETE FROM logdb WHERE log_index > {self.read_applied()} AND log_index < {ABOVE}")
        before = self.count_objects()
        status, output = self._run_onedb(directory, "upgrade", "--no-backup")
        if status:
            raise MigrationError(f"onedb upgrade failed: {explain(output)}")
        if losses := list_losses(before, self.count_objects()):
            raise MigrationError(f"onedb upgrade has lost objects: {'; '.join(losses)}.")
        if not repair:
            return []
        status, output = self._run_onedb(directory, "fsck", "--force", "--backup", os.devnull)
        # Otherwise oneadmin could not run onedb fsck any more.
        with suppress(FileNotFoundError, LookupError):
            shutil.chown(FSCK_LOG, "oneadmin", "oneadmin")
        if "Total errors found" not in output:
            raise MigrationError(f"onedb fsck failed: {explain(output)}")
        return _list_messages(output)[-20:] if status else []

    def _run_onedb(self, directory: Path, *arguments: str) -> tuple[int, str]:
        with tempfile.TemporaryDirectory(dir=directory) as programs, socket.socket() as unused:
            # fsck insists on a dump of its own, with the password on the command line.
            Path(programs, "mysqldump").symlink_to("/bin/true")
            # onedb refuses to run if an oned answers, and localhost may lead to another front-end's.
            unused.bind(("127.0.0.1", 0))
            environment = {
                **os.environ,
                "PATH": f"{programs}:{os.environ['PATH']}",
                "ONE_XMLRPC": f"http://127.0.0.1:{unused.getsockname()[1]}/RPC2",
                "ONE_AUTH": ONE_AUTH,
                # onedb asks for a password, though MariaDB knows root by the socket.
                "ONE_DB_PASSWORD": "unused",
                "MYSQL_UNIX_PORT": self.socket,
                "LC_ALL": "C.UTF-8",
            }
            done = subprocess.run(
                ["onedb", *arguments, "--server", "localhost", "--username", "root", "--dbname", self.name],
                env=environment,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                pass_fds=self.locks,
                check=False,
            )
        return done.returncode, done.stdout.decode(errors="replace")


def _list_messages(output: str) -> list[str]:
    """Return onedb's lines without stack traces, and without its remarks on a dump that was never made."""
    noise = (
        "MySQL dump stored",
        "Use 'onedb restore'",
        "mysql -u",
        "The database will be restored",
        "WARNING: No back",
    )
    lines = (line.strip() for line in output.splitlines())
    return [line for line in lines if line and not line.startswith(noise) and ":in " not in line]


def explain(output: str) -> str:
    """Return the end of onedb's output as one line."""
    return " ".join(_list_messages(output)[-8:])[-1500:] or "it gave no reason."


def list_losses(before: Mapping[str, int], after: Mapping[str, int]) -> list[str]:
    """Describe the counts that have fallen. A migrator may add objects."""
    return [
        f"{name} from {count} to {after.get(name, 0)}" for name, count in before.items() if after.get(name, 0) < count
    ]
