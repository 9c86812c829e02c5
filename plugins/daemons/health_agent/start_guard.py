# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The start guard, which opennebula.service runs as root before oned: `python3 -I -B <directory> guard CONFIG`

It first waits until the database accepts writes, and restores its triggers and Raft term (`_database/triggers.py`).

If the Raft log is fully applied, oned starts immediately and no peer is contacted. A database with a gap is rebuilt
(`_raft/gaps.py`). Unapplied records are compared with the peers' logs (`_raft/log_tail.py`), and uncommitted ones are
removed. If the guard itself fails, it logs the reason and oned starts anyway, unless a rebuild is unfinished.
"""

from __future__ import annotations

import os
import re
import socket
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pymysql
from pymysql.constants import CR, ER

from ...module_utils._api.client import CallError, Client, CredentialsError, read_session
from ...module_utils._api.model import (
    Awaited,
    DocumentError,
    FailureKind,
    HostFacts,
    LogFacts,
    RaftStatus,
    StartDelay,
    ZoneServer,
    endpoint_key,
    parse_status,
    parse_zone,
)
from ...module_utils._database import triggers
from ...module_utils._opennebula.paths import ONE_AUTH
from ...module_utils._raft import gaps
from ...module_utils._raft.leadership import MAX_READ_LAG
from ...module_utils._raft.log_tail import Decision, Peer, Step, decide
from ..lib import files
from ..lib.journal import log
from ..lib.systemd import Systemd
from . import guard_status, recheck
from .config import Config, ConfigError, parse
from .database import INDEX_LIMIT
from .peers import AgentConnection, PeerError
from .rebuild import Rebuild, require_space

# Poll interval and request timeout in seconds.
PAUSE = 0.5
TIMEOUT = 1.0
# Maximum age in seconds of a Raft status reported by a peer's agent.
FRESH = 2.0
# The time by which the guard repeatedly extends systemd's start timeout while it waits.
EXTENSION_US = 30_000_000
# Seconds to wait for MariaDB to close the sessions of a killed oned, whose last statements it may not have read yet.
SESSION_SECONDS = 5.0
# Seconds without a complete quorum and a leader after which oned starts with its gap, because the zone needs its vote.
ALONE_SECONDS = 20.0
# Seconds between two attempts to rebuild the database.
RETRY_SECONDS = 30.0
STARTUP_ERRORS = (CR.CR_CONNECTION_ERROR, CR.CR_CONN_HOST_ERROR)
CONNECTION_KILLED = 1927
RESTART_ERRORS = (*STARTUP_ERRORS, CR.CR_SERVER_GONE_ERROR, CR.CR_SERVER_LOST, ER.SERVER_SHUTDOWN, CONNECTION_KILLED)


class GuardError(Exception):
    """The start guard cannot complete its check."""


class QuorumLost(Exception):
    """Too few other servers run without a gap."""


class LocalLog:
    """Access to the Raft log and the zone document in the local MariaDB."""

    def __init__(self, config: Config) -> None:
        self._config = config.database
        self._zone_id = config.zone_id
        self._connection = pymysql.connect(unix_socket=self._config.socket, user="root", autocommit=True)

    def facts(self) -> LogFacts | None:
        """Summarize the log from the last applied record onward. Return None before the first deployment."""
        records = f"SELECT log_index, term FROM {{zone}}.logdb WHERE log_index < {INDEX_LIMIT}"
        rows = self._query(f"{records} AND applied = 1 ORDER BY log_index DESC LIMIT 1")
        if not rows:
            return None
        applied = int(rows[0][0])
        rows = [*rows, *self._query(f"{records} AND log_index > {applied} ORDER BY log_index")]
        terms: list[tuple[int, int]] = []
        for index, term in rows:
            if not terms or terms[-1][1] != int(term):
                terms.append((int(index), int(term)))
        return LogFacts(applied, int(rows[-1][0]), applied, terms=tuple(terms))

    def find_obstacle(self, count_idle: bool) -> str:
        """Return why oned could not write to the log, or why the log may still change; otherwise an empty string."""
        # root is exempt from read_only, so the test write does not show it.
        if self._query("SELECT @@read_only")[0][0] not in (0, "OFF"):
            return "it is read-only"
        try:
            self._query("SET STATEMENT lock_wait_timeout = 1 FOR DELETE FROM {zone}.logdb WHERE FALSE")
        except pymysql.MySQLError as error:
            if error.args[0] == ER.LOCK_WAIT_TIMEOUT:
                return "it is locked"
            raise
        for schema, user, sql in self._query("SELECT db, user, LEFT(info, 40) FROM information_schema.processlist"):
            if schema == self._config.zone_schema and ("INTO logdb" in str(sql) or (count_idle and user != "root")):
                return "sessions of the previous oned may still write"
        return ""

    def servers(self) -> tuple[ZoneServer, ...]:
        """Return the servers listed in the zone document."""
        rows = self._query(f"SELECT body FROM {{zone}}.zone_pool WHERE oid = {self._zone_id}")
        if not rows:
            return ()
        body = rows[0][0]
        return parse_zone(body.decode("utf-8") if isinstance(body, bytes) else str(body)).servers

    def remove(self, last: int) -> None:
        """Delete the unapplied records after index `last`."""
        self._query(
            f"DELETE FROM {{zone}}.logdb WHERE log_index > {last} AND log_index < {INDEX_LIMIT} AND applied = 0"
        )

    def find_gap(self, applied: int) -> int:
        """Return the first record that was skipped or refused, or 0."""
        skipped = f"SELECT MIN(log_index) FROM {{zone}}.logdb WHERE applied = 0 AND log_index BETWEEN 1 AND {applied}"
        refused = f"SELECT MIN(log_index) FROM {{zone}}.{triggers.NO_EFFECT} WHERE gap = TRUE"
        return min((int(row[0]) for sql in (skipped, refused) for row in self._query(sql) if row[0]), default=0)

    def read_size(self) -> int:
        """Return the size of the tables in bytes."""
        tables = f"information_schema.tables WHERE table_schema = '{self._config.zone_schema}'"
        return int(self._query(f"SELECT SUM(data_length) FROM {tables}")[0][0] or 0)

    def read_directory(self) -> str:
        """Return the directory of MariaDB's data."""
        return str(self._query("SELECT @@datadir")[0][0])

    def read_term(self) -> int:
        """Return the term in which oned may have voted last."""
        term = "ExtractValue(body, '/TEMPLATE/TERM')"
        rows = self._query(f"SELECT {term} FROM {{zone}}.system_attributes WHERE name = 'RAFT_STATE'")
        return int(rows[0][0] or 0) if rows else 0

    def restore_triggers(self, is_applied: bool) -> None:
        """Undo what onedb has done to the triggers: its recreated tables lack them, and its writes set their flag."""
        if is_applied:
            self._query(f"UPDATE {{zone}}.{triggers.WATCH} SET changed = FALSE")
        self._connection.select_db(self._config.zone_schema)
        with self._connection.cursor() as cursor:
            if marking := triggers.read_triggers(cursor).get(triggers.MARKING):
                wanted = triggers.watch_effects(triggers.list_tables(cursor))
                for statement in list(triggers.list_creations(cursor, wanted, marking[0].rpartition("@")[0])):
                    cursor.execute(statement)

    def restore_term(self, log_term: int) -> None:
        """Let the next oned write again, in a term that is not below its log's."""
        row = "{zone}.system_attributes"
        for (stored,) in self._query(f"SELECT body FROM {row} WHERE name = 'RAFT_STATE'"):
            if (body := triggers.restore_term(stored, log_term)) != stored:
                log("Restoring the last real Raft term.")
                self._query(f"UPDATE {row} SET body = {self._connection.escape(body)} WHERE name = 'RAFT_STATE'")

    def _query(self, sql: str) -> Sequence[Sequence[Any]]:
        """Run a statement. A table that does not exist yet has no rows."""
        # MariaDB may have restarted since the last query.
        self._connection.ping(reconnect=True)
        with self._connection.cursor() as cursor:
            try:
                cursor.execute(sql.replace("{zone}", f"`{self._config.zone_schema}`"))
            except pymysql.MySQLError as error:
                if error.args[0] in (ER.BAD_DB_ERROR, ER.NO_SUCH_TABLE):
                    return ()
                raise
            rows: Sequence[Sequence[Any]] = cursor.fetchall()
            return rows


