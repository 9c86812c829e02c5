# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare a disk file's header with its declared format. The content can refuse a format, but never selects one."""

from __future__ import annotations

import re
import struct
from pathlib import PurePosixPath

from .model import FORMATS, InputError

SECTOR = 512
# The embedded descriptor of a VMDK takes the 20 sectors after the header.
HEADER_SIZE = 21 * SECTOR
# The offset and the signature of each format, and of each program that compresses files.
SIGNATURES = {
    "qcow2": (0, b"QFI\xfb"),
    "vmdk": (0, b"KDMV"),
    "vhdx": (0, b"vhdxfile"),
    "vhd": (0, b"conectix"),
    "vdi": (64, b"\x7f\x10\xda\xbe"),
    "gzip": (0, b"\x1f\x8b\x08"),
    "xz": (0, b"\xfd7zXZ\0"),
    "zstd": (0, b"\x28\xb5\x2f\xfd"),
    "bzip2": (4, b"1AY&SY"),
    "zip": (0, b"PK\x03\x04"),
}
QCOW2_DATA_FILE = 4
VHD_FIXED, VHD_DYNAMIC = 2, 3
VDI_STANDALONE = (1, 2)
FLATTEN = "Export a full clone, or merge them where the disk comes from"


def from_name(name: str) -> str:
    """Return the format that a file's extension declares, or an empty string."""
    return FORMATS.get(PurePosixPath(name.lower().removesuffix(".gz")).suffix, "")


def recognize(header: bytes, footer: bytes = b"") -> str:
    """Return what a file looks like. A fixed VHD has only a footer."""
    for name, (offset, signature) in SIGNATURES.items():
        if header.startswith(signature, offset):
            return name
    return "vmdk" if is_vmdk_descriptor(header) else "vhd" if footer.startswith(SIGNATURES["vhd"][1]) else "raw"


def is_vmdk_descriptor(header: bytes) -> bool:
    """Return whether a file is the text that names the extents of a VMDK."""
    return b"createType" in header.partition(b"\0")[0]


def select(name: str, declared: str, requested: str, content: str) -> str:
    """Return a file's format. `requested` is the operator's, for a file that is not what the source declares."""
    if content in (declared, requested):
        return content
    # A guest can write any header to its raw disk.
    if declared == requested == "raw":
        return "raw"
    if content not in FORMATS.values():
        raise InputError(f"{name} is compressed with {content}. Decompress it")
    doubt = "If it is a raw disk whose guest wrote that header, use raw" if declared == "raw" else "Or copy it again"
    raise InputError(
        f"{name} should be {declared}, but looks like {content}. If it is, set import_vm_format: "
        f"`-e import_vm_format={content}`. {doubt}"
    )


def has_parent(descriptor: bytes) -> bool:
    """Return whether a VMDK's descriptor is that of a snapshot or a linked clone."""
    return bool(re.search(rb'parentFileNameHint\s*=\s*"[^"]|parentCID\s*=\s*(?![fF]{8})[0-9a-fA-F]', descriptor))


def check_header(name: str, image_format: str, header: bytes, footer: bytes, size: int) -> None:
    """Raise InputError unless an image is self-contained. QEMU refuses a differencing VHDX itself."""
    header, dependent, needed = header.ljust(SECTOR, b"\0"), False, 1
    if image_format == "qcow2":
        version, backing, encryption, features = struct.unpack_from(">4xIQ16xI36xQ", header)
        dependent = backing or (version > 2 and features & QCOW2_DATA_FILE)
        if encryption:
            raise InputError(f"{name} is encrypted. Decrypt it with `qemu-img convert`")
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
        raise InputError(f"{name} depends on a parent disk or on other files. {FLATTEN}")
    if size < needed:
        raise InputError(f"{name} is {'incomplete' if size else 'empty'}. Copy it again")
