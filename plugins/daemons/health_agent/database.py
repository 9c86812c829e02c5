# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probe the local MariaDB: test that it accepts writes, and inspect the Raft log.

The test write goes to the agent's own schema. The Raft log is only read, without the records' contents. It is scanned
in chunks, each under a server-side time limit.
"""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Any

import pymysql
from pymysql.constants import CR, ER

from ...module_utils._api.model import DatabaseState, LogFacts
from ...module_utils._raft.handover import FAULT_S
from ...module_utils._raft.large_records import list_suspects
from .config import Database
from .state import MAX_REPORTED, AgentState, DatabaseStatus

# Maximum number of skipped record indexes to keep in memory.
MAX_TRACKED = 20_000
# Number of records below the newest applied one that are always rescanned. A returning leader leaves its gaps there.
TAIL = 5000
# Number of terms whose first index is tracked. A returning server compares its log against these.
TERMS = 100
# Seconds that MariaDB may spend on one chunk of the log.
CHUNK_SECONDS = 0.05
CHUNK_MIN, CHUNK_INITIAL, CHUNK_MAX = 500, 2000, 5000
# Upper bound of real log indexes. It excludes the marker -1, which reads as 2^64 - 1 in an unsigned column.
INDEX_LIMIT = 2**63 - 1
STATEMENT_TIMEOUT = 1969
ZLIB_BUFFER_TOO_SMALL = 1258
CONNECTION_ERRORS = (CR.CR_CONNECTION_ERROR, CR.CR_CONN_HOST_ERROR, CR.CR_SERVER_GONE_ERROR, CR.CR_SERVER_LOST, 0)

Query = Callable[[str], Sequence[Sequence[Any]]]


class QueryTimeout(Exception):
    """MariaDB aborted a query that exceeded its time limit."""


class Connection:
    """A connection to MariaDB's Unix socket that is opened on first use."""

    def __init__(self, config: Database, timeout: float) -> None:
        self._config = config
        self._timeout = timeout
        self._handle: pymysql.connections.Connection[Any] | None = None

    @property
    def kept(self) -> bool:
        """Whether a connection from an earlier query is being reused."""
        return self._handle is not None

    def query(self, sql: str) -> Sequence[Sequence[Any]]:
        """Run a query and return its rows."""
        if self._handle is None:
            self._handle = pymysql.connect(
                unix_socket=self._config.socket,
                user=self._config.user,
                autocommit=True,
                connect_timeout=self._timeout,
                read_timeout=self._timeout,
                write_timeout=self._timeout,
                # MariaDB goes on with an abandoned query, so slow ones would pile up until no connection is left.
                init_command=f"SET max_statement_time = {2 * self._timeout:g}",
            )
        with self._handle.cursor() as cursor:
            cursor.execute(sql)
            rows: Sequence[Sequence[Any]] = cursor.fetchall()
            return rows

    def close(self) -> None:
        """Close the connection. The next query reconnects."""
        if self._handle is not None:
            # The connection may already be closed.
            with contextlib.suppress(pymysql.MySQLError):
                self._handle.close()
            self._handle = None


