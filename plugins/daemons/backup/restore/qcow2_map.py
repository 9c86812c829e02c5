# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A program that prints a disk's size, and where a chain of qcow2 files or a directory of segments holds its data.

`qemu-img map` cannot do this in a FUSE mount: an interruption soon after its start fails a slow open with EINTR
(QEMU 7.2 and 10.0). The backing files that the files name are ignored. The format is QEMU's docs/interop/qcow2.rst.
"""

from __future__ import annotations

import itertools
import json
import os
import struct
import sys
from collections.abc import Iterator, Sequence
from typing import NamedTuple

# The output: the size, and then the start, length, file index and file offset of each range with data.
SIZE, EXTENT = struct.Struct("<Q"), struct.Struct("<4Q")
# Magic, version, cluster bits, size, encryption, the L1 table's length and offset, and the incompatible features.
HEADER = struct.Struct(">4sI12xIQIIQ24xQ")
# Outdated reference counts, and another algorithm for compressed clusters, which are refused anyway.
HARMLESS_FEATURES = 0b1001
OFFSET_MASK, COMPRESSED, ZERO_FLAG = (1 << 56) - (1 << 9), 1 << 62, 1
ZEROES, BEYOND = -1, 1 << 64


class Run(NamedTuple):
    """A range of a disk that a file defines, with the offset of its data or ZEROES."""

    start: int
    end: int
    layer: int
    offset: int

    def cut(self, start: int, end: int) -> Run:
        """Return a part of the range."""
        return Run(start, end, self.layer, ZEROES if self.offset == ZEROES else self.offset + start - self.start)


class Layer:
    """One file of a chain."""

    def __init__(self, path: str, index: int) -> None:
        self._name, self._index, self._file = os.path.basename(path), index, os.open(path, os.O_RDONLY)
        magic, version, bits, size, encrypted, length, offset, features = HEADER.unpack(self._read(0, HEADER.size))
        is_known = version == 2 or (version == 3 and not features & ~HARMLESS_FEATURES)
        if magic != b"QFI\xfb" or encrypted or not is_known:
            raise OSError(f"{self._name} is no plain qcow2 file. Use oneimage restore")
        self.size: int = size
        self._cluster: int = 1 << bits
        self._tables = self._read_table(offset, length)

    def _read(self, offset: int, length: int) -> bytes:
        data = b""
        while len(data) < length:
            if not (more := os.pread(self._file, length - len(data), offset + len(data))):
                raise OSError(f"{self._name} ends early")
            data += more
        return data

    def _read_table(self, offset: int, length: int) -> Sequence[int]:
        return struct.unpack(f">{length}Q", self._read(offset, 8 * length))

    def _list_clusters(self) -> Iterator[tuple[int, int]]:
        count = self._cluster // 8
        for index, table in enumerate(self._tables):
            entries = self._read_table(table & OFFSET_MASK, count) if table & OFFSET_MASK else ()
            for start, entry in zip(
                range(index * count * self._cluster, self.size, self._cluster), entries, strict=False
            ):
                if entry & COMPRESSED:
                    raise OSError(f"{self._name} is compressed. Use oneimage restore")
                if entry & (OFFSET_MASK | ZERO_FLAG):
                    yield start, ZEROES if entry & ZERO_FLAG else entry & OFFSET_MASK

    def list_runs(self) -> Iterator[Run]:
        """Yield the ranges that the file defines, in order. Beyond its size, it hides the files below."""
        first = end = 0
        origin = ZEROES
        for start, offset in itertools.chain(self._list_clusters(), [(BEYOND, ZEROES)]):
            if start != end or offset != (ZEROES if origin == ZEROES else origin + start - first):
                if first < end:
                    yield Run(first, min(end, self.size), self._index, origin)
                first, origin = start, offset
            end = start + self._cluster
        yield Run(self.size, BEYOND, self._index, ZEROES)


def overlay(upper: Iterator[Run], lower: Iterator[Run]) -> Iterator[Run]:
    """Yield the upper ranges, and the lower ones in their gaps."""
    position, below = 0, next(lower, None)
    for run in upper:
        while below and below.start < run.start:
            if (start := max(below.start, position)) < (end := min(below.end, run.start)):
                yield below.cut(start, end)
            if below.end > run.start:
                break
            below = next(lower, None)
        yield run
        position = run.end


def map_segments(directory: str) -> Iterator[bytes]:
    """Yield the output for a directory of segments (block_backup/layout.py), whose offsets are those of the disk."""
    with open(f"{directory}/map.json", "rb") as file:
        description = json.load(file)
    if description["format"] != 1:
        raise OSError("a later release has written this backup: update the collection")
    yield SIZE.pack(description["size"])
    yield from (EXTENT.pack(start, end - start, 0, start) for start, end in description["ranges"])


def map_chain(files: Sequence[str]) -> Iterator[bytes]:
    """Yield the output for the files of a full backup and its increments."""
    if os.path.isdir(files[-1]):
        yield from map_segments(files[-1])
        return
    layers = [Layer(path, index) for index, path in enumerate(files)]
    runs: Iterator[Run] = iter(())
    for layer in layers:
        runs = overlay(layer.list_runs(), runs)
    yield SIZE.pack(layers[-1].size)
    yield from (
        EXTENT.pack(start, end - start, index, offset) for start, end, index, offset in runs if offset != ZEROES
    )


if __name__ == "__main__":
    try:
        sys.stdout.buffer.writelines(map_chain(sys.argv[1:]))
        sys.stdout.buffer.flush()
    except OSError as failure:
        sys.exit(str(failure))
