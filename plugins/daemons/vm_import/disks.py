# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Copy the disks of a source into new thin images, without staging them.

As in a restore, an image is persistent, is disabled until it is complete, and records how far it has been written.
"""

from __future__ import annotations

import contextlib
import json
import time
import uuid
from collections.abc import Callable, Iterable, Iterator, Sequence
from xml.etree.ElementTree import Element

from ...module_utils._opennebula.import_mark import MARK
from ..lib.cloud import target
from ..lib.cloud.config import ZoneConfig
from ..lib.cloud.model import DISABLED, Image
from ..lib.cloud.system import MIB, CloudError, Command
from ..lib.cloud.transfer import Progress, transfer
from ..lib.cloud.writer import BATCH, COPIED, COPYING, MONITOR_S, STREAMER, allocate_image, place_writer, set_stage
from ..lib.cloud.zone import Zone, wait_for
from .model import InputError
from .volume import Part, Volume

Ranges = Sequence[tuple[int, int]]
# Some of a part's data, with its end on the disk.
Batch = tuple[Part, Ranges, int]


class TakenOverError(CloudError):
    """Another run writes the images, so they must stay."""


def split(ranges: Iterable[tuple[int, int]], limit: int) -> Iterator[list[tuple[int, int]]]:
    """Divide ranges into lists of at most `limit` bytes."""
    batch, room = list[tuple[int, int]](), limit
    for start, length in ranges:
        position, end = start, start + length
        while position < end:
            batch.append((position, taken := min(end - position, room)))
            position, room = position + taken, room - taken
            if not room:
                yield batch
                batch, room = [], limit
    if batch:
        yield batch


def list_batches(volume: Volume) -> list[Batch]:
    """Return the steps in which a disk is copied."""
    return [(part, one, part.start + sum(one[-1])) for part in volume.parts for one in split(part.list_data(), BATCH)]


def count_bytes(batches: Iterable[Batch]) -> int:
    """Return the amount of data in batches."""
    return sum(length for _part, ranges, _end in batches for _start, length in ranges)


def find_position(image: Image | None) -> int | None:
    """Return up to where an image has been written, or None if its contents are unknown."""
    if image and image.restore == (COPIED,):
        return image.size_mb * MIB
    if image and image.state == DISABLED and len(image.restore) == 3 and image.restore[0] == COPYING:
        return int(image.restore[1])
    return None


def require_space(read_datastore: Callable[[], Element], size: int, timeout: float = 0) -> None:
    """Stop before the datastore is full, which would halt the VMs that use it."""
    with contextlib.suppress(CloudError):
        wait_for(lambda: not target.find_missing_space(read_datastore(), size // MIB), "free space", timeout)
    if lack := target.find_missing_space(read_datastore(), size // MIB):
        raise InputError(
            f"The VM does not fit: {lack}. Set import_vm_datastore, or make a raw file that is mostly zeroes sparse "
            "with `fallocate --dig-holes`"
        )


class DiskCopy:
    """One run's copy of a VM's disks."""

    def __init__(self, config: ZoneConfig, key: str, report: Callable[[Progress], None]) -> None:
        self._config = config
        self._key = key
        self._report = report
        self._run = uuid.uuid4().hex[:8]
        self._began = 0.0
        # The bytes that this run has copied, and those that remain.
        self.done = self.remaining = 0

    def allocate(self, zone: Zone, name: str, size: int, datastore: Element) -> Image:
        """Create an empty, disabled image."""
        image = allocate_image(zone, {"NAME": name, MARK: self._key}, size, datastore, InputError)
        set_stage(zone, image.id, COPYING, 0, self._run)
        return zone.image(image.id)

    def write(self, zone: Zone, image: Image, batches: Sequence[Batch]) -> None:
        """Write the batches that an image lacks."""
        if image.restore == (COPIED,):
            return

        def read_datastore() -> Element:
            return zone.read("one.datastore.info", image.datastore)

        self._began = self._began or time.monotonic()
        set_stage(zone, image.id, COPYING, find_position(image), self._run)
        writer = place_writer(self._config, zone, image, read_datastore())
        for batch in batches:
            part, ranges, end = batch
            require_space(read_datastore, self.remaining, MONITOR_S)
            self._require_claim(zone, image)
            self._report_progress(Progress())
            arguments = ["python3", "-I", "-c", STREAMER, "read-image", part.address, str(part.start)]
            reader = Command(arguments, title=f"Reading {part.file.name}")
            transfer(reader, writer, given=json.dumps(ranges).encode(), report=self._report_progress)
            self._require_claim(zone, image)
            set_stage(zone, image.id, COPYING, end, self._run)
            self.done, self.remaining = self.done + count_bytes([batch]), self.remaining - count_bytes([batch])
        set_stage(zone, image.id, COPIED)

    def _require_claim(self, zone: Zone, image: Image) -> None:
        current = zone.image(image.id)
        if current.restore[2:] != (self._run,):
            raise TakenOverError(f"Another import of this VM has taken over the image {image}")
        if current.state != DISABLED:
            raise InputError(f"The image {image} was enabled while it was being written")

    def _report_progress(self, batch: Progress) -> None:
        done = self.done + min(batch.done, self.remaining)
        self._report(Progress(done, self.done + self.remaining, time.monotonic() - self._began))
