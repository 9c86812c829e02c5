# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep secrets out of preflight's messages."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping

MASK = "********"
# Variables that are secrets, or free-form structures that can hold one anywhere, such as in a VM's start script.
_SENSITIVE = re.compile(
    r"\w*_((password|secret)(_before)?|token)|(\w+_)?(ca|ceph)_key|one_http_proxy|one_ldap"
    r"|one_(oned|monitord|kvm)_settings"
    r"|vm_failover_(bmc|board)s?|(one|resources)_(networks|images|templates|users)|one_alert_webhook|one_heartbeat_url"
    r"|one_acme_dns_credentials|one_server_accounts"
)
# Secrets inside otherwise harmless values. The first group of each pattern is kept.
_EMBEDDED = (
    re.compile(r"(-----BEGIN [A-Z ]*PRIVATE KEY-----).*", re.DOTALL),
    # A login in a URL, other than the placeholders of the collection's own examples
    re.compile(r"(://)(?!USER(?::PASSWORD)?@[^\s@]*(?:\s|$))(?:[^\s/:]*:\S*|[^\s/]+)(?=@)"),
    re.compile(
        r"""((?:pass(?:word|wd)?|secret|token|signature)\s*=\s*)(?:"[^"]*"|'[^']+'|[^\s,]*[^\s,'])""", re.IGNORECASE
    ),
    # A password in the place of a user, as in sftp:user:password@host
    re.compile(r"((?i:sftp):[^\s:/@]+:|(?i:s3):(?![^\s@]*//))\S+(?=@)"),
    # A cephx key of the type aes or aes256k
    re.compile(r"()(?:AQ[A-Za-z0-9+/]{36}==|Ag[A-Za-z0-9+/]{57}=)"),
)
# Masking a short or common word wherever it occurs would reveal it through the surrounding text.
_SHORTEST = 12


def is_sensitive(variable: str) -> bool:
    """Return whether a variable's value must never be printed."""
    return _SENSITIVE.fullmatch(variable) is not None


def redact(text: str, secrets: Iterable[object] = ()) -> str:
    """Mask the given secrets, and anything that has the form of a credential."""
    known = {secret.strip() for secret in secrets if isinstance(secret, str)}
    for secret in sorted(known, key=len, reverse=True):
        if len(secret) >= _SHORTEST:
            text = re.sub(re.escape(secret), MASK, text, flags=re.IGNORECASE)
    for pattern in _EMBEDDED:
        text = pattern.sub(rf"\g<1>{MASK}", text)
    return text


def describe(value: object) -> str:
    """Format a value for a message. A mapping shows only its keys, since any of its values may be a secret."""
    if isinstance(value, str):
        # Bytes that are not UTF-8 arrive as surrogates, which cannot be printed.
        return f"'{redact(value).encode('utf-8', 'backslashreplace').decode()}'"
    if isinstance(value, Mapping):
        return "{" + ", ".join(f"{describe(key)}: ..." for key in value) + "}"
    if isinstance(value, (list, tuple)):
        return "[" + ", ".join(map(describe, value)) + "]"
    return str(value)
