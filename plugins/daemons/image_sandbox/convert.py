# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measure an image, or unpack it and write its disk anew. qemu-img is told the format, after the header's check."""

from __future__ import annotations

import hashlib
import json
import os
import re
import subprocess
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from typing import IO, Any

from ..lib import disk_formats
from ..lib.disk_formats import HEADER_SIZE, SECTOR
from .errors import ImageError
from .unpack import BLOCK, NOT_ONE_DISK, Content, list_disks, reporting_damage

Request = Mapping[str, Any]
HOLE = bytes(2**16)
# A file may be larger than its disk by its metadata and its internal snapshots.
MAX_FILE_RATIO, MAX_METADATA = 4, 2**26
# The exit statuses of `qemu-img check` for no errors, leaked clusters, and a format without checks.
USABLE = (0, 3, 63)
VHDX_METADATA_END = 2**23
RBD_EXPORT = b"rbd image v2\n"
TOO_LARGE = "The image is larger than the {} MiB that were measured when it was created. Create it again."


def _run(*command: str, files: tuple[int, ...] = ()) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        command, stdin=subprocess.DEVNULL, capture_output=True, errors="replace", pass_fds=files, check=False
    )


def _path(file: int) -> str:
    return f"/proc/self/fd/{file}"


def _open(request: Request, source: Content, file: IO[bytes]) -> tuple[Content, Iterator[Content]]:
    """Return the image's content, and any further disks."""
    disks = list_disks(source, file) if request["unpack"] else iter([source])
    if (content := next(disks, None)) is None:
        raise ImageError(NOT_ONE_DISK)
    return content, disks


def _identify(request: Request, header: bytes, footer: bytes = b"", size: int = 2**63) -> str:
    """Return the format of an image that is self-contained, as far as these bytes tell."""
    if request["plain"]:
        if disk_formats.is_probed_as_disk(header):
            raise ImageError("A kernel or a context file must not begin like a disk image. Compress it.")
        return "raw"
    found = disk_formats.recognize(header, footer)
    if found not in ("raw", *disk_formats.DISKS):
        if request["unpack"]:
            raise ImageError(f"The file is packed with {found}. Unpack it, or use gzip, bzip2, xz or tar.")
        found = "raw"
    if found == "raw" and (disk_formats.is_probed_as_disk(header) or header.startswith(RBD_EXPORT)):
        raise ImageError("The image is not raw, ISO, qcow2, VMDK, VDI, VHD or VHDX. Convert it to qcow2.")
    if fault := disk_formats.find_fault(found, header, footer, size):
        raise ImageError(f"The image {fault}.")
    return found


def check(_request: Request) -> dict[str, Any]:
    """Show that qemu-img starts here."""
    if _run("qemu-img", "--version").returncode:
        raise ImageError("qemu-img does not start.")
    return {}


def measure(request: Request, source_file: int) -> dict[str, Any]:
    """Return the size of the disk, and read no more than that takes."""
    with os.fdopen(source_file, "rb") as file, reporting_damage():
        source = Content(file, request["length"])
        content, _others = _open(request, source, file)
        if (found := _identify(request, content.start[:HEADER_SIZE])) != "raw":
            start = content.read(VHDX_METADATA_END) if found == "vhdx" else content.start
            return {"size": disk_formats.read_capacity(found, start)}
        if content.length is None and file.seekable() and disk_formats.recognize(source.start) == "xz":
            with suppress(OSError):
                index = _run("xz", "--robot", "--list", _path(source_file), files=(source_file,)).stdout
                if total := re.search(r"^totals(?:\t\d+){3}\t(\d+)", index, re.MULTILINE):
                    return {"size": int(total[1])}
        return {"size": content.length or content.skip()}


def _write(content: Content, target: int, limit: int, sparse: bool) -> int:
    """Copy content to a file, and return its length. Stop past `limit`."""
    with os.fdopen(target, "wb", BLOCK, closefd=False) as output:
        while output.tell() <= limit and (block := content.read()):
            for start in range(0, len(block), len(HOLE)):
                if sparse and block.startswith(HOLE, start):
                    output.seek(len(HOLE), os.SEEK_CUR)
                else:
                    output.write(memoryview(block)[start : start + len(HOLE)])
        return output.truncate()


def _unpack(request: Request, source_file: int, target: int) -> int:
    """Write the image's content to a file, compare the source's checksums, and return the content's length."""
    sums = {name: hashlib.new(name, usedforsecurity=False) for name in request["checksums"]}

    def observe(data: bytes) -> None:
        for one in sums.values():
            one.update(data)

    with os.fdopen(source_file, "rb", closefd=False) as file, reporting_damage():
        source = Content(file, None, observe)
        content, others = _open(request, source, file)
        is_raw = _identify(request, content.start[:HEADER_SIZE]) == "raw"
        limit = request["limit"] + SECTOR if is_raw else MAX_FILE_RATIO * request["limit"] + MAX_METADATA
        if (size := _write(content, target, limit, request["sparse"])) > limit:
            raise ImageError(TOO_LARGE.format(request["limit"] // BLOCK))
        if next(others, None) is not None:
            raise ImageError(NOT_ONE_DISK)
        source.skip()
    for name, one in sums.items():
        if one.hexdigest() != request["checksums"][name].lower():
            raise ImageError(f"The file's {name.upper()} is {one.hexdigest()}, which is not the image's checksum.")
    return size


def _qemu_img(files: tuple[int, ...], *arguments: str, statuses: tuple[int, ...] = (0,)) -> str:
    done = _run("qemu-img", *arguments, files=files)
    if done.returncode not in statuses:
        cause = done.stderr.strip().rpartition("\n")[2].rpartition(": ")[2] or f"status {done.returncode}"
        raise ImageError(f"The image is damaged, or needs too much memory or space (qemu-img {arguments[0]}: {cause}).")
    return done.stdout


def convert(request: Request, source_file: int, unpacked: int, converted: int) -> dict[str, Any]:
    """Write the disk in the requested format, or else as raw or qcow2. Return the format, and which file has it."""
    size = _unpack(request, source_file, unpacked)
    ends = os.pread(unpacked, HEADER_SIZE, 0), os.pread(unpacked, SECTOR, max(size - 1, 0) // SECTOR * SECTOR)
    found = _identify(request, *ends, size)
    wanted = request["format"] or ("raw" if found == "raw" else "qcow2")
    if found == wanted == "raw":
        return {"format": wanted, "converted": False}
    node = disk_formats.describe_node(found, {"driver": "file", "filename": _path(unpacked), "locking": "off"})
    address, files = f"json:{json.dumps(node)}", (unpacked, converted)
    if json.loads(_qemu_img(files, "info", "--output=json", address))["virtual-size"] > request["limit"]:
        raise ImageError(TOO_LARGE.format(request["limit"] // BLOCK))
    # QEMU would read the missing end of a file as zeroes.
    _qemu_img(files, "check", "-q", address, statuses=USABLE)
    _qemu_img(files, "convert", "-O", wanted, address, _path(converted))
    return {"format": wanted, "converted": True}


ACTIONS: dict[str, Callable[..., dict[str, Any]]] = {"check": check, "measure": measure, "convert": convert}
