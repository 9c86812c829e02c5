# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse fstab and the kernel's mount table, which can be read even while a storage server is unresponsive."""

from __future__ import annotations

import re
from dataclasses import dataclass


@dataclass(frozen=True)
class Mount:
    """A mounted file system."""

    fstype: str
    source: str
    options: tuple[str, ...] = ()


def parse_mounts(mountinfo: str) -> dict[str, Mount]:
    """Map each mount point to its topmost mount. The format is that of proc_pid_mountinfo(5)."""
    mounts = {}
    for line in mountinfo.split("\n"):
        before, separator, after = line.partition(" - ")
        if separator:
            fstype, source, options = after.split(" ", 2)
            mounts[_unescape(before.split(" ")[4])] = Mount(fstype, _unescape(source), tuple(options.split(",")))
    return mounts


def read_mounts() -> dict[str, Mount]:
    """Read the mounts of this process."""
    with open("/proc/self/mountinfo", encoding="utf-8", errors="replace") as handle:
        return parse_mounts(handle.read())


def find_fstab_entries(fstab: str, path: str) -> list[list[str]]:
    """Return the fields of each line of fstab(5) that has this mount point."""
    entries = ([_unescape(field) for field in line.partition("#")[0].split()] for line in fstab.split("\n"))
    return [fields for fields in entries if fields[1:2] == [path]]


def _unescape(field: str) -> str:
    return re.sub(r"\\([0-7]{3})", lambda match: chr(int(match[1], 8)), field)


def find_nfs_servers(mounts: str) -> list[str]:
    """Return the IPv4 addresses behind the datastores' NFS mounts, which the inventory may name by DNS."""
    return re.findall(r"(?m)^\S+ /var/lib/one\S* nfs4? \S*\baddr=([0-9.]+)(?=[, ])", mounts)
