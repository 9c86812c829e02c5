# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the root disk and the storage. A check may block forever, so each runs in a thread of its own."""

from __future__ import annotations

import errno
import os
import time
from collections.abc import Callable
from pathlib import Path

from ...lib.journal import NOTICE, WARNING, log
from ...lib.process import ANY_STATUS, run
from ..ceph import Ceph
from .lease import DIRECTORY
from .protocol import STALL_S

INTERVAL_S = 2.0
# A check of Ceph may start a process.
CEPH_INTERVAL_S = 4.0
CEPH_TIMEOUT_S = 20.0
# All nodes ask for the same object, so that a slow OSD or an inactive placement group affects them alike.
CEPH_OBJECT = "nebula-ha.probe"
# A check that has not succeeded for this long counts as failed.
STALE_S = 10.0
# Successes at most this far apart are in a row. On a busy host, the check of Ceph may take 10 s after its pause.
MAX_GAP_S = 15.0
# Errors with which working storage refuses a write.
REFUSALS = (errno.ENOSPC, errno.EDQUOT, errno.EACCES, errno.EPERM)
MOUNTS = Path("/proc/self/mounts")
MOUNT_STATISTICS = Path("/proc/self/mountstats")


def _write(path: Path) -> None:
    descriptor = os.open(path, os.O_WRONLY | os.O_CREAT, 0o600)
    try:
        os.write(descriptor, b"\n")
        os.fsync(descriptor)
    finally:
        os.close(descriptor)


class SharedStorage:
    """This node's mount of the shared storage."""

    def __init__(self, share: Path, node: str) -> None:
        self._share, self._node = share, node
        # Only `works` resolves the path, because that may block.
        self._mount_point = str(share)
        self._transferred: int | None = None

    def works(self) -> bool:
        """Return whether the shared storage is mounted and accepts a write."""
        self._mount_point = os.path.realpath(self._share)
        if f" {self._mount_point} " not in MOUNTS.read_text(errors="replace"):
            return False
        try:
            (self._share / DIRECTORY).mkdir(mode=0o700, exist_ok=True)
            _write(self._share / DIRECTORY / f"{self._node}.alive")
        except OSError as error:
            return error.errno in REFUSALS
        return True

    def has_progressed(self) -> bool:
        """Return whether an NFS server has completed a read or write since the last call. This never blocks."""
        before = self._transferred
        self._transferred = count_nfs_bytes(MOUNT_STATISTICS.read_text(errors="replace"), self._mount_point)
        return before is not None and self._transferred > before


def count_nfs_bytes(statistics: str, mount_point: str) -> int:
    """Return the bytes that the server has read and written for a mount, from /proc/self/mountstats; 0 unless NFS."""
    selected, total = False, 0
    for words in map(str.split, statistics.splitlines()):
        if words[:1] == ["device"]:
            selected = words[2:5] == ["mounted", "on", mount_point]
        elif selected and words[:1] == ["bytes:"]:
            # The first four counters are what applications have transferred, which the page cache may have served.
            total = sum(int(word) for word in words[5:7] if word.isdecimal())
    return total


def ceph_works(ceph: Ceph, if_blocklisted: bool | None = None) -> bool | None:
    """Return whether an OSD answers a request, or None if a wrong setting prevents one.

    The object does not exist, so the check stores nothing and also succeeds in a full pool.
    """
    # librados 18.2 fetches the monitors' settings in any case. The command would do that first, in a further session.
    access = ["--no-mon-config", "--conf", ceph.conf, "--id", ceph.user]
    command = ["rados", *access, "--pool", ceph.pool, "stat", CEPH_OBJECT]
    try:
        done = run(*command, timeout=CEPH_TIMEOUT_S, accepted=ANY_STATUS)
    except TimeoutError:
        return False
    except OSError:
        return None
    if not done.returncode or f"/{CEPH_OBJECT}: ({errno.ENOENT}) " in done.stderr:
        return True
    if f"({errno.ESHUTDOWN}) " in done.stderr:
        return if_blocklisted
    # A site's ceph.conf may set shorter timeouts.
    return False if "timed out" in done.stderr else None


class StorageCheck:
    """Measure for how long a kind of storage has worked or failed. `works` returns None if it cannot tell."""

    def __init__(self, name: str, works: Callable[[], bool | None]) -> None:
        self._name = name
        self._works = works
        # The times of the first and last success in a row. The first is None after a failure.
        self._successes: tuple[float | None, float] = None, time.monotonic()
        self._progressed = self._successes[1]
        self._logged = False
        self.is_known = True

    def update(self) -> None:
        """Check once."""
        works, now = self._works(), time.monotonic()
        first, last = self._successes
        if works:
            self._successes = now if first is None or now - last > MAX_GAP_S else first, now
        else:
            self._successes = None, now if works is None else last
        self.is_known = works is not None

    def seconds(self) -> float:
        """Return the seconds for which the storage has worked, or a negative number for how long it has not."""
        (first, last), now = self._successes, time.monotonic()
        return min(last - now, -0.1) if first is None or now - last > STALE_S else now - first

    def is_failing(self) -> bool:
        """Return whether the check fails or hangs."""
        return self.is_known and self.seconds() < 0

    def note_progress(self) -> None:
        """Record a sign that the storage is at worst slow."""
        self._progressed = time.monotonic()

    def since_progress(self) -> float:
        """Return the seconds since the last such sign."""
        return time.monotonic() - self._progressed

    def log_change(self) -> None:
        """Log the beginning and the end of an outage."""
        if self._logged and not self.is_failing():
            log(f"This node reaches {self._name} again.", NOTICE)
            self._logged = False
        elif not self._logged and self.is_known and min(-self.seconds(), self.since_progress()) >= STALL_S:
            log(f"This node has completed no I/O on {self._name} for {STALL_S:g} s.", WARNING)
            self._logged = True


class DiskCheck:
    """Measure for how long the root disk has been failing. A slow or full disk does not count."""

    def __init__(self, path: Path) -> None:
        self._path = path
        # The times of the first and last error in a row, and since when a write has been in progress.
        self._errors: tuple[float, float] | None = None
        self._writing: float | None = None

    def update(self) -> None:
        """Check once."""
        errors: tuple[float, float] | None = None
        self._writing = time.monotonic()
        try:
            _write(self._path)
        except OSError as error:
            if error.errno in (errno.EIO, errno.EROFS):
                errors = self._errors[0] if self._errors else time.monotonic(), time.monotonic()
        self._errors, self._writing = errors, None

    def seconds(self) -> float:
        """Return the seconds from the first to the last of the current errors, or 0. A pending write may succeed."""
        errors = self._errors
        return 0.0 if errors is None else max(errors[1] - errors[0], 0.1)

    def is_slow(self) -> bool:
        """Return whether a write has been in progress for long."""
        since = self._writing
        return since is not None and time.monotonic() - since > STALE_S
