# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the VMs' backups that a restored control plane does not list, because they were made after its own.

The IDs in their records may since have been issued to other objects, so each is checked before it is used.
"""

from __future__ import annotations

import copy
import re
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from xml.etree.ElementTree import Element

from ...lib.cloud.model import READY, Image, Point, Vm, number
from ...lib.cloud.system import CloudError
from ...lib.cloud.zone import Zone
from .. import catalog
from ..config import Config
from ..rekey import list_repositories
from ..restic import CONTROL_PLANE, Repository, Snapshot
from ..vm_plan import UNSCHEDULED
from .vm import Backup, Contents, select_latest
from .vm_template import remove, set_text

ONEADMIN, UNKNOWN = 0, -1
UNCONFIRMED = "The control plane does not list that backup, so check the data."


def list_chains(directory: str, snapshots: Iterable[Snapshot]) -> Iterator[Backup]:
    """Yield the VMs' backups among snapshots, which are oldest first. An increment must follow the one before it."""
    chains: dict[int, tuple[Point, ...]] = {}
    for snapshot in snapshots:
        files = re.findall(r"(?m)/disk\.(\d+)\.(\d+)$", "\n".join(snapshot.paths))
        if not files or (vm := snapshot.vm) < 0:
            continue
        point = Point(int(snapshot.time), max(int(increment) for _disk, increment in files), snapshot.id)
        earlier = chains.pop(vm, ()) if point.increment else ()
        if len(earlier) == point.increment:
            chains[vm] = (*earlier, point)
            disks, job = frozenset(int(disk) for disk, _increment in files), -1 if UNSCHEDULED in snapshot.tags else 0
            yield Backup(
                Image(-1, snapshot.id, READY, -1, vm=vm, points=chains[vm], job=job, disks=disks), point, directory
            )


def drop_foreign(saved: Element, pools: Mapping[str, Sequence[Element]]) -> tuple[Element, list[str]]:
    """Return a VM's record without what is missing from the zone or is somebody else's now, and a note on each loss."""
    record, notes = copy.deepcopy(saved), []

    def find(kind: str, oid: str | None, name: str | None) -> Element | None:
        matches = (one for one in pools[kind] if one.findtext("ID") == oid and name in (None, one.findtext("NAME")))
        return next(matches, None)

    def is_own(kind: str, oid: str | None, name: str | None = None) -> bool:
        found = find(kind, oid, name)
        return found is not None and (
            number(found, "UID") in (ONEADMIN, number(record, "UID")) or number(found, "GID") == number(record, "GID")
        )

    for kind, oid, name in (("user", "UID", "UNAME"), ("group", "GID", "GNAME")):
        if find(kind, record.findtext(oid), record.findtext(name, "")) is None:
            set_text(record, oid, UNKNOWN)
    template = record.findall("TEMPLATE")[0]
    remove(template, "SECURITY_GROUP_RULE")
    for disk in template.findall("DISK[IMAGE_ID]"):
        if not is_own("image", disk.findtext("IMAGE_ID"), disk.findtext("IMAGE")):
            set_text(disk, "IMAGE_ID", UNKNOWN)
    for group in template.findall("VMGROUP"):
        if not is_own("vmgroup", group.findtext("VMGROUP_ID")):
            template.remove(group)
            notes.append("Its VM group is missing.")
    nics = template.findall("*[NETWORK_ID]")
    lost = [nic for nic in nics if not is_own("vn", nic.findtext("NETWORK_ID"), nic.findtext("NETWORK"))]
    parents = {nic.findtext("NAME", "") for nic in lost}
    for nic in nics:
        wanted = re.findall(r"\d+", nic.findtext("SECURITY_GROUPS", ""))
        if nic in lost or nic.findtext("PARENT") in parents:
            template.remove(nic)
            notes.append(f"Its NIC in the network {nic.findtext('NETWORK')} was left out.")
        elif missing := [oid for oid in wanted if not is_own("secgroup", oid)]:
            set_text(nic, "SECURITY_GROUPS", ",".join(oid for oid in wanted if oid not in missing))
            notes.append(f"Its security group {', '.join(missing)} is missing.")
    for boot in template.findall("OS/BOOT") if lost else ():
        boot.text = ",".join(one for one in (boot.text or "").split(",") if not one.startswith("nic"))
    return record, notes


class Search:
    """The search for the VMs that are newer than `since`, and for backups of the VMs `unsaved`.

    `errors` has what could not be read, which must keep no other VM from being restored.
    """

    def __init__(self, config: Config, zone: Zone, since: float, unsaved: Collection[int]) -> None:
        self._config = config
        self._zone = zone
        self._since = since
        self._unsaved = unsaved
        self.errors: list[str] = []

    def execute(self) -> Iterator[tuple[Element, Backup]]:
        """Yield each VM's record, made safe to use, and its last backup."""
        pools = {kind: self._zone.pool(kind) for kind in ("image", "secgroup", "vmgroup", "vn")}
        pools.update({kind: list(self._zone.read(f"one.{kind}pool.info")) for kind in ("group", "user")})
        for vm, backups in sorted(self._list_backups().items()):
            backup = select_latest(sorted(backups, key=lambda one: one.point.time))
            try:
                if (saved := self._read_wanted(vm, backup)) is not None:
                    record, notes = drop_foreign(saved, pools)
                    yield record, replace(backup, record=record, notes=(UNCONFIRMED, *notes))
            except CloudError as error:
                self.errors.append(f"VM {vm}: {error}")

    def _list_backups(self) -> dict[int, list[Backup]]:
        found: dict[int, list[Backup]] = {}
        try:
            directories = list_repositories(self._config)
        except CloudError as error:
            self.errors.append(str(error))
            return found
        for directory in directories:
            try:
                snapshots = Repository.of(self._config, directory).snapshots()
            except CloudError as error:
                self.errors.append(f"{directory}: {error}")
                continue
            if directory == CONTROL_PLANE:
                # A stopped VM's snapshot that no backup uses may be from a disk that was changing.
                used = {part for one in catalog.list_backups(snapshots) for part in one.values(catalog.USES)}
                snapshots = [one for one in snapshots if one.id in used]
            for backup in list_chains(directory, snapshots):
                found.setdefault(backup.image.vm, []).append(backup)
        return found

    def _read_wanted(self, vm: int, backup: Backup) -> Element | None:
        """Return the record in a backup that is to be restored. A VM's time of creation tells a reissued ID."""
        is_later, is_unsaved = backup.point.time >= self._since, vm in self._unsaved
        if not (is_later or is_unsaved):
            return None
        created = self._zone.vm(vm).created
        if not is_unsaved and 0 < created < self._since:
            return None
        record = Contents(Repository.of(self._config, backup.directory), backup).record
        is_wanted = is_unsaved if Vm.parse(record).created == created else is_later
        return record if is_wanted else None
