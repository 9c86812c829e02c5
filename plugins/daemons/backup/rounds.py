# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide the next step of a round, in which each VM gets one backup. No I/O.

The backups in OpenNebula's database tell which VMs are done, so a round resumes after any interruption.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, field
from enum import Enum

from ...module_utils._backup.schedule import DAY_S, is_open, last_start
from .state import RETRY_S

# A restore of the whole cloud finds only the VM backups that a saved database lists. It is saved this often during a
# round, unless that would take more than this share of the time.
CHECKPOINT_S, CHECKPOINT_SHARE = 3600, 0.1
ATTEMPTS = 2
# The pause before a VM's second attempt, and how long a round waits for VMs that are in another operation.
PAUSE_S, BUSY_S = 60, 300


class Step(Enum):
    """What a run does. A value completes the sentence "The backup is"."""

    CONTROL_PLANE = "saving the control plane"
    VM = "saving VM"
    IMAGES = "saving large images"
    CLEAN_UP = "deleting expired backups"
    AWAIT_WINDOW = "waiting for its time window"
    AWAIT_VM = "waiting for a VM that has failed or is in another operation"
    AWAIT_LARGE = "saving large VMs"
    FINISH = "ending"


@dataclass(frozen=True)
class Candidate:
    """A VM that is to have backups. `saved` is the end of its last one, or 0."""

    id: int
    saved: int
    created: int
    ready: bool = True


@dataclass(frozen=True)
class Failure:
    """The failed attempts at a VM's backup in one round, with the end and the error of the last."""

    count: int
    time: float
    error: str


@dataclass
class Round:
    """A round, which ends when each VM has a backup from after `began` or has failed twice."""

    schedule: Sequence[str]
    window: str
    # The scheduled start, or the time of an operator's request if that is later.
    began: int
    asked: int = 0
    # When the last attempts to save the control plane and to clean up began.
    control: int = 0
    cleaned: int = 0
    # Whether a VM has a backup that the saved control plane lacks.
    unsaved: bool = False
    failures: dict[int, Failure] = field(default_factory=dict)
    control_failed: bool = False
    # Whether the saved control plane lacks large images. One attempt is made, so that the round ends.
    images_deferred: bool = False
    images_tried: bool = False
    _control_s: float = 0
    # The clock may be set back, so the times of backups alone would not end the round.
    _done: set[int] = field(default_factory=set)
    _waiting_since: float = 0
    # The large VMs whose backups have lasted into the next round, once that has happened.
    _overrunning: set[int] | None = None

    def decide(self, vms: Iterable[Candidate], now: float, running: Collection[int] = ()) -> tuple[Step, int]:
        """Return the next step, with the ID of the VM for Step.VM. The oldest backup is replaced first.

        `running` has the large VMs that are being backed up in the background.
        """
        if self.is_control_plane_due(now):
            return Step.CONTROL_PLANE, -1
        if not (self.control_failed or running) and now - max(self.cleaned, self.began) >= DAY_S:
            return Step.CLEAN_UP, -1
        due = [vm for vm in self.list_pending(vms) if self._count_failures(vm.id) < ATTEMPTS]
        ready = [vm for vm in due if vm.ready and not self._is_pausing(vm.id, now)]
        if ready and self._is_open(now):
            return Step.VM, min(ready, key=lambda vm: (self._count_failures(vm.id), vm.saved or vm.created)).id
        if running:
            self._keep_schedule(running, now)
            return Step.AWAIT_LARGE, -1
        if due and self._is_open(now):
            self._waiting_since = self._waiting_since or now
            if now - self._waiting_since < BUSY_S:
                return Step.AWAIT_VM, -1
        return self._decide_idle(bool(due), now), -1

    def _keep_schedule(self, running: Collection[int], now: float) -> None:
        """Let the other VMs begin their next round. Only the first VMs to overrun prolong a run, so that it ends."""
        if self._last_start(now) > self.began:
            self._overrunning = set(running) if self._overrunning is None else self._overrunning
            if self._overrunning.intersection(running):
                self.began = int(self._last_start(now))
                self._done.clear()

    def _decide_idle(self, unfinished: bool, now: float) -> Step:
        awaits_window = unfinished and not self._is_open(now)
        # Large images follow the VMs of every round, also of one that has overrun the next start.
        if self.images_deferred and not (self.images_tried or self.control_failed or awaits_window):
            return Step.IMAGES
        if self.unsaved:
            return Step.CONTROL_PLANE
        # Without new backups, expiry would erode the repository.
        if not self.control_failed and self.cleaned < self._last_start(now):
            return Step.CLEAN_UP
        return Step.AWAIT_WINDOW if awaits_window else Step.FINISH

    def is_control_plane_due(self, now: float) -> bool:
        """Return whether to save the control plane, also in the middle of a VM's backup."""
        if self.control < self._last_start(now):
            return True
        if self.control_failed:
            return now - self.control >= RETRY_S
        return self.unsaved and now - self.control >= max(CHECKPOINT_S, self._control_s / CHECKPOINT_SHARE)

    def has_spare_time(self, now: float) -> bool:
        """Return whether the window is open, and neither the next round nor an operator waits for this one's end."""
        return not self.asked and self._last_start(now) == self.began and is_open(self.window, now)

    def list_pending(self, vms: Iterable[Candidate]) -> list[Candidate]:
        """Return the VMs that have no backup from this round."""
        return [vm for vm in vms if vm.saved <= self.began and vm.id not in self._done]

    def is_complete(self, vms: Iterable[Candidate]) -> bool:
        """Return whether no VM has an attempt left."""
        return all(self._count_failures(vm.id) >= ATTEMPTS for vm in self.list_pending(vms))

    def record_control_plane(self, began: float, ended: float, failed: bool) -> None:
        """Note an attempt to save the control plane."""
        self.control, self._control_s = max(int(began), self.began), ended - began
        self.control_failed, self.unsaved = failed, False

    def record_clean_up(self, began: float) -> None:
        """Note an attempt to delete expired backups."""
        self.cleaned = max(int(began), self.began)

    def record_vm(self, vm: int, ended: float, error: str = "") -> None:
        """Note an attempt to back up a VM."""
        self._waiting_since = 0
        if self._overrunning:
            self._overrunning.discard(vm)
        if error:
            self.failures[vm] = Failure(self._count_failures(vm) + 1, max(ended, self.began), error)
        else:
            self.failures.pop(vm, None)
            self._done.add(vm)
            self.unsaved = True

    def _last_start(self, now: float) -> float:
        return max(self.began, last_start(self.schedule, now))

    def _is_open(self, now: float) -> bool:
        """A requested backup begins at once, and keeps to the window after that has next closed."""
        return is_open(self.window, now) or last_start(self.window.split("-")[1:], now) <= self.asked

    def _count_failures(self, vm: int) -> int:
        failure = self.failures.get(vm)
        return failure.count if failure and failure.time >= self.began else 0

    def _is_pausing(self, vm: int, now: float) -> bool:
        return vm in self.failures and 0 <= now - self.failures[vm].time < PAUSE_S
