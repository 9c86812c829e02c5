# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide which segments of a disk have changed since its last backup."""

from __future__ import annotations

import bisect
import json
import random
import zlib
from array import array
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from typing import Protocol

from ..lib.cloud.diff_stream import SEGMENT, SEGMENTS_PER_DIRECTORY

# One of this many unchanged segments is compared with its checksum.
SAMPLE_RATE = 200
UNREAD = -1


class Source(Protocol):
    """The snapshot of a disk. `identity` changes when the disk or its parent is replaced."""

    snapshot: str
    identity: str
    size: int

    def has_snapshot(self, name: str) -> bool:
        """Return whether the disk has a snapshot."""

    def list_allocated(self, exact: bool) -> Iterable[int]:
        """Return the segments that may have data, in order. `exact` bypasses the object map."""

    def list_changed(self, since: str, runs: Iterable[range]) -> Iterable[int]:
        """Return at least those segments of `runs` that differ from an earlier snapshot."""

    def read(self, segment: int) -> bytes:
        """Return a segment's data."""


@dataclass
class Index:
    """The allocated segments of a snapshot in order, with their mtimes and checksums: 6 MiB for a TiB of data."""

    snapshot: str
    identity: str
    size: int
    # Set for good once a sample has contradicted Ceph's lists.
    distrusted: bool = False
    segments: array[int] = field(default_factory=lambda: array("q"))
    mtimes: array[int] = field(default_factory=lambda: array("q"))
    checksums: array[int] = field(default_factory=lambda: array("q"))

    @classmethod
    def scan(cls, source: Source, now_ns: int, distrusted: bool) -> Index:
        """Return the index with which restic reads everything."""
        segments = array("q", source.list_allocated(exact=distrusted))
        mtimes, checksums = (array("q", [value]) * len(segments) for value in (now_ns, UNREAD))
        return cls(source.snapshot, source.identity, source.size, distrusted, segments, mtimes, checksums)

    @classmethod
    def parse(cls, stored: bytes) -> Index | None:
        """Return None for a damaged file, which zlib's checksum reveals."""
        try:
            header, _newline, body = zlib.decompress(stored).partition(b"\n")
        except zlib.error:
            return None
        snapshot, identity, size, distrusted = json.loads(header)
        values = array("q", body)
        count = len(values) // 3
        return cls(snapshot, identity, size, distrusted, values[:count], values[count : 2 * count], values[2 * count :])

    def serialize(self) -> bytes:
        """Return the content of the index's file."""
        header = json.dumps([self.snapshot, self.identity, self.size, self.distrusted]).encode()
        return zlib.compress(b"".join([header, b"\n", self.segments, self.mtimes, self.checksums]), 1)

    def find(self, segment: int) -> int | None:
        """Return a segment's position in the arrays, or None for a hole."""
        position = bisect.bisect_left(self.segments, segment)
        return position if segment in self.segments[position : position + 1] else None

    def length(self, segment: int) -> int:
        """Return a segment's size, which is smaller at the end of the disk."""
        return min(SEGMENT, self.size - segment * SEGMENT)

    def list_runs(self) -> Iterator[range]:
        """Yield the consecutive segments of each directory."""
        first = end = 0
        for segment in self.segments:
            if segment != end or not segment % SEGMENTS_PER_DIRECTORY:
                if first < end:
                    yield range(first, end)
                first = segment
            end = segment + 1
        if first < end:
            yield range(first, end)

    def accept(self, segment: int, data: bytes) -> bool:
        """Record the checksum of a changed segment. Return False if the data contradicts the index."""
        if (position := self.find(segment)) is None:
            return data == bytes(len(data))
        checksum = zlib.crc32(data)
        if self.checksums[position] == UNREAD:
            self.checksums[position] = checksum
        return self.checksums[position] == checksum


def find_doubt(source: Source, base: Index) -> str:
    """Return why the last backup's index says nothing about the disk; empty if it does."""
    if base.identity != source.identity or base.size > source.size:
        return "the disk was replaced"
    return "" if source.has_snapshot(base.snapshot) else "the last backup's snapshot is gone"


def select_sample(index: Index, chance: random.Random) -> list[int]:
    """Return some segments that count as unchanged, and at most as many that count as holes."""
    unchanged = array(
        "q", (one for one, checksum in zip(index.segments, index.checksums, strict=False) if checksum != UNREAD)
    )
    sample = [chance.choice(unchanged) for _draw in range(0, len(unchanged), SAMPLE_RATE)]
    anywhere = [chance.randrange(index.size) // SEGMENT for _draw in sample]
    return [*sample, *(one for one in anywhere if index.find(one) is None)]


def plan(source: Source, base: Index | None, now_ns: int, chance: random.Random) -> tuple[Index, str]:
    """Return the index for a backup, and the reason if everything must be read."""
    index = Index.scan(source, now_ns, base is not None and base.distrusted)
    if base is None:
        return index, "no earlier backup is known"
    if doubt := find_doubt(source, base):
        return index, doubt
    for segment, mtime, checksum in zip(base.segments, base.mtimes, base.checksums, strict=False):
        if (position := index.find(segment)) is not None and base.length(segment) == index.length(segment):
            index.mtimes[position], index.checksums[position] = mtime, checksum
    for segment in source.list_changed(base.snapshot, index.list_runs()):
        if (position := index.find(segment)) is not None:
            index.mtimes[position], index.checksums[position] = now_ns, UNREAD
    for segment in select_sample(index, chance):
        if not index.accept(segment, source.read(segment)):
            return Index.scan(source, now_ns, distrusted=True), f"Ceph did not report a change of segment {segment}"
    return index, ""
