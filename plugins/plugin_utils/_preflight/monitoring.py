# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate the settings for alerts."""

from __future__ import annotations

import difflib
from collections.abc import Iterator, Mapping
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._health.checks import KINDS
from ansible_collections.nebula.ha.plugins.module_utils._inventory.errors import InvalidValueError
from ansible_collections.nebula.ha.plugins.module_utils._monitoring import chat
from ansible_collections.nebula.ha.plugins.module_utils._monitoring.config import IMPLICIT_TLS_PORT, choose_smarthost

from .._settings.distributions import find_system
from .cloud import Cloud
from .findings import Finding, format_value

# The first variable is useless without the second.
REQUIRES = (
    ("one_alert_email", "one_smtp_server", "set it to your mail server, such as mail.example.org:587"),
    ("one_smtp_server", "one_alert_email", "set it to the addresses that receive alerts"),
    ("one_smtp_user", "one_smtp_password", "add it to the vault"),
    ("one_smtp_password", "one_smtp_user", "set it to the login at the mail server"),
)


def check_monitoring(cloud: Cloud) -> list[Finding]:
    """Return the errors in the mail settings, the URLs and one_alerts_ignored."""
    return [*_check_mail(cloud), *_check_urls(cloud), *_check_ignored(cloud)]


def check_alertmanager_release(url: str, given: str, frontends: Mapping[str, Mapping[str, Any]]) -> list[Finding]:
    """Report the front-ends, given with their facts, whose Alertmanager is too old for one_alert_webhook."""
    try:
        integration = chat.choose_integration(url, given) if url else chat.WEBHOOK
    except InvalidValueError:
        # check_monitoring reports this.
        return []
    needed = chat.find_first_release(integration, url)
    old = [
        name
        for name, facts in frontends.items()
        if "system" in facts and find_system(str(facts["system"]), str(facts.get("release", ""))).alertmanager < needed
    ]
    if not old:
        return []
    what = "Microsoft Teams"
    fix = f"{chat.ADAPTER}. If your workflow is such an adapter, set one_alert_format: webhook"
    if integration == "telegram":
        what, fix = "a topic in Telegram", "remove message_thread_id from the URL"
    problem = f"{what} needs Alertmanager {needed[0]}.{needed[1]}, which Debian has from release 13 on"
    return [Finding("one_alert_webhook", "", ", ".join(old), problem, fix)]


def _check_mail(cloud: Cloud) -> Iterator[Finding]:
    values = cloud.values
    for given, needed, fix in REQUIRES:
        if values.get(given) and not values.get(needed) and needed not in cloud.unresolved:
            yield Finding(needed, "", None, f"it is not set, but {given} is", fix)
    if not isinstance(values.get("one_smtp_password", ""), str):
        yield Finding("one_smtp_password", "", None, "it is not a string", "put it in quotes")
    server, port = choose_smarthost(values), values.get("one_smtp_port")
    if port and not server.endswith(f":{port}"):
        problem = f"one_smtp_server has the port {server.rpartition(':')[2]}"
        yield Finding("one_smtp_port", format_value("", port), None, problem, "set the port in only one of them")
    encrypted = values.get("one_smtp_tls", True) or server.endswith(f":{IMPLICIT_TLS_PORT}")
    if values.get("one_smtp_user") and not encrypted:
        problem = "the password of one_smtp_user would be sent unencrypted"
        yield Finding("one_smtp_tls", "false", None, problem, "remove it, or use a relay that needs no login")


def _check_urls(cloud: Cloud) -> Iterator[Finding]:
    try:
        if url := cloud.text("one_alert_webhook"):
            chat.choose_integration(url, cloud.text("one_alert_format") or chat.AUTO)
    except InvalidValueError as error:
        yield Finding("one_alert_webhook", "", None, error.problem, error.fix)
    service = chat.find_service(cloud.text("one_heartbeat_url"))
    # A workflow may run anything, including a heartbeat monitor.
    if service and service.integration not in (chat.WEBHOOK, "msteamsv2"):
        problem = f"{service.name} raises no alarm when the heartbeat stops"
        fix = "use the URL of a heartbeat monitor, and put a chat's URL in one_alert_webhook"
        yield Finding("one_heartbeat_url", "", None, problem, fix)


def _check_ignored(cloud: Cloud) -> Iterator[Finding]:
    for code in cloud.values.get("one_alerts_ignored", ()):
        if code not in KINDS:
            close = difflib.get_close_matches(code.lower(), KINDS, n=1)
            fix = f"write {close[0]}, if you mean that" if close else "choose a code from docs/health.md"
            yield Finding("one_alerts_ignored", format_value("", code), None, "there is no such problem code", fix)
