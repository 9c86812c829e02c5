# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Summarize the backups for the health report. No I/O."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import asdict, dataclass
from typing import Any

from ...module_utils._backup.schedule import longest_interval
from .model import Image, Vm
from .state import RESTORED_ATTRIBUTE, STATE_ATTRIBUTE, State
from .vm_plan import Support, find_obstacle

# A backup is overdue after this many of the schedule's longest intervals.
INTERVALS = 2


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
) -> dict[str, Any]:
    """Return the age of the control plane's backup, the last errors, and the VMs without a recent backup."""
    state, limit = State.parse(attributes.get(STATE_ATTRIBUTE, "")), INTERVALS * longest_interval(schedule)
    latest: dict[int, int] = {}
    for image in images:
        if image.is_usable_backup:
            latest[image.vm] = max(image.latest, latest.get(image.vm, 0))
    wanted = [vm for vm in vms if vm.wanted and vm.disks and vm.node]

    def describe(vm: Vm) -> dict[str, Any]:
        # A VM that is undeployed, stopped or suspended does not change.
        resting = vm.id in latest and not vm.is_on_node
        overdue = not resting and now - max(latest.get(vm.id, 0), vm.created, state.since or now) > limit
        reason = find_obstacle(vm, support)
        return {"id": vm.id, "name": vm.name, "saved": latest.get(vm.id), "overdue": overdue, "reason": reason}

    return {
        "at": now,
        "saved": state.saved or None,
        "overdue": now - max(state.saved, state.since or now) > limit,
        "error": state.error,
        "restored": attributes.get(RESTORED_ATTRIBUTE, ""),
        "total": len(wanted),
        "without": [entry for entry in map(describe, wanted) if entry["overdue"] or entry["saved"] is None],
        "run": asdict(progress) if progress else None,
        "too_slow": asdict(pace) if pace and pace.is_too_slow else None,
    }
