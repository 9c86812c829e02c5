# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Delete expired backups after every run, and free their space once a day.

Deleting only forgets snapshots. A prune reads all snapshots, locks the repository and may rewrite data.
"""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import replace

from ...module_utils._api.client import CallError, Errno
from ...module_utils._backup.schedule import DAY_S
from ..lib.cloud.model import FOREVER, Image
from ..lib.cloud.system import CloudError, run
from ..lib.cloud.transfer import Progress, transfer
from ..lib.cloud.zone import Zone
from ..lib.journal import log
from . import backup_job, catalog, datastore, images, locks, upkeep, vm_plan
from .config import Config
from .owners import protection
from .restic import CONTROL_PLANE, Repository, Snapshot
from .state import RESTORED_ATTRIBUTE, STATE_ATTRIBUTE, State
from .upkeep import PRUNING_ATTRIBUTE, Pruning


class _AwaitedError(Exception):
    """Somebody waits for the end of a prune."""


def clean_up(
    config: Config,
    zone: Zone,
    repository: Repository,
    repository_id: str,
    make_room: bool = False,
    *,
    has_time: Callable[[], bool] = lambda: False,
    is_requested: Callable[[], bool] = lambda: False,
) -> list[str]:
    """Delete what has expired, while no VM is being backed up. Return an error for each backup that stays.

    `make_room` prunes at once, for a repository that may be full. `has_time` allows a prune another pass, and
    `is_requested` tells it that an operator waits for a backup.
    """
    if zone.attributes().get(RESTORED_ATTRIBUTE):
        return []
    return _CleanUp(config, zone, repository_id, make_room, has_time, is_requested).execute(repository)


def forget(repository: Repository, snapshots: Collection[str]) -> None:
    """Delete snapshots by their full IDs, and leave their data to the next prune."""
    if snapshots:
        run(repository.command("forget", *sorted(snapshots)))


def prune(
    repository: Repository,
    bandwidth_kib: int,
    urgent: bool,
    has_time: Callable[[], bool] = lambda: False,
    is_awaited: Callable[[], bool] = lambda: False,
) -> bool:
    """Free unused space, in passes that each keep their result. Return whether what remains is tolerable."""
    percent = upkeep.URGENT_UNUSED_PERCENT if urgent else upkeep.UNUSED_PERCENT
    # The cache would hold the file lists of all snapshots on the root file system: gigabytes for 10 TB.
    options = ["--quiet=false", "--no-cache", f"--max-unused={percent}%", f"--limit-download={bandwidth_kib}"]
    limit = upkeep.budget(bandwidth_kib)
    size = 0 if urgent else limit
    watched = time.monotonic()

    def watch(_progress: Progress) -> None:
        nonlocal watched
        if time.monotonic() - watched >= upkeep.WATCH_S:
            if is_awaited():
                raise _AwaitedError
            watched = time.monotonic()

    while not is_awaited():
        began = time.monotonic()
        try:
            output = transfer(repository.command("prune", *options, f"--max-repack-size={size}"), report=watch)
        except _AwaitedError:
            # restic keeps a repository intact wherever a prune is killed.
            repository.unlock()
            break
        if not upkeep.exceeds(output.decode(errors="replace"), percent):
            return True
        if size >= limit and not has_time():
            return False
        size = upkeep.size_next_pass(size, time.monotonic() - began, limit)
    log("The prune is left to the next run, because a backup or a restore is waiting")
    return False


def _lacks_images(wanted: Iterable[Image], snapshots: Sequence[Snapshot]) -> bool:
    """Return whether an image is yet to be saved for the first time."""
    parts = (part for last in catalog.list_backups(snapshots)[-1:] for part in catalog.list_parts(last, snapshots))
    return bool(set(map(images.key_of, wanted)) - {part.value(images.IMAGE) for part in parts})


class _CleanUp:
    """One pass over all repositories. A failure in one does not stop the others."""

    def __init__(
        self,
        config: Config,
        zone: Zone,
        repository_id: str,
        make_room: bool,
        has_time: Callable[[], bool],
        is_requested: Callable[[], bool],
    ) -> None:
        self._config = config
        self._zone = zone
        self._id = repository_id
        self._make_room = make_room
        self._has_time = has_time
        self._is_requested = is_requested
        self._now = int(time.time())
        self._keep_s = int(config.retention_days * DAY_S)
        self._periods = config.keep_weeks, config.keep_months
        attributes = zone.attributes()
        self._since = State.parse(attributes.get(STATE_ATTRIBUTE, "")).since
        self._stored = attributes.get(PRUNING_ATTRIBUTE, "")
        self._records = upkeep.parse(self._stored, repository_id, Pruning)
        checks = upkeep.parse(attributes.get(upkeep.VERIFICATION_ATTRIBUTE, ""), repository_id, upkeep.Check)
        self._damaged = {name for name, check in checks.items() if check.damaged}
        self._errors: list[str] = []

    def execute(self, repository: Repository) -> list[str]:
        """Clean up, and return the errors."""
        days, snapshots = self._config.keep_days, repository.snapshots()
        own = datastore.find(self._zone, self._id)
        unreadable = protection.protect(self._config, self._zone, own)
        for name, error in unreadable.items():
            self._errors.append(f"Some backups in {name} are not protected from owners, and none expires: {error}")
        known, vms = self._zone.images(), self._zone.vms()
        backups = [image for image in known if image.datastore == own and image.points]
        ended = {vm: self._zone.vm(vm).ended for vm in {image.vm for image in backups} - {vm.id for vm in vms}}
        # A backup that may be lost must not take the place of a VM's last readable one.
        readable = [image for image in backups if upkeep.directory_of(image) not in unreadable]
        expired = self._find_expired(readable, ended, snapshots)
        in_use = {CONTROL_PLANE, *map(upkeep.directory_of, backups)}
        for name in in_use - self._records.keys():
            self._records[name] = Pruning(self._now + upkeep.DAILY_S, self._keep_s)
        self._store()

        def find_orphans(found: Sequence[Snapshot]) -> set[str]:
            deleted = vm_plan.find_deleted(found, self._zone.vms(), self._zone.images(), self._since)
            return deleted | vm_plan.find_orphans(found, known, days, self._now)

        for name in sorted(self._records.keys() - {CONTROL_PLANE, *unreadable}):
            own_expired = [image for image in expired if upkeep.directory_of(image) == name]
            pruned = self._clean(name, own_expired, find_orphans, uploading=False)
            # A repository without backups is remembered until its space is free.
            if name not in in_use and (pruned or self._now > self._records[name].due + upkeep.POSTPONE_S):
                del self._records[name]
        uploading = _lacks_images(images.select_idle(known, self._zone.vm_records()), snapshots)
        self._clean(
            CONTROL_PLANE, [], lambda found: catalog.find_expired(found, days, self._now, *self._periods), uploading
        )
        self._store()
        return self._errors

    def _find_expired(
        self, backups: Iterable[Image], ended: Mapping[int, int], snapshots: Sequence[Snapshot]
    ) -> list[Image]:
        """Return the scheduled backups that nothing retains. All others are left to those who made them."""
        days, jobs = self._config.keep_days, {job.id for job in backup_job.find_jobs(self._zone).values()}
        scheduled = [image for image in backups if image.retention or image.job in jobs]
        moments = [one.time for one in catalog.list_kept(snapshots, days, self._now, *self._periods)]
        kept = vm_plan.find_needed(scheduled, ended, moments)
        kept |= vm_plan.find_periodic(scheduled, self._now, *self._periods)
        old = vm_plan.find_expired(scheduled, ended, days, self._now)
        return [image for image in old if image.id not in kept and image.retention != FOREVER]

    def _clean(
        self, name: str, expired: Iterable[Image], select: Callable[[Sequence[Snapshot]], set[str]], uploading: bool
    ) -> bool:
        """Delete a repository's expired backups and the selected snapshots. Return whether it was also pruned."""
        repository, record = Repository.of(self._config, name), self._records[name]
        # An operator who lowers the retention needs the space now.
        lowered = self._keep_s < record.keep_s
        # The older backups of a damaged repository may be the only intact ones.
        if name in self._damaged and not lowered:
            return False
        try:
            for image in expired:
                self._delete(repository, image)
            _require_idle(repository)
            if snapshots := select(repository.snapshots()):
                forget(repository, snapshots)
                record = self._records[name] = replace(record, forgotten=1)
            # Only the service deletes the control plane's backups, so it knows when there is nothing to free.
            make_room = self._make_room and (name != CONTROL_PLANE or bool(record.forgotten))
            if lowered or upkeep.is_prune_due(record, self._now, uploading=uploading, make_room=make_room):
                return self._prune(name, repository, urgent=lowered or make_room)
            self._records[name] = replace(record, keep_s=self._keep_s)
        except CloudError as error:
            if locks.is_locked(error) and not lowered and self._now < record.due + upkeep.POSTPONE_S:
                log(f"The clean-up of {name} is left to the next run: {error}")
            else:
                self._errors.append(f"Expired backups stay in {name}: {error}")
        return False

    def _delete(self, repository: Repository, image: Image) -> None:
        # The driver would wait five minutes for a restore's lock, and then leave the image in the state ERROR.
        _require_idle(repository)
        try:
            self._zone.delete_image(image)
        except (CloudError, CallError) as error:
            # An owner may lock a backup in order to keep it.
            if not isinstance(error, CallError) or error.failure.errno != Errno.LOCKED:
                self._errors.append(f"An expired backup stays: {error}")

    def _prune(self, name: str, repository: Repository, urgent: bool) -> bool:
        before = self._records[name]
        # Stored first, so that a prune which an operator has ended for a restore does not start again at once.
        self._records[name] = replace(before, due=self._now + upkeep.DAILY_S, keep_s=self._keep_s)
        self._store()
        log(f"Pruning {name}")
        # Frequent backups must not keep every pass from ending.
        yields = not urgent and self._now < before.due + upkeep.YIELD_S
        try:
            complete = prune(
                repository,
                self._config.bandwidth_kib,
                urgent,
                self._has_time,
                lambda: yields and self._is_awaited(name),
            )
        except CloudError as error:
            self._records[name] = before if locks.is_locked(error) else replace(before, due=self._now + upkeep.DAILY_S)
            raise
        # An incomplete prune stays due, so the next run continues it, and health sees how long that lasts.
        unfinished = replace(before, due=min(before.due, self._now), keep_s=self._keep_s)
        self._records[name] = Pruning(self._now + upkeep.DAILY_S, self._keep_s) if complete else unfinished
        return complete

    def _is_awaited(self, name: str) -> bool:
        with contextlib.suppress(CallError):
            return self._is_requested() or name in upkeep.list_awaited(self._zone.vms(), self._zone.images())
        return False

    def _store(self) -> None:
        if (text := upkeep.serialize(self._records, self._id)) != self._stored:
            self._zone.set_attributes({PRUNING_ATTRIBUTE: text})
            self._stored = text


def _require_idle(repository: Repository) -> None:
    if locks.is_in_use(repository):
        raise CloudError("the repository is already locked, as by a restore")
