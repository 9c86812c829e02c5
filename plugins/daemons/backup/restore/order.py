# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide in which order the images and VMs of a cloud are restored. No I/O."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass
from xml.etree.ElementTree import Element

from ...lib.cloud.model import Image, number


@dataclass(frozen=True)
class Item:
    """An image or a VM to restore, with its bytes. A VM `needs` the images that have these IDs."""

    is_vm: bool
    id: int
    title: str = ""
    size: int = 0
    priority: int = 0
    starts: bool = False
    needs: frozenset[int] = frozenset()


def list_needs(record: Element, images: Iterable[Image]) -> frozenset[int]:
    """Return the images that a restored VM uses: its CDs, its kernel and its context's files, but not its disks."""
    cds = (disk for disk in record.findall("TEMPLATE/DISK") if "CDROM" in disk.findtext("TYPE", "").upper())
    ids = {number(disk, "IMAGE_ID") for disk in cds}
    ids |= {number(record, f"TEMPLATE/OS/{name}_DS_ID") for name in ("KERNEL", "INITRD")}
    sources = re.findall(r"(\S+):'", record.findtext("TEMPLATE/CONTEXT/FILES_DS", ""))
    return frozenset(image.id for image in images if image.id in ids or image.source in sources)


def sort_items(items: Collection[Item]) -> list[Item]:
    """Put the VMs that were running first, then the other VMs, each after its images, and the other images last.

    VMs are ordered by their HA priority. Otherwise the smallest comes first, which shortens the average wait.
    """
    images = sorted((one for one in items if not one.is_vm), key=lambda one: (one.size, one.id))
    vms = sorted((one for one in items if one.is_vm), key=lambda one: (not one.starts, -one.priority, one.size, one.id))
    ordered = [item for vm in vms for item in (*(image for image in images if image.id in vm.needs), vm)]
    return list(dict.fromkeys([*ordered, *images]))


def select_next(waiting: Sequence[Item], running: Collection[Item], slots: int) -> list[Item]:
    """Return the sorted items that begin now. A VM that waits for an image leaves its slot to the next item."""
    unfinished = {one.id for one in (*waiting, *running) if not one.is_vm}
    return [one for one in waiting if not one.needs & unfinished][: max(slots - len(running), 0)]
