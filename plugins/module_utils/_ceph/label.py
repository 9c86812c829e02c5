# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse the BlueStore label at the start of an OSD's disk. No I/O.

Preflight reads disks before Ceph's tools are installed. The format is that of bluestore_bdev_label_t::encode in
src/os/bluestore/bluestore_types.cc (Ceph 16.2 and 18.2).
"""

from __future__ import annotations

import struct
from contextlib import suppress
from dataclasses import dataclass
from io import BytesIO

MAGIC = b"bluestore block device\n"
UUID_LENGTH = 36
# After the UUID and its line break: the encoding's header, the UUID again, the size and the creation time.
_FIXED_LENGTH = 6 + 16 + 8 + 8


@dataclass(frozen=True)
class Label:
    """The identity of an OSD. Only `uuid` is set until the OSD's creation has finished."""

    uuid: str
    fsid: str = ""
    osd: int | None = None


def parse_label(block: bytes) -> Label | None:
    """Parse a device's first 4 KiB. Return None if they hold no label. The OSD's key in the label is dropped."""
    if not block.startswith(MAGIC):
        return None
    stream = BytesIO(block[len(MAGIC) :])
    uuid = stream.read(UUID_LENGTH + 1).decode("ascii", "replace").strip()
    stream.read(_FIXED_LENGTH)

    def read_number() -> int:
        return int(struct.unpack("<I", stream.read(4))[0])

    def read_string() -> str:
        return stream.read(read_number()).decode("ascii", "replace")

    with suppress(struct.error, KeyError, ValueError):
        read_string()  # the description
        meta = {read_string(): read_string() for _entry in range(read_number())}
        if meta["ready"] == "ready":
            return Label(uuid, meta["ceph_fsid"], int(meta["whoami"]))
    return Label(uuid)
