# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The RBD image of a VM's disk. Uses the command rbd, which can be killed while a guest waits, unlike a librbd call."""

from __future__ import annotations

import json
import re
import time
from collections.abc import Sequence
from dataclasses import dataclass, replace
from errno import ENOENT, EROFS
from xml.etree.ElementTree import Element

from ....module_utils._ceph.rbd_command import qemu_url, rbd_command, read_access
from .. import process

# A rollback sends one small request per object, by default only ten at a time.
CONCURRENCY = "--rbd-concurrent-management-ops=64"
# A killed client keeps an image's lock until its watch expires, by default after 30 s.
LOCK_S, RETRY_S = 90, 2


class DiskError(Exception):
    """An operation was refused or has failed. oned shows the VM's owner the first 84 characters of the message."""


class LockedError(DiskError):
    """Another client has an image's exclusive lock."""


def run(*command: str, stdin: str = "", timeout: float | None = None, allowed: int = 0) -> str:
    """Return a command's output; none if it exits with the allowed status."""
    done = process.run(*command, stdin=stdin, timeout=timeout, accepted=(allowed, EROFS), error=DiskError)
    if done.returncode not in (0, allowed):
        raise LockedError(done.stderr.strip() or f"{command[0]} exited with {EROFS}")
    return "" if done.returncode else done.stdout


@dataclass(frozen=True)
class Image:
    """An image as POOL/NAME, and the options with which rbd reaches it."""

    name: str
    options: Sequence[str] = ()

    @classmethod
    def of_disk(cls, vm: int, disk: Element) -> Image:
        """Return the image that oned gives libvirt for a DISK (LibVirtDriverKVM.cc in 7.4.0)."""
        source = disk.findtext("SOURCE")
        name = source or f"{disk.findtext('POOL_NAME') or 'one'}/one-sys"
        if not source or disk.findtext("CLONE") == "YES":
            name += f"-{vm}-{disk.findtext('DISK_ID')}"
        return cls(name, read_access(disk.findtext))

    def _rbd(self, *words: str, timeout: float | None = None, allowed: int = 0) -> str:
        return run(*rbd_command(self.options, *words), timeout=timeout, allowed=allowed)

    def exists(self) -> bool:
        """Return whether the image exists."""
        return bool(self._rbd("info", "--format=json", self.name, allowed=ENOENT))

    def read_size(self) -> int:
        """Return the size in bytes."""
        return int(json.loads(self._rbd("info", "--format=json", self.name))["size"])

    def grow(self, size: int) -> None:
        """Enlarge the image if it has fewer bytes."""
        if self.read_size() < size:
            self._rbd("resize", "--no-progress", f"--size={size}B", self.name)

    def grow_qcow2(self, size: int) -> None:
        """Enlarge the qcow2 disk that the image holds."""
        url = qemu_url(self.options, self.name)
        if json.loads(run("qemu-img", "info", "--output=json", "-f", "qcow2", url))["virtual-size"] < size:
            run("qemu-img", "resize", "-f", "qcow2", url, str(size))

    def list_snapshots(self) -> dict[str, bool]:
        """Return for each snapshot whether it is protected. A missing image has none."""
        listed = json.loads(self._rbd("snap", "ls", "--format=json", self.name, allowed=ENOENT) or "[]")
        return {one["name"]: one["protected"] == "true" for one in listed}

    def create_snapshot(self, name: str, timeout: float) -> None:
        """Take a snapshot."""
        self._rbd("snap", "create", "--no-progress", f"{self.name}@{name}", timeout=timeout)

    def remove_snapshot(self, name: str, protected: bool = False) -> None:
        """Remove a snapshot, if it exists."""
        if protected:
            self._rbd("snap", "unprotect", f"{self.name}@{name}")
        self._rbd("snap", "rm", "--no-progress", f"{self.name}@{name}", allowed=ENOENT)

    def roll_back(self, name: str) -> None:
        """Give the image the data and the size of a snapshot. libvirt may have killed a QEMU that was slow to end."""
        deadline = time.monotonic() + LOCK_S
        while True:
            try:
                self._rbd("snap", "rollback", "--no-progress", CONCURRENCY, f"{self.name}@{name}")
            except LockedError:
                if time.monotonic() >= deadline:
                    raise
                time.sleep(RETRY_S)
            else:
                return

    def rebuild_object_map(self) -> None:
        """Make the image's object map, if it has one, list the objects that exist."""
        if "object-map" in json.loads(self._rbd("info", "--format=json", self.name)).get("features", ()):
            self._rbd("object-map", "rebuild", "--no-progress", CONCURRENCY, self.name)

    def rename(self, name: str) -> None:
        """Rename the image within its pool."""
        self._rbd("rename", self.name, name)

    def remove(self) -> None:
        """Remove the image with its snapshots, if it exists."""
        for name, protected in self.list_snapshots().items():
            self.remove_snapshot(name, protected)
        self._rbd("rm", "--no-progress", self.name, allowed=ENOENT)

    def list_predecessors(self) -> list[Image]:
        """Return the images, such as NAME-1:2, in which tm/ceph/snap_revert has kept disk snapshots, children first."""
        pool, _slash, name = self.name.rpartition("/")
        matches = re.finditer(rf"^{re.escape(name)}-(\d+)(:\d+)*$", self._rbd("ls", pool), re.MULTILINE)
        return [replace(self, name=f"{pool}/{one[0]}") for one in sorted(matches, key=lambda one: -int(one[1]))]
