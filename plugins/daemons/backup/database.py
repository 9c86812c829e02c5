# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Dump, load and verify databases in the local MariaDB, as root."""

from __future__ import annotations

import contextlib
import hashlib
from collections.abc import Iterator, Mapping, Sequence
from typing import Any
from xml.etree import ElementTree

import pymysql

from ...module_utils._api.xml_names import without_namespaces
from ...module_utils._database.mariadb import NO_TLS, text
from ..lib.cloud.system import MIB, CloudError, Command, require_space
from ..lib.cloud.transfer import transfer

# oned rebuilds these tables from what the nodes report.
MONITORING = ("host_monitoring", "vm_monitoring")
# No zone is without a row in these tables.
ESSENTIAL = ("cluster_pool", "datastore_pool", "db_versioning", "group_pool", "user_pool", "zone_pool")

Row = dict[str, Any]


class Database:
    """A database, which need not exist. Table and column names come from this program or from MariaDB."""

    def __init__(self, socket: str, name: str) -> None:
        self.socket = socket
        self.name = name

    def stream(self, statement: str, *values: Any) -> Iterator[Row]:
        """Run a statement and yield its rows, without holding them all in memory. {db} stands for this database."""
        try:
            connection = pymysql.connect(unix_socket=self.socket, user="root", charset="utf8mb4", autocommit=True)
            with connection, connection.cursor(pymysql.cursors.SSDictCursor) as cursor:
                cursor.execute(statement.replace("{db}", f"`{self.name}`"), values or None)
                yield from iter(cursor.fetchone, None) if cursor.description else ()
        except pymysql.MySQLError as error:
            raise CloudError(f"MariaDB failed on the database {self.name}: {error.args[-1]}") from None

    def query(self, statement: str, *values: Any) -> list[Row]:
        """Run a statement and return its rows."""
        return list(self.stream(statement, *values))

    def write(self, table: str, row: Mapping[str, Any]) -> None:
        """Insert or replace a row."""
        self.query(f"REPLACE {{db}}.{table} ({', '.join(row)}) VALUES ({', '.join(['%s'] * len(row))})", *row.values())

    def tables(self) -> set[str]:
        """Return the names of the tables."""
        rows = self.query("SELECT table_name AS name FROM information_schema.tables WHERE table_schema = %s", self.name)
        return {text(row["name"]) for row in rows}

    def identify(self) -> str:
        """Return an ID that all copies of one cloud's database share; empty if there is no complete database."""
        if not {*ESSENTIAL} <= self.tables():
            return ""
        rows = self.query("SELECT version, timestamp FROM {db}.db_versioning ORDER BY oid LIMIT 1")
        return "".join(hashlib.sha256(f"{row['version']} {row['timestamp']}".encode()).hexdigest()[:12] for row in rows)

    def schema_version(self) -> str:
        """Return the version of OpenNebula's schema."""
        rows = self.query("SELECT version FROM {db}.local_db_versioning ORDER BY oid DESC LIMIT 1")
        return "".join(text(row["version"]) for row in rows)

    def size_mb(self) -> int:
        """Return the size of what a dump contains, as MariaDB stores it."""
        (row,) = self.query(
            "SELECT SUM(data_length + index_length) AS size FROM information_schema.tables "
            "WHERE table_schema = %s AND table_name NOT IN %s",
            self.name,
            MONITORING,
        )
        return int(row["size"] or 0) // MIB + 1

    def dump(self) -> Command:
        """Return the command that prints a consistent dump without locking a table."""
        ignored = (f"--ignore-table-data={self.name}.{table}" for table in MONITORING)
        # A trigger fails if the restored cloud lacks its database user. The restore adds the collection's own.
        return self._client("mariadb-dump", "--single-transaction", "--quick", "--skip-triggers", *ignored)

    def _client(self, program: str, *options: str) -> Command:
        return Command([program, f"--socket={self.socket}", *NO_TLS, *options, self.name])

    def load(self, *producer: Command, like: Database | None = None) -> None:
        """Replace the database with a dump. oned connects in its character set, so that stays, or is `like`'s."""
        rows = self.query(
            "SELECT default_collation_name AS name FROM information_schema.schemata WHERE schema_name = %s",
            (like or self).name,
        )
        collation = text(rows[0]["name"]) if rows else "utf8mb4_general_ci"
        self.query(f"CREATE OR REPLACE DATABASE {{db}} COLLATE {collation}")
        transfer(*producer, self._client("mariadb"))

    @contextlib.contextmanager
    def scratch_copy(self, name: str, producer: Command, size_mb: int) -> Iterator[Database]:
        """Load a dump into a temporary database beside this one."""
        scratch = Database(self.socket, name)
        scratch.query("DROP DATABASE IF EXISTS {db}")
        (row,) = self.query("SELECT @@datadir AS path")
        require_space("", text(row["path"]), size_mb, "The scratch database")
        try:
            scratch.load(producer, like=self)
            yield scratch
        finally:
            scratch.query("DROP DATABASE IF EXISTS {db}")

    def verify(self) -> None:
        """Raise CloudError unless the database holds a zone whose objects can all be parsed."""
        tables = self.tables()
        empty = [
            name for name in ESSENTIAL if name not in tables or not self.query(f"SELECT 1 FROM {{db}}.{name} LIMIT 1")
        ]
        if empty:
            raise CloudError(f"The saved database lacks {', '.join(empty)}")
        for table in self.pools():
            for row in self.stream(f"SELECT oid, body FROM {{db}}.{table}"):
                if parse_body(row) is None:
                    raise CloudError(f"Object {row['oid']} in the table {table} of the saved database is damaged")

    def pools(self) -> Sequence[str]:
        """Return the tables of objects that have an ID and a document."""
        rows = self.query(
            "SELECT table_name AS name FROM information_schema.columns WHERE table_schema = %s AND "
            "column_name IN ('oid', 'body') GROUP BY table_name HAVING COUNT(*) = 2",
            self.name,
        )
        return sorted(text(row["name"]) for row in rows if text(row["name"]).endswith("_pool"))

    def documents(self, table: str, condition: str = "TRUE") -> dict[int, ElementTree.Element]:
        """Return the objects of a table by ID, except damaged ones."""
        rows = self.stream(f"SELECT oid, body FROM {{db}}.{table} WHERE {condition}")
        return {row["oid"]: body for row in rows for body in [parse_body(row)] if body is not None}

    def update(self, table: str, oid: int, document: ElementTree.Element) -> None:
        """Replace an object's document."""
        self.query(f"UPDATE {{db}}.{table} SET body = %s WHERE oid = %s", serialize(document), oid)


def parse_body(row: Row) -> ElementTree.Element | None:
    """Parse a row's document. Return None if it is damaged."""
    try:
        return ElementTree.fromstring(without_namespaces(text(row["body"])))
    except (ElementTree.ParseError, UnicodeDecodeError):
        return None


def serialize(document: ElementTree.Element) -> str:
    """Format a document for oned."""
    return ElementTree.tostring(document, encoding="unicode", short_empty_elements=False)