class LogScanner:
    """An incremental scan of the Raft log for its bounds and for unapplied records below the newest applied one.

    The scan restarts in each new term, because an applied record can then be replaced by one that is never applied.
    """

    def __init__(self, query: Query) -> None:
        self._query = query
        self._chunk = CHUNK_INITIAL
        self._skipped: set[int] = set()
        self._term: int | None = None
        self.oldest: int | None = None
        self.newest: int | None = None
        self.applied = 0
        self._terms: list[tuple[int, int]] = []
        self._previous_bounds = (0, 0)
        self._replaced = range(0)
        # Progress of the full scan, and of the rescan of skipped records.
        self.position = self._rescan_position = 0

    def read_bounds(self) -> None:
        """Read the log's last index, its last applied index and the first index of each term."""
        before, newest = self.newest, self._end("DESC")
        if newest is None:
            self._skipped.clear()
            self._terms.clear()
            self.oldest = self.newest = None
            self.applied = self.position = 0
            return
        self.newest, term = newest
        if self.oldest is None or self.newest < (before or 0):
            self._read_oldest()
        if not self._terms or self._terms[-1][1] != term or self.newest < (before or 0):
            # Term boundaries can be cached: the records before a record do not change while it exists.
            self._terms = self._read_terms(self.oldest or 0, self.newest)
        try:
            rows = self._bounded(
                f"SELECT log_index FROM {{log}} WHERE log_index >= 0 AND log_index < {INDEX_LIMIT} AND applied = 1 "
                "ORDER BY log_index DESC LIMIT 1"
            )
            self.applied = int(rows[0][0]) if rows else 0
        except QueryTimeout:
            if not self.applied:
                raise
            # The backlog of unapplied records is too large to scan in time. Keep the previous result.
            self.applied = min(self.applied, self.newest)

    def _read_terms(self, oldest: int, newest: int) -> list[tuple[int, int]]:
        """Find the first index of each term by binary search. Terms are not indexed, but never decrease."""
        found: list[tuple[int, int]] = []
        last = newest
        while last >= oldest and len(found) < TERMS:
            term = self._term_at(last)
            low, high = oldest, last
            while low < high:
                middle = (low + high) // 2
                if self._term_at(middle) == term:
                    high = middle
                else:
                    low = middle + 1
            found.append((low, term))
            last = low - 1
        return found[::-1]

    def _term_at(self, index: int) -> int:
        rows = self._query(f"SELECT term FROM {{log}} WHERE log_index <= {index} ORDER BY log_index DESC LIMIT 1")
        return int(rows[0][0]) if rows else 0

    def refresh(self, term: int | None, commit: int = 0) -> None:
        """Reread the log's bounds and rescan its tail. `commit` is the commit index that oned reports."""
        self._read_oldest()
        self.read_bounds()
        self._replaced = range(0)
        if self.oldest is None or self.newest is None:
            return
        ends = (self.applied, min(commit, self.newest))
        if ends[0] == self._previous_bounds[0]:
            # Records committed by the previous scan and still unapplied were either rejected by the database, or
            # applied and then replaced.
            self._replaced = range(ends[0] + 1, min(ends[1], self._previous_bounds[1]) + 1)
        self._previous_bounds = ends
        if term != self._term or self.position > self.newest:
            self._term = term
            self.position = 0
        self.position = max(self.position, self.oldest - 1)
        self._skipped = {index for index in self._skipped if self.oldest <= index < self.newest}
        first = max(self.applied - TAIL, self.oldest - 1, 0)
        while first < self.applied - 1:
            last = min(first + self._chunk, self.applied - 1)
            if not self._scan_range(first, last):
                return
            first = last

    def step(self) -> None:
        """Scan the next unscanned chunk of the log, if any, and rescan one chunk that has skipped records."""
        if self.newest is not None and self.position < self.applied - 1:
            last = min(self.position + self._chunk, self.applied - 1)
            if self._scan_range(self.position, last):
                self.position = last
        if self._skipped:
            # Restoring a copy of the leader's database removes skipped records without changing the term or the last
            # index.
            first = min((index for index in self._skipped if index > self._rescan_position), default=min(self._skipped))
            self._rescan_position = max(first, min(first - 1 + self._chunk, self.applied - 1))
            self._scan_range(first - 1, self._rescan_position)

    def facts(self) -> LogFacts | None:
        """Return the scan results, or None while the log is empty."""
        if self.oldest is None or self.newest is None:
            return None
        skipped = self._skipped.union(self._replaced)
        shown = tuple(sorted(skipped)[:MAX_REPORTED])
        return LogFacts(self.oldest, self.newest, self.applied, shown, len(skipped), tuple(self._terms))

    def _read_oldest(self) -> None:
        """Read the log's first index, which changes only when the log is purged."""
        oldest = self._end("ASC")
        # oned recreates a purged record 0 at each start.
        if oldest is not None and oldest[0] == 0 and (second := self._end("ASC", 1)) and second[0] > 1:
            oldest = second
        self.oldest = None if oldest is None else oldest[0]

    def _end(self, order: str, first: int = 0) -> tuple[int, int] | None:
        rows = self._query(
            f"SELECT log_index, term FROM {{log}} WHERE log_index >= {first} AND log_index < {INDEX_LIMIT} "
            f"ORDER BY log_index {order} LIMIT 1"
        )
        return (int(rows[0][0]), int(rows[0][1])) if rows else None

    def _scan_range(self, after: int, last: int) -> bool:
        """Scan the records in (after, last] for unapplied ones. If the query is slow, use smaller chunks."""
        started = time.monotonic()
        try:
            rows = self._bounded(
                f"SELECT log_index FROM {{log}} WHERE log_index > {after} AND log_index <= {last} AND applied = 0 "
                f"ORDER BY log_index LIMIT {CHUNK_MAX}"
            )
        except QueryTimeout:
            self._chunk = max(self._chunk // 2, CHUNK_MIN)
            return False
        taken = time.monotonic() - started
        if taken > CHUNK_SECONDS / 2:
            self._chunk = max(self._chunk // 2, CHUNK_MIN)
        elif taken < CHUNK_SECONDS / 8:
            self._chunk = min(self._chunk * 2, CHUNK_MAX)
        found = {int(row[0]) for row in rows}
        self._skipped = {index for index in self._skipped if not after < index <= last} | found
        if len(self._skipped) > MAX_TRACKED:
            self._skipped = set(sorted(self._skipped)[:MAX_TRACKED])
        return True

    def _bounded(self, sql: str) -> Sequence[Sequence[Any]]:
        return self._query(f"SET STATEMENT max_statement_time = {CHUNK_SECONDS:g} FOR {sql}")


class WriteProbe:
    """Test writes to one row, over a connection of their own."""

    def __init__(self, agent: AgentState, timeout: float, row: int) -> None:
        self._agent, self._timeout, self._row = agent, timeout, row
        self._config = agent.config.database
        self._connection = Connection(self._config, timeout)

    def _write(self) -> tuple[DatabaseState, str]:
        try:
            self._insert()
            self._lock_log()
        except pymysql.MySQLError as error:
            code, detail = _parse_error(error)
            self._connection.close()
            return (DatabaseState.DEAD if code in CONNECTION_ERRORS else DatabaseState.REFUSES_WRITES), detail
        except QueryTimeout as error:
            return DatabaseState.REFUSES_WRITES, str(error)
        except OSError as error:
            self._connection.close()
            return DatabaseState.DEAD, error.strerror or type(error).__name__
        return DatabaseState.OK, ""

    def _insert(self) -> None:
        table = f"`{self._config.schema}`.`probe`"
        try:
            self._query(f"REPLACE INTO {table} (id, taken) VALUES ({self._row}, NOW(3))")
        except pymysql.ProgrammingError as error:
            if _parse_error(error)[0] != ER.NO_SUCH_TABLE:
                raise
            self._query(f"CREATE TABLE IF NOT EXISTS {table} (id TINYINT PRIMARY KEY, taken DATETIME(3)) ENGINE=InnoDB")
            self._query(f"REPLACE INTO {table} (id, taken) VALUES ({self._row}, NOW(3))")

    def _lock_log(self) -> None:
        """Wait for the table lock that oned's writes need. A default mariadb-dump locks only the zone's tables."""
        try:
            self._query("SELECT log_index FROM {log} WHERE FALSE FOR UPDATE")
        except pymysql.MySQLError as error:
            # The table or its grant is missing while the database is created or replaced.
            if _parse_error(error)[0] in CONNECTION_ERRORS:
                raise

    def _query(self, sql: str) -> Sequence[Sequence[Any]]:
        try:
            return self._connection.query(sql.replace("{log}", f"`{self._config.zone_schema}`.`logdb`"))
        except pymysql.MySQLError as error:
            if _parse_error(error)[0] == STATEMENT_TIMEOUT:
                raise QueryTimeout(_parse_error(error)[1]) from None
            raise


class SlowWriteProbe(WriteProbe):
    """Tell a slow database from a hung one: while the test writes fail, wait longer for one more."""

    def __init__(self, agent: AgentState) -> None:
        super().__init__(agent, FAULT_S, row=2)

    def __call__(self) -> None:
        if self._agent.database.fault:
            if self._write()[0] is DatabaseState.OK:
                self._agent.slow_write = time.monotonic()
            self._connection.close()


class DatabaseProbe(WriteProbe):
    """Periodically write a test row to MariaDB and scan the Raft log."""

    def __init__(self, agent: AgentState) -> None:
        super().__init__(agent, agent.config.timeouts.database, row=1)
        self._log = LogScanner(self._query)
        self._log_due = 0.0
        self._suspects: tuple[int, ...] = ()

    def __call__(self) -> None:
        """Make one test write and scan one chunk of the log."""
        agent, polled = self._agent, time.monotonic()
        kept = self._connection.kept
        state, detail = self._write()
        if state is DatabaseState.DEAD and kept and time.monotonic() - polled < self._timeout / 2:
            # Retry on a new connection, because a MariaDB restart closes the old one.
            state, detail = self._write()
        if state is DatabaseState.OK:
            agent.database = DatabaseStatus(state, "", polled)
            self._read_log(polled)
            self._find_large_record()
        else:
            agent.database = replace(agent.database, state=state, detail=detail)

    def _read_log(self, polled: float) -> None:
        raft = self._agent.own.raft
        try:
            if polled >= self._log_due:
                self._log_due = polled + self._agent.config.intervals.log
                self._log.refresh(*((None,) if raft is None else (raft.term, raft.commit)))
            else:
                self._log.read_bounds()
                self._log.step()
        except QueryTimeout:
            return
        except (pymysql.MySQLError, OSError):
            # The table is missing while the database is created or replaced. The next test write detects a lost
            # connection.
            self._agent.log = None
            return
        self._agent.log = self._log.facts()
        self._agent.log_read = polled
        self._agent.swept = self._log.position

    def _find_large_record(self) -> None:
        """Check whether this server or a peer has stalled at a large record. Each stall is examined once."""
        agent = self._agent
        logs = [peer.machine.log for peer in agent.peers if peer.machine and peer.machine.stall]
        suspects = list_suspects(filter(None, [*logs, agent.log if agent.stall else None]))
        if suspects != self._suspects:
            self._suspects = suspects
            agent.large_record = next(filter(self._is_large, suspects), 0)

    def _is_large(self, index: int) -> bool:
        """Ask the view that decompresses a record into a limited buffer. A damaged record gives another warning."""
        try:
            rows = self._query(f"SELECT failed FROM `{self._config.schema}`.large_records WHERE log_index = {index}")
            return any(row[0] for row in rows) and any(
                warning[1] == ZLIB_BUFFER_TOO_SMALL for warning in self._query("SHOW WARNINGS")
            )
        except (pymysql.MySQLError, QueryTimeout, OSError):
            # The stall is still reported, without its cause.
            return False


def _parse_error(error: pymysql.MySQLError) -> tuple[int, str]:
    """Return the code and message of a MariaDB error."""
    arguments = error.args
    code = arguments[0] if arguments and isinstance(arguments[0], int) else 0
    text = str(arguments[1]) if len(arguments) > 1 else str(arguments[0]) if arguments else type(error).__name__
    return code, text or f"error {code}"
