# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read oned's persistent Raft state from MariaDB.

Frequent polls use the database because each API call adds two lines to oned's log. A server stores its term and vote
before it votes or requests votes. While both are unchanged, a leader is still a leader and a follower is still a
follower.
"""

from __future__ import annotations

from typing import NamedTuple

import pymysql

from .database import INDEX_LIMIT, Connection
from .state import AgentState


class Vote(NamedTuple):
    """The term and vote as stored by oned, and the index and term of the last log record."""

    body: str
    log_index: int
    log_term: int


class VoteReader:
    """Read the stored vote over a dedicated connection, so that log scans cannot delay it."""

    def __init__(self, agent: AgentState) -> None:
        self._agent = agent
        self._connection = Connection(agent.config.database, agent.config.timeouts.vote)
        schema = agent.config.database.zone_schema
        # Use separate subqueries, because a join would sort the whole log.
        newest = f"FROM `{schema}`.logdb WHERE log_index < {INDEX_LIMIT} ORDER BY log_index DESC LIMIT 1"
        self._sql = (
            f"SELECT body, (SELECT log_index {newest}), (SELECT term {newest}) "
            f"FROM `{schema}`.system_attributes WHERE name = 'RAFT_STATE'"
        )

    def read(self) -> Vote | None:
        """Return the stored vote, or None if it is unavailable and oned must be queried instead."""
        if self._agent.database.fault:
            return None
        try:
            rows = self._connection.query(self._sql)
        except (pymysql.MySQLError, OSError):
            self._connection.close()
            return None
        return Vote(str(rows[0][0]), int(rows[0][1] or 0), int(rows[0][2] or 0)) if rows else None
