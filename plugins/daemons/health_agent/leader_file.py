# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The leader marker file for local services. It holds the term and exists only while this server is the leader."""

from __future__ import annotations

import os

from ...module_utils._raft.leadership import NEVER, Leadership, Limits, services_run
from ..lib import files

# systemd misses a change while the unit that it triggers is exiting, so each change is signaled a second time.
REPEAT_SECONDS = 1.0


class LeaderFile:
    """Maintain the leader marker file atomically. A restarted agent adopts the existing file."""

    def __init__(self, path: str, now: float) -> None:
        self._path = path
        self._term = files.read_text(path)
        # The time of the last quorum confirmation is lost on restart, so count from now.
        self._confirmed = NEVER if self._term is None else now
        self._repeat = float("inf")

    def follow(self, leading: Leadership, now: float, limits: Limits) -> bool:
        """Update the file to match the current leadership, and return whether it changed."""
        if self._term is not None or leading.leads:
            self._confirmed = max(self._confirmed, leading.confirmed)
        run = services_run(leading, self._confirmed, now, limits)
        # While leadership is unconfirmed, keep the last confirmed term.
        wanted = (str(leading.term) if leading.leads else self._term) if run else None
        if wanted == self._term:
            if now >= self._repeat:
                self._repeat = float("inf")
                os.utime(os.path.dirname(self._path))
            return False
        self._repeat = now + REPEAT_SECONDS
        if wanted is None:
            files.remove(self._path)
        else:
            files.write_text(self._path, wanted)
        self._term = wanted
        return True
