# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that the monitoring services respond and that alerts are delivered."""

from __future__ import annotations

import http.client
import json
from collections.abc import Iterable, Iterator
from typing import Any

from ..._monitoring.alertmanager import find_undelivered
from ..._monitoring.config import ALERTMANAGER_FILE, list_integrations
from ..._monitoring.settings import ALERTMANAGER_PORT, EXPORTER_PORT, NODE_EXPORTER_PORT, PROMETHEUS_PORT
from ..._monitoring.smtp import MailError, verify_mail
from .. import probes
from ..cloud_view import Checks, Problem, View
from ..model import Host
from ..problems import ADVICE, RUN, WARNING, YOU, row

LOOPBACK = "127.0.0.1"
ALERTMANAGER = "nebula-alertmanager"
# How long a failed notification counts. A lost alert must stop the heartbeat for long enough to raise its alarm.
FAILED_MINUTES = 10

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


def _get(address: str, port: int, path: str, timeout: float) -> None:
    status, _headers, _body = probes.http_request(http.client.HTTPConnection(address, port, timeout), "GET", path)
    if status != http.HTTPStatus.OK:
        raise probes.ProbeError(f"HTTP status {status}")


def _read_receiver() -> dict[str, Any]:
    """Return the operators' receiver from Alertmanager's configuration, which may not exist yet."""
    try:
        with open(ALERTMANAGER_FILE, encoding="utf-8") as file:
            return dict(json.load(file)["receivers"][0])
    except FileNotFoundError:
        return {}


def probe_monitoring(options: probes.Options) -> probes.ProbeValues:
    """Request each service, and read from Alertmanager's journal which kinds of notification have failed recently."""
    address, timeout = options["address"], options["timeout"] / 2
    services = {
        "nebula-exporter": (address, EXPORTER_PORT, "/alive"),
        "nebula-probes": (address, EXPORTER_PORT, "/probes"),
        "nebula-node-exporter": (address, NODE_EXPORTER_PORT, "/"),
    }
    if options["servers"]:
        services[ALERTMANAGER] = (address, ALERTMANAGER_PORT, "/-/ready")
        services["nebula-prometheus"] = (LOOPBACK, PROMETHEUS_PORT, "/-/ready")
    down = {}
    for unit, target in services.items():
        try:
            _get(*target, timeout)
        except (OSError, probes.ProbeError) as error:
            down[unit] = probes.reason(error)
    if "nebula-exporter" in down:
        # The exporter serves the results of the probes.
        down.pop("nebula-probes", None)
    integrations, causes = [], {}
    if options["servers"] and ALERTMANAGER not in down:
        try:
            log = probes.output("journalctl", f"--unit={ALERTMANAGER}", f"--since=-{FAILED_MINUTES}min", "--output=cat")
            integrations, causes = list_integrations(_read_receiver()), find_undelivered(log)
        except probes.ProbeError as error:
            down["systemd-journald"] = str(error)
    return {"down": down, "integrations": integrations, "undelivered": sorted(causes), "causes": causes}


def probe_mail(options: probes.Options) -> probes.ProbeValues | None:
    """Check that the mail server would accept an alert. An error is a value, so that logins stay rare."""
    mails = _read_receiver().get("email_configs") if options["servers"] else None
    if not mails:
        return None
    try:
        verify_mail(mails[0], options["timeout"])
    except MailError as error:
        return {"error": str(error), "temporary": not error.permanent}
    return {}


def _find_failures(host: Host) -> dict[str, str]:
    """Return the cause for each kind of notification that a front-end cannot send."""
    causes = host.value("monitoring", "causes", {})
    found = {kind: causes.get(kind, "see its journal") for kind in host.value("monitoring", "undelivered", ())}
    mail = host.failed("mail") or host.value("mail", "error")
    return {**found, "email": mail} if mail else found


def is_undeliverable(hosts: Iterable[Host]) -> bool:
    """Return whether alerts have receivers, and every running Alertmanager fails to reach all of them."""
    failing = [
        set(integrations) <= set(_find_failures(host))
        for host in hosts
        if (integrations := host.value("monitoring", "integrations"))
    ]
    return bool(failing) and all(failing)


def monitoring(view: View) -> Iterator[Problem]:
    """Report each monitoring service that does not respond, and each Alertmanager whose notifications fail."""
    for host in view.machines:
        why = host.failed("monitoring")
        for unit, cause in ({"nebula-exporter": why} if why else host.value("monitoring", "down", {})).items():
            message = f"{unit} on {host.name} does not respond: {cause}."
            yield view.problem("monitoring_down", host, None, message, unit=unit)
        for kind, cause in _find_failures(host).items():
            what = "the heartbeat" if kind == "heartbeat" else f"alerts by {kind}"
            message = f"Alertmanager on {host.name} fails to send {what}: {cause}."
            yield view.problem("alerts_undelivered", host, "frontends", message)


CHECKS = Checks(
    KINDS,
    problems=(monitoring,),
    probes=(
        probes.Probe("monitoring", probe_monitoring, of="monitoring", times=3),
        probes.Probe("mail", probe_mail, of="monitoring", times=3),
    ),
)
