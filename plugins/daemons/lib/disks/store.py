# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A VM's snapshots. Each has an RBD snapshot per disk, and a directory with their list and the firmware's state."""

from __future__ import annotations

import json
import shutil
from collections.abc import Collection, Mapping
from dataclasses import asdict, dataclass
from pathlib import Path

from ..files import write_durably
from .rbd import Image

# OpenNebula's Ceph driver takes a name that begins with a digit for that of a disk snapshot.
PREFIX = "nebula_vm_"


@dataclass(frozen=True)
class Snapshot:
    """A snapshot's directory, in that of its VM. The RBD snapshots have the same name."""

    path: Path

    def begin(self, images: Mapping[str, Image]) -> None:
        """Record the images by disk ID, before their snapshots are taken, so that none can be forgotten."""
        self.path.mkdir()
        write_durably(self.path / "disks.json", json.dumps({key: asdict(one) for key, one in images.items()}).encode())

    def complete(self, firmware: Mapping[str, bytes]) -> None:
        """Store the firmware's files, and mark the snapshot as usable."""
        for name, content in (*firmware.items(), ("complete", b"")):
            write_durably(self.path / name, content)

    def is_complete(self) -> bool:
        """Return whether all disks were captured at one instant, and no deletion has begun."""
        return (self.path / "complete").exists()

    def read_images(self) -> dict[str, Image]:
        """Return the images by disk ID."""
        try:
            return {key: Image(**one) for key, one in json.loads((self.path / "disks.json").read_bytes()).items()}
        except FileNotFoundError:
            return {}

    def remove(self) -> None:
        """Remove whatever exists of the snapshot."""
        (self.path / "complete").unlink(missing_ok=True)
        for image in self.read_images().values():
            image.remove_snapshot(self.path.name)
        shutil.rmtree(self.path)


def list_snapshots(directory: Path) -> list[Snapshot]:
    """Return the snapshots in a VM's directory."""
    return [Snapshot(path) for path in sorted(directory.glob(f"{PREFIX}*")) if path.is_dir()]


def prune(directory: Path, keep: Collection[str]) -> None:
    """Remove all snapshots but the named ones. oned forgets a snapshot whose result a leader change has lost."""
    for snapshot in list_snapshots(directory):
        if snapshot.path.name not in keep:
            snapshot.remove()
