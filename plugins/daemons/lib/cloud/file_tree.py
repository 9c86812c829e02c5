# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The nodes of a read-only file system whose content is computed on demand. fuse_mount.py serves them."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass

# Returns the data at an offset, up to a length.
Reader = Callable[[int, int], bytes | memoryview]


@dataclass(frozen=True)
class File:
    """A regular file."""

    size: int
    mtime_ns: int
    open: Callable[[], Reader]

    @classmethod
    def buffered(cls, size: int, mtime_ns: int, load: Callable[[], bytes]) -> File:
        """Return a file that is in memory while it is open."""

        def open_file() -> Reader:
            data = memoryview(load())
            return lambda offset, length: data[offset : offset + length]

        return cls(size, mtime_ns, open_file)


@dataclass(frozen=True)
class Link:
    """A symbolic link."""

    target: str


@dataclass(frozen=True)
class Directory:
    """A directory. `entries` returns the same names in the same order each time."""

    entries: Callable[[], Mapping[str, Node]]


Node = File | Link | Directory