class PeerPoller:
    """Poll another zone member through its health agent, or through its oned if the agent does not respond."""

    def __init__(self, server: ZoneServer, config: Config, session: str) -> None:
        self._name = server.name
        key = endpoint_key(server.endpoint)
        known = next((peer for peer in config.peers if endpoint_key(peer.endpoint) == key), None)
        # For a server that is not in the inventory, assume the same agent port as on this host.
        address = (key[1], config.port) if known is None else (known.address, known.port)
        self.address = address[0]
        self._connection = AgentConnection(*address, TIMEOUT)
        self._oned = Client(server.endpoint, session, TIMEOUT)

    def __call__(self) -> Peer:
        """Return the peer's current state."""
        raft, host = self.query_agent()
        return self._query_oned() if host is None else Peer(self._name, True, raft, host.log)

    def query_agent(self) -> tuple[RaftStatus | None, HostFacts | None]:
        """Return what the peer's agent reports."""
        try:
            status = parse_status(self._connection.get("/status").decode("utf-8"))
        except (PeerError, ValueError):
            return None, None
        return status.answer.raft if status.age <= FRESH else None, status.machine

    def reset_replication(self, zone_id: int, server_id: int) -> None:
        """Have this leader continue a server's replication at the end of its log. Raise OSError."""
        try:
            self._oned.reset_server(zone_id, server_id)
        except CallError as error:
            raise OSError(f"{self._name} cannot reset the replication: {error}") from None

    def _query_oned(self) -> Peer:
        try:
            return Peer(self._name, True, self._oned.raft_status())
        except CallError as error:
            # A host that refuses the connection is up. Its oned may be waiting for its own start guard.
            reachable = error.failure.kind is FailureKind.REFUSED or error.failure.kind.answered
            return Peer(self._name, reachable)


