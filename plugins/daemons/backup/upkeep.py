# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""When each repository is pruned and verified, and how much at a time. The records are stored in the zone. No I/O."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from dataclasses import astuple, dataclass, fields
from typing import TypeVar
from urllib.parse import parse_qsl, urlencode

from ...module_utils._backup.advice import find_lack_of_space
from ...module_utils._backup.schedule import DAY_S
from ..lib.cloud.model import LOCKED, Image, Vm
from ..lib.cloud.system import MIB
from .restic import CONTROL_PLANE, VMS

# Two zone attributes, because pruning and verification run in different threads.
PRUNING_ATTRIBUTE, VERIFICATION_ATTRIBUTE = "NEBULA_HA_BACKUP_PRUNING", "NEBULA_HA_BACKUP_VERIFICATION"
HOUR_S = 3600
# A day, less the hours by which the end of a run varies.
DAILY_S = DAY_S - 4 * HOUR_S
# A prune waits this long for an image's first upload, or for a lock without reporting it.
POSTPONE_S = 21 * DAY_S
# How often a prune looks for those who wait for it, and the arrears up to which it abandons a pass for them.
WATCH_S, YIELD_S = 30, 3 * DAY_S
# The unused part of a repository that is left alone, normally and when the operator needs space.
UNUSED_PERCENT, URGENT_UNUSED_PERCENT = 20, 5
# What a prune's first pass repacks or one check reads at most: 46 minutes at 100 Mbit/s.
BUDGET = 32 * 2**30
# restic's usual size of a pack file, and the most subsets that `restic check` accepts.
PACK, MAX_PARTS = 16 * MIB, 256
# A repository is read within this many days if the budget allows, and in parts of at least SMALL bytes.
CYCLE, SMALL = 32, 2**30
# The path of an image that `oneimage restore` creates.
_DISK_URL = re.compile(r"restic(?:\+rbd)?://\d+/(?P<job>\d{,10})/.*/(?P<vm>\d{1,10})/backup/[^/]+")


@dataclass(frozen=True)
class Pruning:
    """When a repository's next prune is due, and the retention in seconds at its last one."""

    due: int
    keep_s: int
    # 1 if the service has forgotten snapshots since then.
    forgotten: int = 0


@dataclass(frozen=True)
class Check:
    """The verification of a repository. `passed` begins as the time at which the repository was first seen."""

    due: int
    passed: int
    # The number of checks that have passed, which selects the next part.
    count: int = 0
    # When damage was first found, or 0.
    damaged: int = 0


Record = TypeVar("Record", Pruning, Check)


def read_repository_id(attributes: Mapping[str, str]) -> str:
    """Return the ID of the control plane's repository at the last clean-up, or an empty string."""
    return dict(parse_qsl(attributes.get(PRUNING_ATTRIBUTE, ""))).get("id", "")


def parse(text: str, repository_id: str, kind: type[Record]) -> dict[str, Record]:
    """Return an attribute's records by directory. Those of an earlier repository and invalid ones are dropped."""
    given = dict(parse_qsl(text))
    if given.pop("id", None) != repository_id:
        return {}
    valid = re.compile("-".join([r"\d{1,12}"] * len(fields(kind))))
    return {name: kind(*map(int, value.split("-"))) for name, value in given.items() if valid.fullmatch(value)}


def serialize(records: Mapping[str, Record], repository_id: str) -> str:
    """Format a zone attribute."""
    values = {name: "-".join(map(str, astuple(record))) for name, record in sorted(records.items())}
    return urlencode({"id": repository_id, **values})


def read_checks(attributes: Mapping[str, str]) -> dict[str, Check]:
    """Return the verification records of the repositories that are in use."""
    repository_id = read_repository_id(attributes)
    known = parse(attributes.get(PRUNING_ATTRIBUTE, ""), repository_id, Pruning)
    checks = parse(attributes.get(VERIFICATION_ATTRIBUTE, ""), repository_id, Check)
    return {name: check for name, check in checks.items() if name in known}


def directory_of(image: Image) -> str:
    """Return the repository with a backup. That of a stopped VM has no image in OpenNebula."""
    return CONTROL_PLANE if image.id < 0 else directory_for(image.vm, image.repository)


def directory_for(vm: int, repository: int) -> str:
    """Return the directory of an Image.repository."""
    return f"{VMS}/job_{repository}" if repository >= 0 else f"{VMS}/{vm}"


def list_awaited(vms: Iterable[Vm], images: Iterable[Image]) -> set[str]:
    """Return the repositories that a backup, a restore or a merger of increments needs now."""
    busy, names = {vm.id for vm in vms if vm.is_backing_up or vm.is_restoring}, set()
    for image in images:
        if image.points and (image.vm in busy or image.state == LOCKED):
            names.add(directory_of(image))
        elif image.state == LOCKED and (url := _DISK_URL.fullmatch(image.path)):
            names.add(directory_for(int(url["vm"]), int(url["job"] or -1)))
    return names


def budget(bandwidth_kib: int) -> int:
    """Return the bytes that a prune's first pass repacks or one check reads: about an hour's worth."""
    return min(bandwidth_kib * 1024 * HOUR_S or BUDGET, BUDGET)


def is_prune_due(record: Pruning, now: float, *, uploading: bool, make_room: bool) -> bool:
    """Decide whether to prune. A date that is too far ahead comes from a wrong clock."""
    if uploading:
        return now >= record.due + POSTPONE_S
    return make_room or not now < record.due <= now + DAILY_S


def needs_room(error: str, records: Iterable[Pruning], keep_days: float) -> bool:
    """Return whether a prune may fix a failure: the repository is full, or an operator has lowered the retention."""
    return bool(find_lack_of_space(error)) or any(int(keep_days * DAY_S) < record.keep_s for record in records)


def size_next_pass(last: int, seconds: float, limit: int) -> int:
    """Return the most that a prune's next pass repacks. restic counts whole packs, also their unused part."""
    if last < limit:
        # In a full repository, each pass makes room for the next.
        return min(max(8 * last, limit // 512), limit)
    # Each pass reads all snapshots first, but an abandoned one may be lost.
    return 2 * last if seconds < HOUR_S / 2 else last


def list_unpruned(attributes: Mapping[str, str], now: float) -> list[str]:
    """Return the repositories whose prune has been postponed or incomplete for a week."""
    records = parse(attributes.get(PRUNING_ATTRIBUTE, ""), read_repository_id(attributes), Pruning)
    return sorted(name for name, record in records.items() if now - record.due > 7 * DAY_S)


def exceeds(output: str, percent: int) -> bool:
    """Return whether `restic prune` reports that it has left more unused data than is tolerated."""
    found = re.search(r"unused size after prune: .*\((\d+)\.\d+% of remaining size\)", output)
    return found is not None and int(found[1]) > percent


def select_part(count: int, packs: int, limit: int) -> str:
    """Return the value of --read-data-subset for a repository's next check."""
    size, parts = packs * PACK, 1
    while parts < MAX_PARTS and size / parts > min(max(size / CYCLE, SMALL), limit):
        parts *= 2
    return f"{count % parts + 1}/{parts}"
