# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Restore a VM from its backup, as a new VM with new disks. Nothing is overwritten.

Each disk becomes an image that is named after the backup. The VM is marked as pending until the last step, so the
next run finds and finishes an interrupted restore.
"""

from __future__ import annotations

import base64
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from pathlib import PurePosixPath
from xml.etree.ElementTree import Element

from ....module_utils._api.client import CallError, Errno
from ....module_utils._backup.schedule import DAY_S
from ...lib.cloud import uefi
from ...lib.cloud.model import DONE, HOLD, Image, Point, Vm, number
from ...lib.cloud.system import CloudError, run
from ...lib.cloud.transfer import Report
from ...lib.cloud.writer import set_stage
from ...lib.cloud.zone import Zone
from .. import catalog, datastore, stopped_vms, upkeep
from ..access import explained_errors
from ..config import Config
from ..database import parse_body, serialize
from ..restic import Repository, Snapshot, find_snapshot
from . import vm_template
from .disks import DiskRestore, PermanentError, SavedDisk
from .disposal import OF_VM
from .nested_qcow2 import is_nested
from .vm_template import DISPOSABLE_ATTRIBUTE, ORIGIN_ATTRIBUTE, PENDING

# The files beside the disks in a snapshot.
RECORD, TPM_STATE, UEFI_VARIABLES = "vm.xml", "disk.tpm.0", "disk.uefi.0"
# A scheduled backup that is this much older than an owner's no longer tells which disks the VM has.
STALE_S = 7 * DAY_S


@dataclass(frozen=True)
class Backup:
    """One increment of a backup image. Only one that the zone does not list has the further fields."""

    image: Image
    point: Point
    directory: str = ""
    # What takes the place of the VM's saved record, and how it differs.
    record: Element | None = None
    notes: tuple[str, ...] = ()

    @property
    def name(self) -> str:
        """The name under which the backup is listed."""
        return self.image.name if self.image.id < 0 else f"{self.image.id}.{max(self.point.increment, 0)}"


def list_backups(images: Iterable[Image]) -> dict[int, list[Backup]]:
    """Return each VM's backups, oldest first."""
    found: dict[int, list[Backup]] = {}
    backups = (Backup(image, point) for image in images if image.is_usable_backup for point in image.points)
    for backup in sorted(backups, key=lambda one: (one.point.time, one.image.id, one.point.increment)):
        found.setdefault(backup.image.vm, []).append(backup)
    return found


def read_backups(config: Config, zone: Zone, parts: Iterable[Snapshot] | None = None) -> dict[int, list[Backup]]:
    """Return the VMs' backups in the configured repository. `parts` limits those of stopped VMs."""
    with explained_errors(config):
        repository_id = Repository.of(config).identify()
        if parts is None:
            found = Repository.of(config).snapshots()
            parts = {part for backup in catalog.list_backups(found) for part in catalog.list_parts(backup, found)}
    own = datastore.find(zone, repository_id)
    images = [image for image in zone.images() if image.datastore == own]
    return list_backups([*images, *stopped_vms.list_images(zone, parts)])


def find_vm(zone: Zone, candidates: Iterable[int], wanted: str) -> int:
    """Return the ID of the VM with backups that an operator has named by ID or name."""
    vms = [zone.vm(vm) for vm in candidates if not wanted.isdecimal() or vm == int(wanted)]
    matches = [vm for vm in vms if wanted.isdecimal() or vm.name == wanted]
    if not matches:
        raise CloudError(
            f"There is no backup of a VM {wanted}. List the backups with: nebula.ha.backup -e backup_list=true"
        )
    if len(matches) > 1:
        raise CloudError(f"Several VMs with backups have that name: {', '.join(map(str, matches))}. Give the ID")
    return matches[0].id


def select_latest(backups: Sequence[Backup]) -> Backup:
    """Skip an owner's backups that lack a disk of the last scheduled one. By default they have no volatile disks."""
    scheduled = [one for one in backups if one.image.job >= 0 and backups[-1].point.time - one.point.time < STALE_S]
    return next(one for one in reversed(backups) if not scheduled or one.image.disks >= scheduled[-1].image.disks)


def select_backup(backups: Sequence[Backup], wanted: str) -> Backup:
    """Return the backup with a name, or the latest if `wanted` is empty or "latest"."""
    if wanted.lower() in ("", "latest"):
        return select_latest(backups)
    matches = [backup for backup in backups if backup.name == wanted]
    if not matches:
        raise CloudError(f"The VM has no backup {wanted}. Choose one of {', '.join(one.name for one in backups)}")
    return matches[-1]


