# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Edit individual values in the configuration files of Sunstone, FireEdge, OneFlow and OneGate.

The files are YAML. Keys are Ruby symbols (`:port: 9869`) or, for FireEdge, plain (`port: 9869`); the first key
determines the style. `server.port` addresses `port` inside the `server` block.

Only the characters of a changed value are replaced. Comments, order and unknown content are preserved byte for byte.
Only `write_settings` does I/O.
"""

from __future__ import annotations

import os
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from .._system.text_file import make_diff, read_text, replace_text

# pylint: disable-next=unsupported-binary-operation  # ansible-test 2.19 assumes Python 3.8
Scalar = str | int | bool

_ENTRY = re.compile(r"(?P<colon>:?)(?P<name>[A-Za-z_][A-Za-z0-9_]*):(?=\s|$)[ \t]*")
_NAME = re.compile(r"[A-Za-z_][A-Za-z0-9_]*(\.[A-Za-z_][A-Za-z0-9_]*)?")
_COMMENT = re.compile(r"(?:^|[ \t]+)#.*$")
_NUMBER = re.compile(r"0|-?[1-9][0-9]*")
_PLAIN = re.compile(r"[A-Za-z][A-Za-z0-9_./:-]*(?<!:)")
_DOUBLE = re.compile(r'"(?P<text>[^"\\]*)"(?P<rest>.*)')
_SINGLE = re.compile(r"'(?P<text>(?:[^']|'')*)'(?P<rest>.*)")
_ITEM = re.compile(r"(?P<indent>[ \t]*)- +(?P<value>\S.*)")
_BOOLEANS = {"true": True, "yes": True, "on": True, "false": False, "no": False, "off": False}
_RESERVED = (*_BOOLEANS, "y", "n", "null")


class ServiceConfError(ValueError):
    """The file has a structure that this editor does not support, or a value cannot be represented."""


@dataclass(frozen=True)
class Entry:
    """A top-level `:name: value` or `name: value` entry, with the position and parsed form of its value."""

    name: str
    line: int
    start: int
    end: int
    source_text: str
    value: Scalar | None
    simple: bool


def _detect_key_prefix(text: str) -> str:
    """Return the file's key prefix: ":" for Ruby symbols, otherwise an empty string."""
    first = next((match for match in map(_ENTRY.match, text.splitlines()) if match), None)
    return first["colon"] if first else ":"


def parse(text: str) -> list[Entry]:
    """Parse the top-level entries. Indented lines and list items belong to the preceding entry."""
    entries: list[Entry] = []
    colon = _detect_key_prefix(text)
    position = 0
    for number, line in enumerate(text.splitlines(keepends=True), 1):
        match = _ENTRY.match(line)
        if match and match["colon"] == colon:
            content = line.rstrip("\r\n")
            entries.append(_entry(match["name"], number, position + match.end(), content[match.end() :]))
        elif entries and line.strip() and not line.lstrip().startswith("#"):
            if line[0] not in " \t-":
                raise ServiceConfError(f"line {number}: '{colon}name: value' was expected")
            entries[-1] = replace(entries[-1], value=None, simple=False)
        position += len(line)
    return entries


def _entry(name: str, line: int, start: int, rest: str) -> Entry:
    for quoted in (_SINGLE, _DOUBLE):
        match = quoted.fullmatch(rest)
        if match and not _COMMENT.sub("", match["rest"]).strip():
            value = match["text"].replace("''", "'") if quoted is _SINGLE else match["text"]
            end = match.start("rest")
            return Entry(name, line, start, start + end, rest[:end], value, True)
    source_text = _COMMENT.sub("", rest).rstrip()
    simple = not source_text or source_text[0] not in "\"'|>{[&*!%@`?-" or bool(_NUMBER.fullmatch(source_text))
    return Entry(name, line, start, start + len(source_text), source_text, _parse_scalar(source_text), simple)


def _parse_scalar(source_text: str) -> Scalar | None:
    """Parse a plain scalar as Ruby would. Return None if unsure, which causes the value to be rewritten."""
    if _NUMBER.fullmatch(source_text):
        return int(source_text)
    if source_text.lower() in _BOOLEANS:
        return _BOOLEANS[source_text.lower()]
    return source_text if _PLAIN.fullmatch(source_text) and source_text.lower() not in _RESERVED else None


def format_value(value: Any) -> str:
    """Format a value as YAML that Ruby reads back with the same type."""
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, int):
        return str(value)
    if not isinstance(value, str):
        raise ServiceConfError(f"a {type(value).__name__} is not supported; use a string, an integer or a boolean")
    if any(ord(char) < 32 or ord(char) == 127 for char in value):
        raise ServiceConfError("a value cannot contain a line break or another control character")
    if _PLAIN.fullmatch(value) and value.lower() not in _RESERVED:
        return value
    return "'" + value.replace("'", "''") + "'"


def edit(text: str, settings: Mapping[str, Any]) -> str:
    """Apply the settings to the text, appending those that do not exist yet."""
    for name, value in settings.items():
        if not _NAME.fullmatch(name):
            raise ServiceConfError(f"'{name}' is not a valid setting name; use letters, digits and _, without colons")
        block, _dot, inner = name.rpartition(".")
        try:
            text = _set_in_block(text, block, inner, value) if block else _set(text, name, value)
        except ServiceConfError as error:
            raise ServiceConfError(f"{name}: {error}") from None
    return text


