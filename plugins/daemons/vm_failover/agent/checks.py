# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the root disk and the storage. A check may block forever, so each runs in a thread of its own."""

from __future__ import annotations

import errno
import os
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from ..ceph import Ceph
from ..guard import accepts
from ..ping import find_reachable
from .lease import DIRECTORY

INTERVAL_S = 2.0
# A check that has not succeeded for this long counts as failed.
STALE_S = 10.0
# Errors with which working storage refuses a write.
REFUSALS = (errno.ENOSPC, errno.EDQUOT, errno.EACCES, errno.EPERM)
MOUNTS = Path("/proc/self/mounts")


def _write(path: Path) -> None:
    descriptor = os.open(path, os.O_WRONLY | os.O_CREAT, 0o600)
    try:
        os.write(descriptor, b"\n")
        os.fsync(descriptor)
    finally:
        os.close(descriptor)


def shared_storage_works(share: Path, node: str) -> bool:
    """Return whether the shared storage is mounted and accepts a write."""
    if f" {os.path.realpath(share)} " not in MOUNTS.read_text(errors="replace"):
        return False
    try:
        (share / DIRECTORY).mkdir(mode=0o700, exist_ok=True)
        _write(share / DIRECTORY / f"{node}.alive")
    except OSError as error:
        return error.errno in REFUSALS
    return True


def ceph_works(ceph: Ceph) -> bool:
    """Return whether a monitor is reachable. Without a known monitor, nothing suggests a lost network."""
    monitors = ceph.monitors()
    with suppress(OSError):  # net.ipv4.ping_group_range may exclude the agent
        if find_reachable({address: address for address in monitors}):
            return True
    return not monitors or any(accepts(address, port) for address, ports in monitors.items() for port in ports)


class StorageCheck:
    """Measure for how long a kind of storage has worked or failed."""

    def __init__(self, works: Callable[[], bool]) -> None:
        self._works = works
        # The times of the first and last success in a row. The first is None after a failure.
        self._successes: tuple[float | None, float] = None, time.monotonic()

    def update(self) -> None:
        """Check once."""
        works, now = self._works(), time.monotonic()
        first, last = self._successes
        if works:
            self._successes = now if first is None or now - last > STALE_S else first, now
        else:
            self._successes = None, last

    def seconds(self) -> float:
        """Return the seconds for which the storage has worked, or a negative number for how long it has not."""
        (first, last), now = self._successes, time.monotonic()
        return min(last - now, -0.1) if first is None or now - last > STALE_S else now - first


class DiskCheck:
    """Measure for how long the root disk has been failing. A slow or full disk does not count."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self._since: float | None = None

    def update(self) -> None:
        """Check once."""
        try:
            _write(self._path)
        except OSError as error:
            if error.errno in (errno.EIO, errno.EROFS):
                self._since = self._since or time.monotonic()
                return
        self._since = None

    def seconds(self) -> float:
        """Return the seconds since the first of the current errors, or 0."""
        since = self._since
        return 0.0 if since is None else time.monotonic() - since
