# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the files of an untrusted source in place. No name leads outside its directory or archive."""

from __future__ import annotations

import hashlib
import os
import posixpath
import tarfile
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from pathlib import Path

from ..lib.cloud.system import MIB
from .model import InputError

MAX_TEXT, MAX_MEMBERS = 16 * MIB, 1000


@dataclass(frozen=True)
class File:
    """A file of the source: `size` bytes at `offset` of the file `path`."""

    name: str
    path: str
    offset: int
    size: int
    temporary: bool = False

    def read(self, length: int, start: int = 0) -> bytes:
        """Return a part of the file."""
        with open(self.path, "rb") as stream:
            stream.seek(self.offset + min(start, self.size))
            return stream.read(max(min(length, self.size - start), 0))

    def read_text(self) -> bytes:
        """Return all of a descriptor, manifest or configuration."""
        if self.size > MAX_TEXT:
            raise InputError(f"{self.name} is too large for a description of a VM or a disk")
        return self.read(self.size)

    def hash(self, algorithm: str, report: Callable[[int], None]) -> str:
        """Return the file's checksum, and report the bytes that have been read."""
        digest = hashlib.new(algorithm)
        for start in range(0, self.size, 16 * MIB):
            report(start)
            digest.update(self.read(16 * MIB, start))
        return digest.hexdigest()


class Directory:
    """The regular files below a directory."""

    def __init__(self, path: Path) -> None:
        self.path = path.resolve()

    def get(self, name: str) -> File | None:
        """Return a file by its relative path."""
        path = Path(os.path.realpath(self.path / name))
        if not path.is_relative_to(self.path):
            raise InputError(f"{name} is outside {self.path}, or a link that leads there. Put the file itself there")
        return File(name, str(path), 0, path.stat().st_size) if path.is_file() else None

    def find(self, names: Iterable[str], what: str) -> File:
        """Return the first of several files that exists."""
        names = [name for name in names if "\0" not in name]
        if file := next(filter(None, map(self.get, names)), None):
            return file
        raise InputError(f"{what} is missing: {self.path} has no file {min(names, key=len, default='')}")


class Archive(Directory):
    """The regular files in an uncompressed tar archive."""

    def __init__(self, file: File) -> None:
        super().__init__(Path(file.path))
        self.members: dict[str, File] = {}
        try:
            with tarfile.open(file.path, "r:") as archive:
                for count, member in enumerate(archive):
                    if count >= MAX_MEMBERS:
                        raise InputError(f"{file.name} has more than {MAX_MEMBERS} files, so it is not one VM")
                    self._add(member, file)
        except (tarfile.TarError, ValueError) as error:
            raise InputError(
                f"{file.name} is not a complete tar archive ({error}). Copy it again, or unpack it and import "
                "the .ovf file"
            ) from None

    def _add(self, member: tarfile.TarInfo, archive: File) -> None:
        name = posixpath.normpath(member.name)
        if member.isdir():
            return
        if member.issparse():
            raise InputError(f"{name} is stored sparsely in {archive.name}. Unpack it, and import the .ovf file")
        if not member.isreg() or name.split("/")[0] in ("", "..") or name in self.members:
            raise InputError(f"{archive.name} is refused: {name} is a link, a device, a duplicate or outside it")
        if not 0 <= member.size <= archive.size - member.offset_data:
            raise InputError(f"{archive.name} ends within {name}. Copy it again")
        self.members[name] = File(name, archive.path, member.offset_data, member.size)

    def get(self, name: str) -> File | None:
        """Return a member by its path."""
        return self.members.get(posixpath.normpath(name))
