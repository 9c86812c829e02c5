# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Load balancer checks: the virtual IP, HAProxy, its backend servers and keepalived."""

from __future__ import annotations

import csv
import io
import socket
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from .. import probes
from ..cloud_view import Checks, Problem, View
from ..model import Host
from ..problems import FATAL, RUN, WARNING, YOU, counted, listed, row

HAPROXY = "On {name}: systemctl kill -s KILL haproxy; systemctl restart haproxy"
AGENTS = "If this persists after an election, run on {agents}: systemctl status nebula-health-agent"

KINDS = {
    "no_holder": row(
        FATAL, RUN, "virtual IP not assigned", "Start keepalived on {names}: systemctl restart keepalived"
    ),
    "holder_down": row(FATAL, RUN, "active, but HAProxy is unresponsive", HAPROXY, down=True),
    "backend_down": row(
        FATAL,
        RUN,
        "backend has no server up",
        "Repair at least one server of the backend. The problems below give the causes.",
    ),
    "api_closed": row(FATAL, RUN, "no API route to the leader", AGENTS),
    "api_double": row(FATAL, YOU, "two leaders, API traffic blocked", AGENTS),
    "two_holders": row(
        WARNING,
        RUN,
        "duplicate virtual IP",
        "Check that keepalived runs on {name} and receives VRRP from its peers: systemctl status keepalived",
    ),
    "balancer_down": row(WARNING, RUN, "HAProxy unresponsive", HAPROXY, down=True),
    "keepalived_down": row(WARNING, RUN, "keepalived not running", "On {name}: systemctl restart keepalived"),
    "api_misled": row(WARNING, RUN, "routes API calls to a non-leader", AGENTS),
    "standby_closed": row(WARNING, RUN, "standby has no API route to the leader", AGENTS),
    "service_closed": row(WARNING, RUN, "no route to the leader's services", AGENTS),
    "server_down": row(
        WARNING,
        RUN,
        "marked down by the load balancers",
        "Check how {name} responds to HAProxy's health check for {backends}.",
        "On {name}: systemctl status nebula-health-agent opennebula",
        "Check that the load balancers can reach the API gate on {name}, on TCP port 2651.",
        after=("machine_unreachable", "web_down", "server_unreachable", "api_gate_down"),
    ),
    "server_drained": row(
        WARNING,
        YOU,
        "drained at the load balancers",
        "When maintenance of {name} is complete, run on each load balancer: systemctl reload haproxy",
    ),
}

# The inventory group behind each HAProxy backend.
BACKENDS = {
    **dict.fromkeys(("web", "uploads", "consoles"), "sunstones"),
    **dict.fromkeys(("api", "api_read", "api_gates", "flow", "gate"), "frontends"),
}
# Leader-only backends. Exactly one server should be up, and the others are expected to be down.
LEADER_BACKENDS = ("api", "flow", "gate")
# Backends through which HAProxy forwards to itself: calls that can wait for a leader, and web requests that may write.
# Also the status page and ACME's challenge, which have their own checks.
INTERNAL_BACKENDS = (*(f"{backend}_users" for backend in LEADER_BACKENDS), "changes", "status", "acme")
# Simplified HAProxy server states. A server without a health check counts as up.
STATES = {"up": "up", "no": "up", "down": "down", "maint": "maint", "drain": "drain", "nolb": "drain"}


# Probes


def probe_haproxy(options: probes.Options) -> probes.ProbeValues:
    """Read the state of every backend server from HAProxy's runtime socket."""
    with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM) as connection:
        connection.settimeout(options["timeout"])
        try:
            connection.connect(options["socket"])
        except FileNotFoundError:
            raise probes.ProbeError(f"the socket {options['socket']} does not exist") from None
        connection.sendall(b"show stat\n")
        chunks = list(iter(lambda: connection.recv(65536), b""))
    return {"servers": haproxy_servers(b"".join(chunks).decode())}


def haproxy_servers(text: str) -> list[dict[str, str]]:
    """Parse `show stat` into each backend server's state (up, down, drain or maint) and last check result."""
    if not text.startswith("# "):
        raise ValueError(f"unexpected response from HAProxy: '{text.strip()[:60]}'")
    rows = csv.DictReader(io.StringIO(text[2:]))
    return [
        {
            "backend": row["pxname"],
            "server": row["svname"],
            "state": STATES.get(row["status"].split()[0].lower(), "down"),
            "check": ": ".join(item for item in (row["check_desc"], row["last_chk"].strip("()")) if item),
        }
        for row in rows
        if row["svname"] not in ("FRONTEND", "BACKEND") and row.get("type") == "2"
    ]


def probe_units(options: probes.Options) -> probes.ProbeValues | None:
    """Read the state of keepalived's unit, if the cloud has a virtual IP."""
    return {"units": probes.units(options["units"])} if options["units"] else None


# Checks


def holders(view: View) -> Iterator[Problem]:
    """Check that exactly one load balancer holds the virtual IP."""
    address, balancers = view.cloud.floating_address, view.of("balancers")
    if not address or not balancers:
        return
    if len(view.holders) > 1:
        for host in view.holders:
            others = " and ".join(other.name for other in view.holders if other is not host)
            yield view.problem(
                "two_holders",
                host,
                "balancers",
                f"{host.name} holds the virtual IP {address} at the same time as {others}: "
                "clients may reach any of them.",
            )
    # A load balancer without a probe result may hold the virtual IP. In that case the login check decides.
    if not view.holders and all(host.value("addresses", "addresses") for host in balancers):
        yield view.problem(
            "no_holder",
            None,
            "balancers",
            f"No load balancer holds the virtual IP {address}: the web interface and the API are unreachable.",
            names=", ".join(host.name for host in balancers),
        )


