# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks of the leader-only services on the front-ends. The Raft checks are in _health/zone_checks.py."""

from __future__ import annotations

import http.client
from collections.abc import Iterator

from .. import probes
from ..cloud_view import Checks, Problem, View
from ..model import Host
from ..problems import RUN, WARNING, listed, plural, row

KINDS = {
    "services_missing": row(
        WARNING,
        RUN,
        "leader services not running",
        "On {name}, read `systemctl status nebula-leader-services {units}` and run: systemctl restart {units}",
    ),
    "services_elsewhere": row(
        WARNING,
        RUN,
        "runs leader services as a follower",
        "Check `systemctl status nebula-health-agent nebula-leader-services.timer` on {name}, and "
        "run nebula.ha.site if either is not running.",
    ),
}


# Probes


def probe_package(_options: probes.Options) -> probes.ProbeValues:
    """Read the installed OpenNebula version."""
    return {"version": probes.package("opennebula")}


def probe_services(options: probes.Options) -> probes.ProbeValues:
    """Probe whether each installed leader-only service is running and serving.

    A service with a port is serving if it responds to HTTP. Any other is serving if its unit is active.
    """
    installed = [item for item in options["services"] if not item["package"] or probes.package(item["package"])]
    states = probes.units([item["unit"] for item in installed]) if installed else {}
    seconds = options["timeout"] / max(len(installed), 1)
    found = {}
    for item in installed:
        unit = str(item["unit"]).removesuffix(".service")
        state = states.get(unit, "unknown")
        serves = _responds(item["address"], item["port"], seconds) if item["port"] else state == "active"
        # A deactivating unit counts as stopped.
        runs = state in ("active", "activating", "reloading")
        found[str(item["name"])] = {"unit": unit, "runs": runs, "serves": serves}
    return {"services": found}


def _responds(address: str, port: int, timeout: float) -> bool:
    try:
        probes.http_request(http.client.HTTPConnection(address, port, timeout=timeout), "GET", "/")
    except (OSError, probes.ProbeError):
        return False
    return True


# Checks


def services(view: View) -> Iterator[Problem]:
    """Check that the leader-only services run on the leader and nowhere else."""
    for host in view.of("frontends"):
        found = host.value("services", "services", {})
        if view.leader is None:
            continue
        running = [name for name, service in found.items() if service["runs"] or service["serves"]]
        missing = [name for name, service in found.items() if not service["serves"]]
        if host.name == view.leader and missing:
            yield view.problem(
                "services_missing",
                host,
                "frontends",
                f"{host.name} is the leader, but {listed(missing)} {plural(missing, 'is', 'are')} not running or "
                "not responding there.",
                units=" ".join(found[name]["unit"] for name in missing),
            )
        if host.name != view.leader and running:
            yield view.problem(
                "services_elsewhere",
                host,
                "frontends",
                f"{host.name} runs {listed(running)}, but the leader is {view.leader}.",
            )


def summarize_state(view: View, machine: Host) -> str:
    """Summarize a front-end's Raft role."""
    servers = [] if view.zone is None else view.zone["servers"]
    state = str(next((server["state"] for server in servers if server["name"] == machine.name), ""))
    return "solo mode" if state == "solo" else state


CHECKS = Checks(
    KINDS,
    problems=(services,),
    probes=(
        probes.Probe("package", probe_package, of="frontend"),
        probes.Probe("services", probe_services, of="frontend"),
    ),
    does={"frontends": summarize_state},
)