def _find(text: str, name: str) -> Entry | None:
    found = [entry for entry in parse(text) if entry.name == name]
    if len(found) > 1:
        lines = ", ".join(str(entry.line) for entry in found)
        raise ServiceConfError(f"it occurs {len(found)} times (lines {lines}); remove the duplicates")
    return found[0] if found else None


def _append(text: str, lines: str) -> str:
    return text + ("\n" if text and not text.endswith("\n") else "") + lines


def _set(text: str, name: str, value: Any) -> str:
    source_text = format_value(value)
    entry = _find(text, name)
    if entry is None:
        return _append(text, f"{_detect_key_prefix(text)}{name}: {source_text}\n")
    if not entry.simple:
        raise ServiceConfError(f"line {entry.line} is not a scalar value; edit it manually")
    if type(entry.value) is type(value) and entry.value == value:
        return text
    before = "" if text[entry.start - 1] in " \t" else " "
    behind = " " if text[entry.end : entry.end + 1] == "#" else ""
    return text[: entry.start] + before + source_text + behind + text[entry.end :]


def _find_blocks(text: str) -> dict[str, tuple[int, int, str]]:
    """Locate the nested blocks. Return (first line, line after the last, indent) by top-level key."""
    lines, found = text.splitlines(), {}
    entries = parse(text)
    ends = [entry.line - 1 for entry in entries[1:]] + [len(lines)]
    for entry, end in zip(entries, ends, strict=False):
        inner = [
            (number, match[1])
            for number, line in enumerate(lines[entry.line : end], entry.line)
            for match in [re.match(r"([ \t]+)[^\s#-]", line)]
            if match
        ]
        if inner and not entry.source_text:
            found[entry.name] = (inner[0][0], inner[-1][0] + 1, inner[0][1])
    return found


def _extract_block(text: str, span: tuple[int, int, str]) -> str:
    """Return the text of a nested block without its indentation."""
    first, end, indent = span
    lines = text.splitlines(keepends=True)[first:end]
    return "".join(line[len(indent) :] if line.startswith(indent) else line for line in lines)


def _set_in_block(text: str, name: str, inner: str, value: Any) -> str:
    span = _find_blocks(text).get(name)
    if span is None:
        entry = _find(text, name)
        if entry is not None:
            raise ServiceConfError(f"line {entry.line} is not a nested mapping; edit it manually")
        colon = _detect_key_prefix(text)
        return _append(text, f"{colon}{name}:\n  {colon}{inner}: {format_value(value)}\n")
    first, end, indent = span
    lines = text.splitlines(keepends=True)
    before = _extract_block(text, span).splitlines(keepends=True)
    after = _set("".join(before), inner, value).splitlines(keepends=True)
    for number, line in enumerate(after):
        if number >= len(before) or line != before[number]:
            after[number] = indent + line
        else:
            after[number] = lines[first + number]
    return "".join(lines[:first] + after + lines[end:])


def add_items(text: str, name: str, items: Sequence[str]) -> tuple[str, list[str]]:
    """Append missing items to the list `name`. Return the new text and the items added."""
    try:
        entry = _find(text, name)
        if entry is None:
            text = _append(text, f"{_detect_key_prefix(text)}{name}:\n")
            entry = parse(text)[-1]
        if entry.source_text:
            raise ServiceConfError(f"line {entry.line} is not a list with one item per line; edit it manually")
        lines = text.splitlines(keepends=True)
        existing, indent, last = [], "    ", entry.line
        for number, line in enumerate(lines[entry.line :], entry.line + 1):
            match = _ITEM.fullmatch(line.rstrip())
            if match:
                existing.append(_COMMENT.sub("", match["value"]).strip("\"'"))
                indent, last = match["indent"], number
            elif line.strip() and not line.lstrip().startswith("#"):
                break
        missing = [item for item in items if item not in existing]
        if missing and not lines[last - 1].endswith("\n"):
            lines[last - 1] += "\n"
        lines[last:last] = [f"{indent}- {format_value(item)}\n" for item in missing]
    except ServiceConfError as error:
        raise ServiceConfError(f"{name}: {error}") from None
    return "".join(lines), missing


def changes(before: str, after: str) -> list[str]:
    """List the differences between two configurations, one line per setting."""
    old, new = _collect_source_texts(before), _collect_source_texts(after)
    return [
        f"{name}: {old[name] or 'nothing'} -> {value}" if name in old else f"{name}: added {value}"
        for name, value in new.items()
        if old.get(name) != value
    ]


def _collect_source_texts(text: str) -> dict[str, str]:
    """Return the source text of every setting, with nested ones named `outer.inner`."""
    found = {entry.name: entry.source_text for entry in parse(text)}
    for name, span in _find_blocks(text).items():
        try:
            found.update({f"{name}.{entry.name}": entry.source_text for entry in parse(_extract_block(text, span))})
        except ServiceConfError:
            continue  # the block is not a mapping of settings
    return found


def write_settings(
    module: Any, path: str, settings: Mapping[str, Any], items: Mapping[str, Sequence[str]]
) -> tuple[list[str], dict[str, str]]:
    """Apply settings and list items to a file. Return the list of changes and the diff."""
    path = os.path.realpath(path)
    before = after = read_text(module, path)
    lines: list[str] = []
    try:
        after = edit(before, settings)
        lines = changes(before, after)
        for name, wanted in items.items():
            after, added = add_items(after, name, wanted)
            lines += [f"{name}: added {item}" for item in added]
    except ServiceConfError as error:
        module.fail_json(msg=f"{path}: {error}.")
    if after != before and not module.check_mode:
        replace_text(module, path, after)
    return lines, make_diff(path, before, after)
