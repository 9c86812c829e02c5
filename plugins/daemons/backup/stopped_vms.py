# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Save undeployed, stopped and suspended VMs, for which oned 7.4.0 neither makes nor registers a backup.

Their snapshots have the files of any VM's backup, but are parts of the control plane's backups, as those of images are.
"""

from __future__ import annotations

import base64
import contextlib
import re
import uuid
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import replace
from xml.etree.ElementTree import Element, tostring

from ...module_utils._ceph.rbd_command import qemu_url
from ..lib.cloud.config import DATASTORES
from ..lib.cloud.model import READY, WITHOUT_DATA, Image, Point, Vm, number
from ..lib.cloud.system import CloudError, Command, run
from ..lib.cloud.transfer import transfer
from ..lib.cloud.zone import Zone
from ..lib.disks import rbd, switch
from . import datastore, staging
from .images import shell
from .locks import when_unlocked
from .restic import SHORT, Repository, Snapshot

# The tags of a snapshot: the VM's ID, its creation, which tells a reissued ID, the time of its data, and their size.
VM, CREATED, AT, SIZE = "vm", "created", "at", "mib"
# The zone attribute with VM:TIME for each snapshot in the last backup, from which all front-ends report.
ATTRIBUTE = "NEBULA_HA_BACKUP_STOPPED"
# OpenNebula also removes the directory `backup`, so what a killed run leaves goes with the VM's next backup.
_STAGE = """cd {home}
if [ -e {journal} ]; then echo 'a revert or restore of its disks is unfinished' >&2; exit 1; fi
rm -rf backup
mkdir -p {target}
cat >{target}/vm.xml
[ ! -d tpm ] || tar -czf {target}/disk.tpm.0 tpm
store=$(ls -t nvram/one-*_VARS.fd nvram/one-*_VARS.qcow2 ./*_VARS.fd 2>/dev/null | head -n 1)
[ -z "$store" ] || cp "$store" {target}/disk.uefi.0
"""


def read_times(attributes: Mapping[str, str]) -> dict[int, int]:
    """Return the time of each VM's saved data."""
    return {int(vm): int(at) for vm, at in re.findall(r"(\d+):(\d+)", attributes.get(ATTRIBUTE, ""))}


def list_images(zone: Zone, parts: Iterable[Snapshot]) -> Iterator[Image]:
    """Describe the VMs' snapshots as scheduled backups without an image ID. A purged VM has no time of creation."""
    for part in parts:
        if part.value(VM) and (vm := zone.vm(int(part.value(VM)))).created in (0, int(part.value(CREATED))):
            disks = frozenset(map(int, re.findall(r"/disk\.(\d+)\.0", " ".join(part.paths))))
            points, size = (Point(int(part.value(AT)), -1, part.id),), int(part.value(SIZE))
            yield Image(-1, part.id, READY, -1, size_mb=size, vm=vm.id, points=points, job=0, disks=disks)


class StoppedVms:
    """The VMs that are `due`, and the snapshots that are `kept` until their VM ends or has a later backup."""

    def __init__(self, zone: Zone, repository: Repository, parts: Iterable[Snapshot]) -> None:
        self._zone = zone
        self._repository = repository
        earlier = {image.vm: image.points[0] for image in list_images(zone, parts)}
        vms = [vm for vm in zone.vms() if vm.id in earlier or vm.is_stopped_on_share]
        own = datastore.find(zone, repository.identify()) if vms else -1
        scheduled = [one for one in zone.images() if one.is_usable_backup and one.datastore == own and one.job >= 0]
        self.kept: dict[int, Point] = {}
        self.due: list[Vm] = []
        for vm in vms:
            saved = max(
                (one.latest for one in scheduled if one.vm == vm.id and one.has_disks(len(vm.disks))), default=0
            )
            if (point := earlier.get(vm.id)) and point.time > saved:
                self.kept[vm.id], saved = point, point.time
            if vm.wanted and vm.disks and vm.is_stopped_on_share and saved < vm.at_rest_since:
                self.due.append(vm)

    def publish(self) -> None:
        """Record the kept snapshots in the zone, once a verified backup uses them."""
        times = {vm: point.time for vm, point in self.kept.items()}
        if times != read_times(self._zone.attributes()):
            self._zone.set_attributes({ATTRIBUTE: " ".join(f"{vm}:{at}" for vm, at in times.items())})

    def save(self, vm: Vm, tags: Collection[str]) -> list[str]:
        """Save a VM, and return its error, if any. One that is resumed meanwhile is left to the next round."""
        try:
            self.kept[vm.id] = Point(vm.at_rest_since, -1, self._upload(vm, tags))
        except CloudError as error:
            if self._is_unchanged(vm):
                return [f"VM {vm} was not backed up: {error}"]
        return []

    def _is_unchanged(self, vm: Vm) -> bool:
        now = self._zone.vm(vm.id)
        return now.is_stopped_on_share and now.at_rest_since == vm.at_rest_since

    def _upload(self, vm: Vm, tags: Collection[str]) -> str:
        def check(_progress: object = None) -> None:
            if not self._is_unchanged(vm):
                raise CloudError("it was resumed")

        check()
        record, home = self._zone.record(vm.id), f"{DATASTORES}/{vm.datastore}/{vm.id}"
        # A former leader may still write to its own directory, and the VM's last node may be gone.
        target, local = f"{home}/backup/{uuid.uuid4().hex[:8]}", replace(vm, node="")
        try:
            script = _STAGE.format(home=home, target=target, journal=switch.JOURNAL)
            run(shell(script), given=base64.b64encode(tostring(record)))
            size = staging.measure(self._zone, local, volatile=True)
            staging.require_capacity(self._zone, local, size.needed_mb(increment=False))
            for disk in record.findall("TEMPLATE/DISK"):
                if disk.findtext("TYPE", "").upper() not in WITHOUT_DATA:
                    transfer(_build_export(vm, disk, home, target), report=check)
            files = run(shell(f"ls {target}/*")).decode().splitlines()
            own = {VM: vm.id, CREATED: vm.created, AT: vm.at_rest_since, SIZE: size.allocated_mb}
            tags = [*tags, *(f"{name}={value}" for name, value in own.items())]
            snapshot = when_unlocked(self._repository, lambda: self._repository.save_files(files, tags, check))
            check()
            return snapshot[:SHORT]
        finally:
            with contextlib.suppress(CloudError):
                run(shell(f"rm -rf {target}; rmdir {home}/backup"))


def _build_export(vm: Vm, disk: Element, home: str, target: str) -> Command:
    """Take no lock, which would keep the VM from starting. An RBD image is saved as it is, even with qcow2 in it."""
    name = f"disk.{number(disk, 'DISK_ID')}"
    source = [(disk.findtext("DRIVER") or "raw").lower(), f"{home}/{name}"]
    if disk.findtext("DISK_TYPE", "").upper() == "RBD":
        image = rbd.Image.of_disk(vm.id, disk)
        source = ["raw", qemu_url(image.options, image.name)]
    # With its default cache, qemu-img would miss a write that fails later, and fill the leader's memory.
    convert = ["qemu-img", "convert", "-U", "-t", "none", "-O", "qcow2", "-f", *source, f"{target}/{name}.0"]
    return Command(convert, as_oneadmin=True)
