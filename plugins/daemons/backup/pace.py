# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How long the VMs' backups take, and which chains of increments there is time to renew. No I/O."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from ...module_utils._backup.schedule import DAY_S, last_start, longest_open_interval, open_seconds
from .status import Pace
from .vm_plan import LONGEST_CHAIN_S

# A new chain begins with a full backup, which lets the old one expire. That is done weekly if it takes at most
# RENEWAL_SHARE of the time, and otherwise every four weeks.
SHORT_DAYS, LONG_DAYS = 7, 28
RENEWAL_SHARE = 0.25
# For the saves of the control plane and the cleanups between the VMs.
MARGIN = 0.05


class Timing(NamedTuple):
    """The seconds that a VM's last backup took, unless it was its first, and that its last full backup took."""

    last_s: int = 0
    full_s: int = 0

    def update(self, seconds: float, first: bool, full: bool) -> Timing:
        """Return the timing after another backup."""
        return Timing(0 if first else round(seconds), round(seconds) if full else self.full_s)


def parse_timings(text: str) -> dict[int, Timing]:
    """Read State.timings."""
    found = re.findall(r"([0-9]{1,10})\.([0-9]{1,10})\.([0-9]{1,10})", text)
    return {int(vm): Timing(int(last), int(full)) for vm, last, full in found}


def format_timings(timings: Mapping[int, Timing]) -> str:
    """Format State.timings."""
    return "_".join(f"{vm}.{one.last_s}.{one.full_s}" for vm, one in timings.items())


def measure(timings: Mapping[int, Timing], schedule: Sequence[str], window: str) -> Pace:
    """Compare the time that a round takes with the time that there is for it."""
    needed = sum(one.last_s for one in timings.values()) * (1 + MARGIN)
    return Pace(round(needed), longest_open_interval(schedule, window))


def select_renewals(
    chains: Mapping[int, int], timings: Mapping[int, Timing], schedule: Sequence[str], window: str, now: float
) -> set[int]:
    """Return the VMs that begin a new chain in this round. `chains` has the time at which each VM's chain began.

    The oldest chains get a day's share of the work, which spreads chains of the same age over several nights.
    """
    known = [one.full_s for one in timings.values() if one.full_s]
    usual = sum(known) / len(known) if known else 1
    cost = {vm: timings.get(vm, Timing()).full_s or usual for vm in chains}
    total, today = sum(cost.values()), last_start(schedule[:1], now)
    left = max(total / LONG_DAYS, min(total / SHORT_DAYS, RENEWAL_SHARE * open_seconds(window)))
    left -= sum(cost[vm] for vm, began in chains.items() if began >= today)
    selected = set()
    for vm in sorted(chains, key=chains.__getitem__):
        # A chain is dated by the end of its full backup, which is up to a day after that round's start.
        age = today + DAY_S - chains[vm]
        if age >= LONGEST_CHAIN_S or (age > SHORT_DAYS * DAY_S and left > 0):
            selected.add(vm)
            left -= cost[vm]
    return selected
