# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give a powered-off VM the disks of one of its backups. It keeps its ID, its addresses and its definition."""

from __future__ import annotations

import base64
import contextlib
import io
import json
import os
import pwd
import tarfile
from collections.abc import Iterator
from pathlib import Path, PurePosixPath
from xml.etree.ElementTree import Element

from ....module_utils._api.vm_document import read_history
from ...lib.cloud import ceph, target, uefi
from ...lib.cloud.config import DATASTORES
from ...lib.cloud.model import READY, Image, Vm, number
from ...lib.cloud.system import MIB, SERVICE_USER, CloudError, Command, run
from ...lib.cloud.transfer import transfer
from ...lib.cloud.writer import BATCH, build_writer
from ...lib.cloud.zone import Zone
from ...lib.disks import rbd
from .. import upkeep
from ..config import Config
from ..database import parse_body
from ..restic import Repository, Snapshot
from . import chain
from .chain import Chain
from .in_place_plan import DEFAULT, require_same_disks, select_datastore, select_disks
from .nested_qcow2 import is_nested
from .new_disks import NewDisks
from .vm import RECORD, TPM_STATE, UEFI_VARIABLES, Backup, list_disk_files

TPM_FILE = "tpm/tpm2-00.permall"


def directory_of(vm: Vm) -> Path:
    """Return a VM's directory, which a front-end has only if the system datastore is shared."""
    return Path(DATASTORES, str(vm.datastore), str(vm.id))


@contextlib.contextmanager
def as_oneadmin() -> Iterator[None]:
    """Act as the owner of the VMs' files, which may be on storage with root_squash. This affects all threads."""
    user = pwd.getpwnam(SERVICE_USER)
    os.setresgid(user.pw_gid, user.pw_gid, 0)
    os.setresuid(user.pw_uid, user.pw_uid, 0)
    try:
        yield
    finally:
        os.setresuid(0, 0, 0)
        os.setresgid(0, 0, 0)


class InPlaceRestore:
    """The restore of a VM in the state RESTORE. NewDisks.settle must follow, whatever its result."""

    def __init__(self, config: Config, zone: Zone, backup: Backup) -> None:
        self._zone = zone
        self._backup = backup
        self._record = zone.record(backup.image.vm)
        self._vm = Vm.parse(self._record)
        self._repository = Repository.of(config, upkeep.directory_of(backup.image))

    def execute(self, wanted: int) -> None:
        """Restore one disk or all. As in OpenNebula, the firmware's state belongs to disk 0."""
        self._require_waiting()
        new = NewDisks(directory_of(self._vm), self._vm.since)
        with as_oneadmin():
            new.begin()
        snapshots = self._repository.snapshots()
        files = list_disk_files(self._backup, snapshots)
        (last,) = (snapshot for snapshot in snapshots if snapshot.id == self._backup.point.snapshot)
        saved = parse_body({"body": base64.b64decode(self._read(last, RECORD))})
        if saved is None or number(saved, "ID") != self._vm.id:
            raise CloudError(f"backup {self._backup.name} lacks the VM's record. Choose another")
        disks = select_disks(self._record, saved, files, wanted)
        require_same_disks(disks, saved, read_history(self._zone.call, self._vm.id, Vm.parse(saved).since))
        firmware = self._read_firmware(last) if wanted in (DEFAULT, 0) else {}
        with as_oneadmin():
            names = new.prepare(self._vm.id, disks, firmware)
        with chain.mount(self._repository) as root:
            for key, disk in disks.items():
                self._copy(Chain.read([f"{root}/{path}" for path in files[key]]), disk, names[key])
        with as_oneadmin():
            for key, disk in disks.items():
                if is_nested(disk):
                    options = rbd.Image.of_disk(self._vm.id, disk).options
                    rbd.Image(names[key], options).grow_qcow2(number(disk, "SIZE") * MIB)
        self._require_waiting()
        with as_oneadmin():
            new.commit()

    def _read(self, snapshot: Snapshot, name: str) -> bytes:
        path = next((path for path in snapshot.paths if PurePosixPath(path).name == name), "")
        return run(self._repository.command("dump", "--no-lock", snapshot.id, path)) if path else b""

    def _read_firmware(self, snapshot: Snapshot) -> dict[str, bytes]:
        """Return the firmware's files by their path in the VM's directory."""
        files = {}
        if variables := self._read(snapshot, UEFI_VARIABLES):
            files[uefi.name_store(self._record, self._vm, variables)] = variables
        if packed := self._read(snapshot, TPM_STATE):
            with tarfile.open(fileobj=io.BytesIO(packed)) as archive:
                if TPM_FILE in archive.getnames() and (state := archive.extractfile(TPM_FILE)):
                    files[TPM_FILE] = state.read()
        return files

    def _copy(self, source: Chain, disk: Element, name: str) -> None:
        store = select_datastore(disk, self._vm.datastore, self._zone.datastores())
        datastore = self._zone.read("one.datastore.info", store)
        _require_space(datastore, sum(extent.length for extent in source.extents(0)))
        is_qcow2 = (disk.findtext("DRIVER") or disk.findtext("FORMAT") or "").lower() == "qcow2"
        # The ID only names the writer's lock.
        image = Image(-self._vm.id, name, READY, store, name, format="qcow2" if is_qcow2 else "raw")
        # A disk that has grown since keeps the size in oned's record.
        run(_build_creator(image, datastore, max(source.size(), number(disk, "SIZE") * MIB)))
        for batch in chain.split(source.extents(0), BATCH):
            self._require_waiting()
            _require_space(self._zone.read("one.datastore.info", store), sum(extent.length for extent in batch))
            transfer(source.reader(), build_writer(image, datastore), given=json.dumps(batch).encode())

    def _require_waiting(self) -> None:
        """Stop once the VM has left this restore, as by `onevm recover`, because it may be running again."""
        vm = self._zone.vm(self._vm.id)
        if not vm.is_restoring or vm.since != self._vm.since:
            raise CloudError("it has left the state RESTORE")


def _require_space(datastore: Element, size: int) -> None:
    if lack := target.find_missing_space(datastore, size // MIB):
        raise CloudError(lack)


def _build_creator(image: Image, datastore: Element, size: int) -> Command:
    if not ceph.is_in_ceph(datastore):
        return Command(["qemu-img", "create", "-q", "-f", image.format, image.source, str(size)], as_oneadmin=True)
    pool = datastore.findtext("TEMPLATE/EC_POOL_NAME")
    return ceph.rbd(datastore, "create", f"--size={size}B", *([f"--data-pool={pool}"] if pool else []), image.source)
