# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probe the free space on the disks that hold the zone's data."""

from __future__ import annotations

import os
import time

from .state import AgentState, DiskStatus


class DiskProbe:
    """Measure free disk space. Runs in its own thread, so that a hung disk blocks no other probe."""

    def __init__(self, agent: AgentState) -> None:
        self._agent = agent

    def __call__(self) -> None:
        """Record the disk with the least space available to unprivileged users."""
        polled = time.monotonic()
        found = []
        for path in self._agent.config.disk_paths:
            try:
                space = os.statvfs(path)
            except OSError:
                # Skip a path that is missing or unreadable.
                continue
            found.append((space.f_bavail * space.f_frsize, space.f_blocks * space.f_frsize))
        if found:
            free, total = min(found)
            self._agent.disk = DiskStatus(free, total, polled)
