# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether a server's commits have stalled. No I/O.

Roles, terms and lag look normal in a zone that commits nothing, so only progress counts. A quiet leader makes a test
write, because an idle zone cannot be told from one that fails to log its writes.
"""

from __future__ import annotations

from .._api.model import RaftStatus, ServerState

# Seconds without a commit after which the leader makes a test write.
QUIET_S = 60.0
# Seconds for which a commit must be overdue. Elections and stalls of a busy disk are shorter.
STALL_S = 30.0


class CommitWatch:
    """The progress of one server in its current role and term."""

    def __init__(self) -> None:
        self._position: tuple[ServerState, int, int] | None = None
        self._advanced = self._up_to_date = 0.0
        self._first_wanted = 0
        self.needs_write = self.stalled = False

    def update(self, raft: RaftStatus, applied: int, wanted: int, now: float) -> None:
        """Take in the index of the last applied record, and of the last one that the server should apply."""
        position = raft.state, raft.term, applied
        if not self._first_wanted or self._position is None or position[:2] != self._position[:2]:
            self._first_wanted = wanted
        if position != self._position:
            self._position, self._advanced, self._up_to_date = position, now, now
        # After an election or a join, the leader sends older records only with its next write (RaftManager.cc, 7.4.0).
        pending = wanted > applied and (raft.state is ServerState.LEADER or wanted > self._first_wanted)
        self.needs_write = raft.state is ServerState.LEADER and not pending and now - self._advanced >= QUIET_S
        if not pending and not self.needs_write:
            self._up_to_date = now
        self.stalled = now - self._up_to_date >= STALL_S
