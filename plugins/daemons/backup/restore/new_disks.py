# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The disks that a restore in place writes beside a VM's old ones, until it switches to them or is given up.

They are listed in the VM's directory, so that any front-end can settle the restore. All of this runs as oneadmin.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import asdict
from pathlib import Path
from xml.etree.ElementTree import Element

from ...lib.cloud.system import CloudError
from ...lib.disks import rbd, store, switch
from ...lib.files import write_durably
from .in_place_plan import is_rbd, is_set

# The list of what is staged; the last restore that began; and the last that took effect, which switches with the disks.
STAGED, BEGUN, RESTORED = ".restore-staged", ".restore-begun", ".restore-done"


class NewDisks:
    """One restore of the VM in a directory, identified by the time at which oned began it."""

    def __init__(self, directory: Path, began: int) -> None:
        self._directory = directory
        self._lock = directory / ".restore.lock"
        self._began = str(began)
        self._images: list[switch.Replacement] = []
        self._files: dict[str, str] = {}
        self._obsolete: list[str] = []

    def has_begun(self) -> bool:
        """Return whether this restore has used the directory, as OpenNebula's own drivers do not."""
        return self._read(BEGUN) == self._began

    def begin(self) -> None:
        """Finish or discard what an earlier restore has left."""
        with switch.locked(self._lock):
            switch.finish(self._directory)
            self._discard()
            write_durably(self._directory / BEGUN, self._began.encode())
            self._list_staged()

    def prepare(self, vm: int, disks: Mapping[int, Element], firmware: Mapping[str, bytes]) -> dict[int, str]:
        """Stage the firmware's files, and return the RBD image or file to create for each disk."""
        with switch.locked(self._lock):
            self._require_current()
            names = {
                key: self._add_image(rbd.Image.of_disk(vm, disk)) if is_rbd(disk) else self._add_disk_file(key, disk)
                for key, disk in disks.items()
            }
            small = {**firmware, RESTORED: self._began.encode()}
            contents = {self._add_file(self._directory / name): content for name, content in small.items()}
            self._list_staged()
            for path, content in contents.items():
                path.parent.mkdir(exist_ok=True)
                write_durably(path, content)
        return names

    def commit(self) -> None:
        """Switch to the new disks, unless another front-end has settled the restore."""
        with switch.locked(self._lock):
            self._require_current()
            switch.commit(self._directory, switch.Plan(self._images, self._files, self._obsolete))

    def settle(self) -> None:
        """Complete a committed switch, and delete what the VM does not use. No commit can follow."""
        with switch.locked(self._lock):
            switch.finish(self._directory)
            self._discard()
            if self.is_committed():
                store.prune(self._directory, keep=())

    def discard_leftovers(self) -> None:
        """Delete what an ended restore has staged. Ceph refuses that while a former leader has an image open."""
        if self._read(STAGED):
            with switch.locked(self._lock):
                switch.finish(self._directory)
                self._discard()

    def is_committed(self) -> bool:
        """Return whether the VM next boots from the new disks."""
        return self._read(RESTORED) == self._began or (self.has_begun() and switch.is_pending(self._directory))

    def _add_image(self, image: rbd.Image) -> str:
        self._images.append(switch.Replacement(image, f"{image.name}.restoring-{self._began}"))
        return self._images[-1].staged

    def _add_file(self, target: Path) -> Path:
        staged = target.with_name(f".restoring-{self._began}-{target.name}")
        self._files[str(target)] = str(staged)
        return staged

    def _add_disk_file(self, key: int, disk: Element) -> str:
        """Follow tm/qcow2 of 7.4.0: a disk is a link to its persistent image or latest layer, or a plain file."""
        path, layers = self._directory / f"disk.{key}", self._directory / f"disk.{key}.snap"
        if is_set(disk, "PERSISTENT"):
            return str(self._add_file(path.resolve(strict=True)))
        if not (path.is_symlink() and layers.is_dir()):
            self._obsolete.append(str(layers))
            return str(self._add_file(path))
        self._obsolete += [str(one) for one in layers.iterdir() if one.name not in ("0", layers.name)]
        # The switch opens the new link.
        (layers / "0").touch()
        self._add_file(path).symlink_to(f"{layers.name}/0")
        return str(self._add_file(layers / "0"))

    def _list_staged(self) -> None:
        staged = {"images": [asdict(one.new) for one in self._images], "files": list(self._files.values())}
        write_durably(self._directory / STAGED, json.dumps(staged).encode())

    def _discard(self) -> None:
        if not (text := self._read(STAGED)):
            return
        staged = json.loads(text)
        # The files go first: without them a commit fails, even if an image is still open and cannot be removed.
        for path in staged["files"]:
            Path(path).unlink(missing_ok=True)
        for image in staged["images"]:
            rbd.Image(**image).remove()
        (self._directory / STAGED).unlink()

    def _require_current(self) -> None:
        if not self.has_begun() or not self._read(STAGED):
            raise CloudError("another front-end has ended the restore")

    def _read(self, name: str) -> str:
        try:
            return (self._directory / name).read_text(encoding="utf-8")
        except FileNotFoundError:
            return ""
