# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Restore the images and VMs of a restored control plane, several at a time. A failure stops no other."""

from __future__ import annotations

import time
from collections import Counter
from collections.abc import Callable, Collection, Iterator, Mapping
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait
from functools import partial
from xml.etree.ElementTree import Element

from ....module_utils._api.client import CallError
from ....module_utils._placement.vm_pool import PRIORITY_ATTRIBUTE, parse_priority
from ...lib.cloud.model import USED_PERSISTENT, Image, Vm
from ...lib.cloud.system import MIB, CloudError
from ...lib.cloud.transfer import Progress, Report
from ...lib.cloud.zone import Zone
from ...lib.journal import log
from .. import catalog, upkeep
from ..config import Config
from ..images import IMAGE, key_of
from ..restic import Repository, Snapshot, find_snapshot
from .images import ImageRestore, find_missing
from .order import Item, list_needs, select_next, sort_items
from .unlisted import Search
from .vm import Backup, VmRestore, read_backups, select_latest
from .vm_template import ORIGIN_ATTRIBUTE

SLOTS = 3
REPORT_S = 10.0
IN_USE = "What a VM has written to this persistent image since is in that VM's backup."
UNREAD = "VMs may be missing, because these backups could not be read"
UNREAD_REMEDY = "Repair them and repeat this run, or run `nebula.ha.restore -e restore_confirm=true` to do without"

# Restores an item, and returns a message.
Action = Callable[[Report], str]


def execute(actions: Mapping[Item, Action], report: Callable[[str], None] = log) -> Iterator[str]:
    """Run the actions in order, and yield their messages. Raise CloudError at the end if any has failed."""
    waiting, began = sort_items(actions), time.monotonic()
    errors: list[str] = []
    running: dict[Item, Progress] = {}
    items: dict[Future[str], Item] = {}
    # The items that have ended, and the bytes of those that were restored.
    count = moved = 0
    with ThreadPoolExecutor(SLOTS) as pool:
        while waiting or running:
            for item in select_next(waiting, list(running), SLOTS):
                waiting.remove(item)
                running[item] = Progress(0, item.size)
                items[pool.submit(actions[item], partial(running.__setitem__, item))] = item
            done = moved + sum(one.done for one in running.values())
            left = sum(one.size for one in waiting) + sum(max(one.total - one.done, 0) for one in running.values())
            whole = Progress(done, done + left, time.monotonic() - began)
            counts = f"{count} of {len(actions)} images and VMs are done{f', {len(errors)} failed' if errors else ''}"
            report(". ".join([f"{counts}: {whole}", *(f"{item.title}: {one}" for item, one in running.items())]))
            for future in wait(items, REPORT_S, FIRST_COMPLETED).done:
                item = items.pop(future)
                count, last = count + 1, running.pop(item)
                if error := future.exception():
                    moved += last.done
                    cause = error if isinstance(error, (CloudError, CallError)) else repr(error)
                    errors.append(f"{item.title} was not restored: {cause}")
                else:
                    moved += max(last.total, last.done)
                    yield future.result()
    if errors:
        raise CloudError(f"{len(errors)} of {len(actions)} failed; the next run retries them. {'. '.join(errors)}")


def choose_backups(lost: Mapping[int, Element], backups: Mapping[int, list[Backup]]) -> dict[int, Backup]:
    """Return each VM's last backup. A restored VM that has none yet gets the one that it came from, if that is free."""
    chosen = {vm: select_latest(backups[vm]) for vm in lost if vm in backups}
    origins = {
        vm: tuple(record.findtext(f"USER_TEMPLATE/{ORIGIN_ATTRIBUTE}", "").split()) for vm, record in lost.items()
    }
    copies = Counter(origin[:1] for origin in origins.values())
    free = {(str(vm), one.name): one for vm, own in backups.items() if vm not in lost for one in own}
    inherited = {vm: free[origin] for vm, origin in origins.items() if origin in free and copies[origin[:1]] == 1}
    return {**inherited, **chosen}


def drop_deleted(config: Config, backups: list[Backup]) -> list[Backup]:
    """Fall back on a VM's earlier backups if its owner has deleted the last ones since the control plane was saved."""
    if len(backups) == 1 or backups[-1].image.job >= 0:
        return backups
    try:
        names = {upkeep.directory_of(one.image) for one in backups if one.image.job < 0}
        stored = [one for name in names for one in Repository.of(config, name).snapshots()]
    except CloudError:
        # The VM's restore reports this, and stops no other.
        return backups
    return [one for one in backups if one.image.job >= 0 or find_snapshot(stored, one.image.vm, one.point)] or backups


