# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Who did what, from the audit logs of the front-ends' API gates."""

from __future__ import annotations

import contextlib
import heapq
import json
import os
import time
from collections.abc import Iterator, Sequence
from itertools import islice
from operator import itemgetter
from pathlib import Path
from typing import Any, BinaryIO, NamedTuple

from .protocol import Responses

Entry = dict[str, Any]

DIRECTORY = Path("/var/log/nebula-api-gate")
LOGS = ("changes.jsonl", "refusals.jsonl")
ROTATIONS = ("", *(f".{number}" for number in range(1, 10)))
BLOCK_BYTES = 2**18
TEXT_FIELDS = ("user", "address", "via", "action", "result", "message")
TEXT_LENGTH = 500
TITLES = ("TIME", "USER", "ADDRESS", "VIA", "ACTION", "OBJECT", "RESULT")
# A longer value shifts only its own row.
COLUMN_WIDTH = 32


class Query(NamedTuple):
    """The entries to list. The times are Unix times, and None matches everything."""

    limit: int
    since: float = 0
    until: float | None = None
    user: str | None = None
    vm: int | None = None
    result: str | None = None

    def matches(self, entry: Entry) -> bool:
        """Return whether an entry passes the filters."""
        return (
            self.since <= entry["time"]
            and (self.until is None or entry["time"] <= self.until)
            and self.user in (None, entry["user"], entry["account"] or None)
            and self.result in (None, entry["result"])
            and (self.vm is None or f"vm {self.vm}" in entry["objects"])
        )

    def list_fragments(self) -> list[bytes]:
        """Return bytes that every matching line contains, escaped as the gate writes them."""
        values = (self.user, self.result, None if self.vm is None else f"vm {self.vm}")
        return [json.dumps(value).encode() for value in values if value is not None]


def parse_line(line: bytes) -> Entry | None:
    """Return a line's entry, or None if it is damaged."""
    try:
        found = json.loads(line)
        return {
            "time": float(found["time"]),
            **{name: str(found[name])[:TEXT_LENGTH] for name in TEXT_FIELDS},
            # Earlier releases did not record it.
            "account": str(found.get("account", ""))[:TEXT_LENGTH],
            "objects": [str(one)[:TEXT_LENGTH] for one in found["objects"]],
        }
    except (ValueError, KeyError, TypeError):
        return None


def _read_backwards(file: BinaryIO) -> Iterator[list[bytes]]:
    """Yield a file's lines in blocks, the last block first."""
    rest = b""
    for start in reversed(range(0, os.fstat(file.fileno()).st_size, BLOCK_BYTES)):
        rest, *lines = (os.pread(file.fileno(), BLOCK_BYTES, start) + rest[:BLOCK_BYTES]).split(b"\n")
        yield lines
    yield [rest]


def _open_log(name: str, stack: contextlib.ExitStack) -> list[BinaryIO]:
    """Open a log's files, newest first. A rotation meanwhile shows one of them under two names."""
    files: dict[int, BinaryIO] = {}
    for suffix in ROTATIONS:
        with contextlib.suppress(FileNotFoundError):
            # oneadmin owns the directory, and could link any file into it.
            descriptor = os.open(DIRECTORY / f"{name}{suffix}", os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK)
            files.setdefault(os.fstat(descriptor).st_ino, stack.enter_context(os.fdopen(descriptor, "rb")))
    return list(files.values())


def _search(files: Sequence[BinaryIO], query: Query) -> Iterator[Entry]:
    """Yield the matches, newest first. Full logs have a million lines, so only likely ones are parsed."""
    fragments = query.list_fragments()
    for block in (block for file in files for block in _read_backwards(file)):
        oldest = next(filter(None, map(parse_line, block)), None)
        if oldest is None or (query.until is not None and oldest["time"] > query.until):
            continue
        lines = block[::-1]
        for fragment in fragments:
            lines = [line for line in lines if fragment in line]
        yield from filter(query.matches, filter(None, map(parse_line, lines)))
        if oldest["time"] < query.since:
            return


def read_logs(query: Query) -> dict[str, Any]:
    """Return this host's newest matches. One more than the limit shows that the list is cut."""
    if not DIRECTORY.is_dir():
        return {"msg": "it has no audit log (run nebula.ha.site)"}
    with contextlib.ExitStack() as stack:
        logs = [_search(_open_log(name, stack), query) for name in LOGS]
        return {"entries": list(islice(heapq.merge(*logs, key=itemgetter("time"), reverse=True), query.limit + 1))}


def merge(responses: Responses) -> list[Entry]:
    """Return the entries of all front-ends, newest first."""
    found = ({**entry, "host": name} for name, response in responses.items() for entry in response.get("entries", ()))
    return sorted(found, key=itemgetter("time"), reverse=True)


def describe_period(since: float, until: float | None) -> str:
    """Return how --since and --until were read, or an empty string if neither is given."""
    if not since and until is None:
        return ""
    start = f"from {_format_time(since)} " if since else ""
    return f"Period: {start}until {'now' if until is None else _format_time(until)}, local time."


def _format_time(moment: float) -> str:
    return time.strftime("%Y-%m-%d %H:%M:%S", time.localtime(moment))


def format_entries(entries: Sequence[Entry]) -> list[str]:
    """Return a table, in local time."""
    rows = [TITLES, *map(_format_cells, entries)]
    widths = [min(max(map(len, column)), COLUMN_WIDTH) for column in zip(*rows, strict=False)]
    return ["  ".join(cell.ljust(width) for cell, width in zip(row, widths, strict=False)).rstrip() for row in rows]


def _format_cells(entry: Entry) -> tuple[str, ...]:
    cells = (
        _format_time(entry["time"]),
        # With spaces, a name could imitate the next columns.
        entry["user"].replace(" ", "?"),
        entry["address"],
        # A front-end that is not updated yet sends no account.
        ":".join(filter(None, (entry["via"], entry.get("account")))),
        entry["action"],
        ", ".join(entry["objects"]),
        ": ".join(filter(None, (entry["result"], entry["message"]))),
    )
    return tuple(" ".join(cell.split()) or "-" for cell in cells)
