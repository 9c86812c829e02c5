# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""List this host's disks and partitions, with a name that survives a reboot."""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from .devices import SKIPPED, read_attribute

# Links that describe a disk's contents, and vanish with them.
_CONTENT_LINKS = ("lvm-pv-uuid-", "md-")
_WORLDWIDE_LINKS = ("wwn-", "nvme-eui.")
# Other identifiers are built from a model and a serial number, which the disks of different VMs share.
_WORLDWIDE_IDS = ("naa.", "eui.")


@dataclass(frozen=True)
class Disk:
    """A block device. `aliases` has all paths that lead to it."""

    name: str
    aliases: Sequence[str] = ()
    # The worldwide identifier, if the disk has one.
    wwid: str = ""
    rotational: bool = False
    # Attached by USB, an SD card, or removable media.
    removable: bool = False
    # False for a partition, a logical volume and the like.
    whole: bool = True


def list_disks(root: Path = Path("/"), named: Sequence[str] = ()) -> Iterator[Disk]:
    """Yield the disks, their partitions, and other devices that are named. A multipath device replaces its paths."""
    links = {kind: _map_links(root, f"dev/disk/{kind}") for kind in ("by-id", "by-path")}
    for entry in sorted((root / "sys/class/block").iterdir()):
        kernel_name = entry.name.replace("!", "/")
        node = root / "dev" / kernel_name
        own = [name for name in named if Path(os.path.realpath(root / name.lstrip("/"))) == node]
        by_id, by_path = (links[kind].get(node, []) for kind in ("by-id", "by-path"))
        number = read_attribute(entry / "partition")
        disk = entry.resolve().parent if number else entry
        is_disk = not entry.name.startswith(SKIPPED) and (_is_multipath(disk) or _is_whole_disk(disk, bool(by_id)))
        # A container sees all devices of its host in /sys, and only its own in /dev.
        if not node.exists() or not (is_disk or own):
            continue
        mapped = [f"/dev/mapper/{name}"] if (name := read_attribute(entry / "dm/name")) else []
        aliases = list(dict.fromkeys([*mapped, *by_id, *by_path, *own, f"/dev/{kernel_name}"]))
        source = min(disk.glob("slaves/*"), default=disk) if _is_multipath(disk) else disk
        wwid = read_attribute(source / "wwid") or read_attribute(source / "device/wwid")
        yield Disk(
            aliases[0],
            aliases,
            (f"{wwid}-part{number}" if number else wwid) if wwid.startswith(_WORLDWIDE_IDS) else "",
            read_attribute(disk / "queue/rotational") == "1",
            _is_removable(disk, by_id),
            is_disk and not number,
        )


def _is_multipath(entry: Path) -> bool:
    return read_attribute(entry / "dm/uuid").startswith("mpath-")


def _is_whole_disk(entry: Path, has_id: bool) -> bool:
    """Exclude multipath's paths and virtual devices, except a loop device that has been given an ID."""
    if any(map(_is_multipath, entry.glob("holders/*"))):
        return False
    return (entry / "device").exists() or (entry.name.startswith("loop") and has_id)


def _is_removable(entry: Path, by_id: Sequence[str]) -> bool:
    usb = any(part.startswith("usb") for part in entry.resolve().parts)
    # The kernel marks every disk on a hot-plug SATA port as removable.
    sata = any("/ata-" in link for link in by_id)
    return usb or entry.name.startswith("mmcblk") or (read_attribute(entry / "removable") == "1" and not sata)


def _map_links(root: Path, directory: str) -> Mapping[Path, list[str]]:
    """Return each device's links in a directory, the best name first."""
    found: dict[Path, list[str]] = {}
    names = [link.name for link in (root / directory).glob("*") if not link.name.startswith(_CONTENT_LINKS)]
    for name in sorted(names, key=lambda name: (not name.startswith(_WORLDWIDE_LINKS), len(name), name)):
        found.setdefault(Path(os.path.realpath(root / directory / name)), []).append(f"/{directory}/{name}")
    return found
