# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tell a live migration that makes progress from one that will not end. No I/O."""

from __future__ import annotations

import re
from dataclasses import dataclass, replace

UNITS = ("B", "KiB", "MiB", "GiB", "TiB", "PiB")
SIZE = re.compile(rf"([0-9]{{1,12}}(?:\.[0-9]+)?) +({'|'.join(UNITS)})")
# How many times the VM's size a migration may send without slowing the guest. Auto-converge begins after two or three.
PASSES = 4
# QEMU's defaults for max-cpu-throttle and downtime-limit, in 7.2 and 10.0.
FULL_THROTTLE = 99
QEMU_PAUSE_MS = 300
# TCP crawls over a lossy link, but never stops. A transfer makes progress only at a rate that completes a pass in this
# time. That rate is kept between two bounds, in bytes per second, for the sake of tiny VMs and of huge local disks.
SLOWEST_PASS_S = 8 * 3600
MINIMUM_RATES = (100 << 10, 3 << 20)
# A disabled node is not fenced, so its failure has to end an evacuation soon.
LOST_S = 120.0


@dataclass(frozen=True)
class Job:
    """An outgoing migration: its bytes of memory and local disks, and the percentage by which it slows the guest."""

    sent: int = 0
    remaining: int = 0
    total: int = 0
    throttle: int = 0

    def __str__(self) -> str:
        slowed = f", guest slowed by {self.throttle} %" if self.throttle else ""
        return f"{self.sent >> 20} MiB sent, {self.remaining >> 20} of {self.total >> 20} MiB left{slowed}"


def parse_job(text: str) -> Job | None:
    """Parse the output of `virsh domjobinfo`. Return None unless the domain is migrating away."""
    fields = {name: value.strip() for name, _colon, value in (line.partition(":") for line in text.splitlines())}
    if fields.get("Operation") != "Outgoing migration" or fields.get("Job type") not in ("Bounded", "Unbounded"):
        return None
    throttle = re.match(r"[0-9]{1,3}", fields.get("Auto converge throttle", ""))
    sent, remaining, total = (
        _parse_size(fields.get(f"Data {name}", "")) for name in ("processed", "remaining", "total")
    )
    return Job(sent, remaining, total, int(throttle[0]) if throttle else 0)


def _parse_size(text: str) -> int:
    found = SIZE.fullmatch(text)
    return round(float(found[1]) * (1 << 10 * UNITS.index(found[2]))) if found else 0


@dataclass(frozen=True)
class Limits:
    """Timeouts in seconds."""

    # For the whole wait; 0 is no limit.
    total: float
    # For a transfer that makes no progress.
    stall: float
    # For a VM that transfers nothing, because it is starting, in an operation, or its drivers prepare the migration.
    idle: float


@dataclass(frozen=True)
class Progress:
    """The history of one wait for a VM. It has only numbers, so that it can pass from one module call to the next."""

    began: float
    advanced: float
    # When the VM's host last responded.
    heard: float
    observed: bool = False
    # The job's counters at the time `advanced`.
    sent: int = 0
    remaining: int = 0
    throttle: int = 0
    # The bytes of one pass. A job's total is no measure, because it grows with each write to a disk that is copied.
    size: int = 0

    def observe(self, job: Job, now: float) -> Progress:
        """Return the history with a new sample."""
        size = max(self.size or job.total, job.remaining)
        # Empty pages reduce the remainder while next to nothing is sent.
        moved = max(job.sent - self.sent, self.remaining - job.remaining)
        rate = min(max(size / SLOWEST_PASS_S, MINIMUM_RATES[0]), MINIMUM_RATES[1])
        may_converge = self.throttle < FULL_THROTTLE if job.throttle else job.sent <= PASSES * size
        found = replace(self, observed=True, throttle=job.throttle, size=size)
        if not self.observed or (may_converge and moved > rate * (now - self.advanced)):
            return replace(found, advanced=now, sent=job.sent, remaining=job.remaining)
        return found

    def select_pause(self, job: Job, limit_ms: int) -> int:
        """Return the milliseconds for which the guest may be paused to end a migration that is slow to converge."""
        doublings = job.throttle // 30 + max(job.sent // max(self.size, 1) - 1, 0)
        return min(QEMU_PAUSE_MS << min(doublings, 16), limit_ms)

    def find_stall(self, seconds: float, now: float) -> str:
        """Return why a transfer should be aborted, or an empty string."""
        if now - self.advanced < seconds:
            return ""
        if self.throttle >= FULL_THROTTLE:
            return f"has slowed the guest by {FULL_THROTTLE} % for {seconds:g} s"
        return f"has made no progress for {seconds:g} s"

    def find_timeout(self, limits: Limits, now: float, transfers: bool) -> str:
        """Return why the wait is over, or an empty string."""
        if limits.total and now - self.began >= limits.total:
            return f"has not finished in {limits.total:g} s"
        if now - self.heard >= LOST_S:
            return f"has been out of reach for {LOST_S:g} s"
        return self.find_stall(limits.stall if transfers else limits.total or limits.idle, now)
