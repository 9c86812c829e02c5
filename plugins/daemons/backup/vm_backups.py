# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Back up single VMs with OpenNebula's backup jobs."""

from __future__ import annotations

import contextlib
import os
import time
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass
from pathlib import Path
from xml.etree.ElementTree import Element

from ...module_utils._api.client import CallError
from ..lib.cloud.ceph import is_in_ceph
from ..lib.cloud.config import DATASTORES, HOME
from ..lib.cloud.model import FULL, INCREMENT, Vm
from ..lib.cloud.system import MIB, CloudError, remote, run
from ..lib.cloud.transfer import STALL_S
from ..lib.cloud.zone import POLL_S, Zone
from ..lib.journal import WARNING, log
from . import backup_job, datastore, progress, staging, vm_plan
from .backup_job import Job
from .config import Config
from .owners import protection, settings
from .rounds import Candidate

# The role patches adds the workaround ceph_backup to this driver, and a package update removes it.
DRIVER, WORKAROUND = Path(HOME, "remotes/tm/shared/prebackup_live"), "nebula_ceph_backup"
# The files of the workarounds ceph_export and restic_upload.
EXPORT, UPLOAD = (Path(HOME, f"remotes/tm/lib/nebula_{name}.rb") for name in ("file_disks", "restic_upload"))
BLOCKS = UPLOAD.with_name("nebula_restic_blocks.rb")
LOGS, LOG_TAIL = Path("/var/log/one"), 2**16
CACHE_PROBE = (
    "yes stale | head -c 4096 >{path}; yes fresh | dd of={path} bs=4096 count=1 iflag=fullblock oflag=direct "
    "conv=notrunc status=none && head -1 {path}; rm -f {path}"
)
# How often a backup's progress is read, how long it may be unknown, and how long a cancelled backup may take to end.
SAMPLE_S, UNKNOWN_S, CANCEL_S = 30, 12 * 3600, 600

# Called during a backup with its VM's ID and the bytes that restic has read.
Tick = Callable[[int, int], None]


class TransferError(CloudError):
    """OpenNebula has begun a VM's backup, and it has failed. `output` is what the VM's log has gained meanwhile."""

    output = ""


@dataclass
class Transfer:
    """A backup that a job was told to begin, with the VM's earlier snapshots and the earlier size of its log."""

    vm: Vm
    job: Job
    before: Mapping[str, int]
    logged: int
    # Whether its job or its repository had no backup of the VM, so that the time says nothing about the next.
    is_first: bool
    # When it began, was last seen running, was last sampled, and last made progress or was cancelled.
    began: float
    seen: float = 0
    sampled: float = 0
    changed: float = 0
    sample: progress.Sample | None = None
    cancelled: bool = False
    ended: bool = False

    @property
    def sent(self) -> int:
        """The bytes that restic has read or skipped."""
        return self.sample.done if self.sample and self.sample.phase == progress.UPLOAD else 0


def _read_log(vm: int, start: int = 0) -> tuple[str, int]:
    """Return the end of a VM's log, from an offset at the earliest, and the log's size."""
    try:
        with (LOGS / f"{vm}.log").open("rb") as file:
            file.seek(max(start, os.fstat(file.fileno()).st_size - LOG_TAIL))
            return file.read().decode(errors="replace"), file.tell()
    except OSError:
        return "", 0


def read_support(datastores: Mapping[int, Element]) -> vm_plan.Support:
    """Find out what can be backed up."""
    has_workaround = DRIVER.exists() and WORKAROUND in DRIVER.read_text(encoding="utf-8")
    volatile = EXPORT.exists() or not any(map(is_in_ceph, datastores.values()))
    return vm_plan.Support(volatile, has_workaround, EXPORT.exists() and UPLOAD.exists() and BLOCKS.exists())


def is_needed(zone: Zone) -> bool:
    """Return whether any VM is to be backed up, or may have to leave a job."""
    return any(vm.disks and (vm.wanted or vm.job >= 0) for vm in zone.vms())


def read_default_mode(zone: Zone) -> str:
    """Return the mode that a cloud has used for VMs that ask for none, or FULL for a new cloud."""
    if not (vms := [vm for vm in zone.vms() if vm.job >= 0 and not vm.mode]):
        return FULL
    prefix = backup_job.name_of(INCREMENT, "")
    jobs = {job.id for name, job in backup_job.find_jobs(zone).items() if name.startswith(prefix)}
    return INCREMENT if any(vm.job in jobs for vm in vms) else FULL


