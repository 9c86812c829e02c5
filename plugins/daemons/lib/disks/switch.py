# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Switch all disks and firmware files of a stopped VM, or none.

A journal in the VM's directory is the commit point. Until it exists, nothing of the VM has changed. Each of its steps
can be repeated, and the driver's deploy script completes it before the VM boots, on whichever node that is.
"""

from __future__ import annotations

import fcntl
import json
import os
import shutil
import sys
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import asdict, dataclass, field, replace
from pathlib import Path

from ..files import write_durably
from .rbd import DiskError, Image

JOURNAL = "disk-switch.json"
LOCK = ".disk-switch.lock"
# The snapshots from which backups find changed blocks.
BACKUP_BASES = ("nebula_backup", "one_backup_")


@dataclass(frozen=True)
class Replacement:
    """An image, and the name of the one in the same pool that takes its place."""

    image: Image
    staged: str

    @property
    def new(self) -> Image:
        """The new image, before the switch."""
        return replace(self.image, name=self.staged)

    @property
    def old(self) -> Image:
        """The old image, after the switch."""
        return replace(self.image, name=f"{self.image.name}.replaced")

    def apply(self) -> None:
        """Do the renames that are left."""
        if self.new.exists():
            if self.image.exists():
                self.image.rename(self.old.name)
            self.new.rename(self.image.name)


@dataclass(frozen=True)
class Rollback:
    """An image that returns to a snapshot. It keeps its size, and that of a qcow2 disk in it, as oned's record does."""

    image: Image
    snapshot: str
    size: int
    qcow2_size: int = 0

    def apply(self, interrupted: bool) -> None:
        """Roll the image back, unless its disk was detached after an interruption."""
        snapshots = self.image.list_snapshots()
        if self.snapshot not in snapshots:
            return
        # A rollback also rewinds the object map, so a fast diff would miss the blocks that it changes.
        for name, protected in snapshots.items():
            if name.startswith(BACKUP_BASES):
                self.image.remove_snapshot(name, protected)
        # librbd 18.2 rewinds that map first, and skips the objects that it lacks. A second rollback would leave those
        # that were created after the snapshot, and the guest's next write to one would expose its data.
        if interrupted:
            self.image.rebuild_object_map()
        size = max(self.size, self.image.read_size())
        self.image.roll_back(self.snapshot)
        self.image.grow(size)
        if self.qcow2_size:
            self.image.grow_qcow2(self.qcow2_size)


@dataclass(frozen=True)
class Plan:
    """What changes together. Paths are absolute, or relative to the VM's directory."""

    images: Sequence[Replacement] = ()
    # The staged file for each target, on the same file system.
    files: Mapping[str, str] = field(default_factory=dict)
    # Files and directories that only the old disks need.
    obsolete: Sequence[str] = ()
    rollbacks: Sequence[Rollback] = ()


def is_pending(directory: Path) -> bool:
    """Return whether a switch is committed and incomplete."""
    return (directory / JOURNAL).exists()


def commit(directory: Path, plan: Plan) -> None:
    """Carry out a plan. After a failure the VM has its new disks if `is_pending`, and otherwise its old ones."""
    with locked(directory / LOCK):
        if is_pending(directory):
            raise DiskError("An earlier revert or restore is incomplete. Start the VM to complete it.")
        for one in plan.images:
            if not one.new.exists():
                raise DiskError(f"The new image {one.staged} does not exist.")
            one.old.remove()
        for target, staged in plan.files.items():
            (directory / target).parent.mkdir(exist_ok=True)
            _sync(directory / staged)
            _sync((directory / staged).parent)
        write_durably(directory / JOURNAL, json.dumps(asdict(plan)).encode())
        _apply(directory, plan, interrupted=False)


def finish(directory: Path) -> None:
    """Complete an interrupted switch, or wait for one that is in progress."""
    if is_pending(directory):
        with locked(directory / LOCK):
            if is_pending(directory):
                _apply(directory, _read_journal(directory), interrupted=True)


def _read_journal(directory: Path) -> Plan:
    stored = json.loads((directory / JOURNAL).read_bytes())
    for key, step in (("images", Replacement), ("rollbacks", Rollback)):
        stored[key] = [step(**{**one, "image": Image(**one["image"])}) for one in stored[key]]
    return Plan(**stored)


def _apply(directory: Path, plan: Plan, interrupted: bool) -> None:
    for rollback in plan.rollbacks:
        rollback.apply(interrupted)
    for replacement in plan.images:
        replacement.apply()
    for target, staged in plan.files.items():
        if os.path.lexists(directory / staged):
            (directory / staged).replace(directory / target)
        _sync((directory / target).parent)
    try:
        _remove_old(directory, plan)
    except (DiskError, OSError) as error:
        # The new disks are complete, so the VM may boot.
        sys.stderr.write(f"ERROR: The VM's former disks still use space: {error}\n")
    (directory / JOURNAL).unlink()
    # A journal that reappeared after a power loss would roll back the guest's later writes.
    _sync(directory)


def _remove_old(directory: Path, plan: Plan) -> None:
    for one in plan.images:
        for image in (one.old, *one.image.list_predecessors()):
            image.remove()
    for path in map(directory.joinpath, plan.obsolete):
        if path.is_dir() and not path.is_symlink():
            shutil.rmtree(path)
        else:
            path.unlink(missing_ok=True)


@contextmanager
def locked(path: Path) -> Iterator[None]:
    """Hold an exclusive lock on a file, which is created if necessary."""
    with path.open("a") as handle:
        fcntl.flock(handle, fcntl.LOCK_EX)
        yield


def _sync(path: Path) -> None:
    descriptor = os.open(path, os.O_RDONLY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)
