# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find and replace the Raft log records that the local MariaDB rejects, or that oned cannot read. Find large ones."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Sequence
from typing import Any

from .._raft.large_records import LARGE, is_large
from .._raft.rejected_records import DUPLICATE, NOTHING, OWN_ERRORS, TRIABLE, Record, described, packed, unpacked
from .._raft.unreadable_records import Unreadable, is_readable

# Maximum number of records tried in one transaction. All stay in memory until the rollback.
TRIED = 5000
# Number of records that a scan of the whole log holds in memory.
CHUNK = 1000
# The highest ratio that zlib achieves.
MAX_COMPRESSION = 1032
# Upper bound of real log indexes. It excludes the marker -1, which reads as 2^64 - 1 in an unsigned column.
ABOVE = 2**63 - 1


class LogError(Exception):
    """A record cannot be tested, because it fails for a reason other than its contents."""


class LogTable:
    """Access to the logdb table.

    `connection` is a root connection to OpenNebula's database, and `fault` is the driver's exception class.
    """

    def __init__(self, connection: Any, fault: type[Exception]) -> None:
        self._connection = connection
        self._fault = fault

    def applied(self) -> int:
        """Return the index of the last applied record."""
        return int(self._rows(f"SELECT MAX(log_index) FROM logdb WHERE applied = 1 AND log_index < {ABOVE}")[0][0] or 0)

    def next_change(self) -> Record | None:
        """Describe the first unapplied record, if there is one."""
        rows = self._waiting(ABOVE, 1)
        return Record(int(rows[0][0]), described(_text(unpacked(rows[0][1])))) if rows else None

    def refused(self, last: int) -> list[Record]:
        """Return the records up to index `last` that the database rejects, by running them and rolling back."""
        found: list[Record] = []
        self._connection.begin()
        try:
            for index, kept in self._waiting(last, TRIED):
                statement = unpacked(kept)
                if not TRIABLE.match(_text(statement[:20])):
                    break
                try:
                    self._connection.query(statement)
                except self._fault as error:
                    code, detail = error.args[0], str(error.args[-1])
                    if code == DUPLICATE:
                        continue
                    if code not in OWN_ERRORS:
                        if found:
                            break
                        raise LogError(
                            f"record {index} cannot be applied for a reason other than its contents: {detail} ({code})"
                        ) from None
                    found.append(Record(int(index), described(_text(statement)), OWN_ERRORS[code]))
        finally:
            self._connection.rollback()
        return found

    def skip_records(self, records: Sequence[Record]) -> None:
        """Replace the records' statements with no-ops, so that oned can apply them and continue."""
        indexes = ", ".join(str(record.index) for record in records)
        with self._connection.cursor() as cursor:
            cursor.execute(
                f"UPDATE logdb SET sqlcmd = %s WHERE applied = 0 AND log_index IN ({indexes})", (packed(NOTHING),)
            )
        self._connection.commit()

    def find_unreadable(self) -> Iterator[Unreadable]:
        """Yield the records that do not decode, newest first."""
        below = ABOVE
        while rows := self._rows(
            f"SELECT log_index, term, applied, sqlcmd FROM logdb WHERE log_index > 0 AND log_index < {below} "
            f"ORDER BY log_index DESC LIMIT {CHUNK}"
        ):
            yield from (Unreadable(row[0], row[1], bool(row[2])) for row in rows if not is_readable(row[3]))
            below = rows[-1][0]

    def find_large_records(self, applied: int) -> list[int]:
        """Return the large records from index `applied` on, unless the log ends there.

        A leader that has missed a follower's answer keeps sending a record that the follower has applied.
        """
        if not self._rows(f"SELECT 1 FROM logdb WHERE log_index > {applied} AND log_index < {ABOVE} LIMIT 1"):
            return []
        candidates = self._rows(
            f"SELECT log_index FROM logdb WHERE log_index >= {applied} AND log_index < {ABOVE} "
            f"AND LENGTH(sqlcmd) > {LARGE // MAX_COMPRESSION} ORDER BY log_index"
        )
        return [
            int(index)
            for (index,) in candidates
            if any(is_large(row[0]) for row in self._rows(f"SELECT sqlcmd FROM logdb WHERE log_index = {index}"))
        ]

    def find_large_objects(self) -> list[tuple[int, str, int]]:
        """Return the size, table and ID of the objects whose every change is a large record, largest first."""
        tables = self._rows(
            "SELECT table_name FROM information_schema.columns WHERE table_schema = DATABASE() "
            "AND column_name IN ('oid', 'body') GROUP BY table_name HAVING COUNT(*) = 2"
        )
        found = [
            (int(size), table, int(number))
            for table in (_text(row[0]) for row in tables)
            for size, number in self._rows(f"SELECT LENGTH(body), oid FROM `{table}` WHERE LENGTH(body) > {LARGE}")
        ]
        return sorted(found, reverse=True)

    def rewrite(self, record: Unreadable, stored: str) -> None:
        """Replace a record's statement, unless a new leader has replaced the record."""
        with self._connection.cursor() as cursor:
            cursor.execute(
                "UPDATE logdb SET sqlcmd = %s WHERE log_index = %s AND term = %s",
                (stored, record.log_index, record.term),
            )

    def _waiting(self, last: int, count: int) -> Sequence[Sequence[Any]]:
        return self._rows(
            f"SELECT log_index, sqlcmd FROM logdb WHERE log_index > {self.applied()} AND log_index <= {last} "
            f"AND log_index < {ABOVE} ORDER BY log_index LIMIT {count}"
        )

    def _rows(self, query: str) -> Sequence[Sequence[Any]]:
        with self._connection.cursor() as cursor:
            cursor.execute(query)
            rows: Sequence[Sequence[Any]] = cursor.fetchall()
            return rows


@contextlib.contextmanager
def open_log(driver: Any, socket: str, database: str) -> Iterator[LogTable]:
    """Open the log table with the database's own character set, as oned does. `driver` is the PyMySQL module."""
    connection = driver.connect(unix_socket=socket, user="root", database=database, connect_timeout=5, autocommit=True)
    with connection:
        with connection.cursor() as cursor:
            cursor.execute("SET innodb_lock_wait_timeout = 10")
            cursor.execute("SELECT @@character_set_database")
            # Safe to interpolate: the name comes from the server.
            cursor.execute(f"SET NAMES {_text(cursor.fetchone()[0])}")
        yield LogTable(connection, driver.MySQLError)


def _text(value: Any) -> str:
    return value.decode("utf-8", "replace") if isinstance(value, bytes) else str(value)
