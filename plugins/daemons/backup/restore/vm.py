# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Restore a VM from its backup, as a new VM with new disks. Nothing is overwritten.

OpenNebula turns each disk into an image that is named after the backup. The VM is marked as pending until the last
step, so the next run finds and finishes an interrupted restore.
"""

from __future__ import annotations

import base64
import math
from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from pathlib import PurePosixPath
from xml.etree.ElementTree import Element

from ....module_utils._api.client import CallError
from ....module_utils._api.model import template_text
from ....module_utils._backup.location import S3
from .. import catalog, datastore
from ..access import explained_errors
from ..config import SERVER, Config
from ..database import parse_body, serialize
from ..images import is_in_ceph
from ..model import DONE, ERROR, HOLD, READY, Image, Point, number
from ..restic import VMS, Repository
from ..system import BackupError, is_reachable, remote, require_space, run, summarize
from ..zone import Zone, wait_for
from . import vm_template
from .vm_template import ORIGIN_ATTRIBUTE, PENDING

DEFAULT_DATASTORE = 1
# One host holds a chain and its merged copy. A host of the datastore's BRIDGE_LIST then holds that and its conversion.
STAGED_COPIES = 2


@dataclass(frozen=True)
class Backup:
    """One increment of a backup image."""

    image: Image
    point: Point

    @property
    def name(self) -> str:
        """The name under which the backup is listed."""
        return f"{self.image.id}.{max(self.point.increment, 0)}"


def list_backups(images: Iterable[Image]) -> dict[int, list[Backup]]:
    """Return each VM's backups, oldest first."""
    found: dict[int, list[Backup]] = {}
    backups = (Backup(image, point) for image in images if image.is_usable_backup for point in image.points)
    for backup in sorted(backups, key=lambda one: (one.point.time, one.image.id, one.point.increment)):
        found.setdefault(backup.image.vm, []).append(backup)
    return found


def read_backups(config: Config, zone: Zone) -> dict[int, list[Backup]]:
    """Return the VMs' backups in the configured repository."""
    with explained_errors(config):
        repository_id = Repository.of(config).identify()
    own = datastore.find(zone, repository_id)
    return list_backups(image for image in zone.images() if image.datastore == own)


def find_vm(zone: Zone, candidates: Iterable[int], wanted: str) -> int:
    """Return the ID of the VM with backups that an operator has named by ID or name."""
    vms = [zone.vm(vm) for vm in candidates if not wanted.isdecimal() or vm == int(wanted)]
    matches = [vm for vm in vms if wanted.isdecimal() or vm.name == wanted]
    if not matches:
        raise BackupError(
            f"There is no backup of a VM {wanted}. List the backups with: nebula.ha.backup -e backup_list=true"
        )
    if len(matches) > 1:
        raise BackupError(f"Several VMs with backups have that name: {', '.join(map(str, matches))}. Give the ID")
    return matches[0].id


def select_backup(backups: Sequence[Backup], wanted: str) -> Backup:
    """Return the backup with a name, or the latest if `wanted` is empty or "latest"."""
    matches = [backup for backup in backups if wanted.lower() in ("", "latest", backup.name)]
    if not matches:
        raise BackupError(f"The VM has no backup {wanted}. Choose one of {', '.join(one.name for one in backups)}")
    return matches[-1]


