# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Repeat the start guard's check until oned listens.

After a power cut the guard keeps unapplied records, because no leader exists. The other servers can elect one without
those records while oned still starts, and oned would then apply them in place of that leader's.
"""

from __future__ import annotations

from ...module_utils._api.model import LogFacts
from ...module_utils._raft.log_tail import Peer, Step, decide
from ..lib import files
from .config import Config
from .kill_file import KillFile
from .state import AgentState


def marker_path(config: Config) -> str:
    """Return the file that names the last unapplied record that the guard has kept."""
    return f"{config.held_file}.kept"


def name_last_record(facts: LogFacts) -> str:
    """Identify the end of a log, so that the agent never acts on what it read before the guard ran."""
    return f"{facts.newest} {facts.last_term}"


class Recheck:
    """Have systemd kill a starting oned whose records the guard would now remove."""

    def __init__(self, agent: AgentState, kills: KillFile) -> None:
        self._agent, self._kills = agent, kills

    def __call__(self) -> None:
        if self._has_uncommitted_records():
            # At each poll, because systemd may not have started oned yet.
            self._kills.request(self, "a leader without its last records was elected during its start")
        else:
            self._kills.withdraw(self)

    def _has_uncommitted_records(self) -> bool:
        agent, own = self._agent, self._agent.log
        if not agent.own.gone or own is None or files.read_text(marker_path(agent.config)) != name_last_record(own):
            return False
        members = agent.members()
        heard = [(peer.view, peer.machine) for peer in agent.peers if members.has(peer.view)]
        peers = [Peer(view.name, True, view.raft, host.log) for view, host in heard if host]
        return decide(own, peers, 0.0).step is Step.REMOVE
