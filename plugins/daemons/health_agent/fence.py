# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fence an unresponsive leader from the local oned.

The agent writes the leader's name to a file, and nftables.py, running as root, blocks the traffic.
"""

from __future__ import annotations

import os
import time

from ...module_utils._fencing.raft_peers import Fence, PeerState, Snapshot
from ..lib import files
from ..lib.journal import log
from .state import AgentState, PeerStatus

# systemd misses a file change while it handles the previous one. The file is therefore rewritten after REPEAT seconds,
# and then every RENEW seconds so that the rules do not expire.
REPEAT = 1.0
RENEW = 20.0


def _summarize(peer: PeerStatus) -> PeerState:
    view = peer.view
    return PeerState(view.name, view.raft, peer.asked, peer.start, peer.heard, peer.since, peer.refused, peer.overtaken)


class FenceProbe:
    """Decide which unresponsive leaders to fence and which fences to lift."""

    def __init__(self, agent: AgentState) -> None:
        self._agent = agent
        self._file = agent.config.fence_file
        self._fences: dict[str, Fence] = {}
        self._written: list[str] = []
        # Overwrite a file left by a previous agent process, whose fences are unknown.
        self._due = float("-inf") if os.path.exists(self._file) else float("inf")

    def __call__(self) -> None:
        """Update the fences. Does nothing if the workaround is off, in which case no file is configured."""
        if not self._file:
            return
        agent = self._agent
        # Other threads update these values. Read the poll time, then the result, then the clock, so that no value is
        # older than one read before it.
        asked, own = agent.own_polled, agent.own.raft
        peers = list(map(_summarize, agent.peers))
        now = time.monotonic()
        snapshot = Snapshot(own, asked, peers, agent.members().quorum, now, agent.limits.silence)
        self._fences = snapshot.fences(self._fences)
        agent.overtaken = snapshot.overtaken(self._fences)
        self._write_file(sorted(self._fences), now)

    def _write_file(self, names: list[str], now: float) -> None:
        if names == self._written and now < self._due:
            return
        changed = names != self._written
        if changed:
            log(
                f"Blocking oned's traffic with the unresponsive leader {', '.join(names)}"
                if names
                else "No longer blocking oned's traffic with any peer"
            )
        files.write_text(self._file, "\n".join(names))
        self._written = names
        self._due = now + (REPEAT if changed else RENEW if names else float("inf"))
