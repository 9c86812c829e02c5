# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse OpenNebula's template syntax, as onetemplate and the web interface show it."""

from __future__ import annotations

import re

from .._inventory.errors import InvalidValueError
from .attributes import Attributes, Value, Vector

_GAP = re.compile(r"(?:[\s\ufeff]|#[^\r\n]*)*")
_NAME = re.compile(r"(\w+)[ \t]*=[ \t]*", re.ASCII)
# The only escape sequence is a backslash before a double quote. Single and typographic quotes would become part of
# the value, so a bare value must not begin with one.
_STRING = re.compile(r"""["]((?:\\"|[^"])*)"|(?!['\u2018-\u201f])([^\s=#,\[\]"]+)|(?=[\r\n]|\Z)""")


def looks_like_template(text: str) -> bool:
    """Return whether a line of a string starts with NAME =."""
    return re.search(r"^[\s\ufeff\[]*\w+[ \t]*=", text, re.MULTILINE) is not None


def parse_template(text: str) -> Attributes:
    """Return the attributes. An error's problem continues a resource's name, and never quotes the text."""
    parser = _Parser(text)
    attributes: Attributes = {}
    while parser.skip_gap():
        name = parser.read_name()
        value: Value = parser.read_vector() if parser.accept("[") else parser.read_string()
        attributes.setdefault(name, []).append(value)
    return attributes


class _Parser:
    def __init__(self, text: str) -> None:
        self._text = text
        self._position = 0

    def skip_gap(self) -> bool:
        """Skip whitespace and comments, and return whether any text is left."""
        self._expect(_GAP, "")
        return self._position < len(self._text)

    def accept(self, character: str) -> bool:
        """Consume a character if it is next."""
        found = self._text.startswith(character, self._position)
        self._position += found
        return found

    def read_name(self) -> str:
        """Read NAME =."""
        return self._expect(_NAME, "NAME = VALUE")[1].upper()

    def read_string(self) -> str:
        """Read a quoted, bare or empty value."""
        match = self._expect(_STRING, "a value in plain double quotes")
        return (match[1] or match[2] or "").replace('\\"', '"')

    def read_vector(self) -> Vector:
        """Read from after the opening bracket to the closing one. Of a repeated key, oned keeps the first."""
        vector: Vector = {}
        while not (self.skip_gap() and self.accept("]")):
            if vector:
                self._expect(re.compile(","), "a comma or ]")
                self.skip_gap()
            name = self.read_name()
            vector.setdefault(name, self.read_string())
        return vector

    def _expect(self, pattern: re.Pattern[str], expected: str) -> re.Match[str]:
        match = pattern.match(self._text, self._position)
        if match is None:
            line = self._text.rstrip().count("\n", 0, self._position) + 1
            raise InvalidValueError(f"has a syntax error in line {line} of its template text", f"write {expected}")
        self._position = match.end()
        return match