def programs(view: View) -> Iterator[Problem]:
    """Check that HAProxy and keepalived are running."""
    for host in view.of("balancers"):
        why = host.failed("haproxy")
        if why is not None:
            holds = host in view.holders
            yield view.problem(
                "holder_down" if holds else "balancer_down",
                host,
                "balancers",
                f"HAProxy on {host.name} does not respond: {why}"
                + (f", and {host.name} holds {view.address}." if holds else "."),
            )
        state = host.value("units", "units", {}).get("keepalived")
        if state is not None and state != "active":
            yield view.problem(
                "keepalived_down",
                host,
                "balancers",
                f"keepalived on {host.name} is {state}: it cannot take over the virtual IP {view.address}.",
            )


def servers_down(view: View) -> Iterator[Problem]:
    """Report each backend server that is down or drained once, preferring the active load balancer's details."""
    reports: dict[tuple[str, str, bool], list[tuple[str, Mapping[str, Any]]]] = {}
    for host in _holders_first(view):
        for server in _servers(host):
            backend, state = str(server["backend"]), server["state"]
            if state != "up" and not (state == "down" and backend in LEADER_BACKENDS):
                key = (BACKENDS.get(backend, backend), str(server["server"]), state != "down")
                reports.setdefault(key, []).append((host.name, server))
    for (part, name, drained), message in reports.items():
        names = list(dict.fromkeys(who for who, _server in message))
        backends = listed(list(dict.fromkeys(str(server["backend"]) for _who, server in message)))
        source = f"according to {' and '.join(names)}"
        check = next((f" ({server['check']})" for _who, server in message if server.get("check") and not drained), "")
        yield view.problem(
            "server_drained" if drained else "server_down",
            view.by_name.get(name),
            part if part in BACKENDS.values() else None,
            f"{name} is {'drained' if drained else 'down'} in {backends}, {source}{check}.",
            0 if drained or part != "frontends" else 2 if backends == "api_gates" else 1,
            name=name,
            backends=backends,
        )


def backends_empty(view: View) -> Iterator[Problem]:
    """Check that each backend has a server up. If the zone's state is known, `leaders` covers leader backends."""
    for host in view.holders:
        backends: dict[str, list[str]] = {}
        for server in _servers(host):
            backends.setdefault(str(server["backend"]), []).append(str(server["state"]))
        for backend, states in backends.items():
            if "up" not in states and (view.zone is None or backend not in LEADER_BACKENDS):
                yield view.problem(
                    "backend_down",
                    host,
                    "balancers",
                    f"{host.name} has no server up in the backend {backend} ({counted(len(states), 'server')} "
                    "configured).",
                )


def leaders(view: View) -> Iterator[Problem]:
    """Check that the load balancers route to the zone's leader, and never see more than one leader."""
    for host in _holders_first(view):
        for names, backends in _leading(_servers(host)).items():
            if len(names) < 2 and (view.leader is None or names == (view.leader,)):
                continue
            backend_names = listed(backends)
            holds = host in view.holders
            if not names:
                code, agents = "api_closed" if holds else "standby_closed", str(view.leader)
                message = f"has no route to the leader {view.leader}: no server is up in {backend_names}"
            elif len(names) > 1:
                code, agents = "api_double" if holds else "standby_closed", listed(names)
                message = f"blocks traffic to {backend_names}: the health agents on {agents} each claim leadership"
            else:
                code, agents = "api_misled", names[0]
                message = f"routes {backend_names} to {names[0]}, but the leader is {view.leader}"
            code = code if "api" in backends else "service_closed"
            yield view.problem(code, host, "balancers", f"{host.name} {message}.", agents=agents)


def summarize_state(view: View, machine: Host) -> str:
    """Summarize whether a load balancer is active or standby, and how many of its expected servers are up."""
    servers = _servers(machine)
    place = "active" if machine in view.holders else "standby"
    # All leader-only backends together count as one server.
    up = [server["state"] == "up" for server in servers if server["backend"] not in LEADER_BACKENDS]
    leading = _leading(servers)
    if leading:
        up.append(all(len(names) == 1 and view.leader in (None, names[0]) for names in leading))
    return f"{place}, {sum(up)} of {len(up)} up" if up else place


def _holders_first(view: View) -> list[Host]:
    return sorted(view.of("balancers"), key=lambda host: host not in view.holders)


def _servers(host: Host) -> list[Mapping[str, Any]]:
    """Return a load balancer's backend servers, excluding HAProxy's internal backends."""
    return [server for server in host.value("haproxy", "servers", ()) if server["backend"] not in INTERNAL_BACKENDS]


def _leading(servers: Sequence[Mapping[str, Any]]) -> dict[tuple[str, ...], list[str]]:
    """Group the leader-only backends by the servers that are up in them. There is one group if they agree."""
    up: dict[str, list[str]] = {}
    for server in servers:
        if server["backend"] in LEADER_BACKENDS:
            names = up.setdefault(str(server["backend"]), [])
            if server["state"] == "up":
                names.append(str(server["server"]))
    found: dict[tuple[str, ...], list[str]] = {}
    for backend, names in up.items():
        found.setdefault(tuple(names), []).append(backend)
    return found


CHECKS = Checks(
    KINDS,
    problems=(holders, programs, servers_down, backends_empty, leaders),
    probes=(
        probes.Probe("haproxy", probe_haproxy, of="balancer", confirm=True),
        probes.Probe("units", probe_units, of="balancer"),
    ),
    does={"balancers": summarize_state},
)
