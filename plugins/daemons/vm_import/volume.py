# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Open the disk files of an untrusted source with QEMU's tools.

QEMU opens the files that an image's header names, some before it can be told not to. So the format is never probed,
headers are checked first, and the extents of a VMDK descriptor are looked up here and opened one by one.
"""

from __future__ import annotations

import itertools
import json
import posixpath
import re
from collections.abc import Iterator
from dataclasses import dataclass, replace

from ..lib import disk_formats
from ..lib.cloud.system import CloudError, Command, run
from ..lib.cloud.transfer import transfer
from ..lib.disk_formats import FLATTEN, HEADER_SIZE, SECTOR
from . import formats, unpack
from .files import Directory, File
from .model import FORMATS, DescriptionError, Disk, InputError, decode_text

MAX_SIZE = 64 * 2**40
# One call of `qemu-img map` covers this much of a disk, which limits its output.
WINDOW = 64 * 2**30
# The exit statuses of `qemu-img check` for no errors, leaked clusters, and a format without checks.
USABLE = (0, 3, 63)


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
        if self.file.temporary:
            # On NFS, QEMU would take the import's own lock on the file for that of a writer.
            node["locking"] = "off"
        # QEMU takes only whole sectors. In an archive, zeroes pad a file's last one.
        size = -(-self.file.size // SECTOR) * SECTOR
        node = {"driver": "raw", "offset": self.file.offset, "size": size, "file": node}
        if self.format != "raw":
            node = disk_formats.describe_node(self.format, node)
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
        except CloudError as error:
            raise InputError(f"{self.file.name} is damaged or incomplete. Copy it again. {error}") from None


@dataclass(frozen=True)
class Volume:
    """The contents of a disk. A blank disk has no parts. `files` also has a VMDK's descriptor."""

    size: int
    parts: tuple[Part, ...] = ()
    files: tuple[File, ...] = ()
    # Whether the files have yet to be unpacked. Until then there are no parts, and the size is an estimate.
    packed: bool = False


def _qemu_img(part: Part, action: str, *options: str) -> Command:
    return Command(["qemu-img", action, "--output=json", *options, part.address], title=f"Reading {part.file.name}")


