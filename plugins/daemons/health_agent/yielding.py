# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep a server with a gap from leading (`_raft/gaps.py`)."""

from __future__ import annotations

import time
from contextlib import suppress

from ...module_utils._api.client import CallError, Client
from ...module_utils._api.heartbeat import send_heartbeat
from ...module_utils._raft.gaps import find_yielding_term
from ..lib.journal import WARNING, log
from .state import AgentState


class Yielding:
    """Send the local oned heartbeats, so that it votes but starts no election. One of a higher term deposes it."""

    def __init__(self, agent: AgentState, session: str) -> None:
        self._agent = agent
        self._oned = Client(agent.config.endpoint, session, agent.config.timeouts.first)

    def __call__(self) -> None:
        agent, own = self._agent, self._agent.own
        # Behind a database that hangs, the calls would pile up in oned.
        if not agent.gap or own.raft is None or own.failure or agent.database.fault:
            return
        if (term := find_yielding_term(own.raft, agent.list_complete(time.monotonic()))) is None:
            return
        if term > own.raft.term:
            log(f"Ending oned's leadership, because its database lacks log record {agent.gap}.", WARNING)
        with suppress(CallError):
            send_heartbeat(self._oned, term)
