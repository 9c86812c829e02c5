# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks of the front-ends' API gates, and of what they have noticed."""

from __future__ import annotations

import http.client
import json
import os
import re
from collections.abc import Iterator

from .. import probes
from ..cloud_view import Checks, Problem, View
from ..problems import ADVICE, RUN, WARNING, YOU, row
from ..vm_protection import abridge

PORT = 2652
UNIT = "/etc/systemd/system/nebula-api-gate.socket"
NAME_LENGTH = 64

KINDS = {
    "api_gate_down": row(
        WARNING,
        RUN,
        "API gate unresponsive",
        "On {name}, read `journalctl -u nebula-api-gate` and run: "
        "systemctl restart nebula-api-gate.socket nebula-api-gate",
    ),
    "audit_log_failed": row(
        WARNING,
        YOU,
        "audit log not written",
        "On {name}, check that /var/log/nebula-api-gate has free space, and that oneadmin owns it and its files.",
    ),
    # These are advice, because a warning would let a user or an outsider fail the operator's playbooks.
    "password_guessing": row(
        ADVICE,
        YOU,
        "passwords are being guessed",
        "Block the address in your firewall. To list the attempts: nebula-ha audit --result login_failed",
    ),
    "allow_list_recording": row(
        ADVICE,
        YOU,
        "allow-list not enforced",
        "Review `nebula-ha audit --result unlisted`. Then set one_allow_list: enforce, and run nebula.ha.site.",
    ),
    "server_account_undeclared": row(
        ADVICE,
        YOU,
        "server account not declared",
        "If a service of yours needs the account, add it to one_server_accounts and run nebula.ha.site. "
        "Otherwise remove it with `oneuser delete`, and read SECURITY.md.",
    ),
}


def probe_gate(options: probes.Options) -> probes.ProbeValues | None:
    """Read the gate's status. A front-end of an earlier release has no gate."""
    if not os.path.lexists(UNIT):
        return None
    connection = http.client.HTTPConnection(options["address"], PORT, timeout=options["timeout"])
    status, _headers, body = probes.http_request(connection, "GET", "/status")
    if status != http.HTTPStatus.OK:
        raise probes.ProbeError(f"HTTP status {status}")
    return dict(json.loads(body))


def gates(view: View) -> Iterator[Problem]:
    """Check that each gate responds and writes its audit log."""
    for host in view.of("frontends"):
        if why := host.failed("api_gate"):
            message = f"The API gate on {host.name} does not respond: {why}."
            yield view.problem("api_gate_down", host, "frontends", message)
        if why := host.value("api_gate", "audit_error"):
            message = f"The API gate on {host.name} cannot write its audit log: {why.rstrip('.')}."
            yield view.problem("audit_log_failed", host, "frontends", message)


def guessing(view: View) -> Iterator[Problem]:
    """Report the addresses that try many passwords, the busiest first."""
    found = (one for host in view.of("frontends") for one in host.value("api_gate", "guessing", ()))
    sources: dict[str, str] = {}
    for one in sorted(found, key=lambda one: -one["count"]):
        address = _sanitize(one["address"]) if one["address"] else "an unknown address"
        sources.setdefault(address, f"{address} ({one['count']} in 10 minutes, most for {_sanitize(one['user'])})")
    if sources:
        message = f"Passwords are being guessed from {abridge(list(sources.values()))}."
        yield view.problem("password_guessing", None, None, message)


def allow_list(view: View) -> Iterator[Problem]:
    """Report that a gate lets unlisted requests pass. The operator may want that, so it raises no alert."""
    if any(host.value("api_gate", "allow_list") == "record" for host in view.of("frontends")):
        message = "The API gate only records the requests of tenants that its allow-list does not admit."
        yield view.problem("allow_list_recording", None, None, message)


def server_accounts(view: View) -> Iterator[Problem]:
    """Report the server accounts that the inventory does not declare."""
    names = {name for host in view.of("frontends") for name in host.value("api_gate", "undeclared_server_accounts", ())}
    if names:
        accounts = abridge(sorted(map(_sanitize, names)))
        message = f"The API gate refuses server accounts that are not in one_server_accounts: {accounts}."
        yield view.problem("server_account_undeclared", None, None, message)


def _sanitize(name: str) -> str:
    """Anyone can choose a name, and it reaches terminals, Ansible's templates and chat services."""
    return re.sub(r"[^\w.:@-]|\B@", "?", name[:NAME_LENGTH]) or "?"


CHECKS = Checks(
    KINDS,
    problems=(gates, guessing, allow_list, server_accounts),
    probes=(probes.Probe("api_gate", probe_gate, of="frontend"),),
)
