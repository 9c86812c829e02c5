# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""File operations for root in directories that other users can modify.

Each path is resolved once, to a descriptor of its directory, so a symbolic link that appears later has no effect.
"""

from __future__ import annotations

import errno
import os
import stat
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import NamedTuple

from .atomic_file import write_atomically

DIRECTORY_MODE = 0o755
# The kernel's limit for one path.
MAX_LINKS = 40


class Access(NamedTuple):
    """The owner, group and mode of a file or directory."""

    uid: int
    gid: int
    mode: int

    @classmethod
    def from_status(cls, status: os.stat_result) -> Access:
        """Extract the owner, group and mode from the result of stat()."""
        return cls(status.st_uid, status.st_gid, stat.S_IMODE(status.st_mode))

    def describe(self) -> str:
        """Return a line for a diff."""
        return f"owner {self.uid}, group {self.gid}, mode {self.mode:04o}\n"


def _open_child(parent: int, name: str, create: int | None, links: int) -> int:
    if create is not None:
        umask = os.umask(0)
        try:
            with suppress(FileExistsError):
                os.mkdir(name, create, dir_fd=parent)
        finally:
            os.umask(umask)
    child = os.open(name, os.O_PATH | os.O_NOFOLLOW, dir_fd=parent)
    status = os.fstat(child)
    if stat.S_ISDIR(status.st_mode):
        return child
    try:
        if not stat.S_ISLNK(status.st_mode):
            raise OSError(errno.ENOTDIR, f"{name} is not a directory")
        if links >= MAX_LINKS:
            raise OSError(errno.ELOOP, os.strerror(errno.ELOOP))
        target = _open_directory(os.readlink("", dir_fd=child), None, parent, links + 1)
    finally:
        os.close(child)
    if status.st_uid not in (0, os.geteuid(), os.fstat(target).st_uid):
        os.close(target)
        raise OSError(errno.EPERM, f"{name} is a symbolic link of user {status.st_uid} to another user's directory")
    return target


def _open_directory(path: str, create: int | None, start: int | None = None, links: int = 0) -> int:
    current = os.open("/" if os.path.isabs(path) else ".", os.O_PATH, dir_fd=start)
    names = [name for name in path.split("/") if name]
    for number, name in enumerate(names, 1):
        parent = current
        try:
            mode = create if create is None or number == len(names) else DIRECTORY_MODE
            current = _open_child(parent, name, mode, links)
        finally:
            os.close(parent)
    return current


@contextmanager
def open_directory(path: str, create: int | None = None) -> Iterator[int]:
    """Provide a descriptor of a directory. With `create`, a missing one gets that mode, and its parents 0755.

    A symbolic link is followed only if it belongs to root, to the current user or to the owner of its target.
    """
    descriptor = _open_directory(path, create)
    try:
        yield descriptor
    finally:
        os.close(descriptor)


def _name_draft() -> str:
    return f".nebula-ha-{os.urandom(8).hex()}"


def read_status(path: str) -> os.stat_result | None:
    """Return lstat() of a path, or None if it does not exist."""
    with suppress(FileNotFoundError), open_directory(os.path.dirname(path)) as directory:
        return os.lstat(os.path.basename(path), dir_fd=directory)
    return None


def read_file(path: str) -> tuple[bytes, os.stat_result] | None:
    """Return the contents and status of a regular file, or None for anything else, including a link to one."""
    with suppress(FileNotFoundError), open_directory(os.path.dirname(path)) as directory:
        name = os.path.basename(path)
        if stat.S_ISREG(os.lstat(name, dir_fd=directory).st_mode):
            with open(os.open(name, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK, dir_fd=directory), "rb") as handle:
                return handle.read(), os.fstat(handle.fileno())
    return None


def read_linked_file(path: str) -> bytes:
    """Return a file's contents, or nothing if it is missing. A symbolic link is followed as by open_directory()."""
    with suppress(FileNotFoundError), open_directory(os.path.dirname(path)) as directory:
        name = os.path.basename(path)
        entry = os.lstat(name, dir_fd=directory)
        is_link = stat.S_ISLNK(entry.st_mode)
        flags = os.O_RDONLY | os.O_NONBLOCK | (0 if is_link else os.O_NOFOLLOW)
        with open(os.open(name, flags, dir_fd=directory), "rb") as handle:
            if is_link and entry.st_uid not in (0, os.geteuid(), os.fstat(handle.fileno()).st_uid):
                raise OSError(errno.EPERM, f"{name} is a symbolic link of user {entry.st_uid} to another user's file")
            return handle.read()
    return b""


def replace_file(path: str, data: bytes, access: Access, modified_ns: int | None = None) -> None:
    """Replace a file atomically. Nobody else can open the new one before it has its final owner and mode."""
    with open_directory(os.path.dirname(path), DIRECTORY_MODE) as directory:
        write_atomically(
            os.path.basename(path),
            data,
            mode=access.mode,
            owner=(access.uid, access.gid),
            # The kernel's own timestamps lag by up to a tick, so they could precede the start of a unit.
            modified_ns=time.time_ns() if modified_ns is None else modified_ns,
            draft=_name_draft(),
            dir_fd=directory,
        )


def replace_link(path: str, target: str) -> None:
    """Replace a file or symbolic link atomically by a link to the target."""
    draft = _name_draft()
    with open_directory(os.path.dirname(path), DIRECTORY_MODE) as directory:
        os.symlink(target, draft, dir_fd=directory)
        try:
            os.rename(draft, os.path.basename(path), src_dir_fd=directory, dst_dir_fd=directory)
        except OSError:
            with suppress(OSError):
                os.unlink(draft, dir_fd=directory)
            raise


def remove_file(path: str) -> None:
    """Remove a file or symbolic link."""
    with open_directory(os.path.dirname(path)) as directory:
        os.unlink(os.path.basename(path), dir_fd=directory)


def read_directory_access(path: str) -> Access | None:
    """Return the owner, group and mode of a directory, or None if it does not exist."""
    with suppress(FileNotFoundError), open_directory(path) as directory:
        return Access.from_status(os.fstat(directory))
    return None


def set_directory_access(path: str, access: Access) -> None:
    """Create a directory if it is missing, and set its owner, group and mode."""
    with open_directory(path, 0o700) as directory:
        os.chown(".", access.uid, access.gid, dir_fd=directory)
        os.chmod(".", access.mode, dir_fd=directory)
