# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Open the disk files of an untrusted source with QEMU's tools.

QEMU opens the files that an image's header names, some before it can be told not to. So the format is never probed,
headers are checked first, and the extents of a VMDK descriptor are looked up here and opened one by one.
"""

from __future__ import annotations

import json
import posixpath
import re
import struct
from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import PurePosixPath

from ..backup.system import BackupError, Command, run
from ..backup.transfer import transfer
from .files import Directory, File
from .model import FORMATS, Disk, InputError, decode_text

MAGIC = {"qcow2": b"QFI\xfb", "vmdk": b"KDMV", "vhdx": b"vhdxfile"}
SECTOR, MAX_SIZE = 512, 64 * 2**40
# One call of `qemu-img map` covers this much of a disk, which limits its output.
WINDOW = 64 * 2**30
QCOW2_DATA_FILE = 4
# The exit statuses of `qemu-img check` for no errors, leaked clusters, and a format without checks.
USABLE = (0, 3, 63)
FLATTEN = "Merge them where the disk comes from, with `qemu-img convert -O qcow2` or a full clone"


@dataclass(frozen=True)
class Part:
    """A file that holds `size` bytes of a disk, from the position `start` on."""

    file: File
    format: str
    start: int = 0
    size: int = 0

    @property
    def address(self) -> str:
        """The image's name for QEMU's tools."""
        node: dict[str, object] = {"driver": "file", "filename": self.file.path}
        # QEMU takes only whole sectors. In an archive, zeroes pad a file's last one.
        size = -(-self.file.size // SECTOR) * SECTOR
        node = {"driver": "raw", "offset": self.file.offset, "size": size, "file": node}
        if self.format != "raw":
            node = {"driver": self.format, "file": node, **({} if self.format == "vhdx" else {"backing": None})}
        return f"json:{json.dumps(node)}"

    def list_data(self) -> list[tuple[int, int]]:
        """Return the start and length of each range within the part that may hold data."""
        ranges: list[tuple[int, int]] = []
        for start in range(0, self.size, WINDOW):
            window = [f"--start-offset={start}", f"--max-length={min(WINDOW, self.size - start)}"]
            for entry in json.loads(transfer(_qemu_img(self, "map", *window))):
                if entry["data"] and not entry["zero"]:
                    begin = ranges.pop()[0] if ranges and sum(ranges[-1]) == entry["start"] else entry["start"]
                    ranges.append((begin, entry["start"] + entry["length"] - begin))
        return ranges

    def check(self) -> None:
        """Raise InputError if the image is damaged. QEMU would read the missing end of a file as zeroes."""
        try:
            transfer(replace(_qemu_img(self, "check"), statuses=USABLE))
        except BackupError as error:
            raise InputError(f"{self.file.name} is damaged or incomplete. Copy it again. {error}") from None


@dataclass(frozen=True)
class Volume:
    """The contents of a disk. A blank disk has no parts. `files` also has a VMDK's descriptor."""

    size: int
    parts: tuple[Part, ...] = ()
    files: tuple[File, ...] = ()


def _qemu_img(part: Part, action: str, *options: str) -> Command:
    return Command(["qemu-img", action, "--output=json", *options, part.address], title=f"Reading {part.file.name}")


def check_header(name: str, image_format: str, header: bytes) -> None:
    """Raise InputError unless an image has the format and is self-contained. QEMU refuses a differencing VHDX."""
    if image_format == "raw":
        return
    if not header.startswith(MAGIC[image_format]) or len(header) < 80:
        raise InputError(f"{name} is not a {image_format} image. Correct its extension, or set import_vm_format")
    if image_format == "qcow2":
        version, backing, encryption, features = struct.unpack_from(">4xIQ16xI36xQ", header)
        if backing or (version > 2 and features & QCOW2_DATA_FILE):
            raise InputError(f"{name} depends on a backing file or a data file. {FLATTEN}")
        if encryption:
            raise InputError(f"{name} is encrypted. Decrypt it with `qemu-img convert`")
    # With a capacity of 0, QEMU opens the extents that the embedded descriptor names.
    if image_format == "vmdk" and (header[12:20] == bytes(8) or _has_parent(header)):
        raise InputError(f"{name} depends on a parent disk or on other files. {FLATTEN}")


def _has_parent(descriptor: bytes) -> bool:
    return bool(re.search(rb'parentFileNameHint\s*=\s*"[^"]|parentCID\s*=\s*(?![fF]{8})[0-9a-fA-F]', descriptor))


def _open_part(file: File, image_format: str) -> Part:
    # The embedded descriptor of a VMDK takes the 20 sectors after the header.
    check_header(file.name, image_format, file.read(21 * SECTOR))
    if not file.size:
        raise InputError(f"{file.name} is empty. Copy it again")
    part = Part(file, image_format)
    try:
        return replace(part, size=int(json.loads(run(_qemu_img(part, "info")))["virtual-size"]))
    except BackupError as error:
        raise InputError(f"{file.name} cannot be opened as {image_format}: {str(error).rpartition(': ')[2]}") from None


def _open_extents(directory: Directory, descriptor: File) -> Iterator[Part]:
    text, start = descriptor.read_text(), 0
    if _has_parent(text):
        raise InputError(f"{descriptor.name} is a snapshot, which depends on a parent disk. {FLATTEN}")
    for line in re.findall(r"^[ \t]*(?:RW|RDONLY|NOACCESS) .*", decode_text(text), re.MULTILINE):
        found = re.fullmatch(r'\w+ +([0-9]{1,15}) +(?:FLAT|VMFS) +"([^"]+)"(?: +([0-9]{1,15}))?', line.strip())
        if not found:
            raise InputError(f"{descriptor.name} has extents that are not flat. {FLATTEN}")
        size, offset = int(found[1]) * SECTOR, int(found[3] or 0) * SECTOR
        file = directory.find([posixpath.join(posixpath.dirname(descriptor.name), found[2])], "An extent")
        if file.size < offset + size:
            raise InputError(f"{file.name} is smaller than {descriptor.name} says. Copy it again")
        yield Part(replace(file, offset=file.offset + offset, size=size), "raw", start, size)
        start += size


def open_volume(directory: Directory, disk: Disk) -> Volume:
    """Find and check the files of a disk."""
    volume = Volume(disk.size)
    if disk.files:
        file = directory.find(disk.files, f"The disk {disk.label}" if " " not in disk.label else "A disk")
        image_format = FORMATS.get(PurePosixPath(file.name).suffix.lower(), "raw")
        if (image_format := disk.format or image_format) not in FORMATS.values():
            raise InputError(f"{file.name} has the format {image_format}. Convert it with `qemu-img convert -O qcow2`")
        if image_format == "vmdk" and b"createType" in (head := file.read(4096)) and not head.startswith(b"KDMV"):
            parts = tuple(_open_extents(directory, file))
        else:
            parts = (_open_part(file, image_format),)
        files = tuple(dict.fromkeys([file, *(directory.find([part.file.name], "An extent") for part in parts)]))
        volume = Volume(sum(part.size for part in parts), parts, files)
        if volume.size < disk.size:
            raise InputError(
                f"{file.name} holds {volume.size} bytes, but {disk.label} has {disk.size}. Copy it again, give it the "
                "extension of its format, or correct the size in the configuration"
            )
    if not 0 < volume.size <= MAX_SIZE:
        raise InputError(f"The size of {disk.label} is {volume.size} bytes, but must be from 1 byte to 64 TiB")
    return volume
