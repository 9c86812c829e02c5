# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The command that repairs the repositories in which verification has found damage.

Unreadable data must leave restic's index, or every new backup would refer to it instead of uploading it again. That
upload also completes the older backups that share the data, so damaged backups are deleted only on request.
"""

from __future__ import annotations

import json
import re
from collections import Counter
from collections.abc import Collection, Iterator
from dataclasses import replace

from ..lib.cloud.config import HOME
from ..lib.cloud.system import CloudError
from ..lib.cloud.transfer import transfer
from ..lib.cloud.zone import Zone
from . import catalog, datastore, retention, upkeep, verification
from .config import Config
from .restic import CONTROL_PLANE, Repository, Snapshot, find_snapshot

# Debian 12's restic has no `repair`, and OpenNebula's has.
RESTIC = f"{HOME}/remotes/datastore/restic/restic"
# `repair packs` leaves a copy of each file in its working directory.
IN_SCRATCH = 'scratch=$(mktemp -d) && cd "$scratch" && "$@"; status=$?; rm -rf "$scratch"; exit $status'
NEXT_STEPS = (
    "Run nebula.ha.backup, which uploads lost data that still exists. Then run nebula-backup repair --delete, which "
    "deletes the backups that remain incomplete, and nebula.ha.backup again"
)


def parse_incomplete(output: str) -> set[str]:
    """Return the snapshots that `restic repair snapshots --dry-run` would change."""
    sections = re.split(r"^snapshot ([0-9a-f]{8}) of ", output, flags=re.MULTILINE)
    changed = re.compile(r"^would (save new|delete empty) snapshot$", re.MULTILINE)
    return {snapshot for snapshot, text in zip(sections[1::2], sections[2::2], strict=False) if changed.search(text)}


def _run(repository: Repository, *arguments: str, statuses: tuple[int, ...] = (0,)) -> str:
    command = repository.command(*arguments, "--quiet=false")
    words = list(command.arguments)
    words[words.index("restic")] = RESTIC
    wrapped = replace(command, arguments=["sh", "-c", IN_SCRATCH, "sh", *words], statuses=statuses)
    return transfer(wrapped).decode(errors="replace")


def drop_unreadable(repository: Repository, part: str, bandwidth_kib: int) -> list[Snapshot]:
    """Remove what cannot be read from the index, and return the snapshots that lack data."""
    repository.unlock()
    _run(repository, "repair", "index")
    report = _run(repository, "check", "--json", *verification.check_options(part, bandwidth_kib), statuses=(0, 1))
    summaries = [json.loads(line) for line in report.splitlines() if '"broken_packs"' in line]
    if packs := [pack for summary in summaries for pack in summary["broken_packs"] or ()]:
        _run(repository, "repair", "packs", *packs)

    def find_incomplete(*snapshots: str) -> set[str]:
        return parse_incomplete(_run(repository, "repair", "snapshots", "--dry-run", "--no-cache", *snapshots))

    incomplete = find_incomplete()
    suspects = [one for one in repository.snapshots() if one.id in incomplete]
    # restic prints short IDs, which an intact snapshot may share.
    counts = Counter(one.id for one in suspects)
    return [one for one in suspects if counts[one.id] == 1 or find_incomplete(one.full_id)]


def _remove(config: Config, zone: Zone, name: str, snapshots: Collection[Snapshot], delete: bool) -> Iterator[str]:
    """Name the backups that consist of these snapshots, and delete them on request."""
    repository, verb = Repository.of(config, name), "Deleted" if delete else "Incomplete"
    unwanted = {one.full_id for one in snapshots}
    if name == CONTROL_PLANE:
        found = repository.snapshots()
        # A backup can be restored without an image, but not without its files.
        files = {one.id for one in snapshots if catalog.FILES in one.tags}
        unwanted.update(one.full_id for one in found if files.intersection(one.values(catalog.USES)))
        lines = [f"{one.id} of {catalog.format_time(one.time)}" for one in found if one.full_id in unwanted]
        yield from (f"{verb}: the control plane's snapshot {line}" for line in lines)
    else:
        own = datastore.find(zone, upkeep.read_repository_id(zone.attributes()))
        for image in zone.images():
            if image.datastore == own and any(find_snapshot(snapshots, image.vm, point) for point in image.points):
                if delete:
                    zone.delete_image(image)
                yield f"{verb}: the backup {image.id} of VM {zone.vm(image.vm)}"
    if delete:
        retention.forget(repository, unwanted.intersection(one.full_id for one in repository.snapshots()))


def repair(config: Config, zone: Zone, delete: bool) -> Iterator[str]:
    """Repair each damaged repository. Raise CloudError with the next steps if one remains damaged."""
    damaged = {name: check for name, check in upkeep.read_checks(zone.attributes()).items() if check.damaged}
    if not damaged:
        yield "Nothing to repair: no damage has been found."
    errors = []
    for name, check in sorted(damaged.items()):
        repository = Repository.of(config, name)
        try:
            part = verification.select_part(repository, check.count, config.bandwidth_kib)
            if incomplete := drop_unreadable(repository, part, config.bandwidth_kib):
                yield from _remove(config, zone, name, incomplete, delete)
            if incomplete and not delete:
                errors.append(NEXT_STEPS)
            elif findings := verification.find_damage(repository, part, config.bandwidth_kib):
                errors.append(f"{name} cannot be repaired, so set another one_backup_repository: {findings}")
            else:
                verification.store(zone, name, replace(check, damaged=0))
                yield f"{name} is repaired."
        except CloudError as error:
            errors.append(f"{name} was not repaired: {error}")
    if errors:
        raise CloudError(". ".join(dict.fromkeys(errors)))
