# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""OpenNebula's backup jobs, made to back up one VM at a time.

A job runs all its VMs in the order of BACKUP_VMS, and a VM that leaves its job loses its chain of increments. The VM
is therefore put first, and once its backup has begun, the job gets DISK_IDS that no VM has. oned 7.4.0 then rejects the
other VMs without changing them, until the job is cancelled. Cancelling alone could hit the next VM's backup.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Collection, Iterable
from xml.etree.ElementTree import Element

from ...module_utils._api.client import MERGE
from ...module_utils._api.model import template_text
from ..lib.cloud.model import number
from ..lib.cloud.system import CloudError
from ..lib.cloud.zone import Zone, wait_for

PREFIX = "nebula-ha-"
NO_SUCH_DISK = "999999"
# oned starts backups every MANAGER_TIMER seconds, unless other jobs have reached MAX_BACKUPS or MAX_BACKUPS_HOST.
START_S = 1800
# The ACTION with which oned closes a VM's history record when it begins a backup.
BACKUP_ACTION = 50


def name_of(mode: str, freeze: str) -> str:
    """Return the name of the job for these settings."""
    return f"{PREFIX}{mode}-{freeze}".lower()


def name_for(vm: int) -> str:
    """Return the name of a large VM's own job. A job cannot be given another VM while it runs."""
    return f"{PREFIX}vm-{vm}"


def find_jobs(zone: Zone) -> dict[str, Job]:
    """Return this program's jobs by name."""
    jobs = {job.findtext("NAME", ""): number(job, "ID") for job in zone.pool("backupjob") if number(job, "UID") == 0}
    return {name: Job(zone, job) for name, job in jobs.items() if name.startswith(PREFIX)}


def _list_ids(job: Element, collection: str) -> set[int]:
    return {int(one.text or "") for one in job.findall(f"{collection}/ID")}


def list_members(job: Element) -> list[int]:
    """Return a job's VMs, in the order of their backups."""
    return [int(vm) for vm in job.findtext("TEMPLATE/BACKUP_VMS", "").split(",") if vm]


def _has_begun_backup(record: Element, since: int) -> bool:
    history = record.findall("HISTORY_RECORDS/HISTORY")
    return any(number(one, "ACTION") == BACKUP_ACTION and number(one, "ETIME") >= since for one in history)


class Job:
    """A backup job."""

    def __init__(self, zone: Zone, job: int) -> None:
        self._zone = zone
        self.id = job

    @classmethod
    def create(cls, zone: Zone, name: str) -> Job:
        """Create a job without VMs."""
        return cls(zone, int(zone.call("one.backupjob.allocate", template_text({"NAME": name}))))

    def keep(self, vms: Collection[int]) -> None:
        """Remove all other VMs, which ends their chains."""
        members = list_members(self._read())
        if not set(members) <= set(vms):
            self._update(BACKUP_VMS=_join(vm for vm in members if vm in vms))

    def start(self, vm: int, **attributes: str) -> None:
        """Begin a VM's backup. `settle` must follow."""
        # If oned refuses the VM, it begins the next at once. That is the VM that has changed the least since.
        members = [vm, *(other for other in list_members(self._read()) if other != vm)]
        self._update(BACKUP_VMS=_join(members), DISK_IDS="", EXECUTION="SEQUENTIAL", RESET="NO", **attributes)
        self._zone.call("one.backupjob.backup", self.id)
        with contextlib.suppress(CloudError):
            wait_for(lambda: vm not in _list_ids(self._read(), "OUTDATED_VMS"), "the backup job", START_S)
        self._update(DISK_IDS=NO_SUCH_DISK)

    def settle(self, follow: Callable[[int], None]) -> list[int]:
        """Let the job begin no further backup, call `follow` with a running one, and make the job idle.

        Return the VMs whose backup has begun and has not succeeded.
        """
        job = self._read()
        is_blocked = job.findtext("TEMPLATE/DISK_IDS") == NO_SUCH_DISK
        # An earlier release, or a leader that failed during `start`, has let the job run all its VMs.
        failed = set() if is_blocked else _list_ids(job, "ERROR_VMS")
        if not is_blocked and not any(_list_ids(job, name) for name in ("OUTDATED_VMS", "BACKING_UP_VMS")):
            return sorted(failed)
        self._update(DISK_IDS=NO_SUCH_DISK)
        running = _list_ids(self._read(), "BACKING_UP_VMS")
        for vm in running:
            follow(vm)
        self._zone.call("one.backupjob.cancel", self.id)
        # Rejected VMs must not count as failed later. Only a retry clears their errors, and oned may reject them again.
        while _list_ids(self._read(), "ERROR_VMS"):
            self._zone.call("one.backupjob.retry", self.id)
            self._zone.call("one.backupjob.cancel", self.id)
        self._update(DISK_IDS="")
        began = number(job, "LAST_BACKUP_TIME")
        saved = {image.vm for image in self._zone.images() if image.is_usable_backup and image.latest >= began}
        tried = running | {vm for vm in list_members(job)[:1] if _has_begun_backup(self._zone.record(vm), began)}
        return sorted(failed | (tried - saved))

    def _read(self) -> Element:
        return self._zone.read("one.backupjob.info", self.id)

    def _update(self, **attributes: str) -> None:
        self._zone.call("one.backupjob.update", self.id, template_text(attributes), MERGE)


def _join(vms: Iterable[int]) -> str:
    return ",".join(map(str, vms))
