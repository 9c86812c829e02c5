# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The rows of the table in the role patches, and their effect on a file's text. No I/O."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from functools import lru_cache
from typing import Any

from .ruby_outline import Method, find_methods, strip_comments

_METHOD = re.compile(r"([A-Z]\w*[#.]\w+[?!]?)(?:/(\d+))?")


class PatchError(Exception):
    """A file is not as a patch expects it. The message continues a sentence that begins with the file's path."""


@dataclass(frozen=True)
class Edit:
    """One line for some of OpenNebula's files. Without an anchor, it goes at their end."""

    paths: Sequence[str]
    line: str
    after: str | None = None
    before: str | None = None
    optional: bool = False


@dataclass(frozen=True)
class Patch:
    """New files by path, and the edits that load them."""

    name: str
    files: Mapping[str, str]
    edits: Sequence[Edit]
    enabled: bool = True
    since: str = ""
    guard: bool = False
    # What the patch overrides or relies on, by path. See find_needed().
    needs: Mapping[str, Sequence[str]] = field(default_factory=dict)
    # The workaround that turns the patch off, if it has another name.
    switch: str = ""
    # The last series or release that gets the patch.
    until: str = ""

    @classmethod
    def from_dict(cls, row: Mapping[str, Any]) -> Patch:
        """Build a patch from its form in JSON."""
        return cls(**{**row, "edits": [Edit(**edit) for edit in row["edits"]]})

    def is_wanted(self, version: str) -> bool:
        """Return whether drivers of this version get the patch."""
        found, last = _parse_version(version), _parse_version(self.until)
        return self.enabled and found >= _parse_version(self.since) and found[: len(last)] <= last


def _parse_version(text: str) -> list[int]:
    return [int(number) for number in re.findall(r"\d+", text)]


@lru_cache(maxsize=128)
def _outline(text: str) -> tuple[str, Mapping[str, Method]]:
    code = strip_comments(text)
    return code, find_methods(code)


# A front-end that is also a node has each driver twice.
@lru_cache(maxsize=128)
def find_needed(text: str, *needs: str) -> Sequence[str]:
    """Return the code that meets each need, or raise PatchError.

    A need is a Ruby method such as `Class#name`, with `/2` if it must have two parameters, or a regular expression.
    """
    (code, methods), found = _outline(text), []
    for need in needs:
        if named := _METHOD.fullmatch(need):
            name, count = named.groups()
            if name not in methods:
                raise PatchError(f"does not define {name}")
            if count and methods[name].parameters != int(count):
                raise PatchError(f"defines {name} with {methods[name].parameters} parameters, instead of {count}")
            found.append(methods[name].source)
        elif match := re.search(need, code, re.MULTILINE):
            found.append(match[0])
        else:
            raise PatchError(f"has no code that matches {need}")
    return found


def remove_line(text: str, line: str) -> str:
    """Return the text without a line."""
    return re.sub(rf"(?m)^{re.escape(line)}(\n|\Z)", "", text) if line in text else text


def insert_line(text: str, edit: Edit, own_lines: Collection[str]) -> str:
    """Return the text with the edit's line at its anchor. Only `own_lines`, those of the table, may come between.

    A line elsewhere is moved: earlier releases appended it if they found no anchor, where it has no effect.
    """
    lines = text.removesuffix("\n").split("\n")
    pattern = edit.after or edit.before
    if not pattern:
        return text if edit.line in lines else "\n".join([*lines, edit.line, ""])
    matches = re.compile(pattern).search
    anchors = [number for number, line in enumerate(lines) if matches(line) and line not in own_lines]
    if len(anchors) != 1:
        raise PatchError(f"has {len(anchors)} lines that match {pattern}, instead of one")
    position = anchors[0] + bool(edit.after)
    head, tail = lines[:position], lines[position:]
    for line in tail if edit.after else head[::-1]:
        if line == edit.line:
            return text
        if line not in own_lines:
            break
    head, tail = ([line for line in part if line != edit.line] for part in (head, tail))
    return "\n".join([*head, edit.line, *tail, ""])
