# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide which VMs to power off next during a shutdown of the cloud. No I/O."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence

from ....module_utils._placement.lcm_states import Kind
from ....module_utils._placement.scheduler import ACTIVE, Guest
from .desired import SHUTDOWN_POWEROFF, is_up


def may_run(guest: Guest) -> bool:
    """Return whether a VM runs, or is in an operation during or after which it may."""
    return guest.vm_state == ACTIVE and guest.lcm.kind not in (Kind.COLD, Kind.COLD_FAILED, Kind.START_FAILED)


def is_stopping(guest: Guest) -> bool:
    """Return whether a VM is being powered off."""
    return guest.vm_state == ACTIVE and guest.state == SHUTDOWN_POWEROFF


def select_graceful(left: Sequence[Guest], priorities: Collection[int], elapsed: float, timeout: float) -> list[Guest]:
    """Return the running VMs whose turn has come. `priorities` are those of all VMs of this shutdown.

    A priority waits for the lower ones, but all begin in the first half of the time. A guest that ignores its power
    button therefore cannot use up the time of more important VMs.
    """
    levels = sorted(priorities)
    begun = [level for rank, level in enumerate(levels) if elapsed * 2 * (len(levels) - 1) >= timeout * rank]
    highest = max([*begun, min((guest.priority for guest in left), default=0)])
    return _by_priority(guest for guest in left if is_up(guest) and guest.priority <= highest)


def select_hard(left: Sequence[Guest]) -> list[Guest]:
    """Return the VMs for which OpenNebula accepts a hard poweroff."""
    return _by_priority(guest for guest in left if is_up(guest) or is_stopping(guest))


def _by_priority(guests: Iterable[Guest]) -> list[Guest]:
    return sorted(guests, key=lambda guest: (guest.priority, guest.id))
