# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run commands whose duration depends on the amount of data. They report progress, and end only when they stall."""

from __future__ import annotations

import contextlib
import os
import signal
import time
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from pathlib import Path

from .system import MIB, Command, start

# restic 0.18 retries a request for 15 minutes, and then reports the cause itself.
STALL_S = 1800.0
# Heartbeats and the renewal of locks read less than this within STALL_S.
IDLE_BYTES = MIB
SAMPLE_S = 5.0


@dataclass(frozen=True)
class Progress:
    """The bytes that a transfer has moved in `elapsed` seconds. `total` is an estimate, or 0 if unknown."""

    done: int = 0
    total: int = 0
    elapsed: float = 0.0

    @property
    def remaining_s(self) -> float | None:
        """The time that the rest takes at the rate so far, if that is known."""
        return (self.total - self.done) * self.elapsed / self.done if 0 < self.done < self.total else None

    def __str__(self) -> str:
        if self.done >= self.total:
            return format_size(self.done)
        left = "" if self.remaining_s is None else f", about {format_duration(self.remaining_s)} left"
        return f"{format_size(self.done)} of {format_size(self.total)}{left}"


Report = Callable[[Progress], None]


def format_size(size: float) -> str:
    """Format a number of bytes."""
    for unit, power in (("TiB", 40), ("GiB", 30)):
        if size >= 2**power:
            return f"{size / 2**power:.1f} {unit}"
    return f"{size / MIB:.0f} MiB"


def format_duration(seconds: float) -> str:
    """Format an estimated duration."""
    hours, minutes = divmod(max(round(seconds / 60), 1), 60)
    return f"{hours} h {minutes} min" if hours else f"{minutes} min"


class StallWatch:
    """Detects that a counter has changed by less than `least` for `limit_s` seconds."""

    def __init__(self, limit_s: float = STALL_S, least: int = 1, clock: Callable[[], float] = time.monotonic) -> None:
        self._limit_s = limit_s
        self._least = least
        self._clock = clock
        self._count, self._since = 0, clock()

    def is_stalled(self, count: int) -> bool:
        """Record the counter's value, and return whether it has stalled."""
        if abs(count - self._count) >= self._least:
            self._count, self._since = count, self._clock()
            return False
        return self._clock() - self._since >= self._limit_s


def transfer(
    *pipeline: Command,
    total: int = 0,
    report: Report | None = None,
    measure: Callable[[bytes], int] | None = None,
    given: bytes = b"",
    stall_s: float = STALL_S,
) -> bytes:
    """Run a pipeline without a time limit, and return its output. Raise UnresponsiveError if it stalls.

    `measure` gets the end of the output so far and returns the bytes that are done. By default, those are the bytes
    that the last command has read. The pipeline has stalled when they stay the same and its local processes read next
    to nothing, so a command on another host needs `measure`. An exception in a callback ends the pipeline.
    """
    began, reading, advancing = time.monotonic(), StallWatch(stall_s, IDLE_BYTES), StallWatch(stall_s)
    with start(pipeline, given) as running:
        pids, done = [stage.process.pid for stage in running.stages], 0

        def list_processes() -> list[int]:
            return _with_descendants(one.process.pid for one in running.stages if one.process.returncode is None)

        try:
            while late := running.wait(min(SAMPLE_S, stall_s / 4)):
                done = measure(running.peek()) if measure else max(done, _count_read(pids[-1]))
                idle = reading.is_stalled(sum(map(_count_read, list_processes())))
                if advancing.is_stalled(done if measure else 0) and idle:
                    raise running.unresponsive(late, f"made no progress for {stall_s:g} s")
                if report:
                    report(Progress(done, total, time.monotonic() - began))
        finally:
            for pid in list_processes():
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
        return running.result()


def _count_read(pid: int) -> int:
    """Return the bytes that a process and its ended children have read from files, pipes and sockets."""
    try:
        return int(Path(f"/proc/{pid}/io").read_bytes().split()[1])
    except (OSError, IndexError):
        return 0


def _with_descendants(pids: Iterable[int]) -> list[int]:
    found = list(pids)
    children: dict[int, list[int]] = {}
    for path in Path("/proc").glob("[0-9]*") if found else ():
        with contextlib.suppress(OSError, IndexError):
            parent = int((path / "stat").read_bytes().rpartition(b")")[2].split()[1])
            children.setdefault(parent, []).append(int(path.name))
    for pid in found:
        found.extend(children.pop(pid, ()))
    return found