def _require_snapshot(backup: Backup, point: Point, snapshots: Iterable[Snapshot]) -> Snapshot:
    if snapshot := find_snapshot(snapshots, backup.image.vm, point):
        return snapshot
    raise PermanentError(f"Backup {backup.name} is no longer complete in the repository. Choose another")


def list_disk_files(backup: Backup, snapshots: Sequence[Snapshot]) -> dict[int, list[str]]:
    """Return the files of each disk as SNAPSHOT/PATH, from the full backup to the backup's increment."""
    layers = []
    for point in sorted(backup.image.points, key=lambda one: one.increment):
        if point.increment <= backup.point.increment:
            snapshot = _require_snapshot(backup, point, snapshots)
            names = ((PurePosixPath(path).name.split("."), snapshot.full_id + path) for path in snapshot.paths)
            layers.append({int(name[1]): path for name, path in names if name[0] == "disk" and name[1].isdecimal()})
    if partial := [disk for disk in layers[-1] if any(disk not in layer for layer in layers)]:
        raise PermanentError(f"Backup {backup.name} has only some increments of disk {partial[0]}. Choose another")
    return {disk: [layer[disk] for layer in layers] for disk in layers[-1]}


class Contents:
    """What a backup holds: the `files` of each disk, the VM's `record`, and its firmware's state if it has any."""

    def __init__(self, repository: Repository, backup: Backup) -> None:
        snapshots = repository.snapshots()
        self.files = list_disk_files(backup, snapshots)
        last = _require_snapshot(backup, backup.point, snapshots)

        def read(name: str) -> bytes:
            path = next((path for path in last.paths if PurePosixPath(path).name == name), "")
            return run(repository.command("dump", "--no-lock", last.full_id, path)) if path else b""

        record = parse_body({"body": base64.b64decode(read(RECORD))})
        if record is None or number(record, "ID") != backup.image.vm:
            raise PermanentError(f"Backup {backup.name} lacks the VM's record. Choose another")
        self.record, self.tpm_state, self.variables = record, read(TPM_STATE), read(UEFI_VARIABLES)