def solo(path: str) -> bool:
    """Return whether oned.conf selects solo mode, in which oned does not use Raft and has no peers."""
    try:
        with open(path, encoding="utf-8", errors="replace") as handle:
            text = re.sub(r"(?m)#.*$", "", handle.read())
    except OSError:
        return False
    found = re.search(r"\bSERVER_ID\s*=\s*\"?(-?\d+)", text)
    return found is None or int(found.group(1)) < 0


def is_listening(endpoint: str) -> bool:
    """Return whether an oned started outside systemd is already listening on the endpoint."""
    _scheme, host, port, _path = endpoint_key(endpoint)
    try:
        socket.create_connection((host, port), TIMEOUT).close()
    except OSError:
        return False
    return True


class Sources:
    """The peers from which a database with this log can be rebuilt."""

    def __init__(self, others: Sequence[PeerPoller], own: LogFacts, term: int) -> None:
        self._others, self._own, self._term = others, own, term
        self._quorum = (len(others) + 1) // 2 + 1
        self._seen = time.monotonic()

    def find_leader(self) -> tuple[PeerPoller, RaftStatus] | None:
        """Return a leader whose database can be copied, if there is one now. Raise QuorumLost."""
        with ThreadPoolExecutor(max(len(self._others), 1)) as pool:
            polled = list(pool.map(PeerPoller.query_agent, self._others))
        if leader := gaps.find_source(gaps.list_complete(polled, self._own.applied), self._quorum, self._term):
            self._seen = time.monotonic()
            return self._others[[raft for raft, _host in polled].index(leader)], leader
        if len(self._others) < self._quorum or time.monotonic() - self._seen > ALONE_SECONDS:
            raise QuorumLost
        return None


