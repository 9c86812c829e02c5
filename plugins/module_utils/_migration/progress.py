# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tell a live migration that makes progress from one that will not end. No I/O."""

from __future__ import annotations

import re
from dataclasses import dataclass, replace

UNITS = ("B", "KiB", "MiB", "GiB", "TiB", "PiB")
SIZE = re.compile(rf"([0-9]{{1,12}}(?:\.[0-9]+)?) +({'|'.join(UNITS)})")
# How many times the VM's size a migration may send until it has ended, or auto-converge has slowed the guest further.
# QEMU decides on that after every second pass over the memory.
PASSES = 4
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
    sent: int = 0
    remaining: int = 0
    throttle: int = 0
    # The bytes that had been sent when the throttle last rose.
    sent_at_throttle: int = 0

    def observe(self, job: Job, now: float) -> Progress:
        """Return the history with a new sample."""
        mark = job.sent if job.throttle > self.throttle else self.sent_at_throttle
        # Empty pages reduce the remainder while next to nothing is sent.
        moves = job.sent > self.sent or job.remaining < self.remaining
        advances = moves and job.sent - mark <= PASSES * job.total
        return replace(
            self,
            advanced=now if advances or not self.observed else self.advanced,
            observed=True,
            sent=job.sent,
            remaining=job.remaining,
            throttle=max(job.throttle, self.throttle),
            sent_at_throttle=mark,
        )

    def find_timeout(self, limits: Limits, now: float, transfers: bool) -> str:
        """Return why the wait is over, or an empty string."""
        if limits.total and now - self.began >= limits.total:
            return f"has not finished in {limits.total:g} s"
        if now - self.heard >= LOST_S:
            return f"has been out of reach for {LOST_S:g} s"
        limit = limits.stall if transfers else limits.total or limits.idle
        return f"has made no progress for {limit:g} s" if now - self.advanced >= limit else ""
