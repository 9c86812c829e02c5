"""MariaDB or SQLite: the state tables, the log and the vote."""

from __future__ import annotations

import base64
import os
import queue
import re
import sqlite3
import threading
import time
import zlib
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pymysql
import pymysql.converters
from pymysql.constants import CR

from .conf import Conf
from .raft import Record
from .release import RELEASE
from .template import body

NO_INDEX = 2**64 - 1
_POOL = (
    "oid INTEGER PRIMARY KEY, name VARCHAR({0}), body MEDIUMTEXT, uid INTEGER, gid INTEGER, "
    "owner_u INTEGER, group_u INTEGER, other_u INTEGER"
)
_VERSION = "oid INTEGER PRIMARY KEY, version VARCHAR(256), timestamp INTEGER, comment VARCHAR(256), is_slave BOOLEAN"
VERSION_TABLES = ("db_versioning", "local_db_versioning")
TABLES = {
    "logdb": "log_index BIGINT UNSIGNED PRIMARY KEY, term INTEGER, sqlcmd MEDIUMTEXT, timestamp INTEGER, "
    "fed_index BIGINT UNSIGNED, applied BOOLEAN",
    "system_attributes": "name VARCHAR(128) PRIMARY KEY, body MEDIUMTEXT",
    "pool_control": "tablename VARCHAR(32) PRIMARY KEY, last_oid BIGINT UNSIGNED",
    **dict.fromkeys(VERSION_TABLES, _VERSION),
    "zone_pool": _POOL.format(128) + ", UNIQUE(name)",
    "user_pool": _POOL.format(256) + ", UNIQUE(name)",
    "group_pool": _POOL.format(128) + ", UNIQUE(name)",
    "cluster_pool": _POOL.format(128) + ", UNIQUE(name)",
    "datastore_pool": _POOL.format(128) + ", UNIQUE(name)",
    "host_pool": _POOL.format(128) + ", UNIQUE(name)",
    "hook_pool": _POOL.format(128) + ", UNIQUE(name)",
    "network_pool": _POOL.format(128) + ", UNIQUE(name)",
    "image_pool": _POOL.format(128) + ", UNIQUE(name)",
    "template_pool": _POOL.format(128) + ", UNIQUE(name)",
    "vmgroup_pool": _POOL.format(128) + ", UNIQUE(name,uid)",
    "vm_pool": _POOL.format(128) + ", state INTEGER",
    "vm_monitoring": "vmid INTEGER, last_poll INTEGER, body MEDIUMTEXT, PRIMARY KEY(vmid, last_poll)",
    "document_pool": _POOL.format(128).replace("uid", "type INTEGER, uid", 1),
}


class StoreError(Exception):
    """The database is unusable. The message says why and what to check."""


class StatementError(StoreError):
    """The database has responded with an error."""


class RecordError(Exception):
    """The database refused the SQL of a record."""


def quote(text: str) -> str:
    return "'" + str(pymysql.converters.escape_string(text)) + "'"


def packed(sql: str) -> str:
    """Encode a record's SQL as the log stores it."""
    return base64.b64encode(zlib.compress(sql.encode())).decode()


def unpacked(text: str) -> str:
    return zlib.decompress(base64.b64decode(text)).decode()


