# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps that OpenNebula's drivers run on the leader, through sudo. The VM's owner sees their errors."""

from __future__ import annotations

import argparse
import sys
import time
from xml.etree.ElementTree import Element

from ...module_utils._api.client import CallError, CredentialsError
from ...module_utils._opennebula.patch_table import is_switched_off
from ...module_utils._punctuation import end_sentence
from ..lib.cloud.model import INCREMENT, SHARED_DRIVERS, Vm, number
from ..lib.cloud.system import CloudError
from ..lib.cloud.zone import LeadershipLostError, Zone, read_term
from ..lib.disks import switch
from ..lib.disks.rbd import DiskError
from . import backup_job, datastore, locks, repositories, staging, upkeep, vm_backups, vm_plan
from .config import Config
from .owners import admission, protection, settings
from .restic import Repository
from .restore import in_place_plan
from .restore.in_place import InPlaceRestore, as_oneadmin, directory_of
from .restore.new_disks import NewDisks

LAUNCHER = "/usr/local/lib/nebula-ha/backup/driver.py"
# What `restore` and `settle` print: the restore is OpenNebula's own, or which disks the VM has.
FOREIGN, NEW, OLD = "foreign", "new", "old"
# Each restore takes one of the 15 threads of the driver that a failover also needs.
MAX_RESTORES = 5
FAILURES = {
    "admit": "The VM was not backed up",
    "place": "The VM was not backed up",
    "restore": "The restore failed",
    "settle": "The clean-up failed",
}


def admit(config: Config, zone: Zone, vm_id: int) -> None:
    """Raise CloudError unless the backup that oned has begun may proceed."""
    record = zone.record(vm_id)
    vm, jobs = Vm.parse(record), {job.id for job in backup_job.find_jobs(zone).values()}
    with as_oneadmin():
        switch.finish(directory_of(vm))
        try:
            NewDisks(directory_of(vm), vm.since).discard_leftovers()
        except (DiskError, OSError) as error:
            print(f"An interrupted restore's disks stay until the next backup: {error}", file=sys.stderr)
    if vm.job in jobs:
        return
    images, owner = zone.images(), number(record, "UID")
    # The history does not tell who has asked, because oned runs scheduled actions and jobs as oneadmin.
    user = number(zone.read("one.backupjob.info", vm.job), "UID") if vm.job >= 0 else owner
    if conflict := admission.find_conflict(record, images):
        raise CloudError(conflict)
    if protection.is_administrator(zone, user):
        return
    if user != owner:
        raise CloudError(f"the backup job {vm.job} belongs to another user")
    others = ((Vm.parse(one), number(one, "UID")) for one in zone.vm_records())
    running = [uid for one, uid in others if one.is_backing_up and one.id != vm.id and one.job not in jobs]
    # The operator's other backup datastores, such as an adopted cloud's, have only OpenNebula's quotas.
    foreign = {key for key, one in zone.datastores().items() if not _is_own(one)}
    if excess := admission.find_excess(record, images, running, config.user_limit, foreign):
        raise CloudError(excess)
    volatile = record.findtext(f"{settings.CONFIG}/BACKUP_VOLATILE") == "YES"
    staged = staging.measure(zone, vm, volatile, ceph=_stages_ceph(zone, record))
    if needed_mb := staged.needed_mb(vm.chain >= 0):
        staging.require_capacity(zone, vm, needed_mb)


def place(config: Config, zone: Zone, vm_id: int, job: int) -> str:
    """Return the label and the kind of a backup that is about to be uploaded, or nothing for another datastore."""
    record = zone.record(vm_id)
    vm, target = Vm.parse(record), number(record, f"{settings.CONFIG}/LAST_DATASTORE_ID")
    if (store := zone.datastores().get(target)) is None or not _is_own(store):
        return ""
    name = {one.id: name for name, one in backup_job.find_jobs(zone).items()}.get(job)
    images = (image for image in zone.images() if image.datastore == target)
    movable = name is not None and repositories.may_move(vm, store, time.time())
    repository = repositories.select(vm, images, job, name not in (None, backup_job.name_for(vm_id)), movable)
    # restic's own wait never removes a dead leader's lock. The upload creates a missing repository, or reports it.
    locks.await_prune(Repository.of(config, upkeep.directory_for(vm_id, repository)))
    return f"{vm_plan.format_label(vm, job, repository)} {'scheduled' if name else vm_plan.UNSCHEDULED}"


