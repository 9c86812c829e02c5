# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Summarize the backups for the health report. No I/O."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import asdict, dataclass
from typing import Any

from ...module_utils._backup.schedule import DAY_S, longest_interval
from ..lib.cloud.model import Image, Vm
from . import stopped_vms, upkeep
from .state import RESTORED_ATTRIBUTE, STATE_ATTRIBUTE, State
from .vm_plan import Support, find_obstacle

# A backup is overdue after this many of the schedule's longest intervals.
INTERVALS = 2
UNVERIFIED_S = 7 * DAY_S


@dataclass(frozen=True)
class RunProgress:
    """How far the current run has got."""

    began: int
    # What the run does now, to follow "The backup is", such as "saving VM web (7)" or "waiting for its time window".
    step: str
    vms_done: int = 0
    vms_total: int = 0
    bytes_done: int = 0
    bytes_total: int = 0
    # The estimated time until the run ends, or None while no rate is known.
    remaining_s: int | None = None


@dataclass(frozen=True)
class Pace:
    """How long a round of all VMs takes without first backups, and how much time one interval offers. 0 is unknown."""

    needed_s: int = 0
    available_s: int = 0

    @property
    def is_too_slow(self) -> bool:
        """Whether the VMs cannot all be backed up in every interval."""
        return 0 < self.available_s < self.needed_s


def find_latest(images: Iterable[Image]) -> dict[int, Image]:
    """Return each VM's latest usable backup."""
    return {one.vm: one for one in sorted((one for one in images if one.is_usable_backup), key=lambda one: one.latest)}


def _has_failed(vm: Vm, errors: str) -> bool:
    """Return whether a run's errors concern a VM. Errors that name no VM concern all."""
    named = re.findall(r" \((\d+)\) (?:failed|was not)", errors)
    return str(vm.id) in named if named else bool(errors)


def summarize(
    attributes: Mapping[str, str],
    vms: Iterable[Vm],
    images: Iterable[Image],
    support: Support,
    schedule: Sequence[str],
    now: float,
    *,
    progress: RunProgress | None = None,
    pace: Pace | None = None,
    other_jobs: Collection[int] = (),
) -> dict[str, Any]:
    """Return the age of the control plane's backup, the last errors, and the VMs without a recent backup.

    `other_jobs` has the backup jobs that are not the service's.
    """
    state, limit = State.parse(attributes.get(STATE_ATTRIBUTE, "")), INTERVALS * longest_interval(schedule)
    wanted = {vm.id: vm for vm in vms if vm.wanted and vm.disks and vm.node}

    def counts(image: Image, vm: Vm) -> bool:
        # A disk that was attached after a scheduled backup is in the next one.
        return (image.job >= 0 and vm.is_on_node) or image.has_disks(len(support.disks_of(vm)))

    complete = (image for image in images if image.vm in wanted and counts(image, wanted[image.vm]))
    latest = {vm: image.latest for vm, image in find_latest(complete).items()}
    latest.update({vm: max(at, latest.get(vm, 0)) for vm, at in stopped_vms.read_times(attributes).items()})
    checks = upkeep.read_checks(attributes)

    def describe(vm: Vm) -> dict[str, Any]:
        saved, reason = latest.get(vm.id), find_obstacle(vm, support)
        overdue = now - max(saved or 0, vm.created, state.since or now) > limit
        # The first round may take many intervals, and a VM that was just started has not had its turn.
        queued = (saved is None and progress is not None) or now - vm.since < limit
        waiting = vm.job in other_jobs or (queued and not reason and not _has_failed(vm, state.vms_error))
        if vm.is_stopped_on_share and not _has_failed(vm, state.control_error):
            reason, waiting = "", True
        return {"id": vm.id, "name": vm.name, "saved": saved, "overdue": overdue, "reason": reason, "waiting": waiting}

    def lacks_backup(vm: Vm) -> bool:
        if vm.id not in latest:
            return True
        # The backup of an undeployed, stopped or suspended VM does not age, but it must have the last writes.
        return bool(describe(vm)["overdue"]) if vm.is_on_node else latest[vm.id] < vm.at_rest_since

    return {
        "at": now,
        "saved": state.saved or None,
        "overdue": now - max(state.saved, state.since or now) > limit,
        "error": state.error,
        "restored": attributes.get(RESTORED_ATTRIBUTE, ""),
        "total": len(wanted),
        "without": [describe(vm) for vm in wanted.values() if lacks_backup(vm)],
        "run": asdict(progress) if progress else None,
        "too_slow": asdict(pace) if pace and pace.is_too_slow else None,
        "verified": min((check.passed for check in checks.values() if check.count), default=None),
        "damaged": sorted(name for name, check in checks.items() if check.damaged),
        "unpruned": upkeep.list_unpruned(attributes, now),
        "unverified": sorted(
            name for name, check in checks.items() if not check.damaged and now - check.passed > UNVERIFIED_S
        ),
    }
