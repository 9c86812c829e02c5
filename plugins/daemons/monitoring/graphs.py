# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The graphs of the status page. roles/monitoring/files/dashboard.json has the same queries for Grafana."""

from __future__ import annotations

import http.client
import json
import math
from dataclasses import dataclass
from typing import Any
from urllib.parse import urlencode

from ...module_utils._health.probes import ProbeError, http_request

POINTS = 240
TIMEOUT_S = 10.0
# The periods that the page offers, in seconds.
PERIODS = {"hour": 3600, "day": 86400, "week": 7 * 86400, "month": 30 * 86400}


@dataclass(frozen=True)
class Graph:
    """A query with one line for each value of a label."""

    title: str
    query: str
    label: str = "instance"


GRAPHS = (
    Graph(
        "CPU, % used", '100 * (1 - avg by (instance) (rate(node_cpu_seconds_total{job="nebula-node",mode="idle"}[2m])))'
    ),
    Graph(
        "Memory, % used",
        '100 * (1 - node_memory_MemAvailable_bytes{job="nebula-node"} / node_memory_MemTotal_bytes)',
    ),
    Graph("Storage for VMs, % used", "100 * max by (storage) (nebula_storage_used_ratio)", "storage"),
    Graph(
        "Fullest local file system, % used",
        '100 * max by (instance) (1 - node_filesystem_avail_bytes{job="nebula-node"} / node_filesystem_size_bytes)',
    ),
    Graph("Raft term, which rises with each election", "nebula_term"),
    Graph("Raft lag, in records", "nebula_lag_records"),
)


def query_graphs(port: int, period: int, now: float) -> list[dict[str, Any]]:
    """Return each graph's title and lines from the local Prometheus. Raise OSError or ProbeError if that fails."""
    step = period // POINTS
    # Aligned steps keep the lines still between refreshes.
    end = int(now) // step * step
    times = range(end - period, end + 1, step)
    return [{"title": graph.title, "times": list(times), "lines": _query_lines(port, graph, times)} for graph in GRAPHS]


def _query_lines(port: int, graph: Graph, times: range) -> dict[str, list[float | None]]:
    query = urlencode({"query": graph.query, "start": times[0], "end": times[-1], "step": times.step})
    connection = http.client.HTTPConnection("127.0.0.1", port, TIMEOUT_S)
    status, _headers, body = http_request(connection, "GET", f"/api/v1/query_range?{query}")
    if status != http.HTTPStatus.OK:
        raise ProbeError(f"HTTP status {status}")
    lines: dict[str, list[float | None]] = {}
    for series in json.loads(body)["data"]["result"]:
        values = {at: round(float(value), 2) for at, value in series["values"] if math.isfinite(float(value))}
        lines[series["metric"].get(graph.label, "")] = [values.get(at) for at in times]
    return dict(sorted(lines.items()))
