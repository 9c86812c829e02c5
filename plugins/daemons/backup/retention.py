# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Delete expired backups, and free their space."""

from __future__ import annotations

import time
from collections.abc import Iterable

from ...module_utils._api.client import CallError, Errno
from . import catalog, datastore, vm_plan
from .config import Config
from .model import Image
from .restic import VMS, Repository
from .state import RESTORED_ATTRIBUTE
from .system import BULK_S, BackupError, run
from .zone import Zone


def clean_up(
    config: Config, zone: Zone, repository: Repository, repository_id: str, make_room: bool = False
) -> list[str]:
    """Delete what has expired, while no VM is being backed up. Return an error for each backup that stays."""
    if zone.attributes().get(RESTORED_ATTRIBUTE):
        return []
    kept = catalog.list_kept(repository.snapshots(), config.keep_days, time.time())
    errors = _expire_vms(config, zone, repository_id, [backup.time for backup in kept])
    if not make_room:
        run(repository.command("check"), timeout=BULK_S)
    repository.forget(catalog.find_expired(repository.snapshots(), config.keep_days, time.time()))
    return errors


def unlock_repositories(config: Config, images: Iterable[Image]) -> list[Repository]:
    """Return the jobs' repositories that hold these backups, without the locks that a dead leader has left."""
    repositories = [Repository.of(config, f"{VMS}/job_{job}") for job in {image.job for image in images} - {-1}]
    for repository in repositories:
        repository.unlock()
    return repositories


def _expire_vms(config: Config, zone: Zone, repository_id: str, control_planes: Iterable[float]) -> list[str]:
    """Delete the expired backups that no control plane of these times needs. Return an error for each that stays."""
    own, now, errors = datastore.find(zone, repository_id), time.time(), []
    known = zone.images()
    images = [image for image in known if image.datastore == own]
    repositories = unlock_repositories(config, images)
    ended = {vm: zone.vm(vm).ended for vm in {image.vm for image in images} - {vm.id for vm in zone.vms()}}
    needed = vm_plan.find_needed(images, ended, control_planes)
    for image in (one for one in vm_plan.find_expired(images, ended, config.keep_days, now) if one.id not in needed):
        try:
            zone.delete_image(image)
        except (BackupError, CallError) as error:
            # An owner may lock a backup in order to keep it.
            if not isinstance(error, CallError) or error.failure.errno != Errno.LOCKED:
                errors.append(f"An expired backup stays: {error}")
    for repository in repositories:
        repository.forget(vm_plan.find_orphans(repository.snapshots(), known, config.keep_days, now))
    return errors
