# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The only writer of the file that makes systemd kill oned. Each write is a kill."""

from __future__ import annotations

import threading

from ..lib import files
from ..lib.oned_kill import kill_oned
from .state import AgentState


class KillFile:
    """Keep the file while any probe wants oned killed, so that no probe withdraws another's request."""

    def __init__(self, agent: AgentState) -> None:
        self._agent, self._path = agent, agent.config.outlived_file
        self._lock = threading.Lock()
        self._requesters: set[object] = set()
        # The start ID of the last oned whose kill was logged.
        self._logged = ""
        files.remove(self._path)

    def request(self, requester: object, reason: str) -> None:
        """Have oned killed. Only the first request for each process is logged."""
        with self._lock:
            self._requesters.add(requester)
            if (start := self._agent.start) in ("", self._logged):
                files.write_text(self._path, reason)
            else:
                self._logged = start
                kill_oned(reason, kill_file=self._path)

    def withdraw(self, requester: object) -> None:
        """End a probe's request, if it has made one."""
        with self._lock:
            if self._requesters == {requester}:
                files.remove(self._path)
            self._requesters.discard(requester)
