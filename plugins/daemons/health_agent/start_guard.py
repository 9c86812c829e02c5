# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The start guard, which opennebula.service runs as root before oned: `python3 -I -B <directory> guard CONFIG`

It first waits until the database accepts writes.

If the Raft log is fully applied, oned starts immediately and no peer is contacted. Otherwise the unapplied records are
compared with the peers' logs (`_raft/log_tail.py`), and uncommitted ones are removed while oned is stopped. If the
guard itself fails, it logs the reason and oned starts anyway.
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
    DocumentError,
    FailureKind,
    LogFacts,
    ZoneServer,
    endpoint_key,
    parse_status,
    parse_zone,
)
from ...module_utils._opennebula.paths import ONE_AUTH
from ...module_utils._raft.log_tail import Decision, Peer, Step, decide
from ..lib import files
from ..lib.journal import log
from ..lib.systemd import Systemd
from . import guard_status, recheck
from .config import Config, ConfigError, parse
from .database import INDEX_LIMIT
from .peers import AgentConnection, PeerError

# Poll interval and request timeout in seconds.
PAUSE = 0.5
TIMEOUT = 1.0
# Maximum age in seconds of a Raft status reported by a peer's agent.
FRESH = 2.0
# The time by which the guard repeatedly extends systemd's start timeout while it waits.
EXTENSION_US = 30_000_000
# Seconds to wait for MariaDB to close the sessions of a killed oned, whose last statements it may not have read yet.
SESSION_SECONDS = 5.0
STARTUP_ERRORS = (CR.CR_CONNECTION_ERROR, CR.CR_CONN_HOST_ERROR)
CONNECTION_KILLED = 1927
RESTART_ERRORS = (*STARTUP_ERRORS, CR.CR_SERVER_GONE_ERROR, CR.CR_SERVER_LOST, ER.SERVER_SHUTDOWN, CONNECTION_KILLED)


class GuardError(Exception):
    """The start guard cannot complete its check."""


class LocalLog:
    """Access to the Raft log and the zone document in the local MariaDB."""

    def __init__(self, config: Config) -> None:
        self._config = config.database
        self._zone_id = config.zone_id
        self._connection = pymysql.connect(unix_socket=self._config.socket, user="root", autocommit=True)

    def facts(self) -> LogFacts | None:
        """Summarize the log from the last applied record onward. Return None before the first deployment."""
        try:
            rows = self._query(
                f"SELECT log_index, term FROM {{zone}}.logdb WHERE log_index < {INDEX_LIMIT} AND applied = 1 "
                "ORDER BY log_index DESC LIMIT 1"
            )
            if not rows:
                return None
            applied = int(rows[0][0])
            rows = [
                *rows,
                *self._query(
                    f"SELECT log_index, term FROM {{zone}}.logdb WHERE log_index > {applied} AND log_index < "
                    f"{INDEX_LIMIT} "
                    "ORDER BY log_index"
                ),
            ]
        except pymysql.MySQLError as error:
            if error.args[0] in (ER.BAD_DB_ERROR, ER.NO_SUCH_TABLE):
                return None
            raise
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
            if error.args[0] not in (ER.BAD_DB_ERROR, ER.NO_SUCH_TABLE):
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

    def _query(self, sql: str) -> Sequence[Sequence[Any]]:
        # MariaDB may have restarted since the last query.
        self._connection.ping(reconnect=True)
        with self._connection.cursor() as cursor:
            cursor.execute(sql.replace("{zone}", f"`{self._config.zone_schema}`"))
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
        self._connection = AgentConnection(*address, TIMEOUT)
        self._oned = Client(server.endpoint, session, TIMEOUT)

    def __call__(self) -> Peer:
        """Return the peer's current state."""
        try:
            status = parse_status(self._connection.get("/status").decode("utf-8"))
        except (PeerError, ValueError):
            return self._query_oned()
        raft = status.answer.raft if status.age <= FRESH else None
        return Peer(self._name, True, raft, status.machine.log)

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


class Guard:
    """The log check that precedes one start of oned."""

    def __init__(self, config: Config) -> None:
        self._config = config
        self._systemd = Systemd()
        self._last_message = ""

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
        facts = own.facts()
        if facts is None or facts.newest <= facts.applied or solo(self._config.oned_conf):
            return
        try:
            session = read_session(self._config.session_file)
        except CredentialsError:
            # Querying the peers' agents needs no credentials.
            session = ""
        here = endpoint_key(self._config.endpoint)
        others = [
            PeerPoller(server, self._config, session)
            for server in own.servers()
            if endpoint_key(server.endpoint) != here
        ]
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
            guard_status.write(self._config.held_file, decision.held)
            self._systemd.notify(f"EXTEND_TIMEOUT_USEC={EXTENSION_US}")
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
