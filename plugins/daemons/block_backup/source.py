# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the snapshot of an RBD image with Debian's python3-rbd."""

from __future__ import annotations

import contextlib
import itertools
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any

import rados
import rbd

from ..lib.cloud.diff_stream import SEGMENT

# OpenNebula takes a name that begins with a digit for a user's snapshot, and deletes those named one_backup_*.
PREFIX = "nebula_backup_"
# restic cannot end while it waits for a read, so a read must not wait forever.
SETTINGS = {"rados_osd_op_timeout": "900", "rados_mon_op_timeout": "900", "rbd_cache": "false"}
# The segments in a page of a sparse map.
PAGE = 256


class RbdSource:
    """An index.Source. `on_progress` is called after each step of a long operation."""

    def __init__(self, pool: Any, name: str, snapshot: str, image: Any, on_progress: Callable[[], None]) -> None:
        self._pool, self._name, self._image, self._on_progress = pool, name, image, on_progress
        self.snapshot = snapshot
        self.identity = f"{image.id()} {image.overlap()}"
        self.size: int = image.size()
        self.bytes_read = 0

    def has_snapshot(self, name: str) -> bool:
        """Ask Ceph anew, because a read-only image is not notified of changes."""
        with rbd.Image(self._pool, self._name, read_only=True) as image:
            return any(one["name"] == name for one in image.list_snaps())

    def list_allocated(self, exact: bool) -> Iterator[int]:
        """Return the segments that may have data, also in a clone's parent."""
        return self._diff(0, self.size, None, exact)

    def list_changed(self, since: str, runs: Iterable[range]) -> Iterator[int]:
        """Ask both the object map and each object. `rbd snap rollback` also rolls back the map's record of changes."""
        yield from self._diff(0, self.size, since, exact=False)
        for run in runs:
            yield from self._diff(run.start * SEGMENT, min(run.stop * SEGMENT, self.size), since, exact=True)
            self._on_progress()

    def read(self, segment: int) -> bytes:
        """Return a segment's data."""
        length = min(SEGMENT, self.size - segment * SEGMENT)
        data: bytes = self._image.read(segment * SEGMENT, length, rados.LIBRADOS_OP_FLAG_FADVISE_NOCACHE)
        if len(data) != length:
            raise OSError(f"segment {segment} of {self._name} ends early")
        self.bytes_read += length
        return data

    def remove_snapshots(self, keep: str) -> None:
        """Remove the snapshots of this and earlier backups, but one. A later one is another VM's, of a shared disk."""
        with rbd.Image(self._pool, self._name) as image:
            own = {one["name"]: one["id"] for one in image.list_snaps() if one["name"].startswith(PREFIX)}
            for name, number in own.items():
                if name != keep and number <= own.get(self.snapshot, -1):
                    image.remove_snap(name)

    def _diff(self, start: int, end: int, since: str | None, exact: bool) -> Iterator[int]:
        pages: defaultdict[int, bytearray] = defaultdict(lambda: bytearray(PAGE))

        def mark(offset: int, length: int, _exists: bool) -> None:
            for segment in range(offset // SEGMENT, -(-min(offset + length, self.size) // SEGMENT)):
                pages[segment // PAGE][segment % PAGE] = 1

        self._image.diff_iterate(start, end - start, since, mark, whole_object=not exact)
        for page in sorted(pages):
            yield from itertools.compress(itertools.count(page * PAGE), pages[page])


@contextlib.contextmanager
def open_source(request: Mapping[str, str], on_progress: Callable[[], None]) -> Iterator[RbdSource]:
    """Open the snapshot that nebula_ceph_script.rb describes. Ceph's errors become OSError."""
    pool_name, _slash, name = request["image"].partition("/")
    settings = {**SETTINGS, **({"keyfile": request["CEPH_KEY"]} if "CEPH_KEY" in request else {})}
    try:
        with contextlib.ExitStack() as stack:
            client = rados.Rados(request.get("CEPH_USER"), conffile=request.get("CEPH_CONF", ""), conf=settings)
            pool = stack.enter_context(stack.enter_context(client).open_ioctx(pool_name))
            image = stack.enter_context(rbd.Image(pool, name, request["snapshot"], read_only=True))
            yield RbdSource(pool, name, request["snapshot"], image, on_progress)
    except (rados.Error, rbd.Error) as error:
        raise OSError(f"{request['image']}: {error}") from None
