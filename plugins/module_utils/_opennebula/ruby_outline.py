# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the methods in a Ruby file by its indentation. No I/O.

Ruby itself cannot be asked: loading a driver runs it, and health would start an interpreter with every probe.
"""

from __future__ import annotations

import re
from typing import NamedTuple

_DEFINITION = re.compile(
    r"(?m)^( *)(?:(?:class|module) (?:\w+::)*(\w+)|def (self\.)?(\w+[?!]?)(?:\(((?:.*,\n)*.*)\))?)"
)
_BRACKETS = re.compile(r"\([^()]*\)|\[[^\[\]]*\]|\{[^{}]*\}")


class Method(NamedTuple):
    """A method's number of parameters, and its source."""

    parameters: int
    source: str


def strip_comments(text: str) -> str:
    """Return Ruby or shell code without its empty lines and those that are comments."""
    return re.sub(r"(?m)^[ \t]*(#(?!\{).*)?(\n|\Z)", "", text)


def find_methods(code: str) -> dict[str, Method]:
    """Return the methods as `Class#name`, or `Class.name` for those of the class itself. Outer modules are omitted."""
    methods = {}
    scopes: list[tuple[str, int]] = []
    for found in _DEFINITION.finditer(code):
        indent, scope, on_class, name, parameters = found.groups("")
        end = code.find(f"\n{indent}end", found.end())
        scopes = [one for one in scopes if one[1] > found.start()]
        if scope:
            scopes.append((scope, end))
        elif scopes:
            count = len(_BRACKETS.sub("", parameters).split(",")) if parameters.strip() else 0
            methods[f"{scopes[-1][0]}{'.' if on_class else '#'}{name}"] = Method(count, code[found.start() : end])
    return methods
