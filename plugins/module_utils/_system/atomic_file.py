# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Replace a file so that readers see either all of the old content or all of the new."""

from __future__ import annotations

import os
import time
from contextlib import suppress
from enum import Enum


class Sync(Enum):
    """What is on disk when a write returns."""

    # A power loss may leave an empty file.
    NOTHING = 0
    # A power loss may bring back the old file.
    CONTENT = 1
    CONTENT_AND_NAME = 2


def write_atomically(
    path: str | os.PathLike[str],
    content: bytes,
    *,
    mode: int | None = None,
    owner: tuple[int, int] | None = None,
    modified_ns: int | None = None,
    sync: Sync = Sync.NOTHING,
    draft: str | os.PathLike[str] | None = None,
    dir_fd: int | None = None,
) -> None:
    """Write `draft`, by default PATH.new, and rename it. Relative paths start at `dir_fd`.

    Without `mode`, the umask applies. With it, a new draft is private until it has its owner and that mode.
    """
    draft = draft or f"{os.fspath(path)}.new"
    if owner:
        # The owner may have left a link under this name.
        with suppress(FileNotFoundError):
            os.unlink(draft, dir_fd=dir_fd)
    flags = os.O_WRONLY | os.O_CREAT | (os.O_EXCL if owner else os.O_TRUNC)
    descriptor = os.open(draft, flags, 0o666 if mode is None else 0o600, dir_fd=dir_fd)
    try:
        with open(descriptor, "wb") as handle:
            handle.write(content)
            handle.flush()
            if owner:
                os.fchown(descriptor, *owner)
            if mode is not None:
                os.fchmod(descriptor, mode)
            if modified_ns is not None:
                os.utime(descriptor, ns=(time.time_ns(), modified_ns))
            if sync is not Sync.NOTHING:
                os.fsync(descriptor)
        os.rename(draft, path, src_dir_fd=dir_fd, dst_dir_fd=dir_fd)
    except OSError:
        with suppress(OSError):
            os.unlink(draft, dir_fd=dir_fd)
        raise
    if sync is Sync.CONTENT_AND_NAME:
        sync_directory(os.path.dirname(path) or ".", dir_fd)


def sync_directory(path: str | os.PathLike[str], dir_fd: int | None = None) -> None:
    """Return once the names in a directory are on disk."""
    directory = os.open(path, os.O_RDONLY | os.O_DIRECTORY, dir_fd=dir_fd)
    try:
        os.fsync(directory)
    finally:
        os.close(directory)
