# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files that stand for a disk in the repository. qcow2_map.py and nebula_restic_blocks.rb read them.

disk.N.0            a link to blocks.N: OpenNebula lists it as a disk, and without our patch refuses to restore it
blocks.N/map.json   the disk's size and the ranges that have files, so that a lost file is not taken for a hole
blocks.N/G/S        segment S, which is in the disk's Gth GiB
"""

from __future__ import annotations

import bisect
import json
from collections.abc import Callable
from functools import partial

from ..lib.cloud.diff_stream import SEGMENT, SEGMENTS_PER_DIRECTORY
from ..lib.cloud.file_tree import Directory, File, Node
from .index import Index


def build_file(data: bytes, mtime_ns: int) -> File:
    """Return a file with a fixed content."""
    return File.buffered(len(data), mtime_ns, lambda: data)


def build_disk(index: Index, read: Callable[[int], bytes], now_ns: int) -> Directory:
    """Return the directory blocks.N."""

    def list_segments(group: int) -> dict[str, Node]:
        first, end = (bisect.bisect_left(index.segments, one * SEGMENTS_PER_DIRECTORY) for one in (group, group + 1))
        return {
            str(segment): File.buffered(index.length(segment), mtime, partial(read, segment))
            for segment, mtime in zip(index.segments[first:end], index.mtimes[first:end], strict=False)
        }

    ranges = [(run.start * SEGMENT, min(run.stop * SEGMENT, index.size)) for run in index.list_runs()]
    description = json.dumps({"format": 1, "size": index.size, "ranges": ranges}).encode()
    entries: dict[str, Node] = {"map.json": build_file(description, now_ns)}
    for group in sorted({segment // SEGMENTS_PER_DIRECTORY for segment in index.segments}):
        entries[str(group)] = Directory(partial(list_segments, group))
    return Directory(lambda: entries)
