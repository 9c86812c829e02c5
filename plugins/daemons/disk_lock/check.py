# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that no QEMU has a VM's disks open: `check SCOPE VM_DIRECTORY`, with the VM on stdin."""

from __future__ import annotations

import fcntl
import os
import struct
import sys
from collections import defaultdict
from contextlib import suppress
from pathlib import Path
from xml.etree.ElementTree import Element, fromstring

from ..lib.disks.rbd import Image
from . import waiting
from .pool import Access, NoPoolError, connect
from .rules import InUseError

# The exit status for a disk that is open. After any other failure the driver asks another host.
IN_USE = 3
LIMIT_S = 30
# QEMU locks this byte of a file that it writes to (RAW_LOCK_PERM_BASE + 1, block/file-posix.c in 7.2 and 10.0).
WRITE_BYTE = 101
_FLOCK = struct.Struct("hhqqi4x")


def is_written(path: Path) -> bool:
    """Return whether a QEMU on any host has a file open for writing."""
    with suppress(FileNotFoundError), path.open("rb") as file:
        wanted = _FLOCK.pack(fcntl.F_WRLCK, os.SEEK_SET, WRITE_BYTE, 1, 0)
        return bool(_FLOCK.unpack(fcntl.fcntl(file, fcntl.F_OFD_GETLK, wanted))[0] != fcntl.F_UNLCK)
    return False


def require_closed(vm: Element, directory: Path, with_images: bool) -> None:
    """Raise InUseError if one of a VM's disks is open, other than a read-only or shareable one."""
    images: dict[Access, set[str]] = defaultdict(set)
    for disk in vm.iterfind("TEMPLATE/DISK"):
        if any(disk.findtext(mark, "").upper() == "YES" for mark in ("READONLY", "SHAREABLE")):
            continue
        if "RBD" in (disk.findtext(key, "").upper() for key in ("TYPE", "DISK_TYPE")):
            pool, _slash, image = Image.of_disk(int(vm.findtext("ID", "")), disk).name.rpartition("/")
            images[Access(pool, *(disk.findtext(f"CEPH_{key}", "") for key in ("USER", "CONF", "KEY")))].add(image)
        elif is_written(path := directory / f"disk.{disk.findtext('DISK_ID')}"):
            raise InUseError(f"The disk is open in a QEMU ({path}). Follow nebula-ha status, which names its node")
    for access, names in images.items() if with_images else ():
        with suppress(NoPoolError), connect(access) as connected:
            connected.require_free(names, waiting.read_fenced())


def main(arguments: list[str]) -> int:
    """Check a VM; with the scope `files`, only its disks outside Ceph. The error output reaches its owner."""
    waiting.limit_time(LIMIT_S)
    vm = fromstring(sys.stdin.buffer.read())
    try:
        waiting.repeat_while_in_use(lambda: require_closed(vm, Path(arguments[1]), arguments[0] != "files"))
    except (InUseError, OSError) as error:
        print(error, file=sys.stderr)
        return IN_USE if isinstance(error, InUseError) else 1
    return 0
