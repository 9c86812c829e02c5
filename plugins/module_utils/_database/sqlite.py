# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Copy OpenNebula's SQLite database into MariaDB, and verify the copy.

oned and its migrators send the same CREATE statements to both back ends, so the schema comes from the SQLite file.
`onedb sqlite2mysql` is not used: in 7.4.0 it fails with the defaults of MariaDB 11.8, and it verifies nothing.
"""

from __future__ import annotations

import contextlib
import hashlib
import json
import os
import sqlite3
from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple
from urllib.parse import quote

from .divergence import FIRST_ID, pools

# An empty table that exists in MariaDB from before the first copied row until oned.conf names MariaDB.
MARKER = "nebula_ha_conversion"
# Compares names byte by byte, as SQLite does. MariaDB's default would take the users "bob" and "Bob" for one.
COLLATION = "utf8mb4_nopad_bin"
# oned's "no index". SQLite's integers are signed, so it stores this value as the floating-point number 2**64.
UINT64_MAX = 2**64 - 1
BATCH_BYTES = 2**22
SEPARATOR, NULL = b"\x1f", b"\x00"
# The hexadecimal digits of each row's hash that are added up. 15 fit into MariaDB's BIGINT.
DIGITS = 15

Row = tuple[Any, ...]


class ConversionError(Exception):
    """The database cannot be converted. The message says why."""


class Checksum(NamedTuple):
    """A table's number of rows and the sum of their hashes, which does not depend on their order."""

    rows: int
    total: int


def identifier(name: str) -> str:
    """Quote the name of a database, table or column for either back end."""
    return "`" + name.replace("`", "``") + "`"


def read_usage(path: str) -> bool | None:
    """Return whether an SQLite zone has objects that oned does not create by itself, or None if there is no zone.

    Each query is short, because a reader blocks the writes of a running oned.
    """
    if not os.path.exists(path):
        return None
    try:
        with contextlib.closing(sqlite3.connect(f"file:{quote(path)}?mode=ro", uri=True, timeout=30)) as source:
            tables = [name for (name,) in source.execute("SELECT name FROM sqlite_master WHERE type = 'table'")]
            if "zone_pool" not in tables or not source.execute("SELECT 1 FROM zone_pool").fetchall():
                return None
            queries = (f"SELECT 1 FROM {name} WHERE oid >= {FIRST_ID.get(name, 0)} LIMIT 1" for name in pools(tables))
            return any(source.execute(query).fetchall() for query in queries)
    except sqlite3.Error:
        # After a crash, only a writer can read the file. The conversion recovers a copy, or reports the damage.
        return True


def normalize(value: Any, is_json: bool) -> Any:
    """Return a value as MariaDB stores it. Strings are bytes."""
    if isinstance(value, float) and value.is_integer():
        return min(int(value), UINT64_MAX)
    if is_json and isinstance(value, bytes):
        try:
            json.loads(value)
        except ValueError:
            # MariaDB rejects invalid JSON. The column is only the search index of a VM, which oned rewrites.
            return None
    return value


def encode_row(row: Row) -> bytes:
    """Serialize a row as the query of read_checksum does."""
    return SEPARATOR.join(
        [value if isinstance(value, bytes) else NULL if value is None else str(value).encode() for value in row]
    )


def read_checksum(cursor: Any, table: str, columns: Sequence[str]) -> Checksum:
    """Compute a table's checksum in MariaDB from the stored bytes, so that no character set conversion is involved."""
    values = ", ".join(f"IFNULL(CAST({identifier(name)} AS BINARY), x'{NULL.hex()}')" for name in columns)
    digest = f"LEFT(SHA2(CONCAT_WS(x'{SEPARATOR.hex()}', {values}), 256), {DIGITS})"
    cursor.execute(f"SELECT COUNT(*), SUM(CAST(CONV({digest}, 16, 10) AS UNSIGNED)) FROM {identifier(table)}")
    rows, total = cursor.fetchone()
    return Checksum(int(rows), int(total or 0))


def _read_batches(source: sqlite3.Connection, table: str, types: Sequence[bytes]) -> Iterator[tuple[list[Row], int]]:
    """Yield a table's rows in batches, each with the sum of its rows' hashes."""
    is_json = [kind.upper() == b"JSON" for kind in types]
    batch: list[Row] = []
    size = total = 0
    for stored in source.execute(f"SELECT * FROM {identifier(table)}"):
        row = tuple(map(normalize, stored, is_json))
        encoded = encode_row(row)
        batch.append(row)
        size += len(encoded)
        total += int(hashlib.sha256(encoded).hexdigest()[:DIGITS], 16)
        if size >= BATCH_BYTES:
            yield batch, total
            batch, size, total = [], 0, 0
    yield batch, total


