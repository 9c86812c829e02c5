# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Estimate the progress of a run, and format it for the zone's attribute and for the operator. No I/O."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import asdict, dataclass, field
from urllib.parse import parse_qsl, urlencode

from ...module_utils._backup.schedule import DAY_S, open_seconds
from ..lib.attributes import BACKUP_PROGRESS_ATTRIBUTE
from ..lib.cloud.transfer import format_duration, format_size
from .status import RunProgress

PROGRESS_ATTRIBUTE = BACKUP_PROGRESS_ATTRIBUTE


@dataclass
class Meter:
    """The bytes that each VM's backup reads, and the bytes and seconds of the backups that have ended."""

    window: str
    sizes: dict[int, int] = field(default_factory=dict)
    done: int = 0
    seconds: float = 0

    def add(self, vm: int, seconds: float) -> None:
        """Count a completed backup."""
        self.done += self.sizes.get(vm, 0)
        self.seconds += seconds

    def estimate(self, pending: Collection[int], sent: int = 0, elapsed: float = 0) -> tuple[int, int, int | None]:
        """Return the bytes done, the total and the seconds left. `sent` and `elapsed` describe the running backup."""
        usual = sum(self.sizes.values()) // max(len(self.sizes), 1)
        done = self.done + sent
        total = max(done, self.done + sum(self.sizes.get(vm, usual) for vm in pending))
        if not done:
            return done, total, None
        left, daily = (total - done) * (self.seconds + elapsed) / done, open_seconds(self.window)
        return done, total, round(left + left // daily * (DAY_S - daily))


def serialize(progress: RunProgress, now: float) -> str:
    """Format the zone's attribute. The time shows those who wait for the run that the service is alive."""
    return urlencode({**{key: value for key, value in asdict(progress).items() if value is not None}, "at": int(now)})


def parse(text: str) -> RunProgress | None:
    """Read the zone's attribute, which is empty between runs."""
    given = dict(parse_qsl(text))
    numbers = {key: int(value) for key, value in given.items() if value.isdecimal()}
    if "step" not in given:
        return None
    began, *counts = (numbers.get(key, 0) for key in ("began", "vms_done", "vms_total", "bytes_done", "bytes_total"))
    return RunProgress(began, given["step"], counts[0], counts[1], counts[2], counts[3], numbers.get("remaining_s"))


def describe(progress: RunProgress | None) -> str:
    """Return a line for the operator."""
    if progress is None:
        return "The backup has not begun."
    parts = [f"The backup is {progress.step}"]
    if progress.vms_total:
        parts.append(f"{progress.vms_done} of {progress.vms_total} VMs done")
    if progress.bytes_total:
        parts.append(f"{format_size(progress.bytes_done)} of {format_size(progress.bytes_total)}")
    if progress.remaining_s:
        parts.append(f"about {format_duration(progress.remaining_s)} left")
    return f"{', '.join(parts)}."