def _read_ends(file: File) -> tuple[bytes, bytes]:
    return file.read(HEADER_SIZE), file.read(SECTOR, max(file.size - 1, 0) // SECTOR * SECTOR)


def _open_part(file: File, image_format: str) -> Part:
    if fault := disk_formats.find_fault(image_format, *_read_ends(file), file.size):
        raise InputError(f"{file.name} {fault}")
    part = Part(file, image_format)
    try:
        return replace(part, size=int(json.loads(run(_qemu_img(part, "info")))["virtual-size"]))
    except CloudError as error:
        cause = str(error).rpartition(": ")[2].rstrip(".")
        raise InputError(f"{file.name} cannot be opened as {image_format}: {cause}. Copy it again") from None


def _open_extents(directory: Directory, descriptor: File) -> Iterator[Part]:
    text, start = descriptor.read_text(), 0
    if disk_formats.has_parent(text):
        raise InputError(f"{descriptor.name} is a snapshot, which depends on a parent disk. {FLATTEN}")
    for line in re.findall(r"^[ \t]*(?:RW|RDONLY|NOACCESS) .*", decode_text(text), re.MULTILINE):
        found = re.fullmatch(r'\w+ +([0-9]{1,15}) +(?:FLAT|VMFS) +"([^"]+)"(?: +([0-9]{1,15}))?', line.strip())
        if not found:
            raise InputError(
                f"{descriptor.name} has extents that are not flat. Merge them with `qemu-img convert -O qcow2` "
                "where the disk comes from, and import the result"
            )
        size, offset = int(found[1]) * SECTOR, int(found[3] or 0) * SECTOR
        file = directory.find([posixpath.join(posixpath.dirname(descriptor.name), found[2])], "An extent")
        if file.size < offset + size:
            raise InputError(f"{file.name} is smaller than {descriptor.name} says. Copy it again")
        yield Part(replace(file, offset=file.offset + offset, size=size), "raw", start, size)
        start += size


def _find_files(directory: Directory, disk: Disk) -> tuple[File, ...]:
    """Return a disk's file, or its chunks. The operator may already have joined or decompressed them."""
    what = f"The disk {disk.label}" if " " not in disk.label else "A disk"
    for name in disk.files if disk.chunks else ():
        count = next(index for index in itertools.count() if not directory.get(f"{name}.{index:09}"))
        if count:
            return tuple(directory.find([f"{name}.{index:09}"], "A chunk") for index in range(max(count, disk.chunks)))
    stems = (found[1] for name in disk.files if (found := re.fullmatch(r"([^\0]+)\.(gz|bz2|xz|zst)", name)))
    return (directory.find([*disk.files, *filter(directory.get, stems)], what),)


def _declare_format(file: File, disk: Disk) -> str:
    declared = disk.format or formats.from_name(disk.files[0] if disk.chunks else file.name) or "raw"
    if declared not in FORMATS.values():
        raise InputError(
            f"{file.name} has the format {declared}. Convert it with `qemu-img convert -O qcow2`, and put the new "
            "name and format=qcow2 into the configuration"
        )
    return declared


def _select_format(file: File, disk: Disk, requested: str) -> str:
    declared = _declare_format(file, disk)
    # A file with exactly the disk's size has no room for a container's metadata, so any header is the guest's.
    if not file.size or (declared == "raw" and file.size in (disk.size, disk.capacity)):
        return declared
    return formats.select(file.name, declared, requested, disk_formats.recognize(*_read_ends(file)))


def _check_size(volume: Volume, disk: Disk, least: int) -> Volume:
    if volume.size < least:
        raise DescriptionError(
            f"{volume.files[0].name} holds {volume.size} bytes, but {disk.label} has {least}. Copy it again, or "
            "correct the size in the source"
        )
    if not 0 < volume.size <= MAX_SIZE:
        raise InputError(f"The size of {disk.label} is {volume.size} bytes, but must be from 1 byte to 64 TiB")
    return volume


def open_image(file: File, disk: Disk, requested_format: str) -> Volume:
    """Check a disk that is one uncompressed file."""
    part = _open_part(file, _select_format(file, disk, requested_format))
    least = max(disk.size, disk.capacity if part.format == "raw" else 0)
    return _check_size(Volume(part.size, (part,), (file,)), disk, least)


def open_volume(directory: Directory, disk: Disk, requested_format: str = "") -> Volume:
    """Find and check the files of a disk."""
    if not disk.files:
        return _check_size(Volume(disk.size), disk, 0)
    files = _find_files(directory, disk)
    file, header, declared = files[0], files[0].read(HEADER_SIZE), _declare_format(files[0], disk)
    # In a raw disk, the signature of gzip could be the guest's data.
    may_be_gzipped = disk.gzipped or file.name.lower().endswith(".gz") or declared != "raw"
    if len(files) > 1 or (may_be_gzipped and disk_formats.recognize(header) == "gzip"):
        # What begins like a raw disk can still end like a fixed VHD.
        if (content := disk_formats.recognize(next(unpack.read_blocks(files), b"")[:HEADER_SIZE])) != "raw":
            formats.select(file.name, declared, requested_format, content)
        return Volume(disk.capacity or disk.size or sum(one.size for one in files), files=files, packed=True)
    if disk_formats.is_vmdk_descriptor(header) and _select_format(file, disk, requested_format) == "vmdk":
        parts = tuple(_open_extents(directory, file))
        files = tuple(dict.fromkeys([file, *(directory.find([part.file.name], "An extent") for part in parts)]))
        return _check_size(Volume(sum(part.size for part in parts), parts, files), disk, disk.size)
    return open_image(file, disk, requested_format)
