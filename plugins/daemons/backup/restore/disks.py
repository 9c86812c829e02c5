# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Copy the disks of a backup into new thin images, without staging them.

An image is persistent, so that its data and its owner's quota count once, and the control plane's backup skips it.
It is disabled until it is complete, and its attribute records how far it has been written.
"""

from __future__ import annotations

import contextlib
import json
import time
import uuid
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import TypeVar

from ....module_utils._api.client import CallError
from ...lib.cloud import target
from ...lib.cloud.model import DISABLED, Image
from ...lib.cloud.system import MIB, CloudError, Command, UnresponsiveError
from ...lib.cloud.transfer import STALL_S, Progress, Report, transfer
from ...lib.cloud.writer import (
    ATTEMPTS,
    BATCH,
    COPIED,
    COPYING,
    MONITOR_S,
    PAUSE_S,
    allocate_image,
    place_writer,
    set_stage,
)
from ...lib.cloud.zone import Zone, wait_for
from ..config import Config
from ..restic import Repository
from . import chain, nested_qcow2
from .chain import Chain

Result = TypeVar("Result")
# Between two batches no data moves, so those that take less than QUICK_BATCH_S grow up to this factor.
MAX_GROWTH, QUICK_BATCH_S = 4, 30.0


class PermanentError(CloudError):
    """Another attempt would fail in the same way, or do harm."""


@dataclass(frozen=True)
class SavedDisk:
    """A disk in a backup: the name for its image, its original datastore, and its files as SNAPSHOT/PATH."""

    name: str
    datastore: int
    files: Sequence[str]
    is_nested_qcow2: bool = False


def _size_batches() -> Iterator[int]:
    """Yield the size of each batch, which follows from how long the caller has taken for the last."""
    size = BATCH
    while True:
        began = time.monotonic()
        yield size
        size = min(2 * size, MAX_GROWTH * BATCH) if time.monotonic() - began < QUICK_BATCH_S else max(size // 2, BATCH)


class Copier:
    """The copy loop of a VM's restore, as a new VM or in place."""

    def __init__(self, zone: Zone, repository: Repository, report: Report | None = None) -> None:
        self.zone = zone
        self._repository = repository
        self._report = report
        self._began = time.monotonic()
        # The bytes that this run has copied, and those that remain.
        self._done = self._remaining = 0

    def retry(self, step: Callable[[], Result]) -> Result:
        """Repeat a step across outages of the repository, prunes and changes of leader, while it makes progress."""
        failures = 0
        while True:
            before = self._done
            try:
                return step()
            except (CloudError, CallError) as error:
                failures = failures + 1 if self._done == before else 1
                refused = isinstance(error, CallError) and error.refused
                if refused or isinstance(error, (PermanentError, UnresponsiveError)) or failures >= ATTEMPTS:
                    raise
                time.sleep(PAUSE_S)
                if isinstance(error, CallError):
                    self.zone = self._reconnect()
                wait_for(self._is_repository_up, f"the repository ({error})", STALL_S)
                chain.unlock(self._repository)

    def _reconnect(self) -> Zone:
        return self.zone

    def _is_repository_up(self) -> bool:
        try:
            return bool(self._repository.identify())
        except CloudError:
            time.sleep(PAUSE_S)
            return False

    def _write(self, source: Chain, position: int, image: Image, writer: Command) -> Iterator[int]:
        """Copy a disk from a position on. Before each batch and at the end, yield the position for another attempt."""
        size = source.count_bytes(position)
        for batch in chain.split(source.extents(position), _size_batches()):
            self._require_space(image, size)
            yield position
            self._report_progress()
            transfer(source.reader(), writer, given=json.dumps(batch).encode(), report=self._report_progress)
            length, position = sum(extent.length for extent in batch), batch[-1].start + batch[-1].length
            self._done, self._remaining, size = self._done + length, self._remaining - length, size - length
        yield position
        self._report_progress()

    def _report_progress(self, batch: Progress | None = None) -> None:
        if self._report:
            done = self._done + min(batch.done if batch else 0, self._remaining)
            self._report(Progress(done, self._done + self._remaining, time.monotonic() - self._began))

    def _require_space(self, image: Image, size: int) -> None:
        """Stop before the datastore is full, which would halt the VMs that use it."""

        def find_lack() -> str:
            return target.find_missing_space(self.zone.read("one.datastore.info", image.datastore), size // MIB)

        with contextlib.suppress(CloudError):
            wait_for(lambda: not find_lack(), "free space", MONITOR_S)
            return
        raise PermanentError(f"{image.name} cannot be restored: {find_lack() or 'its datastore was full'}")


class DiskRestore(Copier):
    """The restore of a VM's disks into new images. `zone` follows the leader."""

    def __init__(self, config: Config, zone: Zone, repository: Repository, report: Report | None = None) -> None:
        super().__init__(zone, repository, report)
        self._config = config
        self._run = uuid.uuid4().hex[:8]
        self._claimed: set[int] = set()

    def execute(self, disks: Mapping[int, SavedDisk]) -> dict[int, int]:
        """Return the complete image of each disk."""
        if lack := target.find_missing_tools([path for path in target.TOOLS if not Path(path).exists()]):
            raise CloudError(f"The disks cannot be restored: {lack}. Run nebula.ha.site")
        try:
            return self.retry(lambda: self._restore(disks))
        except CloudError as error:
            if not self._claimed:
                raise
            numbers = ",".join(map(str, sorted(self._claimed)))
            hint = f"Repeat the restore to continue it, or discard it with: oneimage delete {numbers}"
            raise type(error)(f"{error}. {hint}") from None

    def _reconnect(self) -> Zone:
        return Zone.of_leader(self._config, STALL_S)

    def _restore(self, disks: Mapping[int, SavedDisk]) -> dict[int, int]:
        # Users can give their images any name.
        own = {image.name: image for image in self.zone.images() if image.owner == 0}
        found = {key: own[disk.name] for key, disk in disks.items() if disk.name in own}
        result = {key: image.id for key, image in found.items() if image.restore == (COPIED,)}
        if unfinished := {key: disk for key, disk in disks.items() if key not in result}:
            with chain.mount(self._repository) as root:
                plans = []
                for key, disk in unfinished.items():
                    source = Chain.read([f"{root}/{path}" for path in disk.files])
                    if disk.is_nested_qcow2:
                        source = nested_qcow2.unwrap(source)
                    image, position = self._claim(found.get(key), disk, source)
                    plans.append((source, image, position))
                    result[key] = image.id
                self._remaining = sum(source.count_bytes(position) for source, _image, position in plans)
                for plan in plans:
                    self._copy(*plan)
        for image_id in result.values():
            self.zone.call("one.image.enable", image_id, True)
        return result

    def _claim(self, image: Image | None, disk: SavedDisk, source: Chain) -> tuple[Image, int]:
        """Return the image to write, and the position from which to write it."""
        if image and image.id in self._claimed:
            self._require_claim(image)
        if image and image.state == DISABLED and len(image.restore) == 3 and image.restore[0] == COPYING:
            position = int(image.restore[1])
        else:
            # The contents are unknown if the image is from an earlier release, or if somebody has enabled it.
            if image:
                self.zone.delete_image(image)
            image, position = self._allocate(disk, source.size()), 0
        set_stage(self.zone, image.id, COPYING, position, self._run)
        self._claimed.add(image.id)
        return image, position

    def _require_claim(self, image: Image) -> None:
        current = self.zone.image(image.id)
        if current.state != DISABLED or current.restore[2:] != (self._run,):
            self._claimed.clear()
            raise PermanentError(f"The image {image} was enabled, or another restore has taken it over")

    def _allocate(self, disk: SavedDisk, size: int) -> Image:
        datastores = self.zone.datastores()
        if (datastore := target.select_datastore(disk.datastore, datastores)) < 0:
            raise PermanentError("There is no image datastore with files or Ceph")
        return allocate_image(self.zone, {"NAME": disk.name}, size, datastores[datastore], PermanentError)

    def _copy(self, source: Chain, image: Image, position: int) -> None:
        writer = place_writer(self._config, self.zone, image, self.zone.read("one.datastore.info", image.datastore))
        for reached in self._write(source, position, image, writer):
            self._require_claim(image)
            set_stage(self.zone, image.id, COPYING, reached, self._run)
        set_stage(self.zone, image.id, COPIED)
