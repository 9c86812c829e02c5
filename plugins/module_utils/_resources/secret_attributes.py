# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep the secrets of declared resources out of diffs and messages."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

from .attributes import Attributes, Value

MASK = "********"
# Scripts and cloud-init data are included because they often set passwords.
_SECRET_NAME = re.compile(
    r"PASS|SECRET|TOKEN|CREDENTIAL|PRIVATE|(?<!PUBLIC_)KEYS?(_|$)|(^|_)(PWD?|PSK|AUTH|SCRIPT)(_|$)"
    r"|USER_?DATA|BASE64|CLUSTER_SPEC"
)
_URL_USER = re.compile(r"(?<=://)[^/\s]+(?=@)")
_URL_QUERY = re.compile(r"(://[^\s?]+\?)[^\s'\"]+")


def is_secret(name: str, value: str) -> bool:
    """Guess from its name whether an attribute is secret. Flags such as TOKEN = YES are not."""
    return bool(_SECRET_NAME.search(name)) and value.strip().upper() not in ("", "YES", "NO")


def redact(attributes: Attributes, mask: str = MASK) -> Attributes:
    """Return a copy with all secrets masked."""

    def hide(name: str, value: str) -> str:
        return mask if is_secret(name, value) else _redact_urls(value)

    def visit(name: str, value: Value) -> Value:
        return hide(name, value) if isinstance(value, str) else {key: hide(key, text) for key, text in value.items()}

    return {name: [visit(name, value) for value in values] for name, values in attributes.items()}


def redact_message(message: str, resources: Iterable[Attributes]) -> str:
    """Mask declared secrets in a message. Errors of oned and its drivers may quote their input."""
    secrets = {text.strip() for item in resources for name, text in _strings(item) if is_secret(name, text)}
    for secret in sorted(secrets, key=len, reverse=True):
        message = re.sub(rf"(?<!\w){re.escape(secret)}(?!\w)", MASK, message)
    return _redact_urls(message)


def _redact_urls(text: str) -> str:
    return _URL_QUERY.sub(rf"\1{MASK}", _URL_USER.sub(MASK, text))


def _strings(attributes: Attributes) -> Iterator[tuple[str, str]]:
    for name, values in attributes.items():
        for value in values:
            yield from [(name, value)] if isinstance(value, str) else value.items()
