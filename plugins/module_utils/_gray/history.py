# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reduce the pings of one path, and the counters of one disk, to what a survey holds. Times are monotonic. No I/O."""

from __future__ import annotations

import itertools
from collections import deque
from dataclasses import dataclass, replace
from statistics import median
from typing import NamedTuple

from .diagnosis import DELAY_MS, DOWN_S
from .model import Disk, Path

WINDOW_S = 20.0
# Lost pings are counted for longer, because one window has too few to tell 3% from 1%.
COUNT_S = 60.0
# The size of a small IP packet.
SMALL = 64
# A ping counts as lost after this long, or twice the last delay, until its reply arrives after all.
LATE_S = 1.0
# An outage is this many rounds without any reply, which span at least this long.
OUTAGE_ROUNDS, OUTAGE_S = 4, 1.5
# After so many rounds in which only the full-size packet was lost, the search for the largest begins. It counts later.
SEARCH_ROUNDS, OVERSIZE_ROUNDS = 4, 16


@dataclass
class Round:
    """A small and a full-size ping that were sent together."""

    number: int
    sent: float
    # The largest packet that was known to pass by then. Later trials may have passed because the fault has ended.
    largest: int = 0
    delay_s: float | None = None
    full: bool = False
    # Whether an outage or a limit on the size explains what is missing.
    explained: bool = False


class _Search:
    """A bisection for the largest packet. It repeats and keeps its best result, because a trial may just be lost."""

    def __init__(self) -> None:
        self.passed, self.finished = SMALL, False
        self._failed = self._tried = 0

    def choose(self, mtu: int) -> int:
        """Return the next size to try."""
        if self._tried > self.passed:
            self._failed = self._tried
        if self._failed <= self.passed + 1:
            self.finished, self._failed = bool(self._failed), mtu
        self._tried = (self.passed + self._failed + 1) // 2
        return self._tried


