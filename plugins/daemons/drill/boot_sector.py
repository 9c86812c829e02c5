# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A guest that needs no download: it keeps reading its disk's second sector, and writes each typed key there.

QEMU's monitor shows the guest's memory, so the disk is seen as the guest sees it, on any kind of datastore.
"""

from __future__ import annotations

import re
from collections.abc import Callable

# The BIOS passes the boot drive in dl.
_CODE = bytes.fromhex(
    "31c0 8ed8 8ec0 fb"  # xor ax, ax; mov ds, ax; mov es, ax; sti
    "b90200 b600"  # mov cx, 2; mov dh, 0
    "f4"  # again: hlt
    "bb0080 b80102 cd13"  # mov bx, 0x8000; mov ax, 0x201; int 0x13 (read)
    "b401 cd16 74f1"  # mov ah, 1; int 0x16; jz again (no key)
    "b400 cd16"  # mov ah, 0; int 0x16
    "bb0082 8807 b80103 cd13"  # mov bx, 0x8200; mov [bx], al; mov ax, 0x301; int 0x13 (write)
    "ebe1"  # jmp again
)
FIRST_MARK = "a"
DISK = (_CODE.ljust(510, b"\0") + b"\x55\xaa" + FIRST_MARK.encode()).ljust(4 * 2**20, b"\0")
# Runs a command of QEMU's human monitor.
Monitor = Callable[[str], str]


def _peek(monitor: Monitor, address: int, size: int) -> str:
    return bytes.fromhex("".join(re.findall(r" 0x(\w\w)\b", monitor(f"xp /{size}xb {address:#x}")))).decode("latin1")


def read_mark(monitor: Monitor) -> str:
    """Return the letter that the guest has last read from its disk."""
    return _peek(monitor, 0x8000, 1)


def write_mark(monitor: Monitor, letter: str) -> bool:
    """Type a letter unless the disk has it, and return whether it had."""
    if read_mark(monitor) == letter:
        return True
    monitor(f"sendkey {letter}")
    return False


def read_screen(monitor: Monitor) -> str:
    """Return the VGA text, in which the NIC's firmware (iPXE) shows its DHCP lease."""
    return _peek(monitor, 0xB8000, 80 * 25 * 2)[::2]
