# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide which datastores get a shared transfer driver once the shared storage is mounted. No I/O."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass
from xml.etree import ElementTree

from .._api.model import root_of

# Datastore types.
IMAGE, SYSTEM = "0", "1"
SHARED_DRIVERS = ("shared", "qcow2")
LOCAL_DRIVERS = ("local", "ssh")
GUIDE = "'Protect local images and VMs' in docs/adopt.md"


@dataclass(frozen=True)
class Usage:
    """A datastore's type and transfer driver, and the IDs of its images or VMs."""

    name: str
    type: str
    driver: str
    users: tuple[str, ...]


def parse_usage(datastores: str, vms: str) -> dict[int, Usage]:
    """Read the documents of one.datastorepool.info and one.vmpool.info."""
    placed: dict[str, list[str]] = {}
    for vm in root_of(vms, "VM_POOL"):
        placed.setdefault(vm.findtext("HISTORY_RECORDS/HISTORY[last()]/DS_ID", ""), []).append(vm.findtext("ID", ""))

    def parse(item: ElementTree.Element) -> Usage:
        users = (*(image.text or "" for image in item.findall("IMAGES/ID")), *placed.get(item.findtext("ID", ""), ()))
        return Usage(item.findtext("NAME", ""), item.findtext("TYPE", ""), item.findtext("TEMPLATE/TM_MAD", ""), users)

    return {int(item.findtext("ID", "")): parse(item) for item in root_of(datastores, "DATASTORE_POOL")}


def keeps_driver(usage: Usage) -> bool:
    """Return whether a driver must stay: disks remember it, and an image datastore such as Ceph's needs its own."""
    return bool(usage.users) or (usage.type != SYSTEM and usage.driver not in SHARED_DRIVERS + LOCAL_DRIVERS)


def find_conflict(usage: Usage) -> str:
    """Return why a driver that must stay does not work on shared storage, or an empty string."""
    if usage.users and usage.type == SYSTEM and usage.driver not in SHARED_DRIVERS:
        return (
            f"The datastore {usage.name} has VMs ({_abridge(usage.users)}) with the driver {usage.driver}, which "
            f"deletes their files when they are migrated or resumed on shared storage. Do neither, and follow {GUIDE}."
        )
    if usage.users and usage.type == IMAGE and usage.driver in LOCAL_DRIVERS:
        return (
            f"The datastore {usage.name} has images ({_abridge(usage.users)}) with the driver {usage.driver}, so VMs "
            f"on shared storage cannot use them. Follow {GUIDE}."
        )
    return ""


def _abridge(ids: Collection[str], limit: int = 10) -> str:
    return ", ".join([*list(ids)[:limit], *(["..."] if len(ids) > limit else [])])
