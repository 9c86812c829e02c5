# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Periodic probes. Each has its own thread and at most one request in flight, so none blocks another."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable

# Minimum pause in seconds between two runs of a probe, however long the last run took.
MIN_PAUSE = 0.02


class Loop(threading.Thread):
    """A thread that runs one probe repeatedly."""

    def __init__(self, name: str, probe: Callable[[], None], interval: Callable[[float], float]) -> None:
        super().__init__(name=name, daemon=True)
        self._probe = probe
        self._interval = interval
        self._triggered = threading.Event()
        self.has_run = threading.Event()

    def run(self) -> None:
        while True:
            started = time.monotonic()
            self._probe()
            self.has_run.set()
            now = time.monotonic()
            self._triggered.wait(max(started + self._interval(now) - now, MIN_PAUSE))
            self._triggered.clear()

    def trigger(self) -> None:
        """Run the probe again as soon as its current run has finished."""
        self._triggered.set()
