# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Unpack gzipped or split disks into a scratch directory, because QEMU needs random access to one file."""

from __future__ import annotations

import contextlib
import fcntl
import gzip
import io
import os
import tempfile
import zlib
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path

from ..lib import disk_formats
from ..lib.cloud.system import MIB
from ..lib.workspace import measure
from .files import File
from .model import InputError

PREFIX = "nebula-unpacked-"
ELSEWHERE = "Set import_vm_scratch_dir to a directory with more space in which oneadmin can write"

Report = Callable[[File, int], None]


class _Concatenation(io.RawIOBase):
    def __init__(self, chunks: Sequence[File], report: Report) -> None:
        self._blocks = ((file, start) for file in chunks for start in range(0, file.size, 16 * MIB))
        self._block = io.BytesIO()
        self._report = report

    def read(self, size: int | None = -1) -> bytes:
        data = self._block.read(size)
        if not data and size and (following := next(self._blocks, None)):
            file, start = following
            self._report(file, start)
            self._block = io.BytesIO(file.read(16 * MIB, start))
            return self._block.read(size)
        return data


def read_blocks(chunks: Sequence[File], report: Report = lambda _file, _done: None) -> Iterator[bytes]:
    """Yield the joined and decompressed contents of a disk's files."""
    joined = _Concatenation(chunks, report)
    gzipped = disk_formats.recognize(chunks[0].read(disk_formats.SECTOR)) == "gzip"
    stream = gzip.GzipFile(fileobj=joined, mode="rb") if gzipped else joined
    try:
        while block := stream.read(MIB):
            yield block
    except (EOFError, gzip.BadGzipFile, zlib.error) as error:
        raise InputError(f"{chunks[0].name} is damaged or incomplete ({error}). Copy it again") from None


def require_space(directory: str, size: int) -> None:
    """Raise InputError unless the scratch directory can take `size` more bytes."""
    if not (os.path.isabs(directory) and os.path.isdir(directory) and os.access(directory, os.W_OK)):
        raise InputError(
            f"import_vm_scratch_dir is {directory}, but must be the absolute path of a directory in which oneadmin "
            "can write"
        )
    if (space := measure(Path(directory))).spare < size:
        raise InputError(
            f"The unpacked disks would leave less than {space.reserve // MIB} MiB in {directory}. {ELSEWHERE}"
        )


def remove_abandoned(directory: str) -> None:
    """Delete the files of killed imports. A running import locks its files before it writes to them."""
    for path in Path(directory).glob(f"{PREFIX}*"):
        with contextlib.suppress(OSError):
            if (status := path.lstat()).st_uid == os.geteuid() and status.st_size:
                with path.open("r+b") as stream:
                    fcntl.flock(stream, fcntl.LOCK_EX | fcntl.LOCK_NB)
                    path.unlink()


@contextlib.contextmanager
def unpack(chunks: Sequence[File], directory: str, report: Report) -> Iterator[File]:
    """Provide a sparse temporary file with the contents of a disk's files."""
    require_space(directory, sum(file.size for file in chunks))
    with tempfile.NamedTemporaryFile(prefix=PREFIX, dir=directory) as target:
        fcntl.flock(target, fcntl.LOCK_SH)
        for block in read_blocks(chunks, report):
            if block == bytes(len(block)):
                target.seek(len(block), os.SEEK_CUR)
            else:
                require_space(directory, len(block))
                target.write(block)
        target.truncate()
        target.flush()
        yield File(chunks[0].name, target.name, 0, target.tell(), temporary=True)