def _stages_ceph(zone: Zone, record: Element) -> bool:
    datastores = zone.datastores()
    target = datastores.get(number(record, f"{settings.CONFIG}/LAST_DATASTORE_ID"))
    is_full = record.findtext(f"{settings.CONFIG}/MODE") != INCREMENT
    return not (is_full and _is_own(target) and vm_backups.read_support(datastores).changed_blocks)


def _is_own(target: Element | None) -> bool:
    return target is not None and target.findtext("TEMPLATE/NEBULA_HA_PRUNES") == "YES"


def restore(config: Config, zone: Zone, vm_id: int, image_id: int, increment: int, disk: int) -> str:
    """Restore a VM in place, or return FOREIGN to leave that to OpenNebula's driver."""
    vm, image = zone.vm(vm_id), zone.image(image_id)
    if not _is_own(zone.datastores()[image.datastore]) or vm.driver not in SHARED_DRIVERS:
        _require_foreign_restore(zone, vm)
        return FOREIGN
    if is_switched_off("disk_switch"):
        raise CloudError("one_workarounds_off lists disk_switch. Restore as a new VM")
    if image.datastore != datastore.find(zone, Repository.of(config).identify()):
        raise CloudError(f"backup {image.id} is in a former repository")
    if sum(one.is_restoring and (one.since, one.id) < (vm.since, vm.id) for one in zone.vms()) >= MAX_RESTORES:
        raise CloudError("too many restores are running. Try again later")
    InPlaceRestore(config, zone, in_place_plan.select_backup(image, vm_id, increment)).execute(disk)
    return NEW


def _require_foreign_restore(zone: Zone, vm: Vm) -> None:
    """OpenNebula replaces one disk after another, and takes all for files unless the system datastore is in Ceph."""
    request = zone.read("one.vm.info", vm.id).findall("HISTORY_RECORDS/HISTORY")[-2:][0]
    misses_disks = vm.driver != "ceph" and any(disk.in_ceph for disk in vm.disks)
    if misses_disks or not protection.is_administrator(zone, number(request, "UID")):
        raise CloudError("it needs the cloud's backup datastore and a shared system datastore. Restore as a new VM")


def settle(zone: Zone, vm_id: int) -> str:
    """End a VM's restore wherever it has stopped, and return which disks the VM has."""
    vm = zone.vm(vm_id)
    new = NewDisks(directory_of(vm), vm.since)
    with as_oneadmin():
        if not new.has_begun():
            return FOREIGN
        try:
            new.settle()
        except (DiskError, OSError) as error:
            print(f"The VM's next backup or restore completes the clean-up: {error}", file=sys.stderr)
        return NEW if new.is_committed() else OLD


def main(arguments: list[str]) -> int:
    """Run a step. Its arguments are only numbers, because oneadmin may pass any."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("step", choices=FAILURES)
    parser.add_argument("vm", type=int)
    for name in ("image_or_job", "increment", "disk"):
        parser.add_argument(name, type=int, nargs="?", default=in_place_plan.DEFAULT)
    options = parser.parse_args(arguments)
    try:
        config = Config.read()
        zone = Zone(config, term=read_term())
        if options.step == "admit":
            admit(config, zone, options.vm)
        elif options.step == "place":
            print(place(config, zone, options.vm, options.image_or_job))
        elif options.step == "restore":
            print(restore(config, zone, options.vm, options.image_or_job, options.increment, options.disk))
        else:
            print(settle(zone, options.vm))
    except (CloudError, CallError, CredentialsError, DiskError, LeadershipLostError, OSError) as error:
        print(end_sentence(f"{FAILURES[options.step]}: {str(error) or 'the leader has changed'}"), file=sys.stderr)
        return 1
    return 0
