# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that the monitoring services respond and that alerts are delivered."""

from __future__ import annotations

import http.client
import json
from collections.abc import Iterator
from urllib.parse import urlencode

from ...monitoring.settings import ALERTMANAGER_PORT, EXPORTER_PORT, NODE_EXPORTER_PORT, PROMETHEUS_PORT
from ...zone.problems import ADVICE, RUN, WARNING, YOU, listed, row
from .. import probes
from ..view import Checks, Problem, View

LOOPBACK = "127.0.0.1"
UNDELIVERED = "sum by (integration) (increase(alertmanager_notifications_failed_total[15m])) > 0"

KINDS = {
    "monitoring_down": row(
        WARNING,
        RUN,
        "monitoring service down",
        "Run nebula.ha.site. If that does not help, on {name}: journalctl -u {unit}",
    ),
    # Advice, so that a mail server that is down fails no run.
    "alerts_undelivered": row(
        ADVICE,
        YOU,
        "alerts not delivered",
        "Correct the mail or webhook settings, and run nebula.ha.test_alert. "
        "On {name}: journalctl -u nebula-alertmanager",
    ),
}


def _get(address: str, port: int, path: str, timeout: float) -> str:
    status, _headers, body = probes.http_request(http.client.HTTPConnection(address, port, timeout), "GET", path)
    if status != http.HTTPStatus.OK:
        raise probes.ProbeError(f"HTTP status {status}")
    return body


def probe_monitoring(options: probes.Options) -> probes.ProbeValues:
    """Request each service, and ask Prometheus which kinds of notification have failed recently."""
    address, timeout = options["address"], options["timeout"] / 2
    services = {
        "nebula-exporter": (address, EXPORTER_PORT, "/alive"),
        "nebula-probes": (address, EXPORTER_PORT, "/probes"),
        "nebula-node-exporter": (address, NODE_EXPORTER_PORT, "/"),
    }
    if options["servers"]:
        services["nebula-alertmanager"] = (address, ALERTMANAGER_PORT, "/-/ready")
        services["nebula-prometheus"] = (
            LOOPBACK,
            PROMETHEUS_PORT,
            f"/api/v1/query?{urlencode({'query': UNDELIVERED})}",
        )
    down, bodies = {}, {}
    for unit, target in services.items():
        try:
            bodies[unit] = _get(*target, timeout)
        except (OSError, probes.ProbeError) as error:
            down[unit] = probes.reason(error)
    if "nebula-exporter" in down:
        # The exporter serves the results of the probes.
        down.pop("nebula-probes", None)
    failed = json.loads(bodies["nebula-prometheus"])["data"]["result"] if "nebula-prometheus" in bodies else []
    return {"down": down, "undelivered": sorted(one["metric"]["integration"] for one in failed)}


def monitoring(view: View) -> Iterator[Problem]:
    """Report each monitoring service that does not respond, and each Alertmanager whose notifications fail."""
    for host in view.machines:
        why = host.failed("monitoring")
        for unit, cause in ({"nebula-exporter": why} if why else host.value("monitoring", "down", {})).items():
            message = f"{unit} on {host.name} does not respond: {cause}."
            yield view.problem("monitoring_down", host, None, message, unit=unit)
        if kinds := host.value("monitoring", "undelivered"):
            message = f"Alertmanager on {host.name} has failed to send by {listed(kinds)} in the last 15 minutes."
            yield view.problem("alerts_undelivered", host, "frontends", message)


CHECKS = Checks(
    KINDS, problems=(monitoring,), probes=(probes.Probe("monitoring", probe_monitoring, of="monitoring", times=3),)
)
