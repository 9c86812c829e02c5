# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks of the ACME certificate and its renewal on each load balancer."""

from __future__ import annotations

import json
import time
from collections.abc import Iterator
from pathlib import Path

from .. import probes
from ..cloud_view import Checks, Problem, View
from ..problems import ADVICE, FATAL, RUN, WARNING, YOU, row

# The service writes no status during an order, which may take half an hour.
STALE_S = 2400
# Renewal starts after two thirds of the validity. It is overdue when half of the rest has passed.
OVERDUE_AFTER = 5 / 6
# A CA's short outage is no reason for an alert while the certificate is valid.
TOLERATED_FAILURES = 3

RETRY = "On {name}, read `journalctl -u nebula-acme`, fix the cause, and retry with: systemctl reload nebula-acme"

KINDS = {
    "acme_expired": row(FATAL, YOU, "ACME certificate has expired", RETRY),
    "acme_failing": row(WARNING, YOU, "certificate renewal fails", RETRY),
    "acme_misconfigured": row(WARNING, YOU, "an ACME setting is wrong", "Correct it, and run nebula.ha.site."),
    "acme_stopped": row(
        WARNING,
        RUN,
        "certificate renewal is not running",
        "On {name}, read `journalctl -u nebula-acme` and run: systemctl restart nebula-acme",
    ),
    "acme_pending": row(ADVICE, YOU, "ACME certificate is being ordered", "Run nebula.ha.health again in a minute."),
}


def probe_acme(options: probes.Options) -> probes.ProbeValues | None:
    """Read the status of the service nebula-acme. systemd removes the file when the service stops."""
    if not options.get("acme_status"):
        return None
    try:
        status: probes.ProbeValues = json.loads(Path(options["acme_status"]).read_bytes())
    except FileNotFoundError:
        raise probes.ProbeError("nebula-acme is stopped") from None
    if time.time() - status["time"] > STALE_S:
        raise probes.ProbeError("nebula-acme is unresponsive")
    return status


def renewals(view: View) -> Iterator[Problem]:
    """Check that each load balancer has a valid ACME certificate, and that its renewal works."""
    for host in view.of("balancers"):
        result = host.get_result("acme")
        if result is None:
            continue
        if result.failure is not None:
            message = f"The certificate on {host.name} is not being renewed: {result.failure}."
            yield view.problem("acme_stopped", host, "balancers", message)
            continue
        status = result.values
        start, end = status["not_before"], status["not_after"]
        cause = f": {status['error'].rstrip('.')}." if status["error"] else "."
        if end is not None and end <= view.now:
            code = "acme_expired" if host in view.holders else "acme_failing"
            yield view.problem(code, host, "balancers", f"The ACME certificate on {host.name} has expired{cause}")
        elif status.get("mistake"):
            message = f"{host.name} cannot order certificates: {status['mistake']}."
            yield view.problem("acme_misconfigured", host, "balancers", message)
        elif not status["as_configured"]:
            code = "acme_failing" if status["error"] else "acme_pending"
            message = f"{host.name} has no certificate from one_acme_directory for {view.host} yet{cause}"
            yield view.problem(code, host, "balancers", message)
        elif status["failures"] > TOLERATED_FAILURES or view.now > start + OVERDUE_AFTER * (end - start):
            until = time.strftime("%Y-%m-%d %H:%M UTC", time.gmtime(end))
            message = f"The ACME certificate on {host.name} expires on {until} and has not been renewed{cause}"
            yield view.problem("acme_failing", host, "balancers", message)


CHECKS = Checks(KINDS, problems=(renewals,), probes=(probes.Probe("acme", probe_acme, of="balancer", in_process=True),))