def _decode(row: Row) -> Row:
    return tuple([value.decode("utf-8") if isinstance(value, bytes) else value for value in row])


def _insert(cursor: Any, table: str, columns: Sequence[str], batch: Sequence[Row]) -> None:
    """Insert and commit a batch. Name the row that MariaDB rejects."""
    target = cursor.connection
    names = f"{identifier(table)} ({', '.join(map(identifier, columns))})".replace("%", "%%")
    statement = f"INSERT INTO {names} VALUES ({', '.join(['%s'] * len(columns))})"
    try:
        cursor.executemany(statement, [_decode(row) for row in batch])
    except (UnicodeDecodeError, target.DatabaseError):
        target.rollback()
        for row in batch:
            try:
                cursor.execute(statement, _decode(row))
            except (UnicodeDecodeError, target.DatabaseError) as error:
                reason = "it is not valid UTF-8" if isinstance(error, UnicodeDecodeError) else error.args[-1]
                raise ConversionError(
                    f"MariaDB rejects the row of {table} with {columns[0]} {row[0]!r} ({reason}); "
                    "rename, update or delete that object"
                ) from None
    target.commit()


def _copy_table(source: sqlite3.Connection, cursor: Any, table: str) -> int:
    """Copy and verify one table. Return its number of rows."""
    described = source.execute(f"PRAGMA table_info({identifier(table)})").fetchall()
    columns = [column[1].decode("utf-8") for column in described]
    expected = Checksum(0, 0)
    for batch, total in _read_batches(source, table, [column[2] for column in described]):
        _insert(cursor, table, columns, batch)
        expected = Checksum(expected.rows + len(batch), expected.total + total)
    found = read_checksum(cursor, table, columns)
    if found != expected:
        raise ConversionError(
            f"the copy of the table {table} ({found.rows} rows) differs from the original ({expected.rows} rows)"
        )
    return expected.rows


def _reset_database(cursor: Any, database: str) -> None:
    """Leave only the marker in the database. It is created first, so that no partial copy is ever without it."""
    cursor.execute(f"CREATE DATABASE IF NOT EXISTS {identifier(database)}")
    cursor.execute(f"ALTER DATABASE {identifier(database)} CHARACTER SET utf8mb4 COLLATE {COLLATION}")
    cursor.execute(f"USE {identifier(database)}")
    cursor.execute(f"CREATE TABLE IF NOT EXISTS {MARKER} (id INTEGER PRIMARY KEY)")
    cursor.execute("SHOW TABLES")
    for (table,) in cursor.fetchall():
        if table != MARKER:
            cursor.execute(f"DROP TABLE {identifier(table)}")


def copy_database(path: str, target: Any, database: str) -> dict[str, int]:
    """Replace a MariaDB database with the contents of an SQLite file, which is opened for writing to recover it.

    `target` is a PyMySQL connection. Return the number of rows by table. The caller drops MARKER.
    """
    try:
        with contextlib.closing(sqlite3.connect(path)) as source, target.cursor() as cursor:
            (status,) = source.execute("PRAGMA quick_check(1)").fetchone()
            if status != "ok":
                raise sqlite3.DatabaseError(" ".join(status.split()))
            schema = source.execute(
                "SELECT type, name, sql FROM sqlite_master WHERE type IN ('table', 'index')"
                " AND name NOT GLOB 'sqlite_*' ORDER BY type DESC, name"
            ).fetchall()
            source.text_factory = bytes
            # SQLite writes the name of a renamed table in double quotes.
            cursor.execute("SET SESSION sql_mode = 'STRICT_ALL_TABLES,ANSI_QUOTES', default_storage_engine = InnoDB")
            _reset_database(cursor, database)
            for _kind, _name, statement in schema:
                cursor.execute(statement)
            return {name: _copy_table(source, cursor, name) for kind, name, _statement in schema if kind == "table"}
    except sqlite3.Error as error:
        raise ConversionError(f"SQLite cannot read the database ({error}); restore it from a backup") from None
    except target.Error as error:
        raise ConversionError(f"MariaDB failed ({error.args[-1]}); see 'journalctl --unit mariadb'") from None