class Store:
    """A pool of connections, opened on demand. Each runs one statement or transaction at a time."""

    # Set when MariaDB refuses a connection. The real oned then stops itself, after 25 failed queries (SqlDB.cc, 7.4.0).
    lost: threading.Event | None = None

    def __init__(self, conf: Conf) -> None:
        db = conf.vector("DB")
        port, server = int(db.get("PORT", "0")), db.get("SERVER", "localhost")
        where: dict[str, Any] = {"host": server, "port": port or 3306}
        if server == "localhost" and not port:
            where = {"unix_socket": os.environ.get("MYSQL_UNIX_PORT", "/run/mysqld/mysqld.sock")}
        self._where: dict[str, Any] = {
            **where,
            "user": db.get("USER", "oneadmin"),
            "password": db.get("PASSWD", ""),
            "database": db.get("DB_NAME", "opennebula"),
            "charset": "utf8mb4",
            "autocommit": True,
            "connect_timeout": 5,
            "init_command": "SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED",
        }
        self._idle: queue.LifoQueue[Any] = queue.LifoQueue()
        self._free = threading.BoundedSemaphore(int(db.get("CONNECTIONS", "25")))

    @contextmanager
    def cursor(self) -> Iterator[Any]:
        with self._free:
            try:
                try:
                    connection = self._idle.get_nowait()
                    connection.ping(reconnect=True)
                except queue.Empty:
                    connection = pymysql.connect(**self._where)
            except pymysql.MySQLError as error:
                if self.lost and error.args[0] == CR.CR_CONN_HOST_ERROR:
                    self.lost.set()
                text = f"the database does not answer: {error.args[-1]}; is MariaDB up, is DB in oned.conf right?"
                raise StoreError(text) from error
            try:
                with connection.cursor() as cursor:
                    yield cursor
            except (pymysql.OperationalError, pymysql.InterfaceError, pymysql.InternalError) as error:
                connection.close()
                is_lost = not isinstance(error.args[0], int) or not 0 < error.args[0] < CR.CR_ERROR_FIRST
                raise (StoreError if is_lost else StatementError)(f"the database failed: {error.args[-1]}") from error
            except BaseException:
                connection.close()
                raise
            self._idle.put(connection)

    def rows(self, sql: str) -> list[tuple[Any, ...]]:
        with self.cursor() as cursor:
            cursor.execute(sql)
            return list(cursor.fetchall())

    def execute(self, *statements: str) -> None:
        """Run the statements in one transaction."""
        with self.cursor() as cursor:
            cursor.execute("START TRANSACTION")
            try:
                for sql in statements:
                    cursor.execute(sql)
            except (pymysql.IntegrityError, pymysql.ProgrammingError, pymysql.DataError) as error:
                cursor.execute("ROLLBACK")
                raise RecordError(str(error.args[-1])) from error
            cursor.execute("COMMIT")

    def create_tables(self) -> bool:
        """Create the tables. Return True if the database still needs its initial contents."""
        with self.cursor() as cursor:
            cursor.execute("SET sql_notes = 0")
            for name, columns in TABLES.items():
                cursor.execute(f"CREATE TABLE IF NOT EXISTS {name} ({columns}) ENGINE=InnoDB COLLATE=utf8mb4_bin")
            cursor.execute("SET sql_notes = 1")
        return not self.rows("SELECT oid FROM local_db_versioning")

    def list_other_schemas(self) -> dict[str, str]:
        """Return the versioning tables that name another schema than this release's, with that schema."""
        newest = "SELECT version FROM {} ORDER BY oid DESC LIMIT 1"
        found = {table: str(row[0]) for table in VERSION_TABLES for row in self.rows(newest.format(table))}
        return {table: schema for table, schema in found.items() if schema != RELEASE.schema}

    # Queries for stored objects

    def next_id(self, table: str, first: int) -> int:
        rows = self.rows(f"SELECT last_oid FROM pool_control WHERE tablename = {quote(table)}")
        return int(rows[0][0]) + 1 if rows else first

    def bodies(self, table: str, where: str = "TRUE") -> list[str]:
        """Return the objects' XML bodies newest first, the order in which pools are listed."""
        return [str(row[0]) for row in self.rows(f"SELECT body FROM {table} WHERE {where} ORDER BY oid DESC")]

    def body(self, table: str, oid: int) -> str | None:
        found = self.bodies(table, f"oid = {oid}")
        return found[0] if found else None


class SqliteStore(Store):
    """The packaged default, for a solo server: one connection to one.db."""

    # The escapes of quote(), which SQLite does not know.
    ESCAPES = {"'": "''", "n": "\n", "r": "\r", "Z": "\x1a"}

    def __init__(self, path: Path) -> None:
        self._connection = sqlite3.connect(path, timeout=2.5, check_same_thread=False)
        self._lock = threading.Lock()

    def _run(self, *statements: str) -> list[tuple[Any, ...]]:
        rows = []
        try:
            with self._lock, self._connection:
                for sql in statements:
                    plain = re.sub(r"\\(.)", lambda escape: self.ESCAPES.get(escape[1], escape[1]), sql)
                    rows = self._connection.execute(plain).fetchall()
        except sqlite3.IntegrityError as error:
            raise RecordError(str(error)) from error
        except sqlite3.Error as error:
            raise StoreError(f"the database failed: {error}") from error
        return rows

    def rows(self, sql: str) -> list[tuple[Any, ...]]:
        return self._run(sql)

    def execute(self, *statements: str) -> None:
        self._run(*statements)

    def create_tables(self) -> bool:
        self._run(*(f"CREATE TABLE IF NOT EXISTS {name} ({columns})" for name, columns in TABLES.items()))
        return not self.rows("SELECT oid FROM local_db_versioning")


def open_store(conf: Conf, sqlite_path: Path) -> Store:
    """Return the back end that oned.conf names."""
    backend = conf.vector("DB").get("BACKEND", "sqlite")
    if backend == "mysql":
        return Store(conf)
    if backend == "sqlite" and conf.number("FEDERATION", "SERVER_ID", -1) == -1:
        return SqliteStore(sqlite_path)
    raise StoreError('oned.conf: DB needs BACKEND = "mysql", or "sqlite" with SERVER_ID = -1')


