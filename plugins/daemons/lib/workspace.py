# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Provide the directory in which the driver builds one image, and take it away before its file system is full.

An image's size is unknown until it has been downloaded, unpacked and converted, so the free space is watched instead.

The guard runs this file's text with `python3 -c` on the host that does the writing, so it imports only the standard
library. The program prints the directory, reads heartbeats until KEEP or the end of its input, and prints the outcome.
"""

from __future__ import annotations

import errno
import fcntl
import json
import os
import select
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

MIB, GIB = 2**20, 2**30
PREFIX = ".nebula-staging-"
# The directory beside the workspaces for temporary files whose path cannot be set for each request.
SCRATCH = "nebula-scratch"
LOCK, DELETING, FREEING = ".lock", ".deleting", ".freeing"
KEEP = "keep"
# MariaDB and the Ceph monitor keep their data here. The monitor exits below 6% of free space.
SYSTEM_DATA = "/var/lib"
MAX_RESERVE = 10 * GIB
# Below this share of the reserve, all writers stop instead of only the largest.
CRITICAL = 0.8
# The free space is polled often enough for this many bytes a second.
WRITE_RATE = 8 * GIB
MIN_POLL_S, MAX_POLL_S = 0.05, 1.0
HEARTBEAT_TIMEOUT_S = 120.0
# How long the others wait for the space of an evicted workspace. CRITICAL protects the file system meanwhile.
FREEING_TIMEOUT_S = 300.0
# Ceph refuses to remove an image for 30 s after its writer was killed (osd_client_watch_timeout).
RBD_TIMEOUT_S = 60.0


@dataclass(frozen=True)
class Space:
    """The free bytes of a file system, and how many of them must stay free."""

    free: int
    reserve: int

    @property
    def spare(self) -> int:
        return self.free - self.reserve

    @property
    def poll_s(self) -> float:
        return min(max(self.spare / WRITE_RATE, MIN_POLL_S), MAX_POLL_S)


def measure(directory: Path) -> Space:
    """Reserve a tenth of a file system, as df counts it, but at most MAX_RESERVE unless it is the system's."""
    status = os.statvfs(directory)
    tenth = (status.f_blocks - status.f_bfree + status.f_bavail) * status.f_frsize // 10
    return Space(status.f_bavail * status.f_frsize, tenth if is_on_system_disk(directory) else min(tenth, MAX_RESERVE))


def is_on_system_disk(path: Path) -> bool:
    return path.stat().st_dev == os.stat(SYSTEM_DATA).st_dev


def count_bytes(path: Path) -> int:
    """Return the allocated size of a file or a tree that may be changing."""
    blocks = 0
    for file in (path, *(Path(top, name) for top, _directories, names in os.walk(path) for name in names)):
        with suppress(OSError):
            blocks += file.lstat().st_blocks
    return blocks * 512


def _list_rivals(parent: Path) -> list[Path]:
    return [*parent.glob(f"{PREFIX}*"), *parent.glob(f"{SCRATCH}/*")]


def _expire_markers(parent: Path) -> None:
    """Remove the markers of evictions whose space is back or overdue."""
    for marker in list(parent.glob(f"{PREFIX}*{FREEING}")):
        with suppress(OSError):
            if measure(parent).spare >= 0 or abs(time.time() - marker.stat().st_mtime) > FREEING_TIMEOUT_S:
                marker.unlink()


def must_yield(path: Path, parent: Path) -> bool:
    """Return whether `path` has to make room. The largest goes first, so that the others can finish."""
    _expire_markers(parent)
    if measure(parent).spare >= 0:
        return False
    is_largest = max(_list_rivals(parent), key=count_bytes, default=path) == path
    # A rival that was renamed for its deletion meanwhile has counted as empty, but still has its space.
    is_next = is_largest and all(one.suffix not in (DELETING, FREEING) for one in _list_rivals(parent))
    # A rival may have made room meanwhile.
    space = measure(parent)
    return space.free < space.reserve * (1 if is_next else CRITICAL)


def find_users(path: Path) -> Iterator[int]:
    """Yield the processes that have a file at or below `path` open."""
    prefix = f"{path.parent.resolve() / path.name}/"
    for pid in filter(str.isdigit, os.listdir("/proc")):
        with suppress(OSError):
            for link in Path(f"/proc/{pid}/fd").iterdir():
                with suppress(OSError):
                    if f"{os.readlink(link)}/".startswith(prefix) and link.is_file():
                        yield int(pid)


def discard(path: Path, block: bool = False, spared: int = 0) -> None:
    """Delete a file or tree, and kill its users, which would keep the space. `block` prevents a new directory.

    The process `spared` closes its files itself when the directory is gone.
    """
    doomed = path if path.suffix == DELETING else path.with_name(path.name + DELETING)
    with suppress(FileNotFoundError):
        path.rename(doomed)
    if block:
        with suppress(OSError):
            path.touch()
    for pid in set(find_users(doomed)) - {spared}:
        with suppress(OSError):
            os.kill(pid, signal.SIGKILL)
    # The driver unpacks users' archives, whose directories may have any mode.
    script = 'find "$1" -type d ! -perm -700 -exec chmod 700 {} ";"; rm -rf "$1"'
    subprocess.run(["sh", "-c", script, "-", str(doomed)], capture_output=True, check=False)


