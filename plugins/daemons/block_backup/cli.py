# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the restic driver's upload: `block-backup STAGING_DIRECTORY RESTIC ARGUMENT...`.

For a Ceph disk, the driver has staged only a link to the description of an RBD snapshot.
"""

from __future__ import annotations

import contextlib
import fcntl
import json
import os
import random
import subprocess
import sys
import syslog
import time
from collections.abc import Iterator, Sequence
from pathlib import Path

from ..lib.cloud.file_tree import Directory, Link, Node
from . import layout
from .index import UNREAD, Index, plan

# The staging directory's path is appended, because OpenNebula finds a backup's VM and its restic process by that.
VIEWS = "/run/one/backup-view"
RECORD = "vm.xml"
# restic compares with the latest snapshot of the same host, which stands for the VM. These need restic 0.16.
OPTIONS = ("--group-by=host", "--ignore-inode", "--no-scan", "--read-concurrency=4")


@contextlib.contextmanager
def present_disk(link: Path, now_ns: int) -> Iterator[Directory]:
    """Yield a disk's files. Its snapshot becomes the next backup's base only if the block succeeds."""
    from .source import open_source  # a node without Ceph has no python3-rbd

    home, disk = link.parent.parent, link.name.split(".")[1]
    stored = home / f".backup-base.{disk}"
    base = Index.parse(stored.read_bytes()) if stored.exists() else None

    def check_cancelled() -> None:
        if not link.is_symlink():
            raise OSError("it was cancelled")

    def read(segment: int) -> bytes:
        if not index.accept(segment, data := source.read(segment)):
            stored.unlink(missing_ok=True)
            raise OSError(f"segment {segment} of disk {disk} has changed unnoticed; the next backup reads everything")
        return data

    with open_source(json.loads(link.read_bytes()), check_cancelled) as source:
        try:
            index, doubt = plan(source, base, now_ns, random.SystemRandom())
            if doubt:
                stored.unlink(missing_ok=True)
            yield layout.build_disk(index, read, now_ns)
            if UNREAD in index.checksums:
                raise OSError(f"restic has skipped changed data of disk {disk}")
            # A removed snapshot reads as zeroes.
            if not source.has_snapshot(source.snapshot):
                raise OSError(f"the snapshot of disk {disk} was removed during its backup")
            stored.write_bytes(index.serialize())
            base = index
        finally:
            source.remove_snapshots(keep=base.snapshot if base else "")
        syslog.syslog(f"VM {home.name}: read {source.bytes_read} bytes of disk {disk}{doubt and f', because {doubt}'}")


def rewrite_command(command: Sequence[str], links: Sequence[Path], paths: Sequence[str], vm: str) -> list[str]:
    """Return the driver's command with the view's paths in place of the staged links."""
    dropped = {"--force", *map(str, links)}
    return [*(one for one in command if one not in dropped), *OPTIONS, f"--host=one-{vm}", *paths]


def upload(staging: Path, links: Sequence[Path], command: Sequence[str]) -> None:
    """Run restic while the disks are mounted."""
    from ..lib.cloud.fuse_mount import mount, unmount  # a backup of files needs no FUSE

    point, now_ns = f"{VIEWS}{staging}", time.time_ns()
    with contextlib.ExitStack() as stack:
        # A cancelled upload outlives its connection. The VM's next backup waits for this lock.
        fcntl.flock(stack.enter_context((staging.parent / ".backup.lock").open("w")), fcntl.LOCK_EX)
        # OpenNebula looks for the VM's record beside each disk.
        entries: dict[str, Node] = {RECORD: layout.build_file((staging / RECORD).read_bytes(), now_ns)}
        for link in links:
            target = os.readlink(link)
            entries.update({link.name: Link(target), target: stack.enter_context(present_disk(link, now_ns))})
        # libfuse may leave the mount of a killed upload.
        unmount(point)
        os.makedirs(point, exist_ok=True)
        stack.enter_context(mount(Directory(lambda: entries), point))
        restic = rewrite_command(command, links, [f"{point}/{name}" for name in entries], staging.parent.name)
        if status := subprocess.call(["setpriv", "--pdeathsig=INT", *restic]):
            raise OSError(f"restic ended with status {status}")


def main(arguments: Sequence[str]) -> int:
    """Return the exit status."""
    staging, command = Path(arguments[0]), arguments[1:]
    if not (links := sorted(staging / f"disk{path.suffix}.0" for path in staging.glob("blocks.*"))):
        return subprocess.call(command)
    syslog.openlog("nebula-backup")
    try:
        upload(staging, links, command)
    except OSError as error:
        print(f"The backup of the Ceph disks failed: {error}", file=sys.stderr)
        return 1
    return 0
