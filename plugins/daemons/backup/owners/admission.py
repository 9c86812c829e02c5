# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether a backup may proceed, however it was started: by a button, a scheduled action or a job. No I/O."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from xml.etree.ElementTree import Element

from ...lib.cloud.model import INCREMENT, Image, Vm, number
from .settings import CONFIG

# Each backup takes one of the 15 threads of the driver that also starts VMs after a failover.
MAX_RUNNING = 5


def _adds_increment(record: Element) -> bool:
    return record.findtext(f"{CONFIG}/MODE") == INCREMENT and Vm.parse(record).chain >= 0


def _list_dropped(record: Element, images: Sequence[Image]) -> list[Image]:
    """Return the backups that oned 7.4.0 deletes after this one (Backups::remove_last)."""
    keep = number(record, f"{CONFIG}/KEEP_LAST", 0)
    own = sorted((image for image in images if image.vm == number(record, "ID")), key=lambda image: image.id)
    return own[: max(len(own) + 1 - keep, 0)] if keep and not _adds_increment(record) else []


def find_conflict(record: Element, images: Sequence[Image]) -> str:
    """Return how a VM's backup would harm its scheduled ones, or an empty string."""
    if any(image.is_retained for image in _list_dropped(record, images)):
        return (
            "KEEP_LAST would delete scheduled backups. Clear the number of backups to keep in its backup configuration"
        )
    return ""


def find_excess(
    record: Element, images: Sequence[Image], running: Sequence[int], limit: int, exempt: Collection[int] = ()
) -> str:
    """Return which limit a tenant's backup exceeds, if any. `running` has the owners of other VMs that are in one.

    Backups in the datastores `exempt` are neither limited nor counted.
    """
    if number(record, f"{CONFIG}/LAST_DATASTORE_ID") in exempt:
        return ""
    owner, dropped = number(record, "UID"), _list_dropped(record, images)
    kept = {
        one.id: len(one.points)
        for one in images
        if one.owner == owner and not one.is_retained and one not in dropped and one.datastore not in exempt
    }
    keep, chain = number(record, f"{CONFIG}/KEEP_LAST", 0), Vm.parse(record).chain
    if keep and chain in kept:
        kept[chain] = min(kept[chain], keep - 1)
    if not limit:
        return "this cloud makes only scheduled backups"
    if sum(kept.values()) + running.count(owner) >= limit:
        return f"its owner has reached the limit of {limit} backups, besides the scheduled ones. Delete one first"
    return "too many backups are running. Try again later" if len(running) >= MAX_RUNNING else ""
