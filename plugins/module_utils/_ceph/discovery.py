# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""List this host's whole disks, with a name that survives a reboot."""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from .devices import SKIPPED

# Links that describe a disk's contents, and vanish with them.
_CONTENT_LINKS = ("lvm-pv-uuid-", "md-")
_WORLDWIDE_LINKS = ("wwn-", "nvme-eui.")
# Other identifiers are built from a model and a serial number, which the disks of different VMs share.
_WORLDWIDE_IDS = ("naa.", "eui.")


@dataclass(frozen=True)
class Disk:
    """A whole disk or a multipath device. `aliases` has all paths that lead to it."""

    name: str
    aliases: Sequence[str] = ()
    # The worldwide identifier, if the disk has one.
    wwid: str = ""
    rotational: bool = False
    # Attached by USB, an SD card, or removable media.
    removable: bool = False
    # Why Ceph could not write to the disk.
    unwritable: str = ""


def list_disks(root: Path = Path("/")) -> Iterator[Disk]:
    """Yield the disks. A multipath device replaces its paths."""
    links = {kind: _map_links(root, f"dev/disk/{kind}") for kind in ("by-id", "by-path")}
    for entry in sorted((root / "sys/class/block").iterdir()):
        kernel_name = entry.name.replace("!", "/")
        by_id, by_path = (links[kind].get(root / "dev" / kernel_name, []) for kind in ("by-id", "by-path"))
        # A container sees all devices of its host in /sys, and only its own in /dev.
        if (
            entry.name.startswith(SKIPPED)
            or (entry / "partition").exists()
            or not (root / "dev" / kernel_name).exists()
        ):
            continue
        aliases = [*by_id, *by_path, f"/dev/{kernel_name}"]
        source = entry
        if _is_multipath(entry):
            aliases.insert(0, f"/dev/mapper/{_read(entry / 'dm/name')}")
            source = min(entry.glob("slaves/*"), default=entry)
        elif not _is_whole_disk(entry, bool(by_id)):
            continue
        wwid = _read(source / "wwid") or _read(source / "device/wwid")
        yield Disk(
            aliases[0],
            aliases,
            wwid if wwid.startswith(_WORLDWIDE_IDS) else "",
            _read(entry / "queue/rotational") == "1",
            _is_removable(entry, by_id),
            _explain_unwritable(entry),
        )


def _is_multipath(entry: Path) -> bool:
    return _read(entry / "dm/uuid").startswith("mpath-")


def _is_whole_disk(entry: Path, has_id: bool) -> bool:
    """Exclude multipath's paths and virtual devices, except a loop device that has been given an ID."""
    if any(map(_is_multipath, entry.glob("holders/*"))):
        return False
    return (entry / "device").exists() or (entry.name.startswith("loop") and has_id)


def _is_removable(entry: Path, by_id: Sequence[str]) -> bool:
    usb = any(part.startswith("usb") for part in entry.resolve().parts)
    # The kernel marks every disk on a hot-plug SATA port as removable.
    sata = any("/ata-" in link for link in by_id)
    return usb or entry.name.startswith("mmcblk") or (_read(entry / "removable") == "1" and not sata)


def _explain_unwritable(entry: Path) -> str:
    if _read(entry / "queue/zoned") == "host-managed":
        return "it is a zoned disk, which takes only sequential writes"
    return "it is read-only" if _read(entry / "ro") == "1" else ""


def _map_links(root: Path, directory: str) -> Mapping[Path, list[str]]:
    """Return each device's links in a directory, the best name first."""
    found: dict[Path, list[str]] = {}
    names = [link.name for link in (root / directory).glob("*") if not link.name.startswith(_CONTENT_LINKS)]
    for name in sorted(names, key=lambda name: (not name.startswith(_WORLDWIDE_LINKS), len(name), name)):
        found.setdefault(Path(os.path.realpath(root / directory / name)), []).append(f"/{directory}/{name}")
    return found


def _read(path: Path) -> str:
    try:
        return path.read_text(errors="replace").strip()
    except OSError:
        return ""
