# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Limit and clean up the drivers' temporary files on this front-end: their TMPDIR, and restores from S3.

The restic driver reads its directory from oned and not from the request, so these files cannot be in a workspace.
"""

from __future__ import annotations

import os
import time
from contextlib import suppress
from pathlib import Path

from ..lib import workspace

# Deleting a smaller file would gain nothing, and might break an action that frees space.
MIN_EVICTED_BYTES = workspace.MIB
SWEEP_S = 10.0
# A file that no process has had open for this long is left from a failure.
IDLE_S = 300.0


class Scratch:
    """The scratch directory in `parent`."""

    def __init__(self, parent: Path) -> None:
        self.path = parent / workspace.SCRATCH
        self.last_eviction = float("-inf")
        self._last_used: dict[Path, float] = {}

    def create(self) -> bool:
        """Create the directory, and return whether it is this user's. Anybody may write to its parent."""
        with suppress(OSError):
            self.path.mkdir(0o700, exist_ok=True)
            return self.path.lstat().st_uid == os.getuid()
        return False

    def run(self) -> None:
        """Watch the directory forever."""
        sweep_due = 0.0
        while True:
            pause, now = workspace.MAX_POLL_S, time.monotonic()
            with suppress(OSError):
                if self.create():
                    if now >= sweep_due:
                        sweep_due = now + SWEEP_S
                        self.sweep(now)
                    self._evict()
                    pause = workspace.measure(self.path).poll_s
            time.sleep(pause)

    def sweep(self, now: float) -> None:
        """Delete what failed or killed drivers have left."""
        workspace.sweep(self.path.parent)
        self._last_used = {
            path: now if any(workspace.find_users(path)) else self._last_used.get(path, now)
            for path in self.path.iterdir()
        }
        for path, used in self._last_used.items():
            if now - used > IDLE_S:
                workspace.discard(path)

    def _evict(self) -> None:
        for path in self.path.iterdir():
            if workspace.must_yield(path, self.path.parent) and workspace.count_bytes(path) >= MIN_EVICTED_BYTES:
                self.last_eviction = time.monotonic()
                workspace.discard(path)