def _require_coherent_cache(vm: Vm) -> None:
    """OpenNebula writes an increment with direct I/O, and restic reads it through the cache."""
    path = f"{DATASTORES}/{vm.datastore}/{vm.id}/.cache-probe"
    if b"stale" in run(remote(vm.node, CACHE_PROBE.format(path=path))):
        raise CloudError(
            f"the storage on {vm.node} returns old data after direct I/O, which would corrupt increments. If it is "
            "the cloud's CephFS, reboot that node with nebula.ha.maintain"
        )


class VmBackups:
    """The VMs and jobs of a run. `mode` is the default, and no chain from before `not_before` is continued."""

    def __init__(self, config: Config, zone: Zone, repository_id: str, mode: str, not_before: int) -> None:
        self._config = config
        self._zone = zone
        self._incremental = mode == INCREMENT
        self._not_before = not_before
        self._target = datastore.prepare(config, zone, repository_id)
        self._support = read_support(zone.datastores())
        self._jobs = backup_job.find_jobs(zone)
        # The VMs that are to have backups, and when the chains began that may be continued.
        self.members: dict[int, Vm] = {}
        self.chains: dict[int, int] = {}
        # The backups of large VMs, which run beside the others until `finish` is called.
        self.background: dict[int, Transfer] = {}

    def resume(self, tick: Tick) -> None:
        """Take over the backups that an earlier run has left running, and release the VMs that need no job."""
        for vm in self._zone.vms():
            own = self._jobs.get(backup_job.name_for(vm.id))
            if own and own.id == vm.job and vm.is_backing_up and self.is_parallel(vm):
                self.background.setdefault(vm.id, self._track(vm, own))
        busy = [transfer.job for transfer in self.background.values()]
        ended = [vm for job in self._jobs.values() if job not in busy for vm in self._settle(job, tick)]
        jobs = {job.id for job in self._jobs.values()}
        settings.remember_chains(self._zone, [vm.id for vm in self._zone.vms() if vm.job in jobs and vm.chain >= 0])
        self.survey()
        self._release(ended)
        settings.give_back(self._zone)

    def survey(self) -> list[Candidate]:
        """Read the VMs and their backups, after freeing those that another user's job has taken."""
        protection.reclaim_vms(self._zone)
        vms = vm_plan.select_members(self._zone.vms(), [job.id for job in self._jobs.values()], self._support)
        images = {one.id: one for one in self._zone.images() if one.is_usable_backup and one.datastore == self._target}
        # An owner's backup is no substitute, because the owner can delete it.
        saved = vm_plan.find_latest((one for one in images.values() if one.job >= 0), time.time())
        self.members = {vm.id: vm for vm in vms}
        self.chains = {
            vm.id: images[vm.chain].created
            for vm in vms
            if vm.chain in images and images[vm.chain].created > self._not_before and self._is_in_its_job(vm)
        }
        return [Candidate(vm.id, saved.get(vm.id, 0), vm.created, self._is_ready(vm)) for vm in vms]

    def is_parallel(self, vm: Vm) -> bool:
        """Return whether a VM is backed up in the background. Each restic would use a whole bandwidth limit."""
        return vm_plan.is_large(vm, self._incremental, self._support) and not self._config.bandwidth_mbit

    def count_lanes(self) -> int:
        """Return how many large VMs can be backed up at once."""
        return min(len({vm.node for vm in self.members.values() if self.is_parallel(vm)}) or 1, vm_plan.PARALLEL)

    def _is_ready(self, vm: Vm) -> bool:
        running = [transfer.vm for transfer in self.background.values()]
        is_free = vm.id not in self.background and (not self.is_parallel(vm) or vm_plan.has_slot(vm, running))
        return is_free and vm_plan.is_idle(vm)

    def measure(self, vm: int, full: bool) -> int:
        """Return the bytes that a VM's backup reads at most."""
        return staging.measure(self._zone, self.members[vm], self._support.volatile).read_mb(not full) * MIB

    def check(self, vm: int, full: bool) -> int:
        """Raise CloudError unless a VM's backup can be staged now. Return the bytes that it reads at most."""
        member = self.members[vm]
        size = staging.measure(self._zone, member, self._support.volatile)
        has_files = not all(disk.in_ceph for disk in self._support.disks_of(member))
        if not self._support.changed_blocks or vm_plan.settings_of(member, self._incremental)[0] == INCREMENT:
            staging.require_capacity(self._zone, member, size.needed_mb(not full))
        elif has_files:
            files = staging.measure(self._zone, member, self._support.volatile, ceph=False)
            staging.require_capacity(self._zone, member, files.needed_mb(increment=False))
        if has_files:
            _require_coherent_cache(member)
        return size.read_mb(not full) * MIB

    def begin(self, vm: int, full: bool) -> Transfer:
        """Begin a VM's backup. `finish` must follow."""
        member = self.members[vm]
        mode, freeze = vm_plan.settings_of(member, self._incremental)
        is_large = vm_plan.is_large(member, self._incremental, self._support)
        name = backup_job.name_for(vm) if is_large else backup_job.name_of(mode, freeze)
        if name not in self._jobs:
            self._jobs[name] = Job.create(self._zone, name)
        self._release([vm] if full else [])
        transfer = self._track(member, self._jobs[name])
        imposed = {"MODE": mode, "KEEP_LAST": "0", "BACKUP_VOLATILE": "YES" if self._support.volatile else "NO"}
        settings.remember(self._zone, vm, imposed)
        # The check since the last survey may have taken minutes.
        protection.reclaim_vms(self._zone)
        self._jobs[name].start(vm, FS_FREEZE=freeze, DATASTORE_ID=str(self._target), **imposed)
        if self.is_parallel(member):
            self.background[vm] = transfer
        return transfer

    def poll(self) -> list[Transfer]:
        """Watch the backups in the background, and return those that have ended."""
        return [transfer for transfer in self.background.values() if not self._watch(transfer)]

    def finish(self, transfer: Transfer, tick: Tick) -> None:
        """Wait for the end of a backup, and raise CloudError unless it has succeeded.

        A failure ends the VM's chain, because the record of its changed blocks may be gone.
        """
        vm = transfer.vm.id
        self.background.pop(vm, None)
        failed = self._settle(transfer.job, tick)
        self.survey()
        self._release(failed)
        settings.give_back(self._zone, [vm])
        if vm in failed:
            error = TransferError("see its log")
            error.output = _read_log(vm, transfer.logged)[0]
            raise error
        saved = self._list_snapshots(vm)
        if saved.keys() <= transfer.before.keys():
            raise CloudError("OpenNebula did not begin its backup: see /var/log/one/oned.log")
        transfer.is_first |= not set(saved.values()) <= set(transfer.before.values())
        # The run's clean-up tries again, and reports a failure.
        protection.protect(self._config, self._zone, self._target)

    def _list_snapshots(self, vm: int) -> dict[str, int]:
        """Return a VM's snapshots with their repositories."""
        return {point.snapshot: one.repository for one in self._zone.images() if one.vm == vm for point in one.points}

    def _is_in_its_job(self, vm: Vm) -> bool:
        job = self._jobs.get(backup_job.name_of(*vm_plan.settings_of(vm, self._incremental)))
        return job is not None and job.id == vm.job

    def _release(self, ended: Collection[int]) -> None:
        """Leave only the VMs whose chains continue in the jobs. A running backup gets its repository from its job."""
        running = {vm.id for vm in self._zone.vms() if vm.is_backing_up}
        self.chains = {vm: began for vm, began in self.chains.items() if vm not in ended}
        for job in self._jobs.values():
            job.keep({*self.chains, *running, *self.background})

    def _track(self, vm: Vm, job: Job) -> Transfer:
        now = time.monotonic()
        own = (image for image in self._zone.images() if image.vm == vm.id and image.datastore == self._target)
        is_first = all(image.job != job.id for image in own)
        return Transfer(vm, job, self._list_snapshots(vm.id), _read_log(vm.id)[1], is_first, now, now, now, now)

    def _settle(self, job: Job, tick: Tick) -> list[int]:
        def follow(vm: int) -> None:
            transfer = self._track(self._zone.vm(vm), job)
            ticked = transfer.sampled
            while self._watch(transfer):
                if ticked != transfer.sampled:
                    ticked = transfer.sampled
                    self.poll()
                    tick(vm, transfer.sent)
                time.sleep(POLL_S)

        return job.settle(follow)

    def _watch(self, transfer: Transfer) -> bool:
        """Return whether a backup is still worth waiting for, and cancel it if it stalls."""
        if transfer.ended or not (current := self._zone.vm(transfer.vm.id)).is_backing_up:
            transfer.ended = True
            return False
        now = transfer.seen = time.monotonic()
        if transfer.cancelled:
            return now - transfer.changed < CANCEL_S
        if now - transfer.sampled >= SAMPLE_S:
            transfer.sampled, sample = now, progress.read(current)
            if sample != transfer.sample:
                transfer.sample, transfer.changed = sample, now
            elif now - transfer.changed >= (STALL_S if sample else UNKNOWN_S):
                log(f"The backup of VM {current} makes no progress: cancelling it", WARNING)
                transfer.cancelled, transfer.changed = True, now
                with contextlib.suppress(CallError):
                    self._zone.call("one.vm.backupcancel", current.id)
        return True
