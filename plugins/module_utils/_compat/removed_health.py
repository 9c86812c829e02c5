# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Released tables and probe signatures of the cloud's health that the collection no longer uses."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from http.client import HTTPConnection
from typing import Any

# Ansible packs this module in place of the former cloud.evaluation.
from .._health import checks, cloud_evaluation, problems  # noqa: F401  # pylint: disable=unused-import
from .._health.probes import ProbeError, ProbeValues, http_request

CODES = {code: (kind.severity, kind.meaning) for code, kind in checks.KINDS.items() if code not in problems.CODES}
DEAD = {
    **dict.fromkeys(("holder_down", "balancer_down"), "balancers"),
    "web_down": "sunstones",
    "cache_dead": "caches",
    **dict.fromkeys(("server_unreachable", "credentials_refused"), "frontends"),
    **dict.fromkeys(("node_missing", "node_error", "hypervisor_down"), "nodes"),
}
UNREACHABLE = frozenset({"machine_unreachable"})
CONSEQUENCES = {
    **dict.fromkeys(
        ("server_unreachable", "agent_silent", "node_error", "node_unmonitored", "node_missing"), UNREACHABLE
    ),
    "server_down": UNREACHABLE | {"web_down", "server_unreachable"},
    "web_unsteady": frozenset({"server_unreachable"}),
}
LOGIN_STEPS = {
    "connect": "Check who holds the virtual IP and whether HAProxy runs there: systemctl status keepalived haproxy",
    "trust": "Compare the certificate at the virtual IP with the CA that users trust, then run nebula.ha.site.",
    "login": "Read /var/log/one/sunstone.error on the web hosts, and check that they reach oned.",
    "page": "Sessions are lost: check the caches, and that the web hosts reach them.",
    "logout": "Read /var/log/one/sunstone.error on the web hosts.",
}
UNDELIVERED = "sum by (integration) (increase(alertmanager_notifications_failed_total[15m])) > 0"


def addresses() -> ProbeValues:
    return checks.host.probe_addresses({})


def certificate(path: str) -> ProbeValues:
    return checks.certificate.probe_certificate({"certificate": path})


def haproxy(path: str, timeout: float) -> ProbeValues:
    return checks.balancer.probe_haproxy({"socket": path, "timeout": timeout})


def hosts(address: str, port: int, auth_file: str, timeout: float) -> ProbeValues:
    options = {"address": address, "port": port, "auth_file": auth_file, "timeout": timeout, "names": ()}
    return checks.node.probe_hosts(options)


def knock(address: str, port: int, timeout: float) -> ProbeValues:
    connection, headers = HTTPConnection(address, port, timeout=timeout), {"Content-Type": "text/xml"}
    status, _headers, body = http_request(connection, "POST", "/RPC2", headers, checks.web.PING_REQUEST)
    if status != 200 or "methodResponse" not in body:
        raise ProbeError(f"HTTP status {status}")
    return {}


def libvirt(uri: str) -> ProbeValues:
    return checks.node.probe_libvirt({"uri": uri})


def services(wanted: Sequence[Mapping[str, Any]], timeout: float) -> ProbeValues:
    return checks.frontend.probe_services({"services": wanted, "timeout": timeout})


def share(path: str, sentinel: str, belongs_to: str, owner: int) -> ProbeValues:
    return checks.storage.probe_storage({"path": path, "sentinel": sentinel, "belongs_to": belongs_to, "owner": owner})


def web(address: str, port: int, timeout: float) -> ProbeValues:
    return checks.web.probe_web({"address": address, "port": port, "timeout": timeout})
