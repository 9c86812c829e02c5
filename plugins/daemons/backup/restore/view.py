# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Present a backed-up disk of any format as a read-only raw file."""

from __future__ import annotations

import bisect
import contextlib
import tempfile
from collections.abc import Iterator, Sequence

from ...lib.cloud.diff_stream import close_layers, read_layer
from ...lib.cloud.file_tree import Directory, File, Reader
from .chain import Chain


def build_reader(source: Chain) -> Reader:
    """Return the function that reads any range of a disk."""
    extents = list(source.extents(0))
    starts = [extent.start for extent in extents]

    def read(position: int, count: int) -> bytes:
        data = bytearray(max(min(count, source.size() - position), 0))
        end = position + len(data)
        nearby = extents[max(bisect.bisect(starts, position) - 1, 0) : bisect.bisect_left(starts, end)]
        for start, length, layer, offset in nearby:
            if (first := max(start, position)) < (last := min(start + length, end)):
                part = read_layer(source.files[layer], offset + first - start, last - first)
                data[first - position : first - position + len(part)] = part
        return bytes(data)

    return read


@contextlib.contextmanager
def open_views(disks: Sequence[Chain]) -> Iterator[list[str]]:
    """Yield the paths of several disks' raw files. Views cannot be nested."""
    from ...lib.cloud.fuse_mount import mount  # noqa: PLC0415 - the service must not hold pyfuse3 in memory

    def build_file(source: Chain) -> File:
        reader = build_reader(source)
        return File(source.size(), 0, lambda: reader)

    entries = {f"{number}.raw": build_file(source) for number, source in enumerate(disks)}
    with tempfile.TemporaryDirectory(prefix="nebula-view-") as point, mount(Directory(lambda: entries), point):
        try:
            yield [f"{point}/{name}" for name in entries]
        finally:
            close_layers()
