# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether oned or an OSD may be stopped for a fault that its actor has found. No I/O.

| Stop | Needs the others to carry on | Backs off | Honors the pause |
|---|---|---|---|
| A mitigation of a gray failure, or a step-down for Ceph | Yes | Yes | Yes |
| The handover of a leader that cannot serve | Yes | Yes | No |
| The restart of a follower whose database hangs | Yes | Yes, after any exit of oned | No |

Kills that protect data neither back off nor honor the pause. ARCHITECTURE.md lists all actors.
"""

from __future__ import annotations

import enum
import math
from collections.abc import Collection, Iterable

# A fault may follow the leadership, or return with the restart. The wait doubles until oned has served for SERVED_S.
REPEAT_S = 300.0
SERVED_S = 60.0


class Stop(enum.Enum):
    """The kinds of discretionary stops."""

    HANDOVER = enum.auto()
    STEP_DOWN = enum.auto()
    MITIGATION = enum.auto()


def has_quorum_without(server: str, working: Iterable[str], servers: int) -> bool:
    """Return whether the other working servers are a majority of a zone, or of Ceph's monitors."""
    return 2 * len(set(working) - {server}) > servers


def are_other_osds_up(down: Iterable[object], local: Collection[object]) -> bool:
    """Return whether Ceph can do without a host's OSDs. `down` lists the OSDs that hold data and are down."""
    return all(osd in local for osd in down)


def back_off(first_s: float, repeats: int, limit_s: float = math.inf) -> float:
    """Return a wait that doubles with each repetition."""
    return min(first_s * (1 << min(repeats, 16)), limit_s)


def find_objection(stop: Stop, *, paused: bool = False, needed: bool = False, waiting: bool = False) -> str:
    """Return why a stop must not begin, as a clause, or an empty string."""
    if paused and stop is not Stop.HANDOVER:
        return "HA is paused"
    if needed:
        return "the others cannot carry on alone"
    return "the last stop was too recent" if waiting else ""


class Backoff:
    """The wait between two stops of the local oned. Times are monotonic."""

    def __init__(self) -> None:
        self._count = 0
        self._not_serving = self._next = -math.inf

    def observe(self, serves: bool, now: float) -> None:
        """Take in whether the server works without a fault."""
        if not serves:
            self._not_serving = now
        elif now - self._not_serving >= SERVED_S:
            self._count, self._next = 0, -math.inf

    def count(self, now: float) -> None:
        """Take in a stop."""
        self._not_serving, self._next = now, now + back_off(REPEAT_S, self._count)
        self._count += 1

    def is_waiting(self, now: float) -> bool:
        """Return whether the last stop was too recent for another."""
        return now < self._next


class LeaderStops(Backoff):
    """Grant one kind of stop of the local leader."""

    def __init__(self, stop: Stop) -> None:
        super().__init__()
        self._stop = stop

    def grant(self, now: float, *, needed: bool, paused: bool = False) -> bool:
        """Return whether oned may be killed now, and count that kill."""
        if find_objection(self._stop, paused=paused, needed=needed, waiting=self.is_waiting(now)):
            return False
        self.count(now)
        return True