def evict(directory: Path, spared: int = 0) -> None:
    """Delete a workspace, and leave a marker until its space is back, or the next largest would yield too.

    A deleted file keeps its space until its last user has closed it, and on CephFS until it is purged.
    """
    with suppress(OSError):
        directory.with_suffix(FREEING).touch()
    discard(directory, block=True, spared=spared)


def _open_lock(directory: Path) -> int:
    return os.open(directory.with_suffix(LOCK), os.O_RDWR | os.O_CREAT | os.O_NOFOLLOW, 0o600)


def sweep(parent: Path) -> None:
    """Delete the workspaces whose program was killed."""
    with suppress(OSError):
        _expire_markers(parent)
        for path in list(parent.glob(f"{PREFIX}*")):
            with suppress(OSError):
                if path.suffix not in (LOCK, FREEING) and path.lstat().st_uid == os.getuid():
                    with os.fdopen(_open_lock(path)) as lock:
                        fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
                        discard(path, spared=os.getpid())
                        path.with_suffix(LOCK).unlink()


def describe_shortage(parent: Path) -> str:
    """Return the message for the owner of an image that does not fit."""
    return (
        f"Not enough free space for this image: {parent} on {socket.gethostname()} can spare "
        f"{max(measure(parent).spare, 0) // MIB} MiB, including unpacked and converted copies. "
        "Delete the image, then try again later or ask your administrator for more space."
    )


def _run_rbd(rbd: Sequence[str], action: str) -> int | None:
    """Return the exit status of an action on the image that the options in `rbd` name."""
    with suppress(OSError, subprocess.TimeoutExpired):
        return subprocess.run(
            ["rbd", action, *rbd], stdin=subprocess.DEVNULL, capture_output=True, check=False, timeout=RBD_TIMEOUT_S
        ).returncode
    return None


def _remove_rbd_image(rbd: Sequence[str]) -> None:
    deadline = time.monotonic() + RBD_TIMEOUT_S
    while _run_rbd(rbd, "rm") == errno.EBUSY and time.monotonic() < deadline:
        time.sleep(MAX_POLL_S)


def _report(**values: str) -> None:
    with suppress(BrokenPipeError):
        os.write(1, f"{json.dumps(values)}\n".encode())


def _supervise(directory: Path, spared: int) -> bool:
    """Watch the free space until the guard has finished or is gone. Return whether the image is to be kept."""
    parent, heard, received, evicted = directory.parent, time.monotonic(), b"", False
    while True:
        if select.select([0], [], [], measure(parent).poll_s)[0]:
            if not (data := os.read(0, 4096)):
                break
            heard, received = time.monotonic(), received + data.strip()
        elif time.monotonic() - heard > HEARTBEAT_TIMEOUT_S:
            break
        if not evicted and must_yield(directory, parent):
            evict(directory, spared)
            evicted = True
    if evicted or must_yield(directory, parent):
        if not evicted:
            evict(directory, spared)
        discard(directory, spared=spared)
        _report(error=describe_shortage(parent))
        return False
    return received == KEEP.encode()


def provide(parent: Path, publish: bool, rbd: Sequence[str], spared: int = 0) -> None:
    """Provide a workspace. With `publish`, its files move to `parent` on success. `rbd` is removed on failure."""
    parent.mkdir(parents=True, exist_ok=True)
    sweep(parent)
    if measure(parent).spare < 0:
        _report(error=describe_shortage(parent))
        return
    # An RBD image that exists already is not this request's, and must survive its failure.
    undo = bool(rbd) and _run_rbd(rbd, "info") == errno.ENOENT
    # Unguessable, because users may copy any file below /var/tmp into an image.
    directory = parent / f"{PREFIX}{os.urandom(16).hex()}"
    lock = _open_lock(directory)
    try:
        # On storage without locks, no sweep gets the lock either.
        with suppress(OSError):
            fcntl.flock(lock, fcntl.LOCK_EX)
        directory.mkdir(0o700)
        _report(name=directory.name)
        if _supervise(directory, spared):
            for file in list(directory.iterdir()) if publish else []:
                file.rename(parent / file.name)
            undo = False
            _report(outcome=KEEP)
    finally:
        discard(directory, spared=spared)
        directory.with_suffix(LOCK).unlink(missing_ok=True)
        _expire_markers(parent)
        if undo:
            _remove_rbd_image(rbd)


if __name__ == "__main__":
    _parent, *_options = json.loads(sys.argv[1])
    try:
        provide(Path(_parent), *_options)
    except OSError as _error:
        _report(error=f"{_parent} on {socket.gethostname()} is unusable: {_error.strerror}. Tell your administrator.")
