# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep a starting oned from raising its term.

Its election timer starts before its drivers do, and runs out after 15 s and one election timeout, even if oned cannot
hear the leader yet. Blocking its requests is not enough: it stores a higher term for each attempt, and that deposes the
leader at the first heartbeat.

An election begins by reading the zone's servers, and ends there if oned has become a follower again. Nothing else in
the rest of a start reads that table (RaftManager::request_vote and Nebula::start, 6.10.5 and 7.4.0). It is therefore
locked until oned listens and has had a heartbeat. The stored term and vote are never touched.
"""

from __future__ import annotations

import re
import subprocess
from contextlib import suppress

from ...module_utils._api.client import CallError, Client, CredentialsError, read_session
from ...module_utils._api.heartbeat import send_heartbeat
from ...module_utils._opennebula.paths import ONE_AUTH
from ..lib.journal import log
from . import drivers

# Seconds after the start of oned's timer at which the table is locked. A quick start needs no lock.
LOCK_AFTER_S = 10.0
# The lock ends after this long without progress. If a release needs the table after all, its start then completes.
LIMIT_S = drivers.LIMIT_S + 30
TIMEOUT_S = 3.0
# Locking the table by its name would also block the CREATE DATABASE IF NOT EXISTS with which monitord starts.
LOCK = (
    "CREATE OR REPLACE DATABASE nebula_oned_start; "
    "CREATE VIEW nebula_oned_start.zones AS SELECT oid FROM zone_pool; "
    "LOCK TABLES nebula_oned_start.zones WRITE;\n"
)
UNLOCK = "UNLOCK TABLES; DROP DATABASE nebula_oned_start;\n"
# oned cannot be asked for its term, because it reads the locked table to authorize one.zone.raftstatus.
RAFT_STATE = "SELECT body FROM system_attributes WHERE name = 'RAFT_STATE'"
TERM = re.compile(rb"<TERM>(?:<!\[CDATA\[)?(\d+)")


class ElectionLock:
    """The lock on the zone's table. It belongs to a client's session, and so cannot outlast the supervisor."""

    def __init__(self, database: str, endpoint: str) -> None:
        self._database = database
        self._endpoint = endpoint
        self._due: float | None = None
        self._client: subprocess.Popen[bytes] | None = None

    def update(self, now: float, progressed: float) -> None:
        """Take the lock when it is due, and give it up if the start stalls. oned's timer begins at the first call."""
        if self._due is None:
            self._due = now + LOCK_AFTER_S
        if now >= max(self._due, progressed) + LIMIT_S:
            self._database = ""
            self._unlock()
        elif now >= self._due and self._database and self._client is None:
            self._lock()

    def _lock(self) -> None:
        log("oned starts slowly. Its elections wait until it listens.")
        try:
            self._client = subprocess.Popen(
                ["mariadb", f"--database={self._database}"], stdin=subprocess.PIPE, bufsize=0
            )
            if self._client.stdin:
                self._client.stdin.write(LOCK.encode())
        except OSError as error:
            log(f"Cannot lock the zone's table, so this start may cause an election: {error}")
            self._database = ""

    def release(self) -> None:
        """End the election that waits for the lock, and unlock the table."""
        if self._client is None:
            return
        try:
            query = ["mariadb", f"--database={self._database}", f"--execute={RAFT_STATE}"]
            # oned cannot have become the leader, because it has been unable to ask for votes.
            if stored := TERM.search(subprocess.check_output(query, timeout=TIMEOUT_S)):
                send_heartbeat(Client(self._endpoint, read_session(ONE_AUTH), TIMEOUT_S), int(stored[1]))
        except (CallError, CredentialsError, OSError, subprocess.SubprocessError) as error:
            log(f"Cannot reset oned's election timer: {error}")
        finally:
            self._unlock()

    def _unlock(self) -> None:
        client, self._client = self._client, None
        if client is not None:
            with client, suppress(subprocess.TimeoutExpired):
                try:
                    client.communicate(UNLOCK.encode(), TIMEOUT_S)
                finally:
                    client.kill()
