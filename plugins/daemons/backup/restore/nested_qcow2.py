# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the guest's data in the backup of an RBD image that holds a qcow2 file, as a volatile disk can."""

from __future__ import annotations

import bisect
import os
from collections.abc import Iterator
from xml.etree.ElementTree import Element

from ...lib.cloud.diff_stream import close_layers
from ...lib.cloud.system import CloudError
from .chain import Chain
from .qcow2_map import EXTENT, SIZE, ZEROES, Layer
from .view import build_reader


def is_nested(disk: Element) -> bool:
    """Decide by a VM's DISK, because a guest can write any header into a raw disk."""
    return disk.findtext("DISK_TYPE", "").upper() == "RBD" and disk.findtext("DRIVER", "").lower() == "qcow2"


class _InnerLayer(Layer):
    """A qcow2 file that is read through a chain instead of a descriptor."""

    def __init__(self, outer: Chain) -> None:
        self._reader = build_reader(outer)
        super().__init__(outer.files[-1], 0)
        os.close(self._file)

    def _read(self, offset: int, length: int) -> bytes:
        return bytes(self._reader(offset, length)).ljust(length, b"\0")


def unwrap(outer: Chain) -> Chain:
    """Return the disk that the guest sees. Its extents refer to the same files."""
    layout = bytearray()
    try:
        for part in _map(outer):
            layout += part
    except OSError as error:
        raise CloudError(f"Reading the backup failed: {error}") from None
    finally:
        close_layers()
    return Chain(outer.files, bytes(layout))


def _map(outer: Chain) -> Iterator[bytes]:
    inner, stored = _InnerLayer(outer), list(outer.extents(0))
    starts = [extent.start for extent in stored]
    yield SIZE.pack(inner.size)
    for run in (one for one in inner.list_runs() if one.offset != ZEROES):
        end = run.offset + run.end - run.start
        nearby = stored[max(bisect.bisect(starts, run.offset) - 1, 0) : bisect.bisect_left(starts, end)]
        for start, length, layer, offset in nearby:
            if (first := max(start, run.offset)) < (last := min(start + length, end)):
                yield EXTENT.pack(run.start + first - run.offset, last - first, layer, offset + first - start)
