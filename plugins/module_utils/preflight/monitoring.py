# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate the settings for alerts."""

from __future__ import annotations

import difflib
from collections.abc import Iterator

from ..cloud.checks import KINDS
from ..monitoring.config import IMPLICIT_TLS_PORT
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
    """Return the errors in the mail settings and in one_alerts_ignored."""
    return [*_check_mail(cloud), *_check_ignored(cloud)]


def _check_mail(cloud: Cloud) -> Iterator[Finding]:
    values = cloud.values
    for given, needed, fix in REQUIRES:
        if values.get(given) and not values.get(needed) and needed not in cloud.unresolved:
            yield Finding(needed, "", None, f"it is not set, but {given} is", fix)
    if not isinstance(values.get("one_smtp_password", ""), str):
        yield Finding("one_smtp_password", "", None, "it is not a string", "put it in quotes")
    encrypted = values.get("one_smtp_tls", True) or cloud.text("one_smtp_server").endswith(f":{IMPLICIT_TLS_PORT}")
    if values.get("one_smtp_user") and not encrypted:
        problem = "the password of one_smtp_user would be sent unencrypted"
        yield Finding("one_smtp_tls", "false", None, problem, "remove it, or use a relay that needs no login")


def _check_ignored(cloud: Cloud) -> Iterator[Finding]:
    for code in cloud.values.get("one_alerts_ignored", ()):
        if code not in KINDS:
            close = difflib.get_close_matches(code.lower(), KINDS, n=1)
            fix = f"write {close[0]}, if you mean that" if close else "choose a code from docs/health.md"
            yield Finding("one_alerts_ignored", format_value("", code), None, "there is no such problem code", fix)
