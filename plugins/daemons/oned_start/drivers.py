# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give a driver more than the 10 s that are compiled into oned and monitord.

Both wait for a new driver's first line with select() on a pipe (include/Driver.h, 6.10.5 and 7.4.0). Linux does not
count the time for which the caller is stopped, so it is stopped until the driver has responded or exited. Responding in
the driver's place would hide a driver that cannot start.
"""

from __future__ import annotations

import os
import select
import signal
import time
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from ..lib.journal import log

# Seconds after which the waiting process is stopped, and for which it stays so while the start makes no progress.
SLOW_S = 3.0
LIMIT_S = 120.0
# The numbers of select and pselect6.
SELECT = {"x86_64": ("23", "270"), "aarch64": ("72",)}.get(os.uname().machine, ())


def send_signal(pid: int, number: int) -> None:
    """Signal a process that may have exited."""
    with suppress(ProcessLookupError):
        os.kill(pid, number)


def find_monitord(oned: int) -> list[int]:
    """Return oned's children that start drivers of their own."""
    try:
        children = Path(f"/proc/{oned}/task/{oned}/children").read_text(encoding="ascii").split()
        return [int(pid) for pid in children if Path(f"/proc/{pid}/comm").read_bytes() == b"onemonitord\n"]
    except OSError:
        return []


def awaited_pipe(pid: int) -> str | None:
    """Return the path of the pipe for which a process's main thread waits with a timeout."""
    try:
        number, *arguments = Path(f"/proc/{pid}/syscall").read_text(encoding="ascii").split()
        if number not in SELECT or int(arguments[4], 16) == 0:
            return None
        path = f"/proc/{pid}/fd/{int(arguments[0], 16) - 1}"
        return path if os.readlink(path).startswith("pipe:") else None
    except OSError:
        return None


def is_silent(path: str) -> bool:
    """Return whether a pipe is empty and still has a writer."""
    try:
        with open(os.open(path, os.O_RDONLY | os.O_NONBLOCK), "rb") as pipe:
            return not select.select([pipe], [], [], 0)[0]
    except OSError:
        return False


@dataclass
class Waiter:
    """A process that starts drivers."""

    pid: int
    pipe: str | None = None
    since: float = 0.0
    stopped: bool = False

    def update(self, progressed: float) -> None:
        """Keep the process stopped while it waits for a slow driver.

        The limit counts from the start's last progress, because monitord responds only after all its own drivers.
        """
        # On a busy host a signaled process shows no system call until it has been scheduled.
        pipe, now = self.pipe if self.stopped else awaited_pipe(self.pid), time.monotonic()
        if pipe and pipe != self.pipe:
            self.pipe, self.since = pipe, now
        if not pipe or not self.since + SLOW_S <= now < max(self.since, progressed) + LIMIT_S or not is_silent(pipe):
            self.resume()
        elif not self.stopped:
            log(f"A driver starts slowly. Process {self.pid} waits up to {LIMIT_S:.0f} s for it.")
            self.stopped = True
            send_signal(self.pid, signal.SIGSTOP)

    def resume(self) -> None:
        """Let the process continue."""
        if self.stopped:
            send_signal(self.pid, signal.SIGCONT)
            self.stopped = False
