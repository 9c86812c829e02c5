# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe the virtual block devices that hold a disk, and how to release it. No I/O."""

from __future__ import annotations

import re
import shlex
from collections.abc import Sequence
from dataclasses import dataclass

LVM, CRYPT, MULTIPATH, RAID, MAPPING, OTHER = "lvm", "crypt", "multipath", "raid", "mapping", "other"
# The prefixes of the UUIDs that programs give their device-mapper devices.
_PREFIXES = {"LVM": LVM, "CRYPT": CRYPT, "mpath": MULTIPATH}
_TITLES = {
    LVM: "the LVM volume group {}",
    CRYPT: "the encrypted volume {}",
    MULTIPATH: "the multipath device {}",
    RAID: "the RAID array /dev/{}",
    MAPPING: "the device-mapper device {}",
    OTHER: "/dev/{}",
}
# None of these erases data.
_RELEASE = {
    LVM: "vgchange -an {}",
    CRYPT: "cryptsetup close {}",
    RAID: "mdadm --stop /dev/{}",
    MAPPING: "dmsetup remove {}",
}


@dataclass(frozen=True)
class Holder:
    """A device that is built on a disk. `busy` means that it is mounted, or claimed by swap or a program."""

    kind: str
    name: str
    busy: bool = False

    @classmethod
    def identify(cls, device: str, name: str, uuid: str) -> Holder:
        """Classify a device by its kernel name, and by its name and UUID in device-mapper if it has them."""
        if not name:
            return cls(RAID if re.fullmatch(r"md(\d+|_\w+)", device) else OTHER, device)
        kind = _PREFIXES.get(uuid.partition("-")[0], MAPPING)
        # LVM names a device GROUP-VOLUME, and doubles the hyphens within both.
        group = name.replace("--", "/").partition("-")[0].replace("/", "-")
        return cls(kind, group if kind == LVM else name)

    def __str__(self) -> str:
        return _TITLES[self.kind].format(self.name)


def explain_holders(holders: Sequence[Holder], wipe: str) -> tuple[str, str]:
    """Return the problem and the fix for a disk with these holders, topmost first. `wipe` is the option to erase it."""
    if multipath := next((one for one in holders if one.kind == MULTIPATH), None):
        return f"it is one path of {multipath}", f"name that device instead, as in /dev/mapper/{multipath.name}"
    problem = f"it is held by {' and '.join(dict.fromkeys(map(str, holders)))}"
    if any(one.busy for one in holders):
        return f"{problem}, and is in use by a mount, swap or a program", "name a spare disk"
    if commands := format_release(holders):
        return problem, f"if that data is obsolete, run `{commands}` as root on the host, then run once with {wipe}"
    return problem, f"if its data is obsolete, stop what holds it, then run once with {wipe}"


def format_release(holders: Sequence[Holder]) -> str:
    """Return the commands that release a disk from its holders, or an empty string if there are no safe ones."""
    if any(one.busy or one.kind not in _RELEASE for one in holders):
        return ""
    # A volume group can be deactivated only when nothing is left on any of its volumes.
    steps = dict.fromkeys(_RELEASE[one.kind].format(shlex.quote(one.name)) for one in reversed(holders))
    return " && ".join(reversed(list(steps)))
