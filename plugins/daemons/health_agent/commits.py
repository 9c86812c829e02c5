# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Watch that the local server applies new records, and make the leader's test write."""

from __future__ import annotations

import time

from ...module_utils._api.client import CallError, Client
from ...module_utils._api.model import FailureKind, RaftStatus, ServerState
from ...module_utils._raft.commits import QUIET_S, CommitWatch
from ...module_utils._raft.leadership import leadership
from .state import AgentState

RETRY_S = 5.0


class CommitProbe:
    """Set the agent's `stall` to the symptom of a stall, or to an empty string."""

    def __init__(self, agent: AgentState, session: str) -> None:
        self._agent = agent
        self._client = Client(agent.config.endpoint, session, agent.config.timeouts.oned)
        self._watch = CommitWatch()
        self._write_due = 0.0
        self._write_result = ""

    def __call__(self) -> None:
        """Compare the applied records with the leader's."""
        agent, now = self._agent, time.monotonic()
        own, log = agent.own, agent.log
        if own.raft is None or not own.within(now, agent.limits.services):
            self._watch, agent.stall = CommitWatch(), ""
            return
        applied = own.raft.commit if log is None else log.applied
        self._watch.update(own.raft, applied, self._find_wanted(own.raft, now), now)
        # A follower needs the last records to judge a doubt or to take over, and gets them only with the next write.
        is_refusing = agent.doubt or (agent.gap and agent.list_complete(now))
        if self._watch.needs_write or (is_refusing and own.raft.state is ServerState.LEADER):
            symptom = self._write(now)
        else:
            symptom, self._write_result = f"record {applied + 1} is overdue", ""
        agent.stall = symptom if self._watch.stalled else ""

    def _find_wanted(self, raft: RaftStatus, now: float) -> int:
        """Return the last record of a leader, or the last one that a follower's leader has committed."""
        if raft.state is ServerState.LEADER:
            return raft.log_index
        peers = (view.raft for view in self._agent.views if view.raft and view.within(now, self._agent.limits.services))
        return max((one.commit for one in peers if (one.state, one.term) == (ServerState.LEADER, raft.term)), default=0)

    def _write(self, now: float) -> str:
        """Make a test write if one is due, and describe the last one."""
        agent = self._agent
        # An isolated leader with an uncommitted record would have to be restarted.
        if now >= self._write_due and leadership(agent.own, agent.views, agent.members(), now, agent.limits).leads:
            self._write_due, self._write_result = now + RETRY_S, "a test write was not applied"
            agent.requests += 1
            try:
                self._client.touch_server_user()
            except CallError as error:
                self._write_result = f"a test write failed ({error.failure.detail})"
                if error.failure.kind is FailureKind.TIMEOUT:
                    # The call still occupies one of oned's connections, and completes when the stall ends.
                    self._write_due = now + QUIET_S
        return self._write_result
