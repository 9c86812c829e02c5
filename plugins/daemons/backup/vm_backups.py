# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Back up the VMs with OpenNebula's backup jobs."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from xml.etree.ElementTree import Element

from ...module_utils._api.client import MERGE
from ...module_utils._api.model import template_text
from . import datastore, retention, vm_plan
from .config import DATASTORES, HOME, Config
from .images import is_in_ceph
from .model import Vm, number
from .system import BULK_S, BackupError, remote, require_space, run
from .zone import Zone, wait_for

PREFIX = "nebula-ha-"
# oned updates a job right after the VM whose backup has ended.
JOB_UPDATE_S = 10
# The role backup adds the workaround ceph_backup to this driver, and a package update removes it.
DRIVER, WORKAROUND = Path(HOME, "remotes/tm/shared/prebackup_live"), "nebula_ceph_backup"
CACHE_PROBE = (
    "yes stale | head -c 4096 >{path}; yes fresh | dd of={path} bs=4096 count=1 iflag=fullblock oflag=direct "
    "conv=notrunc status=none && head -1 {path}; rm -f {path}"
)


def read_support(datastores: Mapping[int, Element]) -> vm_plan.Support:
    """Find out what can be backed up. Volatile disks may be files, which a backup cannot mix with Ceph disks."""
    has_workaround = DRIVER.exists() and WORKAROUND in DRIVER.read_text(encoding="utf-8")
    return vm_plan.Support(not any(map(is_in_ceph, datastores.values())), has_workaround)


def find_jobs(zone: Zone) -> dict[str, int]:
    """Return the IDs of this program's jobs by name."""
    jobs = {job.findtext("NAME", ""): number(job, "ID") for job in zone.pool("backupjob") if number(job, "UID") == 0}
    return {name: job for name, job in jobs.items() if name.startswith(PREFIX)}


def _require_coherent_cache(vm: Vm) -> None:
    """OpenNebula writes an increment with direct I/O, and restic reads it through the cache."""
    path = f"{DATASTORES}/{vm.datastore}/{vm.id}/.cache-probe"
    if b"stale" in run(remote(vm.node, CACHE_PROBE.format(path=path))):
        raise BackupError(
            f"the storage on {vm.node} returns old data after direct I/O, which would corrupt increments. If it is "
            "the cloud's CephFS, reboot that node with nebula.ha.maintain"
        )


def _list_ids(job: Element, collection: str) -> set[int]:
    return {int(one.text or "") for one in job.findall(f"{collection}/ID")}


class Job:
    """A backup job. It handles one VM at a time, so that only one is staged."""

    def __init__(self, zone: Zone, job: int) -> None:
        self._zone = zone
        self._id = job

    def configure(self, vms: Iterable[Vm], **attributes: str) -> None:
        """Set the job's VMs. OpenNebula begins a new chain for a VM that was removed and added again."""
        members = ",".join(str(vm.id) for vm in vms)
        self._zone.call("one.backupjob.update", self._id, template_text({"BACKUP_VMS": members, **attributes}), MERGE)

    def settle(self) -> set[int]:
        """Wait until no backup is pending, and return the VMs whose backup has failed."""

        def read() -> list[Element]:
            job = self._zone.read("one.backupjob.info", self._id)
            active = _list_ids(job, "BACKING_UP_VMS")
            # A VM that is deleted during its backup would block the job for good.
            if active and not any(self._zone.vm(vm).is_backing_up for vm in active):
                self._release(active)
            return [] if active or _list_ids(job, "OUTDATED_VMS") else [job]

        (job,) = wait_for(read, f"the backup job {self._id}", 4 * BULK_S)
        return _list_ids(job, "ERROR_VMS")

    def _release(self, ended: set[int]) -> None:
        """Remove the VMs that the job still lists as active, after oned had the time to update it."""

        def is_updated() -> bool:
            return not ended & _list_ids(self._zone.read("one.backupjob.info", self._id), "BACKING_UP_VMS")

        with contextlib.suppress(BackupError):
            wait_for(is_updated, f"the backup job {self._id}", JOB_UPDATE_S)
        job = self._zone.read("one.backupjob.info", self._id)
        if stale := ended & _list_ids(job, "BACKING_UP_VMS"):
            members = {int(vm) for vm in job.findtext("TEMPLATE/BACKUP_VMS", "").split(",") if vm}
            self.configure(map(self._zone.vm, sorted(members - stale)))

    def run(self, members: Sequence[Vm]) -> set[int]:
        """Back up all members, and return those that failed twice.

        The second attempt is a full backup, because QEMU's record of changed blocks does not survive a crash.
        """
        self._zone.call("one.backupjob.backup", self._id)
        if not self.settle():
            return set()
        self.configure(members, RESET="YES")
        self._zone.call("one.backupjob.retry", self._id)
        return self.settle()


def save(config: Config, zone: Zone, repository_id: str, not_before: int) -> list[str]:
    """Back up the VMs, and return an error for each that failed. No chain from before `not_before` is continued."""
    if not any(vm.disks and (vm.wanted or vm.job >= 0) for vm in zone.vms()):
        return []
    target, support = datastore.prepare(config, zone, repository_id), read_support(zone.datastores())
    jobs = find_jobs(zone)
    # An earlier leader's run may still be going on.
    failed_before = {vm for job in jobs.values() for vm in Job(zone, job).settle()}
    groups: dict[tuple[str, str], list[Vm]] = {}
    errors = []
    for vm in vm_plan.select_members(zone.vms(), jobs.values(), support):
        try:
            require_space(vm.node, f"{DATASTORES}/{vm.datastore}", vm_plan.staging_mb(vm, support), "its staging")
            if not all(disk.in_ceph for disk in support.disks_of(vm)):
                _require_coherent_cache(vm)
            groups.setdefault(vm_plan.settings_of(vm, bool(config.incremental)), []).append(vm)
        except BackupError as error:
            errors.append(f"VM {vm} was not backed up: {error}")
    names = {f"{PREFIX}{mode}-{freeze}".lower(): (mode, freeze) for mode, freeze in groups}
    images, now = zone.images(), time.time()
    # An unusable repository fails its own job below, and must not stop the others.
    with contextlib.suppress(BackupError):
        retention.unlock_repositories(config, (image for image in images if image.datastore == target))
    for name, job in jobs.items():
        staying = (vm for vm in groups[names[name]] if vm.id not in failed_before) if name in names else iter(())
        Job(zone, job).configure(vm for vm in staying if vm_plan.continues_chain(vm, images, target, not_before, now))
    common = {"DATASTORE_ID": str(target), "EXECUTION": "SEQUENTIAL", "KEEP_LAST": "0", "RESET": "NO", "DISK_IDS": ""}
    common["BACKUP_VOLATILE"] = "YES" if support.volatile else "NO"
    for name, (mode, freeze) in names.items():
        job = jobs[name] if name in jobs else int(zone.call("one.backupjob.allocate", template_text({"NAME": name})))
        Job(zone, job).configure(groups[mode, freeze], MODE=mode, FS_FREEZE=freeze, **common)
        failed = map(zone.vm, sorted(Job(zone, job).run(groups[mode, freeze])))
        # The VM's error has the driver's whole script, which is not for the zone's attribute that all users can read.
        errors += [f"The backup of VM {vm} failed: see its log" for vm in failed if vm.is_on_node]
    return errors
