# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find data in a copy of the zone's database that the zone never had. Builds queries and compares rows; no I/O.

A copy that merely lags also differs, but its rows are older versions that went through the shared Raft log. Writes made
in solo mode never appear in the log.
"""

from __future__ import annotations

import base64
import hashlib
import re
import zlib
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass

# The lowest ID of a user-created object, for tables in which oned creates objects at its first start.
FIRST_ID = {
    "user_pool": 2,
    "group_pool": 100,
    "cluster_pool": 100,
    "datastore_pool": 100,
    "marketplace_pool": 100,
    "secgroup_pool": 100,
    "vdc_pool": 100,
    "zone_pool": 100,
}
# Tables filled automatically by marketplace monitoring and by the 7.x scheduler.
AUTOMATIC_TABLES = ("marketplaceapp_pool", "plan_pool")
# Compared by name only, because even a solo server updates host state and datastore capacity by itself.
BY_NAME = ("host_pool", "datastore_pool")
LOG = "logdb"
MAX_LISTED_IDS = 5

# (table name, object ID or log index, digest or term)
Row = tuple[str, str, str]


@dataclass(frozen=True)
class Rows:
    """A set of rows in one table: their number and the first few IDs."""

    table: str
    count: int
    keys: tuple[str, ...]


@dataclass(frozen=True)
class Difference:
    """The data that a database has and the zone does not."""

    own: tuple[Rows, ...]
    apart: bool
    """The database applied records that are not in the zone's log."""
    acted: bool
    """At least one of those records is more than an automatic update."""


def pools(tables: Iterable[str]) -> list[str]:
    """Select the tables that hold user-created objects."""
    return sorted(table for table in tables if re.fullmatch(r"\w+_pool", table) and table not in AUTOMATIC_TABLES)


def used_query(tables: Sequence[str]) -> str:
    """Build a query that returns a row if any user-created object exists."""
    each = (f"(SELECT oid FROM {table} WHERE oid >= {FIRST_ID.get(table, 0)} LIMIT 1)" for table in tables)
    return f"{' UNION ALL '.join(each)} LIMIT 1"


def rows_query(tables: Sequence[str], applied: bool = False) -> str:
    """Build queries that return a Row for each log record (only applied ones, with `applied`) and each object."""
    log = f"SELECT '{LOG}', log_index, term FROM {LOG} WHERE log_index > 0{' AND applied = 1' if applied else ''}"
    return "; ".join(
        [log]
        + [
            f"SELECT '{table}', oid, MD5({'name' if table in BY_NAME else 'body'}) FROM {table} "
            f"WHERE oid >= {FIRST_ID.get(table, 0)}"
            for table in tables
        ]
    )


def log_query() -> str:
    """Build a query for the applied log records, newest first."""
    return f"SELECT log_index, sqlcmd FROM {LOG} WHERE log_index > 0 AND applied = 1 ORDER BY log_index DESC"


def find_difference(local: Iterable[Row], remote: Iterable[Row], log: Iterable[tuple[int, bytes]]) -> Difference:
    """Compare a database with the zone's; `log` is read only as far as it is needed."""
    local_only = set(local)
    oldest = None
    for row in remote:
        local_only.discard(row)
        if row[0] == LOG:
            oldest = min(int(row[1]), int(row[1]) if oldest is None else oldest)
    # Records that the zone has already purged are no evidence of divergence.
    diverged = [int(index) for table, index, _term in local_only if table == LOG and int(index) >= (oldest or 0)]
    first_diverged = min(diverged, default=None)
    objects = {row for row in local_only if row[0] != LOG}
    wanted = {digest for _table, _oid, digest in objects}
    unread, acted = set(diverged), False
    for index, command in log:
        if not wanted and not unread:
            break
        if index in unread:
            unread.discard(index)
            acted = acted or not _is_automatic(command)
        if first_diverged is None or index < first_diverged:
            wanted.difference_update(
                hashlib.md5(text, usedforsecurity=False).hexdigest() for text in extract_literals(command)
            )
    own: dict[str, list[int]] = {}
    for table, oid, digest in objects:
        if digest in wanted:
            own.setdefault(table, []).append(int(oid))
    return Difference(
        tuple(
            Rows(table, len(ids), tuple(map(str, sorted(ids)[:MAX_LISTED_IDS]))) for table, ids in sorted(own.items())
        ),
        bool(diverged),
        acted,
    )


def _is_automatic(command: bytes) -> bool:
    """Return whether a record comes from monitoring or from the health agent's test write."""
    table = find_changed_table(command)
    # Monitoring updates a running VM's history. A user's action on the VM also changes vm_pool.
    monitored = table in (*BY_NAME, "history")
    return monitored or (table == "user_pool" and next(extract_literals(command), b"") == b"serveradmin")


ESCAPES = {b"0": b"\0", b"n": b"\n", b"r": b"\r", b"t": b"\t", b"Z": b"\x1a"}


def decode_statement(command: bytes) -> bytes:
    """Return a log record's SQL statement, which oned stores compressed."""
    try:
        return zlib.decompress(base64.b64decode(command, validate=True))
    except (ValueError, zlib.error):
        return command


def find_changed_table(command: bytes) -> str:
    """Return the table that a log record changes, or an empty string for other kinds of statement."""
    found = re.match(
        rb"\s*(?:(?:INSERT|REPLACE)\s+INTO|UPDATE|DELETE\s+FROM)\s+`?(\w+)", decode_statement(command), re.IGNORECASE
    )
    return found.group(1).decode() if found else ""


def extract_literals(command: bytes) -> Iterator[bytes]:
    """Yield the string literals in a log record's SQL statement."""
    for found in re.finditer(rb"'([^'\\]*(?:(?:\\.|'')[^'\\]*)*)'", decode_statement(command), re.DOTALL):
        yield unescape(found.group(1).replace(b"''", b"'"))


def unescape(text: bytes) -> bytes:
    """Reverse the backslash escaping applied by the MariaDB client or by oned."""
    return re.sub(rb"\\(.)", lambda found: ESCAPES.get(found.group(1), found.group(1)), text, flags=re.DOTALL)
