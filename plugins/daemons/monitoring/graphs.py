# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The graphs of the status page. roles/monitoring/files/dashboard.json has the same queries for Grafana.

Each point is the peak of its step. The last hour and day come from Prometheus. For a year, it would need over 10 GiB
and minutes for a query, so the exporter archives each hour's and each day's peaks of the highest lines.
"""

from __future__ import annotations

import http.client
import json
import math
import sqlite3
import time
from collections import defaultdict
from collections.abc import Iterator, Mapping
from contextlib import closing, contextmanager
from pathlib import Path
from typing import Any, NamedTuple, NoReturn
from urllib.parse import urlencode

from ...module_utils._health.probes import ProbeError, http_request, reason
from ..lib.health.usage import MEASURES
from ..lib.journal import WARNING, log

# The values of each line, by the time at which their step ends.
Lines = dict[str, dict[int, float]]

HOUR, DAY = 3600, 86400
# The most lines of a graph. Beyond that, its last line has the highest of the others at each time.
SHOWN_LINES, OTHERS = 6, "others"
ARCHIVED_LINES = 10
ARCHIVE_INTERVAL_S = 300.0
TIMEOUT_S = 60.0
FAILURES = (OSError, ProbeError, ValueError, sqlite3.Error)
SCHEMA = """CREATE TABLE IF NOT EXISTS peaks (step INTEGER, time INTEGER, graph TEXT, line TEXT, value REAL,
PRIMARY KEY (step, time, graph, line)) WITHOUT ROWID"""
# A day would otherwise have the highest lines of each of its hours, and an hour those of each run.
TRIM = """DELETE FROM peaks WHERE (step, time, graph, line) IN (SELECT step, time, graph, line FROM (
SELECT *, row_number() OVER (PARTITION BY time, graph ORDER BY value DESC, line DESC) AS place
FROM peaks WHERE step = ? AND time >= ?) WHERE place > ?)"""


class Period(NamedTuple):
    """The seconds between two points, and their number."""

    step: int
    points: int

    def list_times(self, now: float) -> range:
        """Return the ends of the steps. They are aligned, which keeps the lines still between refreshes."""
        end = math.ceil(now / self.step) * self.step
        return range(end - (self.points - 1) * self.step, end + 1, self.step)


PERIODS = {
    "hour": Period(30, 120),
    "day": Period(360, 240),
    "week": Period(HOUR, 7 * 24),
    "month": Period(HOUR, 31 * 24),
    "year": Period(DAY, 366),
}


class Graph(NamedTuple):
    """A query with a line for each result. The archive knows it by `name`."""

    name: str
    title: str
    unit: str
    query: str
    labels: tuple[str, ...] = ("instance",)


GRAPHS = (
    *(
        Graph(
            f"vm_{name}", f"VMs: {one.title}", one.unit, f"max by (vm, owner) (nebula_vm_{one.metric})", ("vm", "owner")
        )
        for name, one in MEASURES.items()
    ),
    # Where samples begin or end, rate is too low, which would be a peak here.
    Graph(
        "cpu",
        "Hosts: CPU",
        "%",
        '100 * (1 - avg by (instance) (irate(node_cpu_seconds_total{job="nebula-node",mode="idle"}[2m])))',
    ),
    Graph(
        "memory",
        "Hosts: Memory",
        "%",
        '100 * (1 - node_memory_MemAvailable_bytes{job="nebula-node"} / node_memory_MemTotal_bytes)',
    ),
    Graph(
        "file_system",
        "Hosts: Fullest file system",
        "%",
        '100 * max by (instance) (1 - node_filesystem_avail_bytes{job="nebula-node"} / node_filesystem_size_bytes)',
    ),
    Graph("storage", "Storage for VMs", "%", "100 * max by (storage) (nebula_storage_used_ratio)", ("storage",)),
    Graph("ceph_iops", "Ceph: Requests", "IOPS", "max by (op) (nebula_ceph_requests_per_second)", ("op",)),
    Graph("ceph_latency", "Ceph: Latency", "ms", "1000 * max by (op) (nebula_ceph_latency_seconds)", ("op",)),
)


def query_peaks(port: int, graph: Graph, times: range) -> Lines:
    """Ask the local Prometheus. No value of a graph changes more often than every 30 s."""
    query = f"max_over_time(({graph.query})[{times.step}s:30s])"
    arguments = urlencode({"query": query, "start": times[0], "end": times[-1], "step": times.step})
    connection = http.client.HTTPConnection("127.0.0.1", port, TIMEOUT_S)
    status, _headers, body = http_request(connection, "GET", f"/api/v1/query_range?{arguments}")
    if status != http.HTTPStatus.OK:
        raise ProbeError(f"HTTP status {status}")
    return {
        ", ".join(series["metric"].get(label, "") for label in graph.labels): {
            at: round(float(value), 3) for at, value in series["values"] if math.isfinite(float(value))
        }
        for series in json.loads(body)["data"]["result"]
    }


def _rank_at(lines: Mapping[str, Mapping[int, float]], at: int) -> list[tuple[float, str]]:
    return sorted(((values[at], name) for name, values in lines.items() if at in values), reverse=True)


def select_lines(lines: Lines, times: range) -> list[dict[str, Any]]:
    """Return the lines that are highest overall, and one for the rest, which names the source of each point."""
    names = sorted(lines, key=lambda name: -sum(lines[name].values()))
    shown = names if len(names) <= SHOWN_LINES else names[: SHOWN_LINES - 1]
    found: list[dict[str, Any]] = [{"label": name, "data": list(map(lines[name].get, times))} for name in sorted(shown)]
    if rest := {name: lines[name] for name in names[len(shown) :]}:
        values, sources = zip(*(next(iter(_rank_at(rest, at)), (None, "")) for at in times), strict=True)
        found.append({"label": OTHERS, "data": values, "sources": sources})
    return found


class Graphs:
    """The local Prometheus and the archive. The methods raise one of FAILURES."""

    def __init__(self, port: int, archive: Path) -> None:
        self._port = port
        self._archive = archive

    @contextmanager
    def _transaction(self) -> Iterator[sqlite3.Connection]:
        try:
            with closing(sqlite3.connect(self._archive)) as database, database:
                # The unit may write no temporary file.
                database.execute("PRAGMA temp_store = MEMORY")
                database.execute(SCHEMA)
                yield database
        except sqlite3.DatabaseError as error:
            # The next run rebuilds the month from Prometheus. A full disk or a lock must not cost the year.
            if getattr(error, "sqlite_errorname", "").startswith(("SQLITE_CORRUPT", "SQLITE_NOTADB")):
                kept = self._archive.replace(self._archive.with_suffix(".corrupt"))
                log(f"The archive of the graphs is corrupt, and begins anew. The old one is {kept}", WARNING)
            raise

    def read(self, period: Period, now: float) -> dict[str, Any]:
        """Return the times of a period, and the graphs that have data in it."""
        times = period.list_times(now)
        lines: dict[str, Lines] = defaultdict(lambda: defaultdict(dict))
        if period.step < HOUR:
            lines.update({graph.name: query_peaks(self._port, graph, times) for graph in GRAPHS})
        else:
            with self._transaction() as database:
                query = "SELECT graph, line, time, value FROM peaks WHERE step = ? AND time BETWEEN ? AND ?"
                for name, line, at, value in database.execute(query, (period.step, times[0], times[-1])):
                    lines[name][line][at] = value
        graphs = [
            {"title": graph.title, "unit": graph.unit, "lines": select_lines(lines[graph.name], times)}
            for graph in GRAPHS
            if lines[graph.name]
        ]
        return {"times": list(times), "graphs": graphs}

    def archive(self, now: float) -> None:
        """Store the peaks from the last stored hour on, as far back as Prometheus keeps data by default."""
        month = PERIODS["month"].list_times(now)
        with self._transaction() as database:
            query = "SELECT max(time) FROM peaks WHERE step = ? AND time BETWEEN ? AND ?"
            last = database.execute(query, (HOUR, month[0], month[-1])).fetchone()[0]
        hours = month[month.index(last or month[0]) :]
        # One day at a time limits Prometheus's memory.
        for first in range(0, len(hours), 24):
            self._archive_hours(hours[first : first + 24])

    def _archive_hours(self, hours: range) -> None:
        found = {graph.name: query_peaks(self._port, graph, hours) for graph in GRAPHS}
        rows = [
            (step, math.ceil(at / step) * step, name, line, value)
            for name, lines in found.items()
            for at in hours
            for value, line in _rank_at(lines, at)[:ARCHIVED_LINES]
            for step in (HOUR, DAY)
        ]
        with self._transaction() as database:
            database.executemany(
                "INSERT INTO peaks VALUES (?, ?, ?, ?, ?) ON CONFLICT DO UPDATE SET value = max(value, excluded.value)",
                rows,
            )
            database.executemany(TRIM, ((step, hours[0], ARCHIVED_LINES) for step in (HOUR, DAY)))
            # By count, because a clock that is wrong for a moment must not delete the year.
            database.executemany(
                "DELETE FROM peaks WHERE step = ?1 AND time <= "
                "(SELECT DISTINCT time FROM peaks WHERE step = ?1 ORDER BY time DESC LIMIT 1 OFFSET ?2)",
                (PERIODS["month"], PERIODS["year"]),
            )

    def keep_archiving(self) -> NoReturn:
        """Archive forever. A failure costs nothing, as long as Prometheus still has the data."""
        while True:
            # After a boot, this also gives Prometheus the time to start.
            time.sleep(ARCHIVE_INTERVAL_S)
            try:
                self.archive(time.time())
            except FAILURES as error:
                log(f"Cannot archive the graphs in {self._archive}: {reason(error)}", WARNING)
