# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The HTTP server of the health exporter."""

from __future__ import annotations

import contextlib
import json
import threading
import time
from collections.abc import Sequence
from dataclasses import asdict
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any, NamedTuple

from ...module_utils._gray import published
from ...module_utils._health.probes import reason
from ...module_utils._monitoring.config import DIRECTORY
from ..lib import events, resident
from ..lib.health.config import Config
from .evaluator import INTERVAL_S, Evaluator
from .graphs import FAILURES, PERIODS, Graphs, Period
from .login import Logins, find_client

# The slowest round of probes takes about 30 s.
STALE_S = 120.0
STATUS = "/status/"
JSON, SCRIPT = "application/json", "text/javascript"
GRAPH_PATHS = {f"{STATUS}graphs/{name}": period for name, period in PERIODS.items()}
FILES = {
    "/targets": (Path(DIRECTORY, "targets.json"), JSON),
    f"{STATUS}status.js": (Path("/usr/local/lib/nebula-ha/monitoring/status.js"), SCRIPT),
    f"{STATUS}chart.js": (Path("/usr/share/javascript/chart.js/chart.min.js"), SCRIPT),
}


class Response(NamedTuple):
    """An HTTP response."""

    body: str
    kind: str = "text/plain"
    status: HTTPStatus = HTTPStatus.OK
    headers: Sequence[tuple[str, str]] = ()


def unavailable(message: str) -> Response:
    """Return an error that may end by itself."""
    return Response(message, status=HTTPStatus.SERVICE_UNAVAILABLE)


class Exporter(ThreadingHTTPServer):
    """Serve the host's probe results and, on a front-end, the metrics and the status page."""

    def __init__(self, config: Config) -> None:
        super().__init__((config.hosts[config.name]["address"], config.port), Handler)
        self._config = config
        self._logins = Logins(config)
        self.evaluator = Evaluator(config)
        self.graphs = Graphs(config.prometheus_port, config.state.with_name("peaks.db"))

    def respond(self, path: str, authorization: str, peer: str, forwarded_for: str) -> Response:
        """Return the response for a path. Only those below STATUS are reachable through the load balancers."""
        if path == STATUS.rstrip("/"):
            return Response("", status=HTTPStatus.MOVED_PERMANENTLY, headers=[("Location", STATUS)])
        client = find_client(self._config, peer, forwarded_for)
        if path.startswith(STATUS) and not self._logins.accepts(authorization, client):
            challenge = ("WWW-Authenticate", 'Basic realm="Cloud status", charset="UTF-8"')
            message = "Log in as a member of the group oneadmin, or as a viewer."
            return Response(message, status=HTTPStatus.UNAUTHORIZED, headers=[challenge])
        if path == "/alive":
            return Response("alive")
        if path == "/probes":
            return self._read_probes()
        if path in ("/metrics", STATUS):
            body, kind = (
                (self.evaluator.page, "text/html")
                if path == STATUS
                else (self.evaluator.metrics, "text/plain; version=0.0.4")
            )
            return Response(body, kind) if body else unavailable("This host has not evaluated the cloud.")
        if period := GRAPH_PATHS.get(path):
            return self._read_graphs(period)
        with contextlib.suppress(KeyError, FileNotFoundError):
            return Response(FILES[path][0].read_text(encoding="utf-8"), FILES[path][1])
        return Response("Not found.", status=HTTPStatus.NOT_FOUND)

    def _read_probes(self) -> Response:
        try:
            results = json.loads(self._config.results.read_text(encoding="utf-8"))
        except FileNotFoundError:
            return unavailable("nebula-probes has no results")
        if time.monotonic() - results["probed"] > STALE_S:
            return unavailable("the results of nebula-probes are outdated")
        if current := published.read_result():
            results["looks"][published.PROBE] = current
        recorded = [asdict(event) for event in events.read(self._config.events)]
        return Response(json.dumps({"looks": results["looks"], "events": recorded}), JSON)

    def _read_graphs(self, period: Period) -> Response:
        try:
            return Response(json.dumps(self.graphs.read(period, time.time())), JSON)
        except FAILURES as error:
            return unavailable(f"Cannot read the graphs: {reason(error)}")


class Handler(BaseHTTPRequestHandler):
    """Handle one request."""

    server: Exporter
    timeout = 10

    def do_GET(self) -> None:
        """Send the exporter's response."""
        authorization, forwarded_for = self.headers.get("Authorization", ""), self.headers.get("X-Forwarded-For", "")
        path = self.path.partition("?")[0]
        response = self.server.respond(path, authorization, self.client_address[0], forwarded_for)
        body = response.body.encode("utf-8", "replace")
        self.send_response(response.status)
        for name, value in (
            ("Content-Type", f"{response.kind}; charset=utf-8"),
            ("Content-Length", str(len(body))),
            ("Cache-Control", "no-store"),
            ("X-Content-Type-Options", "nosniff"),
            ("X-Frame-Options", "DENY"),
            *response.headers,
        ):
            self.send_header(name, value)
        # Health checks close their connection without reading the body.
        with contextlib.suppress(ConnectionError):
            self.end_headers()
            self.wfile.write(body)

    def log_message(self, format: str, *args: Any) -> None:  # noqa: A002
        """Log no requests, of which there are several per second."""


def main(arguments: Sequence[str]) -> int:
    """Serve forever, and on a front-end evaluate the cloud."""
    config = Config.read(*arguments)
    exporter = Exporter(config)
    resident.start(limit_s=300)
    threading.Thread(target=exporter.serve_forever, daemon=True).start()
    if config.has_prometheus:
        threading.Thread(target=exporter.graphs.keep_archiving, daemon=True).start()
    resident.repeat(exporter.evaluator.run_once if config.name in config.frontends else lambda: None, INTERVAL_S)
