# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the records that the local database has refused, by comparing effects with the peers (`_raft/gaps.py`)."""

from __future__ import annotations

import json
from contextlib import suppress

import pymysql
from pymysql.constants import ER

from ...module_utils._api.model import FailureKind, LogFacts
from ...module_utils._database.triggers import KEPT_RECORDS, NO_EFFECT, WATCH
from ...module_utils._raft.gaps import Effects, find_refused
from ..lib.journal import WARNING, log
from .database import Connection
from .peers import AgentConnection, PeerError
from .state import AgentState

# Maximum number of records without an effect that are kept in memory and sent to a peer.
MAX_LISTED = 5000


def parse_effects(text: bytes) -> Effects:
    """Parse a peer's /effects response. Raise ValueError if it is invalid."""
    try:
        value = json.loads(text)
        without = tuple((int(index), int(term)) for index, term in value["without"])
        return Effects(int(value["first"]), int(value["last"]), without)
    except (KeyError, TypeError, OverflowError) as error:
        raise ValueError(f"invalid effects: {error}") from None


class EffectsProbe:
    """Set the agent's `effects`, `compared` and `gaps`."""

    def __init__(self, agent: AgentState) -> None:
        config = agent.config
        self._agent = agent
        self._database = Connection(config.database, config.timeouts.database)
        self._watch, self._no_effect = (f"`{config.database.zone_schema}`.{name}" for name in (WATCH, NO_EFFECT))
        self._peers = [AgentConnection(peer.address, peer.port, config.timeouts.peers) for peer in config.peers]
        # The index up to which the effects were compared with each peer's.
        self._compared = [0] * len(self._peers)
        self._version: object = None
        self._without: tuple[tuple[int, int], ...] = ()
        self._stored: set[int] = set()
        # Gaps that the database has not stored yet, because its disk is still full.
        self._unstored: set[int] = set()

    def __call__(self) -> None:
        agent = self._agent
        try:
            own = self._read()
        except (pymysql.MySQLError, OSError) as error:
            self._version = None
            if error.args[0] not in (ER.NO_SUCH_TABLE, ER.TABLEACCESS_DENIED_ERROR):
                self._database.close()
                return
            # The workaround is off, or the database is being replaced.
            own, self._stored = Effects(), set()
        if own.last < agent.effects.last:
            self._compared, agent.compared = [0] * len(self._peers), 0
        agent.effects = own
        members = agent.members()
        for number, peer in enumerate(agent.peers):
            if peer.machine and peer.machine.log and members.has(peer.view):
                self._compare(own, number, peer.machine.log)
        self._unstored &= {index for index, _term in own.without} - self._stored
        agent.gaps_stored = not self._unstored
        agent.gaps = tuple(sorted(self._stored | self._unstored))
        # After the gaps, so that a record always counts as either doubtful or judged.
        agent.compared = max(self._compared, default=0) if members.total > 1 else own.last
        if self._unstored:
            with suppress(pymysql.MySQLError, OSError):
                indexes = ", ".join(map(str, self._unstored))
                self._database.query(f"UPDATE {self._no_effect} SET gap = TRUE WHERE log_index IN ({indexes})")

    def _read(self) -> Effects:
        query, table = self._database.query, self._no_effect
        rows = query(
            f"SELECT first_index, last_index, (SELECT MAX(log_index) FROM {table}), "
            f"(SELECT COUNT(*) FROM {table} WHERE gap = TRUE) FROM {self._watch}"
        )
        if not rows:
            return Effects()
        first, last, *counts = rows[0]
        # The database is replaced only while oned is stopped.
        if (version := (counts, self._agent.own.gone)) != self._version:
            listed = query(f"SELECT log_index, term FROM {table} ORDER BY log_index DESC LIMIT {MAX_LISTED}")
            self._without = tuple((index, term) for index, term in reversed(listed))
            self._stored = {row[0] for row in query(f"SELECT log_index FROM {table} WHERE gap = TRUE")}
            self._version = version
        if last is None:
            return Effects()
        cut = self._without[0][0] if len(self._without) == MAX_LISTED else 0
        return Effects(max(first, last - KEPT_RECORDS, cut), last, self._without)

    def _compare(self, own: Effects, number: int, peer_log: LogFacts) -> None:
        """Compare with a peer that has applied a new record without an effect here."""
        reach = min(own.last, peer_log.applied)
        if not any(self._compared[number] < index <= reach for index, _term in own.without):
            return
        try:
            theirs = parse_effects(self._peers[number].get("/effects"))
        except (PeerError, ValueError) as error:
            if isinstance(error, PeerError) and error.kind is not FailureKind.HTTP:
                return
            theirs = Effects()
        if found := set(find_refused(own, theirs, peer_log)) - self._stored - self._unstored:
            name = self._agent.peers[number].view.name
            log(f"The database has refused log record {min(found)}, which {name} has applied.", WARNING)
            self._unstored |= found
        # A peer that reports no effects can never tell.
        self._compared[number] = min(reach, theirs.last or reach)
