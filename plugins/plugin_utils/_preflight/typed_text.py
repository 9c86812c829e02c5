# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare free-form variables with the text that was typed, to find the values that YAML 1.1 has changed.

The value alone cannot tell: 443 is also how YAML reads 7:23.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from typing import Any

from .findings import Finding
from .vocabulary import RESOURCES, SETTINGS

VARIABLES = (*RESOURCES, *SETTINGS, "one_interfaces", "one_acme_dns_credentials")
# The keys whose values mean the same as 0.50 and 0.5, or 07 and 7.
_QUANTITY = re.compile(r"(CPU|COST|FACTOR|MEMORY|SIZE|MAX|ID)$", re.IGNORECASE)
_NUMBER = re.compile(r"(?:&\S+\s+)?([-+]?[0-9.](?:[\w.+-]|:(?=[0-9]))*)")
_QUOTE = "put it in quotes"


class TypedText:
    """Collect errors for changed values, and warnings for numbers that only lose zeros. No message has a value."""

    def __init__(
        self, find_origin: Callable[[Any], Any], read_file: Callable[[str], str], error: type[Exception]
    ) -> None:
        self._find_origin = find_origin
        self._error = error
        self._read_file = read_file
        self._lines: dict[str, list[str]] = {}
        self.errors: list[Finding] = []
        self.warnings: list[Finding] = []

    def check(self, variables: Mapping[str, Any]) -> None:
        """Check one host's variables. Other checks report one that cannot be rendered or is no mapping."""
        for name in VARIABLES:
            with suppress(self._error):
                if isinstance(value := variables.get(name), Mapping):
                    for target, problem, fix in self._walk("", value):
                        if (finding := Finding(name, "", None, problem, fix)) not in target:
                            target.append(finding)

    def _walk(self, path: str, value: Any) -> Iterator[tuple[list[Finding], str, str]]:
        if isinstance(value, Mapping):
            previous = ""
            for key, item in value.items():
                if item is None and previous and (place := self._locate_bare_key(key)):
                    yield self.errors, f"YAML ends {previous} at a comma ({place})", "put the whole value in quotes"
                    continue
                label, inner = f"a key of {path}" if path else "a name", f"{path}/{key}".lstrip("/")
                if isinstance(key, bool):
                    yield self.errors, f"YAML reads {label}, such as no or on, as a boolean", _QUOTE
                yield from self._walk(label, key)
                yield from self._walk(inner, item)
                previous = inner if isinstance(item, (str, int, float)) else ""
        elif isinstance(value, (list, tuple)):
            for item in value:
                yield from self._walk(path, item)
        elif isinstance(value, (int, float)):
            text, place = self._locate(value)
            typed = match[1].replace("_", "") if (match := _NUMBER.match(text)) else str(value)
            if base := _find_base(typed, value):
                fix = "write it in decimal, or put it in quotes if it is hexadecimal text" if "x" in typed else _QUOTE
                yield self.errors, f"YAML reads {path} as a number in base {base} ({place})", fix
            elif typed != str(value) and not _QUANTITY.search(path):
                yield self.warnings, f"YAML reads {path} as a number, and changes its spelling ({place})", _QUOTE

    def _locate_bare_key(self, key: Any) -> str:
        """Return the place of a key without a colon, such as the b of {KEY: a, b}, or an empty string."""
        text, place = self._locate(key)
        return place if re.match(rf"{re.escape(str(key))}\s*([,}}#]|$)", text) else ""

    def _locate(self, value: Any) -> tuple[str, str]:
        """Return the rest of the line from where a value begins, and that place. Both are empty if it is in no file."""
        origin = self._find_origin(value)
        if origin and origin.path and origin.line_num and origin.col_num:
            with suppress(self._error, IndexError):
                if origin.path not in self._lines:
                    self._lines[origin.path] = self._read_file(origin.path).lstrip("\ufeff").splitlines()
                line = self._lines[origin.path][origin.line_num - 1]
                return line[origin.col_num - 1 :], f"{origin.path}, line {origin.line_num}"
        return "", ""


def _find_base(typed: str, value: float) -> int:
    """Return the base in which YAML has read a number, or 0 if its digits mean the same in decimal."""
    if ":" in typed:
        return 60
    match = re.fullmatch(r"0([xb]?)0*([0-9a-fA-F]+)", typed)
    return {"": 8, "x": 16, "b": 2}[match[1]] if match and match[2] != str(value) else 0
