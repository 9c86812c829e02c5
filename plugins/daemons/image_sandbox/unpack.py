# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the one disk in a file that may be compressed, an archive, or both. No member's name becomes a path."""

from __future__ import annotations

import bz2
import gzip
import io
import lzma
import re
import tarfile
import zipfile
import zlib
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import IO, Any, cast

from ..lib.disk_formats import recognize
from .errors import ImageError

BLOCK = 2**20
# A slow server has to deliver this much while oned waits for the size.
START_SIZE = 2**16
DECOMPRESSORS: dict[str, Callable[[Any], Any]] = {"gzip": gzip.open, "bzip2": bz2.open, "xz": lzma.open}
DAMAGE = (EOFError, OSError, lzma.LZMAError, zlib.error, tarfile.TarError, zipfile.BadZipFile)
# What accompanies the disk in an OVA, in a Vagrant box, or in an archive from macOS.
COMPANION = re.compile(
    r"(.*/)?(\._.*|Vagrantfile|README|LICENSE|.*\.(ovf|mf|cert|nvram|json|xml|txt|md|md5|sha\d*(sum)?))", re.IGNORECASE
)
NOT_ONE_DISK = "The archive must hold exactly one disk. Unpack it, and import each disk by itself."


class Content(io.RawIOBase):
    """A stream whose start is known before it is read. `length` is None if only reading it would tell."""

    def __init__(self, stream: IO[bytes], length: int | None, observe: Callable[[bytes], None] | None = None) -> None:
        self.start, self.length = stream.read(START_SIZE), length
        self._unread, self._stream, self._observe = io.BytesIO(self.start), stream, observe

    def read(self, size: int = BLOCK) -> bytes:
        """Return `size` bytes, or fewer at the end."""
        data = self._unread.read(size)
        data += self._stream.read(size - len(data))
        if self._observe:
            self._observe(data)
        return data

    def readable(self) -> bool:
        return True

    def skip(self) -> int:
        """Read the rest, and return its length."""
        return sum(map(len, iter(self.read, b"")))


def _decompress(content: Content) -> Content:
    decompressor = DECOMPRESSORS.get(recognize(content.start))
    return Content(decompressor(content), None) if decompressor else content


def _list_tar(content: Content) -> Iterator[Content]:
    with tarfile.open(fileobj=content, mode="r|", bufsize=START_SIZE) as archive:
        for member in archive:
            if member.isfile() and not COMPANION.fullmatch(member.name):
                yield Content(cast(IO[bytes], archive.extractfile(member)), member.size)
    # A compressed stream ends with its checksum.
    content.skip()


def _list_zip(file: IO[bytes]) -> Iterator[Content]:
    position = file.tell()
    try:
        with zipfile.ZipFile(file) as archive:
            for member in archive.infolist():
                if not member.is_dir() and not COMPANION.fullmatch(member.filename):
                    yield Content(archive.open(member), member.file_size)
    except RuntimeError:
        raise ImageError("The archive is encrypted, or has an unusual compression. Unpack it.") from None
    file.seek(position)


def list_disks(source: Content, file: IO[bytes]) -> Iterator[Content]:
    """Yield the disks in `source`, which reads `file`. Each is valid until the next."""
    content = _decompress(source)
    if content.start.startswith(b"ustar", 257):
        yield from map(_decompress, _list_tar(content))
    elif recognize(source.start) == "zip" and file.seekable():
        yield from map(_decompress, _list_zip(file))
    else:
        yield content


@contextmanager
def reporting_damage() -> Iterator[None]:
    """Turn the errors of decompressors and archives into a refusal."""
    try:
        yield
    except DAMAGE as error:
        # bz2 and gzip raise an OSError without a number.
        if isinstance(error, OSError) and error.errno:
            raise
        raise ImageError("The file is damaged or incomplete. Copy it again.") from None