class PathHistory:
    """The recent pings to one address."""

    def __init__(self) -> None:
        self._rounds: deque[Round] = deque()
        self._pending: deque[Round] = deque()
        self._count = 0
        self._patience = LATE_S
        self._known = False
        # The latest rounds without any reply, and those in which only the small packet passed.
        self._unanswered: list[Round] = []
        self._oversize: list[Round] = []
        self._silent_since: float | None = None
        self._outages, self._outage_ended = 0, float("-inf")
        self._search = _Search()
        self._largest, self._limited = 0, float("-inf")
        # When the full-size packets began to be lost, and when one last passed after several had not.
        self._oversize_began, self._oversize_ended = 0.0, float("-inf")
        # When the lost pings before the window were sent.
        self._lost: deque[float] = deque()

    def begin(self, now: float, mtu: int) -> tuple[int, list[int]]:
        """Start a round, and return its number and the sizes of its packets."""
        self._count += 1
        self._rounds.append(Round(self._count, now, self._search.passed if self._search.finished else 0))
        self._pending.append(self._rounds[-1])
        searching = len(self._oversize) >= SEARCH_ROUNDS
        return self._count, [SMALL, mtu, *([min(self._search.choose(mtu), mtu - 1)] if searching else [])]

    def record(self, number: int, size: int, mtu: int, delay_s: float) -> None:
        """Note a reply."""
        if self._rounds and 0 <= (index := number - self._rounds[0].number) < len(self._rounds):
            self._patience = min(max(LATE_S, 2 * delay_s), WINDOW_S / 2)
            if size == SMALL:
                self._rounds[index].delay_s = delay_s
            elif size >= mtu:
                self._rounds[index].full = True
            else:
                self._search.passed = max(self._search.passed, size)

    def settle(self, now: float) -> None:
        """Judge the rounds that are complete or overdue. All replies that have arrived must have been recorded."""
        while self._pending and (_is_complete(self._pending[0]) or now - self._pending[0].sent >= self._patience):
            one = self._pending.popleft()
            self._follow_outage(one)
            self._follow_size(one)
        while self._rounds and now - self._rounds[0].sent > WINDOW_S:
            one = self._rounds.popleft()
            self._lost.extend([one.sent] * (0 if one.explained else _count_lost(one)))
        while self._lost and now - self._lost[0] > COUNT_S:
            self._lost.popleft()

    @property
    def awaits_replies(self) -> bool:
        """Whether a round is still to be judged."""
        return bool(self._pending)

    def _follow_outage(self, one: Round) -> None:
        if one.delay_s is not None or one.full:
            if self._silent_since is not None:
                self._outage_ended = one.sent
            self._known, self._silent_since, self._unanswered = True, None, []
        elif self._silent_since is not None:
            one.explained = True
        else:
            self._unanswered.append(one)
            began = self._unanswered[0].sent
            if len(self._unanswered) >= OUTAGE_ROUNDS and one.sent - began >= OUTAGE_S:
                self._silent_since = began
                self._outages = self._outages + 1 if began - self._outage_ended <= DOWN_S else 1
                for lost in self._unanswered:
                    lost.explained = True

    def _follow_size(self, one: Round) -> None:
        if one.full:
            if len(self._oversize) >= SEARCH_ROUNDS:
                self._oversize_ended = one.sent
            self._oversize, self._search, self._largest = [], _Search(), 0
        elif one.delay_s is not None:
            if not self._oversize:
                self._oversize_began = one.sent
            self._oversize = [*self._oversize[-2 * OVERSIZE_ROUNDS :], one]
            # A full queue has room for small packets too, but unlike an MTU it passes a large one now and then.
            steady = max(self._oversize_began - self._oversize_ended, one.sent - self._oversize_began) > DOWN_S
            if len(self._oversize) >= OVERSIZE_ROUNDS and steady:
                for lost in self._oversize:
                    lost.explained = True
                if one.largest:
                    self._largest, self._limited = one.largest, one.sent

    def summarize(self, now: float) -> Path:
        """Describe the path. A harmless delay is left out, so that a faultless path equals `Path()`."""
        undecided = {one.number for one in self._pending}
        if len(self._oversize) >= SEARCH_ROUNDS:
            undecided.update(one.number for one in self._oversize)
        rounds = [one for one in self._rounds if not one.explained and one.number not in undecided]
        lost = max(sum(one.delay_s is None for one in rounds), sum(not one.full for one in rounds))
        delay_ms = 1000 * median([one.delay_s for one in self._rounds if one.delay_s is not None] or [0.0])
        silent = self._unanswered[0].sent if self._unanswered else None
        recent = self._silent_since is not None or now - self._outage_ended <= DOWN_S
        return Path(
            loss=round(lost / max(len(rounds), 1), 3),
            lossy_seconds=len({int(one.sent) for one in rounds if not _is_complete(one)}),
            delay_ms=round(delay_ms, 1) if delay_ms >= DELAY_MS / 2 else 0.0,
            largest=self._largest if now - self._limited <= WINDOW_S else 0,
            silent_s=0.0 if silent is None else round(now - silent, 1),
            outages=self._outages if recent else 0,
            known=self._known,
            lost=len(self._lost) + sum(map(_count_lost, rounds)) if lost else 0,
        )


def _count_lost(one: Round) -> int:
    return (one.delay_s is None) + (not one.full)


def _is_complete(one: Round) -> bool:
    return one.full and one.delay_s is not None


class Counters(NamedTuple):
    """An OSD's commits and their total latency, what its device has completed, and its sync thread's scheduling."""

    time: float
    commits: float
    commit_s: float
    requests: float
    bytes: float
    timeslices: float = 0
    cpu_wait_s: float = 0


class DiskHistory:
    """The recent counters of one OSD."""

    def __init__(self) -> None:
        self._readings: deque[Counters] = deque()

    def record(self, counters: Counters) -> None:
        """Note a reading. An OSD that has restarted counts from zero."""
        if self._readings and counters.commits < self._readings[-1].commits:
            self._readings.clear()
        self._readings.append(counters)
        while counters.time - self._readings[0].time > WINDOW_S:
            self._readings.popleft()

    def summarize(self, disk: Disk) -> Disk:
        """Add the figures to a disk's identity. Medians ignore a single stall, and the pauses between bursts."""
        readings = list(self._readings)
        steps = [
            Counters(*(new - old for old, new in zip(*pair, strict=False))) for pair in itertools.pairwise(readings)
        ]
        busy = [step for step in steps if step.commits and step.time]
        if not busy:
            return disk
        latency = median(step.commit_s / step.commits for step in busy)
        slow = [step for step in busy if step.commit_s / step.commits >= latency]
        return replace(
            disk,
            latency_ms=round(1000 * latency, 1),
            samples=len(busy),
            iops=round(median(step.requests / step.time for step in slow), 1),
            mb_per_s=round(median(step.bytes / step.time for step in slow) / 1e6, 1),
            cpu_wait_ms=round(1000 * median(step.cpu_wait_s / max(step.timeslices, 1) for step in slow), 1),
        )
