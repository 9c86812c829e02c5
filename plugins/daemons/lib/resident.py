# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The frame of every resident program: its configuration, signals, heartbeat and watchdog.

A program calls start() once, and beat() in each round of its main loop. Until then, beat() and notify() do nothing.
The frame's other parts are journal.py and process.py.
"""

from __future__ import annotations

import json
import os
import signal
import sys
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from enum import Enum
from pathlib import Path
from typing import Any, NoReturn, TypeVar

from ...module_utils._runtime import heartbeat
from .journal import ERROR, log
from .systemd import Systemd

T = TypeVar("T")

# The interval of the frame's own thread, and how long it may be late before health reports the program.
PULSE_S, FROZEN_S = 10.0, 60.0
MIN_PAUSE_S = SAMPLE_S = 1.0


class Watchdog(Enum):
    """When systemd ends the program. Health reports a main loop that misses its limit in any case."""

    # When no thread runs any more. A thread of the frame feeds the watchdog, so slow storage or a slow peer cannot
    # make it end a working program.
    PROCESS = 0
    # When the main loop stands still. For a loop without unbounded waits, on which a failover depends.
    LOOP = 1
    # Never, and a crashed thread does not end the program either.
    NONE = 2
    # Like LOOP, but a loop that gets only a small share of a CPU has its whole limit in addition.
    PATIENT_LOOP = 3


class _Frame:
    def __init__(self, limit_s: float, watchdog: Watchdog) -> None:
        self.systemd, self.thread = Systemd(), threading.get_ident()
        self._limit_s, self._watchdog = limit_s, watchdog
        self._beaten = time.monotonic()
        self._entry = getattr(sys.modules["__main__"], "ENTRY", "")
        self._file = -1
        for directory in map(Path, os.environ.get("RUNTIME_DIRECTORY", "").split(":")):
            if directory.parent.name == heartbeat.DIRECTORY.name:
                # A full /run must stop no program.
                with suppress(OSError):
                    self._file = os.open(directory / heartbeat.FILE, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o644)
        self._write()

    def beat(self) -> None:
        self._beaten = time.monotonic()
        self._publish()

    def pulse(self) -> NoReturn:
        while True:
            time.sleep(PULSE_S)
            self._publish()

    def excuse_starvation(self) -> NoReturn:
        """Feed the watchdog for a loop that is starved. A blocked one uses no CPU time, and an endless one most."""
        clock = time.pthread_getcpuclockid(self.thread)
        while True:
            before = time.clock_gettime(clock)
            time.sleep(SAMPLE_S)
            used = time.clock_gettime(clock) - before
            if 0 < used < SAMPLE_S / 2 and time.monotonic() < self._beaten + self._limit_s:
                self.systemd.notify("WATCHDOG=1")

    def _publish(self) -> None:
        self.systemd.notify("WATCHDOG=1")
        self._write()

    def _write(self) -> None:
        deadline = self._beaten + self._limit_s
        if self._watchdog is Watchdog.PROCESS:
            deadline = min(deadline, time.monotonic() + FROZEN_S)
        with suppress(OSError):
            os.pwrite(self._file, heartbeat.Heartbeat(deadline, self._entry).serialize(), 0)


_frame: _Frame | None = None


def start(limit_s: float, watchdog: Watchdog = Watchdog.PROCESS) -> None:
    """Make this process a resident program, whose calling thread beats at least every `limit_s` seconds."""
    global _frame  # noqa: PLW0603  # a process is one unit
    _frame = _Frame(limit_s, watchdog)
    # systemd would log a warning for each command that notifies it, as systemctl does.
    for name in ("NOTIFY_SOCKET", "WATCHDOG_PID", "WATCHDOG_USEC"):
        os.environ.pop(name, None)
    if watchdog is not Watchdog.NONE:
        threading.excepthook = exit_with_thread
    if watchdog is Watchdog.PROCESS:
        threading.Thread(target=_frame.pulse, name="pulse", daemon=True).start()
    elif watchdog is Watchdog.PATIENT_LOOP:
        threading.Thread(target=_frame.excuse_starvation, name="pulse", daemon=True).start()


def beat() -> None:
    """Report progress of the main loop. Other threads are ignored, because they may go on while that one hangs."""
    if _frame and threading.get_ident() == _frame.thread:
        _frame.beat()


def notify(*fields: str) -> None:
    """Tell systemd that the program is ready, or its status."""
    if _frame:
        _frame.systemd.notify(*fields)


def repeat(step: Callable[[], object], interval_s: float) -> NoReturn:
    """Be the main loop: start a step at each interval, with a pause after one that takes longer."""
    while True:
        began = time.monotonic()
        step()
        beat()
        time.sleep(max(began + interval_s - time.monotonic(), MIN_PAUSE_S))


def supervise(*loops: Callable[[], object]) -> NoReturn:
    """Run each loop in a thread, for work that has no time limit. A crash of one ends the program."""
    for loop in loops:
        threading.Thread(target=loop, daemon=True).start()
    repeat(lambda: None, PULSE_S)


def on_stop(handler: Callable[[], object]) -> None:
    """Call a function when systemd stops the program, instead of ending at once."""
    signal.signal(signal.SIGTERM, lambda _number, _stack: handler())


def read_config(path: str | Path, build: Callable[..., T]) -> T:
    """Return `build` of the keys of a JSON file. If that fails, exit with one line that names the file."""
    try:
        return build(**json.loads(Path(path).read_bytes()))
    except (OSError, ValueError, TypeError) as error:
        log(f"Cannot use {path}: {error}. Run nebula.ha.site.", ERROR)
        raise SystemExit(os.EX_CONFIG) from None


def exit_with_thread(failure: Any) -> None:
    """End the process when a thread crashes, so that systemd restarts it and no stale result is served forever."""
    try:
        threading.__excepthook__(failure)
    finally:
        os._exit(os.EX_SOFTWARE)