class VmRestore:
    """The restore of one backup."""

    def __init__(self, config: Config, zone: Zone, backup: Backup) -> None:
        self._config = config
        self._zone = zone
        self._backup = backup
        self._vm = zone.vm(backup.image.vm) if backup.record is None else replace(Vm.parse(backup.record), state=DONE)
        self._origin = f"{self._vm.id} {backup.name}"
        # The VMs that were restored from any backup of the original, with their origin.
        self._copies = {
            number(item, "ID"): origin
            for item in zone.vm_records()
            for origin in [item.findtext(f"USER_TEMPLATE/{ORIGIN_ATTRIBUTE}", "")]
            if origin.partition(" ")[0] == str(self._vm.id)
        }
        own = (vm for vm, origin in self._copies.items() if origin in (self._origin, self._origin + PENDING))
        # The VM that this restore has created, or -1.
        self.result = next(own, -1)
        # A second instance must not start with the first one's identity.
        self._is_copy = self._vm.state != DONE or bool(self._copies.keys() - {self.result})
        self._notes: list[str] = []

    def is_complete(self) -> bool:
        """Return whether an earlier run has restored this backup."""
        return self._copies.get(self.result) == self._origin

    def describe(self) -> str:
        """Tell what the restore does."""
        time = catalog.format_time(self._backup.point.time)
        if self._is_copy:
            return f"VM {self._vm} exists and stays as it is. Its state of {time} becomes a new VM, on hold."
        return f"VM {self._vm} returns as a new VM with its state of {time}. Later changes to its disks are lost."

    def execute(self, start: bool = True, report: Report | None = None) -> str:
        """Restore the VM, and return a message."""
        repository = Repository.of(self._config, self._backup.directory or upkeep.directory_of(self._backup.image))
        restore = DiskRestore(self._config, self._zone, repository, report)
        contents = restore.retry(lambda: Contents(repository, self._backup))
        record = contents.record if self._backup.record is None else self._backup.record
        files, variables = contents.files, contents.variables
        if self.result < 0:
            saved = {
                key: SavedDisk(self._name_image(key), number(disk, "DATASTORE_ID"), files[key], is_nested(disk))
                for disk in record.findall("TEMPLATE/DISK")
                if (key := number(disk, "DISK_ID")) in files
            }
            restored = restore.execute(saved)
            self._zone = restore.zone
            self.result = self._create(record, restored)
        owner = self._find_owner(record)
        self._hand_over_images(record, owner)

        def set_attributes(origin: str) -> None:
            attributes = vm_template.build_user_template(record, origin, base64.b64encode(contents.tpm_state).decode())
            self._zone.call("one.vm.update", self.result, serialize(attributes), 0)

        set_attributes(self._origin + PENDING)
        vm = self._zone.vm(self.result)
        if variables and vm.state == HOLD:
            uefi.restore_variables(self._config, self._zone, record, vm, variables)
        bits = [number(record, f"PERMISSIONS/{who}_{what}") for who in ("OWNER", "GROUP", "OTHER") for what in "UMA"]
        if owner[1] != number(record, "GID"):
            # The VM was not shared with that group.
            bits[3:6] = 0, 0, 0
        self._zone.call("one.vm.chmod", self.result, *bits)
        self._zone.call("one.vm.chown", self.result, *owner)
        renamed = vm.name != self._vm.name
        if renamed or not start:
            addresses = ", with new addresses" if renamed else ""
            self._notes.append(f"It is on hold{addresses}; to start it: onevm release {vm.id}")
        elif vm.state == HOLD:
            self._zone.call("one.vm.action", "release", vm.id)
        set_attributes(self._origin)
        time = catalog.format_time(self._backup.point.time)
        return " ".join([f"VM {self._vm} of {time} was restored as {vm}.", *self._backup.notes, *self._notes])

    def _name_image(self, disk: int) -> str:
        return f"restored-{self._vm.id}-{self._backup.name}-disk-{disk}"

    def _create(self, record: Element, restored: dict[int, int]) -> int:
        """Create the VM on hold. If the original's addresses are taken, it becomes a copy."""

        def allocate(is_copy: bool) -> int:
            template, self._notes = vm_template.build(record, restored, self._zone.images(), not is_copy)
            vm_template.set_text(template, "NAME", f"{self._vm.name[:110]}-restored" if is_copy else self._vm.name)
            vm_template.set_text(template, ORIGIN_ATTRIBUTE, self._origin + PENDING)
            return int(self._zone.call("one.vm.allocate", serialize(template), True))

        try:
            return allocate(self._is_copy)
        except CallError as error:
            if self._is_copy or not error.refused or "Cannot get IP/MAC lease" not in error.failure.detail:
                raise
        return allocate(True)

    def _find_owner(self, record: Element) -> tuple[int, int]:
        """Return the original's user and group, as far as they still exist."""
        users = {
            number(user, "ID"): number(user, "GID") for user in self._zone.read("one.userpool.info").findall("USER")
        }
        user, group = number(record, "UID"), number(record, "GID")
        if user not in users:
            self._notes.append(f"Its owner {record.findtext('UNAME')} no longer exists, so it belongs to oneadmin.")
            return 0, 0
        groups = {number(one, "ID") for one in self._zone.read("one.grouppool.info").findall("GROUP")}
        return user, group if group in groups else users[user]

    def _hand_over_images(self, record: Element, owner: tuple[int, int]) -> None:
        """Bind the images to the VM, free their names, and give them to the VM's owner."""
        disks = self._zone.read("one.vm.info", self.result).findall("TEMPLATE/DISK")
        disposable = {number(disk, "IMAGE_ID"): bool(disk.findtext(DISPOSABLE_ATTRIBUTE)) for disk in disks}
        names = {self._name_image(number(disk, "DISK_ID")) for disk in record.findall("TEMPLATE/DISK")}
        suffix = f"-of-{self.result}"
        for image in self._zone.images():
            if image.id in disposable and image.owner == 0 and image.name.removesuffix(suffix) in names:
                set_stage(self._zone, image.id, *((OF_VM, self.result) if disposable[image.id] else ()))
                if image.name in names:
                    self._zone.call("one.image.rename", image.id, image.name + suffix)
                try:
                    self._zone.call("one.image.chown", image.id, *owner)
                except CallError as error:
                    if error.failure.errno != Errno.AUTHORIZATION:
                        raise
                    self._notes.append(f"Its image {image.id} exceeds the owner's quota, so it belongs to oneadmin.")
