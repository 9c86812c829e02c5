# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the header of an untrusted disk file, before QEMU opens the files that it names. No I/O."""

from __future__ import annotations

import re
import struct
import uuid

SECTOR = 512
# The embedded descriptor of a VMDK takes the 20 sectors after the header.
HEADER_SIZE = 21 * SECTOR
# The offset and the signature of each format, and of each program that compresses files.
DISKS = {
    "qcow2": (0, b"QFI\xfb"),
    "vmdk": (0, b"KDMV"),
    "vhdx": (0, b"vhdxfile"),
    "vhd": (0, b"conectix"),
    "vdi": (64, b"\x7f\x10\xda\xbe"),
}
SIGNATURES = {
    **DISKS,
    "gzip": (0, b"\x1f\x8b\x08"),
    "xz": (0, b"\xfd7zXZ\0"),
    "zstd": (0, b"\x28\xb5\x2f\xfd"),
    "bzip2": (4, b"1AY&SY"),
    "zip": (0, b"PK\x03\x04"),
}
# What else QEMU 7.2 and 10.0 detect by content, except LUKS, which names no file: QED, VMDK 3, Bochs, Parallels, cloop
# and a VMDK's descriptor.
_OTHER_DISKS = re.compile(
    rb"QED\0|COWD|Bochs Virtual HD Image|WithoutFreeSpace|WithouFreSpacExt|#!/bin/sh\n#V2\.0 Format\n"
    rb"|(#.*\n| +\r?\n)*version=[123]\r?\n"
)
QCOW2_DATA_FILE = 4
VHD_FIXED, VHD_DYNAMIC = 2, 3
VDI_STANDALONE = (1, 2)
# A VHDX has its metadata at a multiple of this offset.
VHDX_ALIGNMENT = 2**20
VHDX_DISK_SIZE = uuid.UUID("2fa54224-cd1b-4876-b211-5dbed83bf4b8").bytes_le
FLATTEN = "Export a full clone, or merge them where the disk comes from"


def recognize(header: bytes, footer: bytes = b"") -> str:
    """Return what a file looks like. A fixed VHD has only a footer."""
    for name, (offset, signature) in SIGNATURES.items():
        if header.startswith(signature, offset):
            return name
    return "vmdk" if is_vmdk_descriptor(header) else "vhd" if footer.startswith(SIGNATURES["vhd"][1]) else "raw"


def is_probed_as_disk(header: bytes) -> bool:
    """Return whether QEMU, if it had to guess, could take a file for more than raw data."""
    return bool(_OTHER_DISKS.match(header)) or any(header.startswith(text, offset) for offset, text in DISKS.values())


def is_vmdk_descriptor(header: bytes) -> bool:
    """Return whether a file is the text that names the extents of a VMDK."""
    return b"createType" in header.partition(b"\0")[0]


def has_parent(descriptor: bytes) -> bool:
    """Return whether a VMDK's descriptor is that of a snapshot or a linked clone."""
    return bool(re.search(rb'parentFileNameHint\s*=\s*"[^"]|parentCID\s*=\s*(?![fF]{8})[0-9a-fA-F]', descriptor))


def find_fault(image_format: str, header: bytes, footer: bytes, size: int) -> str:
    """Return why an image is not self-contained, to follow its name. QEMU refuses a differencing VHDX itself."""
    header, dependent, needed = header.ljust(SECTOR, b"\0"), False, 1
    if image_format == "qcow2":
        version, backing, encryption, features = struct.unpack_from(">4xIQ16xI36xQ", header)
        dependent = backing or (version > 2 and features & QCOW2_DATA_FILE)
        if encryption:
            return "is encrypted. Decrypt it with `qemu-img convert`"
    elif image_format == "vmdk":
        # With a capacity of 0, QEMU opens the extents that the embedded descriptor names.
        dependent = recognize(header[:4]) != "vmdk" or header[12:20] == bytes(8) or has_parent(header)
    elif image_format == "vhd":
        # QEMU 7.2 reads a differencing VHD as if its parent were blank.
        record = header if recognize(header) == "vhd" else footer.ljust(SECTOR, b"\0")
        capacity, kind = struct.unpack_from(">48xQ4xI", record)
        dependent, needed = kind not in (VHD_FIXED, VHD_DYNAMIC), capacity if kind == VHD_FIXED else 1
    elif image_format == "vdi":
        kind, start, block_size, blocks = struct.unpack_from("<76xI264xI28xI8xI", header)
        dependent, needed = kind not in VDI_STANDALONE, start + block_size * blocks
    if dependent:
        return f"depends on a parent disk or on other files. {FLATTEN}"
    return f"is {'incomplete' if size else 'empty'}. Copy it again" if size < needed else ""


def read_capacity(image_format: str, start: bytes) -> int:
    """Return the size of the disk that a file's first bytes declare, or 0. A VHDX needs several MiB of them."""
    if image_format == "vhdx":
        for table in range(0, len(start), VHDX_ALIGNMENT):
            if start.startswith(b"metadata", table) and (entry := start.find(VHDX_DISK_SIZE, table)) > 0:
                offset = table + int.from_bytes(start[entry + 16 : entry + 20], "little")
                return int.from_bytes(start[offset : offset + 8], "little")
        return 0
    layout = {"qcow2": ">24xQ", "vmdk": "<12xQ", "vhd": ">48xQ", "vdi": "<368xQ"}[image_format]
    (capacity,) = struct.unpack_from(layout, start[:SECTOR].ljust(SECTOR, b"\0"))
    return int(capacity) * (SECTOR if image_format == "vmdk" else 1)


def describe_node(image_format: str, file: dict[str, object]) -> dict[str, object]:
    """Return the options with which QEMU opens the node `file` in a format, and no backing file."""
    options: dict[str, dict[str, object]] = {
        "qcow2": {"backing": None},
        "vmdk": {"backing": None},
        # For most creators of a VHD, QEMU 7.2 takes the size from the geometry, which cuts off the end of the disk.
        "vhd": {"driver": "vpc", "force_size_calc": "current_size"},
    }
    return {"driver": image_format, "file": file, **options.get(image_format, {})}
