# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give a powered-off VM the disks of one of its backups. It keeps its ID, its addresses and its definition."""

from __future__ import annotations

import contextlib
import io
import os
import pwd
import tarfile
from collections.abc import Iterator
from pathlib import Path
from xml.etree.ElementTree import Element

from ....module_utils._api.vm_document import read_history
from ...lib.cloud import ceph, uefi
from ...lib.cloud.config import DATASTORES
from ...lib.cloud.model import READY, Image, Vm, number
from ...lib.cloud.system import MIB, SERVICE_USER, Command, run
from ...lib.cloud.writer import build_writer
from ...lib.cloud.zone import Zone
from ...lib.disks import rbd
from .. import upkeep
from ..config import Config
from ..restic import Repository
from . import chain
from .chain import Chain
from .disks import Copier, PermanentError
from .in_place_plan import DEFAULT, require_same_disks, select_datastore, select_disks
from .nested_qcow2 import is_nested
from .new_disks import NewDisks
from .vm import Backup, Contents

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


class InPlaceRestore(Copier):
    """The restore of a VM in the state RESTORE. NewDisks.settle must follow, whatever its result."""

    def __init__(self, config: Config, zone: Zone, backup: Backup) -> None:
        super().__init__(zone, Repository.of(config, upkeep.directory_of(backup.image)))
        self._backup = backup
        self._record = zone.record(backup.image.vm)
        self._vm = Vm.parse(self._record)
        # How far each new disk has been written, by its name.
        self._positions: dict[str, int] = {}

    def execute(self, wanted: int) -> None:
        """Restore one disk or all. As in OpenNebula, the firmware's state belongs to disk 0."""
        self._require_waiting()
        new = NewDisks(directory_of(self._vm), self._vm.since)
        with as_oneadmin():
            new.begin()
        contents = self.retry(lambda: Contents(self._repository, self._backup))
        saved = contents.record
        disks = select_disks(self._record, saved, contents.files, wanted)
        require_same_disks(disks, saved, read_history(self.zone.call, self._vm.id, Vm.parse(saved).since))
        firmware = self._list_firmware(contents) if wanted in (DEFAULT, 0) else {}
        with as_oneadmin():
            names = new.prepare(self._vm.id, disks, firmware)

        def copy_disks() -> None:
            with chain.mount(self._repository) as root:
                for key, disk in disks.items():
                    self._copy(Chain.read([f"{root}/{path}" for path in contents.files[key]]), disk, names[key])

        self.retry(copy_disks)
        with as_oneadmin():
            for key, disk in disks.items():
                if is_nested(disk):
                    options = rbd.Image.of_disk(self._vm.id, disk).options
                    rbd.Image(names[key], options).grow_qcow2(number(disk, "SIZE") * MIB)
        self._require_waiting()
        with as_oneadmin():
            new.commit()

    def _list_firmware(self, contents: Contents) -> dict[str, bytes]:
        """Return the firmware's files by their path in the VM's directory."""
        files = {}
        if variables := contents.variables:
            files[uefi.name_store(self._record, self._vm, variables)] = variables
        if packed := contents.tpm_state:
            with tarfile.open(fileobj=io.BytesIO(packed)) as archive:
                if TPM_FILE in archive.getnames() and (state := archive.extractfile(TPM_FILE)):
                    files[TPM_FILE] = state.read()
        return files

    def _copy(self, source: Chain, disk: Element, name: str) -> None:
        store = select_datastore(disk, self._vm.datastore, self.zone.datastores())
        datastore = self.zone.read("one.datastore.info", store)
        is_qcow2 = (disk.findtext("DRIVER") or disk.findtext("FORMAT") or "").lower() == "qcow2"
        # The ID only names the writer's lock.
        image = Image(-self._vm.id, "a disk", READY, store, name, format="qcow2" if is_qcow2 else "raw")
        if name not in self._positions:
            self._require_waiting()
            # A disk that has grown since keeps the size in oned's record.
            run(_build_creator(image, datastore, max(source.size(), number(disk, "SIZE") * MIB)))
        for reached in self._write(source, self._positions.setdefault(name, 0), image, build_writer(image, datastore)):
            self._positions[name] = reached
            self._require_waiting()

    def _require_waiting(self) -> None:
        """Stop once the VM has left this restore, as by `onevm recover`, because it may be running again."""
        vm = self.zone.vm(self._vm.id)
        if not vm.is_restoring or vm.since != self._vm.since:
            raise PermanentError("it has left the state RESTORE")


def _build_creator(image: Image, datastore: Element, size: int) -> Command:
    if not ceph.is_in_ceph(datastore):
        return Command(["qemu-img", "create", "-q", "-f", image.format, image.source, str(size)], as_oneadmin=True)
    pool = datastore.findtext("TEMPLATE/EC_POOL_NAME")
    return ceph.rbd(datastore, "create", f"--size={size}B", *([f"--data-pool={pool}"] if pool else []), image.source)
