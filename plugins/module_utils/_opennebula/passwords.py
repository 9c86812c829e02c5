# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The rules for the passwords of oneadmin and of the database user. No I/O."""

from __future__ import annotations

import re
from typing import Any

MIN_SECRET_LENGTH = 12
_PLACEHOLDER = re.compile(
    r"(change|replace|set|put|insert|your|my)[-_ ]?(me|this|it|here|your|secret|pass\w*)"
    r"|pass(word|wort|wd)|secret|geheim|opennebula|oneadmin|example|todo|fixme|default|admin|qwert|letmein|12345|<.*>|xxxx",
    re.IGNORECASE,
)


def validate_secret(value: Any) -> str:
    """Return why a secret is unusable, without quoting it, or an empty string."""
    if not isinstance(value, str):
        return f"it is of type {type(value).__name__}, not a string (put it in quotes)"
    if not value.strip():
        return "it is empty"
    forbidden = find_forbidden_character(value)
    if forbidden:
        return f"it contains {forbidden}, which is not allowed in oned.conf"
    if value != value.strip():
        return "it begins or ends with whitespace"
    if len(value) < MIN_SECRET_LENGTH:
        return f"it has {len(value)} characters, and the minimum is {MIN_SECRET_LENGTH}"
    if len(set(value)) < 5 or (len(value) < 24 and _PLACEHOLDER.search(value)):
        return "it looks like a placeholder"
    return ""


def find_forbidden_character(value: str) -> str:
    """Describe a character in the value that oned.conf cannot hold. Empty if there is none."""
    if '"' in value:
        return "a double quote"
    if "'" in value:
        return "a single quote"
    if "\\" in value:
        return "a backslash"
    if any(ord(char) < 32 or ord(char) == 127 for char in value):
        return "a line break or another control character"
    return ""


def is_weak(password: str | None) -> bool:
    """Return whether a password in use breaks these rules, so that an adoption replaces it with the vault's."""
    return password is not None and bool(validate_secret(password))