def _delete(zone: Zone, image: Image) -> bool:
    """Delete the record of an earlier restore's disk, which a new restore could take for its own work."""
    try:
        # The Ceph driver fails if the data is missing.
        zone.delete_image(image, force=True)
    except (CloudError, CallError):
        return False
    return True


class DataRestore:
    """Restores what is still missing, so that a repeated run continues."""

    def __init__(self, config: Config, repository: Repository) -> None:
        self._config = config
        self._repository = repository
        self._actions: dict[Item, Action] = {}
        # The images that have no data yet.
        self._missing: dict[int, Image] = {}
        self._unread: list[str] = []

    def execute(
        self, parts: Collection[Snapshot], lost: Mapping[int, Element], starts: Collection[int], since: float | None
    ) -> Iterator[str]:
        """Restore the missing images from `parts`. With `since`, also the VMs `lost` and those created later."""
        zone = Zone.of_leader(self._config)
        yield from self._add_images(zone, parts, bool(lost))
        if since is not None:
            yield from self._add_vms(zone, parts, lost, starts, since)
        try:
            yield from execute(self._actions)
        except CloudError as error:
            raise CloudError(". ".join([str(error), *self._explain_unread()])) from None
        if self._unread:
            raise CloudError(". ".join(["All readable backups are restored", *self._explain_unread()]))

    def _explain_unread(self) -> list[str]:
        return [f"{UNREAD}: {'; '.join(self._unread)}", UNREAD_REMEDY] if self._unread else []

    def _add_images(self, zone: Zone, parts: Collection[Snapshot], vms_lost: bool) -> Iterator[str]:
        datastores, saved = zone.datastores(), {part.value(IMAGE): part for part in parts}
        self._missing = {image.id: image for image in find_missing(zone.images(), datastores)}
        for image in self._missing.values():
            if snapshot := saved.get(key_of(image)):
                restore = ImageRestore(self._repository, image, datastores[image.datastore], snapshot)
                item = Item(False, image.id, f"The image {image}", restore.size)
                self._actions[item] = partial(self._restore_image, restore, image, snapshot)
            elif vms_lost and image.restored and image.state != USED_PERSISTENT and _delete(zone, image):
                yield f"The image {image}, a disk of a lost VM, was deleted."
            else:
                hint = f" {IN_USE}" if image.persistent else ""
                remedy = f"Delete it: oneimage delete --force {image.id}"
                yield f"The image {image} has no data in this backup.{hint} {remedy}"

    def _restore_image(self, restore: ImageRestore, image: Image, snapshot: Snapshot, report: Report) -> str:
        restore.execute(report)
        del self._missing[image.id]
        when = f" as of {catalog.format_time(snapshot.time)}. {IN_USE}" if image.persistent else "."
        return f"The image {image} was restored{when}"

    def _add_vms(
        self,
        zone: Zone,
        parts: Collection[Snapshot],
        lost: Mapping[int, Element],
        starts: Collection[int],
        since: float,
    ) -> Iterator[str]:
        listed = read_backups(self._config, zone, parts)
        backups = choose_backups(lost, {vm: drop_deleted(self._config, own) for vm, own in listed.items()})
        for vm, backup in backups.items():
            self._add_vm(zone, lost[vm], backup, vm in starts)
        unsaved = {vm: Vm.parse(lost[vm]) for vm in sorted(lost.keys() - backups.keys())}
        search, found = Search(self._config, zone, since, unsaved), set()
        for record, backup in search.execute():
            found.add((backup.image.vm, Vm.parse(record).created))
            # The VM may have been deleted since, and OpenNebula may never have accepted its backup.
            self._add_vm(zone, record, backup, start=False)
        self._unread = search.errors
        yield from (
            f"VM {vm} has no backup, and is lost." for vm in unsaved.values() if (vm.id, vm.created) not in found
        )

    def _add_vm(self, zone: Zone, record: Element, backup: Backup, start: bool) -> None:
        if not VmRestore(self._config, zone, backup).is_complete():
            vm, needs = Vm.parse(record), list_needs(record, self._missing.values())
            priority = parse_priority(record.findtext(f"USER_TEMPLATE/{PRIORITY_ATTRIBUTE}", ""))
            item = Item(True, vm.id, f"VM {vm}", backup.image.size_mb * MIB, priority, start, needs)
            self._actions[item] = partial(self._restore_vm, item, backup)

    def _restore_vm(self, item: Item, backup: Backup, report: Report) -> str:
        lacking = [str(image) for image in map(self._missing.get, sorted(item.needs)) if image]
        # The leader may have changed since the first item.
        restore = VmRestore(self._config, Zone.of_leader(self._config), backup)
        message = restore.execute(item.starts and not lacking, report)
        return f"{item.title} needs the missing image {', '.join(lacking)}. {message}" if lacking else message
