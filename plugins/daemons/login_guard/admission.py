# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Limit the directory logins that are pending. No I/O.

A pending login holds one of oned's connections, which Raft and all other clients share. A running one also holds one of
the driver's 15 threads, which the web interface needs for every new session, oneadmin's included.
"""

from __future__ import annotations

from dataclasses import dataclass, field

MAX_RUNNING = 8
MAX_WAITING = 24
# oned gives up on a login after this time. The driver never answers a request that raises an exception in it.
EXPIRY_S = 90


@dataclass
class Admission:
    """The pending logins by request ID, with their arrival times. While the directory is down, one runs at a time."""

    running: dict[str, float] = field(default_factory=dict)
    waiting: dict[str, float] = field(default_factory=dict)
    down: bool = False

    def add(self, request_id: str, now: float) -> None:
        """Queue a login."""
        self.waiting[request_id] = now

    def finish(self, request_id: str, down: bool) -> None:
        """Record the end of a login, and whether it found all servers unusable."""
        self.running.pop(request_id, None)
        self.down = down

    def advance(self, now: float) -> tuple[list[str], list[str]]:
        """Return the logins to start and those to refuse."""
        self.running = {key: since for key, since in self.running.items() if now - since < EXPIRY_S}
        current = [key for key, since in self.waiting.items() if now - since < EXPIRY_S]
        free = max((1 if self.down else MAX_RUNNING) - len(self.running), 0)
        started, kept = current[:free], [] if self.down else current[free : free + MAX_WAITING]
        refused = [key for key in self.waiting if key not in started and key not in kept]
        self.running.update(dict.fromkeys(started, now))
        self.waiting = {key: self.waiting[key] for key in kept}
        return started, refused