class LogDisk:
    """Implements raft.Disk: the log and the vote in MariaDB. Callers hold the server's lock."""

    def __init__(self, store: Store) -> None:
        self._store = store
        self._may_be_applied = False
        # As in the real oned, a purged Raft record 0 is recreated at each start, so the lowest index does not show how
        # far back the log goes.
        if not store.rows("SELECT log_index FROM logdb WHERE log_index = 0"):
            store.execute(
                "INSERT INTO logdb (log_index, term, sqlcmd, timestamp, fed_index, applied) "
                f"VALUES (0, 0, '{packed(str(int(time.time())))}', {int(time.time())}, {NO_INDEX}, 1)"
            )
        self._terms: dict[int, int] = {
            int(index): int(term) for index, term in store.rows("SELECT log_index, term FROM logdb")
        }
        self._last = max(self._terms)
        self.applied = applied(store)
        self.term, self.voted_for = read_vote(store)

    def save_vote(self, term: int, voted_for: int) -> None:
        if (term, voted_for) == (self.term, self.voted_for):
            return
        state = body([("TERM", str(term)), ("VOTEDFOR", str(voted_for))])
        text = quote(f"<TEMPLATE>{state}</TEMPLATE>")
        if self._store.rows("SELECT name FROM system_attributes WHERE name = 'RAFT_STATE'"):
            self._store.execute(f"UPDATE system_attributes SET body = {text} WHERE name = 'RAFT_STATE'")
        else:
            self._store.execute(f"INSERT INTO system_attributes (name, body) VALUES ('RAFT_STATE', {text})")
        self.term, self.voted_for = term, voted_for

    def last(self) -> tuple[int, int]:
        return self._last, self._terms[self._last]

    def term_at(self, index: int) -> int | None:
        return self._terms.get(index)

    def record(self, index: int) -> Record | None:
        rows = self._store.rows(f"SELECT term, sqlcmd FROM logdb WHERE log_index = {index}")
        return Record(index, int(rows[0][0]), unpacked(rows[0][1])) if rows else None

    def append(self, record: Record) -> None:
        # Use REPLACE: if the database failed while responding, it may hold a record that Raft believes to be absent.
        self._store.execute(
            "REPLACE INTO logdb (log_index, term, sqlcmd, timestamp, fed_index, applied) "
            f"VALUES ({record.index}, {record.term}, '{packed(record.sql)}', {int(time.time())}, {NO_INDEX}, 0)"
        )
        self._terms[record.index] = record.term
        self._last = record.index

    def cut(self, index: int) -> None:
        self._store.execute(f"DELETE FROM logdb WHERE log_index >= {index}")
        for gone in range(index, self._last + 1):
            self._terms.pop(gone, None)
        self._last = max(self._terms)

    def purge(self, keep: int, at_once: int) -> None:
        """Delete applied records except the last `keep`, even if a server still lacks them."""
        kept = f"SELECT log_index FROM logdb WHERE applied = 1 ORDER BY log_index DESC LIMIT {keep}"
        old = f"applied = 1 AND log_index < (SELECT MIN(log_index) FROM ({kept}) AS kept)"
        gone = self._store.rows(f"SELECT log_index FROM logdb WHERE {old} ORDER BY log_index LIMIT {at_once}")
        if gone:
            self._store.execute(f"DELETE FROM logdb WHERE applied = 1 AND log_index <= {gone[-1][0]}")
        for (index,) in gone:
            del self._terms[index]

    def apply(self, record: Record) -> str:
        """Apply a committed record exactly once, even across a crash. Return the database's error message, if any."""
        # Match the term too: if the leader has replaced this record meanwhile, the replacement must stay unapplied.
        done = f"UPDATE logdb SET applied = 1 WHERE log_index = {record.index} AND term = {record.term}"
        refused = ""
        # After a database failure, the record may have been applied even though no response arrived.
        if not (self._may_be_applied and applied(self._store) >= record.index):
            self._may_be_applied = True
            try:
                self._store.execute(record.sql, done)
            except (RecordError, StatementError) as error:
                # As in the real oned, only a lost connection makes it try the record again.
                refused = str(error)
                self._store.execute(done)
        self._may_be_applied = False
        self.applied = record.index
        return refused


def applied(store: Store) -> int:
    """Return the highest applied log index, ignoring gaps below it. Solo servers report it as COMMIT."""
    rows = store.rows("SELECT MAX(log_index) FROM logdb WHERE applied = 1")
    return int(rows[0][0] or 0)


def read_vote(store: Store) -> tuple[int, int]:
    rows = store.rows("SELECT body FROM system_attributes WHERE name = 'RAFT_STATE'")
    if not rows:
        return 0, -1
    text = str(rows[0][0])
    return _number(text, "TERM", 0), _number(text, "VOTEDFOR", -1)


def _number(text: str, name: str, default: int) -> int:
    start, end = text.find(f"<{name}>"), text.find(f"</{name}>")
    digits = text[start + len(name) + 2 : end].removeprefix("<![CDATA[").removesuffix("]]>") if start >= 0 else ""
    return int(digits) if digits else default
