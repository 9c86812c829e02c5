# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Protect scheduled backups from their VM's owner, to whom oned gives them.

oneadmin's lock lets the owner list and restore a backup, but not change, unlock or delete it. oned itself ignores
locks, so the backup also gets an attribute for which the datastore guard keeps it.
"""

from __future__ import annotations

import threading

from ...lib.cloud.model import FOREVER, RETAINED, number
from ...lib.cloud.system import CloudError
from ...lib.cloud.zone import Zone
from ...lib.refusals import logging_refusal
from .. import backup_job, upkeep
from ..config import Config
from ..restic import Repository

ONEADMIN = 0
# The level of one.image.lock that leaves only the right USE.
MANAGE = 2

_LOCK = threading.Lock()


def protect(config: Config, zone: Zone, datastore: int) -> dict[str, str]:
    """Mark and lock the scheduled backups in a datastore, also those of an earlier release.

    Return the error of each unreadable repository whose backups stay unmarked.
    """
    with _LOCK:
        return _protect(config, zone, datastore)


def _protect(config: Config, zone: Zone, datastore: int) -> dict[str, str]:
    jobs = {job.id for job in backup_job.find_jobs(zone).values()}
    snapshots: dict[str, set[str]] = {}
    errors = {}
    for image in zone.images():
        if image.datastore != datastore or not image.is_usable_backup:
            continue
        if image.job in jobs and not image.retention:
            if (name := upkeep.directory_of(image)) not in snapshots:
                try:
                    snapshots[name] = {one.id for one in Repository.of(config, name).snapshots()}
                except CloudError as error:
                    snapshots[name], errors[name] = set(), str(error)
            # An owner can write a job's ID into a backup without a label.
            if image.points[0].snapshot in snapshots[name]:
                # In earlier releases, a lock kept a backup beyond the retention.
                zone.set_retention(image.id, RETAINED if image.locked_by is None else FOREVER)
                zone.call("one.image.lock", image.id, MANAGE, False)
        elif image.is_retained and image.locked_by != ONEADMIN:
            zone.call("one.image.lock", image.id, MANAGE, False)
    return errors


def is_administrator(zone: Zone, user: int) -> bool:
    """Return whether a user is in the group oneadmin."""
    return user == ONEADMIN or zone.read("one.group.info", ONEADMIN, False).find(f"USERS[ID='{user}']") is not None


def reclaim_vms(zone: Zone) -> None:
    """Take other users' VMs out of tenants' jobs. oned 7.4.0 lets anyone add any VM, which then misses the schedule."""
    jobs = [job for job in zone.pool("backupjob") if not is_administrator(zone, number(job, "UID"))]
    records = zone.vm_records() if jobs else []
    for job in jobs:
        own = {number(vm, "ID") for vm in records if number(vm, "UID") == number(job, "UID")}
        if own.issuperset(backup_job.list_members(job)):
            continue
        # The job's owner may have deleted or locked it meanwhile, which must not end the run.
        with logging_refusal(f"Cannot take other users' VMs out of the backup job {number(job, 'ID')}"):
            if job.find("LOCK") is not None:
                zone.call("one.backupjob.unlock", number(job, "ID"))
            backup_job.Job(zone, number(job, "ID")).keep(own)
