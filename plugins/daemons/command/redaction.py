# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Remove secrets from settings and logs, both by their known values and by their form. No I/O."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from typing import Any
from urllib.parse import quote

from ...module_utils._system.journal import HIDDEN, redact

SECRET_NAME = re.compile(r"(?i)passw|secret|token|community|credentials|key$|url$")
# The settings of a BMC can be any command line.
OPAQUE = ("boards",)
# Hiding a shorter value wherever it occurs would give it away, and ruin the text.
MIN_LENGTH = 4
# Keys, tokens and the encoded documents that oned sends to drivers. A match with a slash and no capital is a path.
ENCODED = re.compile(r"[A-Za-z0-9+/]{38,}=*")
# The path of a webhook and the query of a signed download are secrets.
URL_PATH = re.compile(r"(https?://[^\s/?]+[/?])(?!RPC2\b)[^\s\"']+")
# oned logs each call's parameters, which include users' templates.
CALL = re.compile(r"(\bone\.[\w.]+ (?:invoked|result SUCCESS)[^\"]*)\".*")
OPTION = re.compile(r"(?i)(--?[\w-]*(?:passw|secret|token)[\w-]*\s+|(?:passw|secret|token)\w*\s*=\s*)\S.*")


def find_secrets(value: Any, name: str = "") -> Iterator[str]:
    """Yield the secrets in a JSON document."""
    if isinstance(value, dict):
        for key, item in value.items():
            yield from find_secrets(item, key)
    elif isinstance(value, list):
        for item in value:
            yield from find_secrets(item, name)
    elif isinstance(value, str) and SECRET_NAME.search(name):
        yield value


class Redactor:
    """Hide the given secrets, and whatever looks like one."""

    def __init__(self, secrets: Iterable[str]) -> None:
        forms = {form for one in secrets if len(one) >= MIN_LENGTH for form in (one, quote(one, safe=""))}
        self._secrets = sorted(forms, key=len, reverse=True)

    def clean_text(self, text: str) -> str:
        """Return a log or a configuration file without secrets."""
        for secret in self._secrets:
            text = text.replace(secret, HIDDEN)
        return "\n".join(map(_clean_line, text.split("\n")))

    def clean_document(self, value: Any, name: str = "") -> Any:
        """Return a JSON document without secrets."""
        if value and (name in OPAQUE or SECRET_NAME.search(name)):
            return HIDDEN
        if isinstance(value, dict):
            return {key: self.clean_document(item, key) for key, item in value.items()}
        if isinstance(value, list):
            return [self.clean_document(item) for item in value]
        return self.clean_text(value) if isinstance(value, str) else value


def _clean_line(line: str) -> str:
    line = redact(line)
    for pattern in (CALL, OPTION, URL_PATH):
        line = pattern.sub(rf"\1{HIDDEN}", line)
    return ENCODED.sub(lambda found: found[0] if "/" in found[0] and found[0].islower() else HIDDEN, line)
