# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Store a raw file in a Ceph datastore. `rbd import` would read all the holes of a thin disk."""

from __future__ import annotations

import errno
import os
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import IO, cast
from xml.etree.ElementTree import Element

from ...module_utils._ceph.rbd_command import rbd_command
from ..lib.cloud.diff_stream import IMPORT_DIFF, SEGMENT, encode
from ..lib.disk_formats import SECTOR
from . import staging
from .staging import Result


def _read_data(file: int) -> Iterator[tuple[int, bytes]]:
    """Yield the allocated ranges of a file, divided as RBD's objects are."""
    position = 0
    try:
        while True:
            position = os.lseek(file, position, os.SEEK_DATA)
            hole = os.lseek(file, position, os.SEEK_HOLE)
            while position < hole:
                end = min(hole, position - position % SEGMENT + SEGMENT)
                yield position, os.pread(file, end - position, position)
                position = end
    except OSError as error:
        if error.errno != errno.ENXIO:
            raise


def store(request: Element, image: str, path: Path) -> Result:
    """Create the image's RBD image. After a failure, the workspace removes it."""
    *access, name = staging.name_rbd_image(request, image)
    pool, size = staging.read_setting(request, "EC_POOL_NAME"), -(-path.stat().st_size // SECTOR) * SECTOR
    create = rbd_command(access, "create", f"--size={size}B", *([f"--data-pool={pool}"] if pool else []), name)
    write = rbd_command(access, *IMPORT_DIFF, name)
    with tempfile.TemporaryFile() as log, path.open("rb") as file:
        status = subprocess.call(create, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        if not status:
            rbd = subprocess.Popen(write, stdin=subprocess.PIPE, stdout=log, stderr=log)
            with suppress(BrokenPipeError), rbd:
                encode(_read_data(file.fileno()), cast(IO[bytes], rbd.stdin))
            status = rbd.returncode
        log.seek(0)
        if status:
            return Result(False, " ".join(log.read().decode("utf-8", "replace").split())[-500:] or "rbd has failed.")
    return Result(True, f"{name} raw")
