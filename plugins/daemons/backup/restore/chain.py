# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read a disk from its segments, or the qcow2 files of a full backup and its increments, in place in the repository."""

from __future__ import annotations

import contextlib
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import NamedTuple

from ....module_utils._system.ssh_command import ssh_command
from ...lib.cloud.system import SERVICE_USER, CloudError, Command, run, start
from ...lib.cloud.transfer import IDLE_BYTES, SAMPLE_S, STALL_S, StallWatch, transfer
from ...lib.cloud.writer import STREAMER
from ..config import SERVER
from ..restic import OPEN_S, Repository
from . import qcow2_map

# restic runs as root, who reads the mount. oneadmin has the SSH key and knows the server's.
AS_ONEADMIN = ("setpriv", f"--reuid={SERVICE_USER}", f"--regid={SERVICE_USER}", "--clear-groups")
SFTP = " ".join([*AS_ONEADMIN, *ssh_command(SERVER, "-s", "sftp")])
# The mount is in a namespace of its own and restic ends with this program, so a killed restore leaves neither.
ISOLATED = ("setpriv", "--pdeathsig=INT", "unshare", "--mount", "--propagation=slave", "--uts")
# oneadmin's `restic unlock` would remove the lock of a process on the same host that it cannot signal.
RENAMED = ("sh", "-ec", 'hostname "restore-$(hostname | cut -c-56)"; exec "$@"', "sh")
# Read at once, because `site` may replace this program's files during a long restore.
MAPPER = Path(qcow2_map.__file__).read_text(encoding="utf-8")
TITLE = "Reading the backup"
UNMOUNT_S, POLL_S = 20, 0.1


class Extent(NamedTuple):
    """A range of a disk, with the index of the file that has its data, and the data's offset there."""

    start: int
    length: int
    layer: int
    offset: int


@contextlib.contextmanager
def mount(repository: Repository) -> Iterator[str]:
    """Yield a directory with a subdirectory for each snapshot, named after its full ID.

    restic's lock keeps a prune from starting. If one is running, or the repository is full or read-only, the data is
    read without a lock: a read then fails if a prune has moved its data, which the next mount finds.
    """
    with contextlib.ExitStack() as stack:
        try:
            directory = stack.enter_context(_mount(repository))
        except CloudError:
            directory = stack.enter_context(_mount(repository, "--no-lock"))
        yield directory


def unlock(repository: Repository) -> None:
    """Remove the locks of this host's mounts that lost their connection, which would block deletions."""
    # A repository that is read-only can still be restored from.
    with contextlib.suppress(CloudError):
        run(_isolate(repository, "unlock"), timeout=OPEN_S)


def _isolate(repository: Repository, action: str, *arguments: str) -> Command:
    command = repository.command(action, "--no-cache", f"--option=sftp.command={SFTP}", *arguments)
    return replace(command, arguments=[*ISOLATED, *RENAMED, *command.arguments], as_oneadmin=False)


@contextlib.contextmanager
def _mount(repository: Repository, *options: str) -> Iterator[str]:
    with tempfile.TemporaryDirectory(prefix="nebula-restore-", dir="/run") as point:
        command = _isolate(repository, "mount", "--path-template=ids/%I", *options, point)
        with start([command]) as running:
            (stage,), deadline = running.stages, time.monotonic() + STALL_S
            try:
                while not _is_mounted(stage.process.pid, point):
                    if not running.wait(POLL_S):
                        raise CloudError(f"restic mount failed: {stage.read_errors()}")
                    if time.monotonic() > deadline:
                        raise running.unresponsive(stage, f"timed out after {STALL_S:g} s")
                threading.Thread(target=_end_if_stalled, args=(stage.process,), daemon=True).start()
                yield f"/proc/{stage.process.pid}/root{point}/ids"
            finally:
                # restic removes its lock on this signal.
                stage.process.send_signal(signal.SIGINT)
                running.wait(UNMOUNT_S)


def _end_if_stalled(restic: subprocess.Popen[bytes]) -> None:
    """Kill restic once it receives no data. A process that waits for its response cannot end, even if it is killed."""
    watch = StallWatch(STALL_S, IDLE_BYTES)
    with contextlib.suppress(OSError, IndexError):
        while restic.returncode is None:
            if watch.is_stalled(int(Path(f"/proc/{restic.pid}/io").read_bytes().split()[1])):
                restic.kill()
            time.sleep(SAMPLE_S)


def _is_mounted(pid: int, point: str) -> bool:
    try:
        return f" {point} ".encode() in Path(f"/proc/{pid}/mounts").read_bytes()
    except OSError:
        return False


@dataclass(frozen=True)
class Chain:
    """The files of a disk, base first, and the output of qcow2_map for them."""

    files: Sequence[str]
    layout: bytes

    @classmethod
    def read(cls, files: Sequence[str]) -> Chain:
        """Read the files' metadata. Like the data, it is read by a process that can be ended if it stalls."""
        return cls(files, transfer(Command([sys.executable, "-I", "-c", MAPPER, *files], title=TITLE)))

    def size(self) -> int:
        """Return the disk's virtual size at the time of the last increment."""
        return int(qcow2_map.SIZE.unpack_from(self.layout)[0])

    def extents(self, position: int) -> Iterator[Extent]:
        """Yield the ranges from a position on that hold data. All others read as zeroes."""
        for first, length, layer, offset in qcow2_map.EXTENT.iter_unpack(self.layout[qcow2_map.SIZE.size :]):
            if (skip := max(position - first, 0)) < length:
                yield Extent(first + skip, length - skip, layer, offset + skip)

    def count_bytes(self, position: int) -> int:
        """Return the amount of data from a position on."""
        return sum(extent.length for extent in self.extents(position))

    def reader(self) -> Command:
        """Return the command that is given extents as JSON, and prints their data."""
        arguments = [sys.executable, "-I", "-c", STREAMER, "read", *self.files]
        return Command(arguments, title=TITLE)


def split(extents: Iterable[Extent], sizes: Iterator[int]) -> Iterator[list[Extent]]:
    """Group extents into batches. Each size in bytes is taken only when its batch is wanted."""
    # pylint: disable=stop-iteration-return
    batch, room = [], next(sizes)
    for first, length, layer, offset in extents:
        done = 0
        while done < length:
            part = min(length - done, room)
            batch.append(Extent(first + done, part, layer, offset + done))
            done, room = done + part, room - part
            if not room:
                yield batch
                batch, room = [], next(sizes)
    if batch:
        yield batch