class VmRestore:
    """The restore of one backup."""

    def __init__(self, config: Config, zone: Zone, backup: Backup) -> None:
        self._config = config
        self._zone = zone
        self._backup = backup
        self._vm = zone.vm(backup.image.vm)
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

    def execute(self, start: bool = True) -> str:
        """Restore the VM, and return a message."""
        record, disks, tpm_state = self._read_backup()
        if self.result < 0:
            saved = (disk for disk in record.findall("TEMPLATE/DISK") if number(disk, "DISK_ID") in disks)
            self.result = self._create(record, {number(disk, "DISK_ID"): self._import_disk(disk) for disk in saved})

        def set_attributes(origin: str) -> None:
            attributes = vm_template.build_user_template(record, origin, tpm_state)
            self._zone.call("one.vm.update", self.result, serialize(attributes), 0)

        set_attributes(self._origin + PENDING)
        self._hand_over(record)
        vm = self._zone.vm(self.result)
        renamed = vm.name != self._vm.name
        if renamed or not start:
            addresses = ", with new addresses" if renamed else ""
            self._notes.append(f"It is on hold{addresses}; to start it: onevm release {vm.id}")
        elif vm.state == HOLD:
            self._zone.call("one.vm.action", "release", vm.id)
        set_attributes(self._origin)
        time = catalog.format_time(self._backup.point.time)
        return " ".join([f"VM {self._vm} of {time} was restored as {vm}.", *self._notes])

    def _read_backup(self) -> tuple[Element, set[int], str]:
        """Return the VM's record at the time of the backup, the IDs of the saved disks, and the TPM's state."""
        image, snapshot = self._backup.image, self._backup.point.snapshot
        repository = Repository.of(self._config, f"{VMS}/{f'job_{image.job}' if image.job >= 0 else image.vm}")
        paths = {
            PurePosixPath(path).name: path for one in repository.snapshots() if one.id == snapshot for path in one.paths
        }

        def read(name: str) -> bytes:
            return run(repository.command("dump", "--no-lock", snapshot, paths[name])) if name in paths else b""

        record = parse_body({"body": base64.b64decode(read("vm.xml"))})
        if record is None:
            raise BackupError(f"Backup {self._backup.name} is no longer in the repository. Choose another")
        disks = {int(part) for name in paths for part in name.split(".")[1:2] if part.isdecimal()}
        return record, disks, base64.b64encode(read("disk.tpm.0")).decode()

    def _find_images(self, name: str) -> list[Image]:
        """Return oneadmin's images whose name begins with that of this restore. Users can give theirs any name."""
        prefix = f"restored-{self._vm.id}-{self._backup.name}-{name}"
        return [image for image in self._zone.images() if image.owner == 0 and f"{image.name}-".startswith(prefix)]

    def _import_disk(self, disk: Element) -> int:
        """Return a new image with a disk's data."""
        disk_id = number(disk, "DISK_ID")

        def find() -> list[Image]:
            return [one for one in self._find_images(f"disk-{disk_id}-") if one.name.endswith(f"-disk-{disk_id}")]

        # The download of an interrupted restore goes on, unless it has died with its leader.
        for image in find():
            if image.state != READY and not self._is_downloading(image) and find()[0].state != READY:
                self._zone.delete_image(image)
        if not find():
            self._download(disk)
        term = self._zone.read("one.zone.raftstatus").findtext("TERM")

        def find_ready() -> list[Image]:
            (image,) = find()
            if image.state == ERROR:
                raise BackupError(f"Disk {disk_id} of VM {self._vm} was not restored: {summarize(image.error)}")
            if self._zone.read("one.zone.raftstatus").findtext("TERM") != term:
                raise BackupError("The leader changed during the restore. Run it again")
            return [image] if image.state == READY else []

        (image,) = wait_for(find_ready, "the download of the disk", math.inf)
        if disk.findtext("PERSISTENT") == "YES" and not image.persistent:
            self._zone.call("one.image.persistent", image.id, True)
        return image.id

    def _is_downloading(self, image: Image) -> bool:
        # The brackets keep the pattern from matching this script.
        script = f"pgrep -f '/[d]atastore/[a-z_]+/cp {image.id}$' | wc -l"
        return run(remote(self._zone.frontend, script)).split()[-1] != b"0"

    def _require_staging(self, target: Element) -> None:
        """Check the hosts on which the drivers keep temporary copies."""
        leader, size = self._zone.frontend, STAGED_COPIES * self._backup.image.size_mb
        bridges = [leader if one == "localhost" else one for one in target.findtext("TEMPLATE/BRIDGE_LIST", "").split()]
        staging = target.findtext("TEMPLATE/STAGING_DIR") or datastore.STAGING
        location = self._config.location
        merges = (leader, datastore.STAGING) if location.kind == S3 else (SERVER, location.path)
        # The driver skips a host that is down.
        conversions = [(host, staging) for host in bridges if is_reachable(host)]
        for (host, path), stages in Counter([merges, *conversions]).items():
            require_space(host, path, stages * size, "The restore")

    def _download(self, disk: Element) -> None:
        datastores, image = self._zone.datastores(), self._backup.image
        usable = {oid: item for oid, item in datastores.items() if number(item, "TYPE") == 0}
        in_ceph = (oid for oid, item in usable.items() if is_in_ceph(item))
        target = next((oid for oid in (number(disk, "DATASTORE_ID"), *in_ceph) if oid in usable), DEFAULT_DATASTORE)
        self._require_staging(datastores[target])
        options = {"NAME": f"restored-{self._vm.id}-{self._backup.name}", "DISK_ID": disk.findtext("DISK_ID", "")}
        if self._backup.point.increment >= 0:
            options["INCREMENT_ID"] = str(self._backup.point.increment)
        self._zone.call("one.image.restore", image.id, target, template_text(options))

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

    def _hand_over(self, record: Element) -> None:
        """Give the VM and its images the original's owner and permissions, and free the images' names."""
        owner = number(record, "UID"), number(record, "GID")
        if owner[0] not in {number(user, "ID") for user in self._zone.read("one.userpool.info")}:
            self._notes.append("Its owner no longer exists, so it belongs to oneadmin.")
            owner = 0, 0
        disks = self._zone.read("one.vm.info", self.result).findall("TEMPLATE/DISK")
        for image in self._find_images("disk-"):
            if image.id in {number(disk, "IMAGE_ID") for disk in disks}:
                if not image.name.endswith(suffix := f"-of-{self.result}"):
                    self._zone.call("one.image.rename", image.id, image.name + suffix)
                self._zone.call("one.image.chown", image.id, *owner)
        bits = (number(record, f"PERMISSIONS/{who}_{what}") for who in ("OWNER", "GROUP", "OTHER") for what in "UMA")
        self._zone.call("one.vm.chmod", self.result, *bits)
        self._zone.call("one.vm.chown", self.result, *owner)