class Guard:
    """The log check that precedes one start of oned."""

    def __init__(self, config: Config) -> None:
        self._config = config
        self._systemd = Systemd()
        self._last_message = ""
        # While the database is rebuilt: the current step, and the peers that must remain a quorum.
        self._step = ""
        self._sources: Sources | None = None
        self._next_tick = 0.0
        self._rebuild = Rebuild(config, self._tick)

    def run(self) -> None:
        """Return when oned may start. Restarting MariaDB, the remedy for a hung one, must not skip the check."""
        files.remove(recheck.marker_path(self._config))
        while True:
            own = self._database()
            try:
                self._check(own)
            except pymysql.MySQLError as error:
                if error.args[0] not in RESTART_ERRORS:
                    raise
                time.sleep(PAUSE)
            else:
                return

    def _check(self, own: LocalLog) -> None:
        self._wait_until_writable(own)
        is_solo = solo(self._config.oned_conf)
        if self._config.rebuild_directory and self._rebuild.copy.exists():
            # The zone's table is loaded last.
            if is_solo or own.servers():
                self._rebuild.copy.unlink()
            else:
                self._load_copy()
        if is_solo or (facts := own.facts()) is None:
            return
        if self._config.rebuild_directory and (gap := own.find_gap(facts.applied)):
            self._close_gap(own, facts, gap)
            facts = own.facts() or facts
        if self._config.return_guard and facts.newest > facts.applied:
            self._check_tail(own, facts)
        own.restore_term(facts.last_term)
        own.restore_triggers(facts.newest == facts.applied)

    def _close_gap(self, own: LocalLog, facts: LogFacts, gap: int) -> None:
        """Rebuild the database, or return with the gap if the other servers are no quorum."""
        self._sources = sources = Sources(self._list_others(own), facts, max(facts.last_term, own.read_term()))
        lacks = f"The database lacks log record {gap}."
        try:
            while not self._rebuild.copy.exists():
                try:
                    self._wait_for_source(sources, lacks)
                    self._begin(f"{lacks} Saving a dump of it in {self._config.rebuild_directory}.")
                    self._rebuild.dump_own(f"{facts.last_term}-{facts.applied}", own.read_size())
                    require_space(own.read_directory())
                    leader, raft = self._wait_for_source(sources, lacks)
                    self._begin(f"{lacks} Copying the database of the leader {leader.address}.")
                    # The leader would never get past a record that it has purged while this server was held.
                    if raft.log_index - facts.newest > MAX_READ_LAG:
                        for server in filter(self._is_local, own.servers()):
                            leader.reset_replication(self._config.zone_id, server.id)
                    self._rebuild.fetch(leader.address)
                except OSError as error:
                    self._pause(f"{lacks} Cannot rebuild it: {error}.")
        except QuorumLost:
            self._report(f"{lacks} oned starts without it, because the other servers without a gap are no quorum.")
            return
        finally:
            self._sources = None
        self._load_copy()

    def _wait_for_source(self, sources: Sources, lacks: str) -> tuple[PeerPoller, RaftStatus]:
        while not (found := sources.find_leader()):
            self._begin(f"{lacks} Waiting for a leader and a quorum without a gap.")
            time.sleep(PAUSE)
        return found

    def _load_copy(self) -> None:
        while self._rebuild.copy.exists():
            try:
                if is_listening(self._config.endpoint):
                    raise OSError("an oned is running outside systemd")
                self._begin("Loading the copy of the leader's database.")
                self._rebuild.load()
            except OSError as error:
                self._pause(f"Cannot finish the rebuild of the database: {error}.")
        self._report("The database is rebuilt.")

    def _begin(self, step: str) -> None:
        self._step = step
        self._report(step)
        self._tick()

    def _pause(self, failure: str) -> None:
        self._begin(failure)
        for _poll in range(round(RETRY_SECONDS / PAUSE)):
            time.sleep(PAUSE)
            self._tick()

    def _tick(self) -> None:
        if time.monotonic() >= self._next_tick:
            self._next_tick = time.monotonic() + PAUSE
            self._hold(StartDelay(Awaited.REBUILD, self._step))
            if self._sources:
                self._sources.find_leader()

    def _hold(self, held: StartDelay) -> None:
        guard_status.write(self._config.held_file, held)
        self._systemd.notify(f"EXTEND_TIMEOUT_USEC={EXTENSION_US}")

    def _list_others(self, own: LocalLog) -> list[PeerPoller]:
        try:
            session = read_session(self._config.session_file)
        except CredentialsError:
            # Querying the peers' agents needs no credentials.
            session = ""
        return [PeerPoller(server, self._config, session) for server in own.servers() if not self._is_local(server)]

    def _is_local(self, server: ZoneServer) -> bool:
        return endpoint_key(server.endpoint) == endpoint_key(self._config.endpoint)

    def _check_tail(self, own: LocalLog, facts: LogFacts | None) -> None:
        others = self._list_others(own)
        began = time.monotonic()
        with ThreadPoolExecutor(max(len(others), 1)) as pool:
            while facts is not None:
                decision = decide(facts, list(pool.map(lambda other: other(), others)), time.monotonic() - began)
                self._report(decision.sentence)
                if decision.step is Step.START:
                    files.write_text(recheck.marker_path(self._config), recheck.name_last_record(facts))
                    return
                self._execute(decision, own)
                facts = own.facts()

    def _wait_until_writable(self, own: LocalLog) -> None:
        deadline = time.monotonic() + SESSION_SECONDS
        while obstacle := own.find_obstacle(time.monotonic() < deadline):
            self._report(f"Waiting for the database: {obstacle}.")
            self._systemd.notify(f"EXTEND_TIMEOUT_USEC={EXTENSION_US}")
            time.sleep(PAUSE)

    def _execute(self, decision: Decision, own: LocalLog) -> None:
        if decision.step is Step.REMOVE:
            if is_listening(self._config.endpoint):
                raise GuardError(
                    "no records were removed, because an oned is running outside systemd: stop that process"
                )
            own.remove(decision.last)
        else:
            self._hold(decision.held)
            time.sleep(PAUSE)

    def _database(self) -> LocalLog:
        """Wait for MariaDB until systemd's timeout fails this start, which frees the units that wait for oned.

        If the guard gave up instead, MariaDB could return just in time for an unchecked oned.
        """
        while True:
            try:
                return LocalLog(self._config)
            except pymysql.OperationalError as error:
                if error.args[0] not in RESTART_ERRORS:
                    raise
                self._report("Waiting for the database: MariaDB does not run.")
                time.sleep(PAUSE)

    def _report(self, message: str) -> None:
        if message != self._last_message:
            self._last_message = message
            log(message)
            self._systemd.notify(f"STATUS={message}")


def main(arguments: list[str]) -> int:
    """Run the start guard. Return 1 on failure, which does not prevent oned from starting."""
    try:
        with open(arguments[0], encoding="utf-8") as handle:
            config = parse(handle.read(), ONE_AUTH)
        os.makedirs(os.path.dirname(config.held_file), mode=0o755, exist_ok=True)
        try:
            Guard(config).run()
        finally:
            files.remove(config.held_file)
            Systemd().notify("STATUS=")
    except (GuardError, ConfigError, DocumentError, pymysql.MySQLError, OSError) as error:
        log(f"The start guard could not check the Raft log, so oned starts unchecked: {error}")
        return 1
    return 0
