# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Delete the image of a restored disk that was not persistent once its VM is terminated, as the disk would have been.

Two marks must agree: the image's, which only those can set who could also delete it, and that of the VM's disk, which
is lost when the disk is detached. In any doubt the image stays, and becomes an ordinary one.
"""

from __future__ import annotations

import enum
import time
from collections.abc import Iterable
from xml.etree.ElementTree import Element

from ...lib.cloud.model import DONE, READY, USED_PERSISTENT, Image, number
from ...lib.cloud.writer import set_stage
from ...lib.cloud.zone import Zone
from ...lib.journal import log
from ...lib.refusals import logging_refusal
from ..state import RESTORED_ATTRIBUTE
from .vm_template import DISPOSABLE_ATTRIBUTE

# The stage of such an image, which is followed by its VM's ID.
OF_VM = "of-vm"
# The time in which the owner can still lock or reuse the image, and the interval of the service's checks.
GRACE_S = INTERVAL_S = 60
# oned releases a VM's images just before it records the VM's end.
RELEASE_S = 60


class Fate(enum.Enum):
    """What happens to an image."""

    WAIT = enum.auto()
    KEEP = enum.auto()
    DELETE = enum.auto()


def find_vm(image: Image) -> int:
    """Return the VM with which an image is to be deleted, or -1."""
    stage, vm, *_rest = (*image.restore, "", "")
    return int(vm) if stage == OF_VM and vm.isascii() and vm.isdecimal() and len(vm) < 10 else -1


def decide(item: Element, record: Element, templates: Iterable[Element], now: float) -> Fate:
    """Decide on a marked image, given its document, its VM's, and all VM templates."""
    image, ended = Image.parse(item), number(record, "ETIME", 0)
    if image.id not in {number(disk, "IMAGE_ID") for disk in record.findall(f"TEMPLATE/DISK[{DISPOSABLE_ATTRIBUTE}]")}:
        return Fate.KEEP
    if number(record, "STATE") != DONE or now < ended + GRACE_S:
        return Fate.WAIT
    disks = (disk for template in templates for disk in template.findall("TEMPLATE/DISK"))
    is_unused = (
        image.state == READY
        and image.persistent
        and image.owner in (number(record, "UID"), 0)
        and item.find("LOCK") is None
        # MODTIME is when a VM last released the image. A restore of the control plane ends VMs without doing so.
        and 0 <= ended - number(item, "MODTIME") <= RELEASE_S
        and not any(number(disk, "IMAGE_ID") == image.id or disk.findtext("IMAGE") == image.name for disk in disks)
    )
    return Fate.DELETE if is_unused else Fate.KEEP


def dispose(zone: Zone) -> None:
    """Delete or keep the marked images that their VM no longer uses."""
    marked = [image for image in zone.images() if find_vm(image) >= 0 and image.state != USED_PERSISTENT]
    if not marked or zone.attributes().get(RESTORED_ATTRIBUTE):
        return
    templates = zone.pool("template")
    for image in marked:
        with logging_refusal(f"The restored image {image} stays"):
            item = zone.read("one.image.info", image.id)
            vm = find_vm(Image.parse(item))
            fate = decide(item, zone.record(vm), templates, time.time()) if vm >= 0 else Fate.WAIT
            if fate is Fate.DELETE:
                zone.call("one.image.delete", image.id, False)
                log(f"Deleting the image {image}, a restored disk of the terminated VM {vm}")
            elif fate is Fate.KEEP and item.find("LOCK") is None:
                set_stage(zone, image.id)


class Disposal:
    """The leader's regular check."""

    def __init__(self) -> None:
        self._due = 0.0

    def poll(self, zone: Zone) -> None:
        """Check the images if that is due."""
        if time.monotonic() >= self._due:
            self._due = time.monotonic() + INTERVAL_S
            dispose(zone)
