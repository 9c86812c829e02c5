# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Mount a file_tree for the user's other processes, with Debian's python3-pyfuse3. A process can have one mount."""

from __future__ import annotations

import contextlib
import errno
import functools
import itertools
import os
import stat
import subprocess
import sys
import threading
from collections.abc import Iterator
from concurrent.futures import Future
from typing import Any, cast

import pyfuse3
import trio

from .file_tree import Directory, File, Link, Node, Reader

# An inode consists of its directory's number and its position there, so that files need no table.
POSITION_BITS = 32
CACHED_DIRECTORIES = 32


@contextlib.contextmanager
def _as_io_error() -> Iterator[None]:
    """Fail only the request. Any other exception would end the server, and leave the reader waiting."""
    try:
        yield
    except Exception as error:
        print(error, file=sys.stderr)
        raise pyfuse3.FUSEError(errno.EIO) from error


class _Operations(pyfuse3.Operations):  # type: ignore[misc]
    supports_dot_lookup = False

    def __init__(self, root: Directory) -> None:
        super().__init__()
        self._root = root
        # The inodes of the directories by number, and the reverse.
        self._directories = [0]
        self._numbers: dict[int, int] = {}
        self._readers: dict[int, Reader] = {}
        self._handles = itertools.count()
        self._list = functools.lru_cache(CACHED_DIRECTORIES)(self._read_directory)

    def _read_directory(self, inode: int) -> tuple[dict[bytes, int], dict[int, Node]]:
        if inode not in self._numbers:
            self._numbers[inode] = len(self._directories)
            self._directories.append(inode)
        entries = cast("Directory", self._find(inode)).entries()
        nodes = dict(enumerate(entries.values(), self._numbers[inode] << POSITION_BITS))
        return dict(zip(map(os.fsencode, entries), nodes, strict=False)), nodes

    def _find(self, inode: int) -> Node:
        if inode == pyfuse3.ROOT_INODE:
            return self._root
        return self._list(self._directories[inode >> POSITION_BITS])[1][inode]

    async def getattr(self, inode: int, _context: object = None) -> Any:
        node, entry = self._find(inode), pyfuse3.EntryAttributes()
        entry.st_ino, entry.st_uid, entry.st_gid = inode, os.getuid(), os.getgid()
        if isinstance(node, File):
            entry.st_mode, entry.st_size, entry.st_mtime_ns = stat.S_IFREG | 0o600, node.size, node.mtime_ns
        else:
            entry.st_mode = (stat.S_IFLNK if isinstance(node, Link) else stat.S_IFDIR) | 0o700
        return entry

    async def lookup(self, parent: int, name: bytes, _context: object) -> Any:
        if (inode := self._list(parent)[0].get(name)) is None:
            raise pyfuse3.FUSEError(errno.ENOENT)
        return await self.getattr(inode)

    async def readlink(self, inode: int, _context: object) -> bytes:
        return os.fsencode(cast("Link", self._find(inode)).target)

    async def opendir(self, inode: int, _context: object) -> int:
        return inode

    async def readdir(self, directory: int, start: int, token: object) -> None:
        for following, (name, inode) in itertools.islice(enumerate(self._list(directory)[0].items(), 1), start, None):
            if not pyfuse3.readdir_reply(token, name, await self.getattr(inode), following):
                return

    async def open(self, inode: int, _flags: int, _context: object) -> Any:
        handle = next(self._handles)
        with _as_io_error():
            self._readers[handle] = await trio.to_thread.run_sync(cast("File", self._find(inode)).open)
        # Without direct I/O, a disk's data would displace the host's page cache.
        return pyfuse3.FileInfo(fh=handle, direct_io=True)

    async def read(self, handle: int, offset: int, length: int) -> bytes | memoryview:
        with _as_io_error():
            return self._readers[handle](offset, length)

    async def release(self, handle: int) -> None:
        del self._readers[handle]


def unmount(point: str) -> None:
    """Remove a mount, if there is one."""
    subprocess.run(["fusermount3", "-uzq", point], check=False, stderr=subprocess.DEVNULL)


@contextlib.contextmanager
def mount(root: Directory, point: str) -> Iterator[None]:
    """Serve a tree from a thread. fusermount3 removes the mount if this process is killed."""
    started: Future[Any] = Future()

    async def serve() -> None:
        with trio.CancelScope() as scope:
            started.set_result((trio.lowlevel.current_trio_token(), scope))
            await pyfuse3.main()

    try:
        pyfuse3.init(_Operations(root), point, {"ro", "auto_unmount", "fsname=nebula-backup"})
    except RuntimeError:
        raise OSError(f"cannot mount {point} with FUSE: check /dev/fuse and the package fuse3") from None
    server = threading.Thread(target=trio.run, args=(serve,), daemon=True)
    server.start()
    token, scope = started.result()
    try:
        yield
    finally:
        with contextlib.suppress(trio.RunFinishedError):
            token.run_sync_soon(scope.cancel)
        # This also wakes a server that waits for a request which its killed reader has withdrawn.
        unmount(point)
        server.join()
        pyfuse3.close()
