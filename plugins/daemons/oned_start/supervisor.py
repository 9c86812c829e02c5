# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""nebula-oned-start.service, which runs as root from just before oned until it listens: `supervise PORT...`"""

from __future__ import annotations

import os
import pwd
import re
import signal
import subprocess
import time
from collections.abc import Mapping, Sequence

from ..lib.oned_kill import kill_oned
from ..lib.systemd import Systemd
from . import votes
from .drivers import Waiter, find_monitord
from .election import ElectionLock

LOG = "/var/log/one/oned.log"
POLL_S = 0.5
RENEW_S = 5.0
# systemd's timeout for the start is kept EXTENSION_S away until oned has made no progress for STALL_S.
EXTENSION_S, STALL_S = 60, 240.0
# Time for a failed oned to print its reason and exit by itself.
EXIT_S = 2.0
# After one of these lines oned never listens, but its shutdown can wait forever for its own election.
FAILURE = re.compile(
    rb"(?m)^[^\[\n]*\[Z\d+\]\[\w+\]\[[EI]\]: "
    rb"(Unable to start driver|Could not load driver|Cannot open server socket|Cannot bind to|All modules finalized)"
)
# oned has read the zone's servers and starts its election timer.
FOLLOWER = re.compile(rb"\[RCM\]\[I\]: oned started in follower mode")
# oned announces each step of its start at the level INFO.
STEP = re.compile(rb"\]\[I\]: (.*)")


class StartLog:
    """The part of oned's log that this start has written."""

    def __init__(self, path: str) -> None:
        self._path = path
        self._offset = os.path.getsize(path) if os.path.exists(path) else 0

    def shows_failure(self) -> bool:
        """Return whether oned has given up."""
        return self.shows(FAILURE)

    def shows(self, line: re.Pattern[bytes]) -> bool:
        """Return whether oned has logged a line."""
        return line.search(self._read()) is not None

    def list_steps(self) -> set[bytes]:
        """Return oned's messages without their numbers, so that a loop, such as its elections, adds no new ones."""
        return {re.sub(rb"\d+", b"", message) for message in STEP.findall(self._read())}

    def _read(self) -> bytes:
        try:
            with open(self._path, "rb") as handle:
                if os.fstat(handle.fileno()).st_size < self._offset:
                    self._offset = 0
                handle.seek(self._offset)
                return handle.read()
        except OSError:
            return b""


def read_unit() -> dict[str, str]:
    """Return the state of oned's unit."""
    command = ["systemctl", "show", "--property=SubState,MainPID,ControlGroup", "opennebula.service"]
    return dict(line.split("=", 1) for line in subprocess.check_output(command, text=True).splitlines())


def is_starting(unit: Mapping[str, str]) -> bool:
    """Return whether oned has yet to listen. One whose start was canceled asks for votes until it is killed."""
    return unit["SubState"] in ("start-pre", "start", "stop-sigterm", "stop-sigkill")


def supervise(ports: Sequence[int], uid: int, election: ElectionLock) -> None:
    """Return when oned listens or has exited, or on SIGTERM if the caller has blocked it."""
    start_log = StartLog(LOG)
    waiters: dict[int, Waiter] = {}
    steps: set[bytes] = set()
    renew_at, kill_at, progressed = 0.0, float("inf"), time.monotonic()
    try:
        while is_starting(unit := read_unit()):
            now, oned = time.monotonic(), int(unit["MainPID"])
            if new := start_log.list_steps() - steps:
                steps, progressed = steps | new, now
            if now >= renew_at:
                # In any other state, this would extend another timeout.
                if unit["SubState"] == "start" and now < progressed + STALL_S:
                    Systemd().notify(f"EXTEND_TIMEOUT_USEC={EXTENSION_S * 10**6}", pid=oned)
                votes.hold(ports, uid, unit["ControlGroup"])
                renew_at = now + RENEW_S
                Systemd().notify("READY=1")
            if oned:
                for pid in (oned, *find_monitord(oned)):
                    waiters.setdefault(pid, Waiter(pid)).update(progressed)
                    progressed = max(progressed, waiters[pid].since)
                if start_log.shows(FOLLOWER):
                    election.update(now, progressed)
                if now >= kill_at:
                    kill_oned(f"its start has failed (see {LOG})", pid=oned)
                elif start_log.shows_failure():
                    kill_at = min(kill_at, now + EXIT_S)
            if signal.sigtimedwait([signal.SIGTERM], POLL_S):
                return
    finally:
        for waiter in waiters.values():
            waiter.resume()
        election.release()
        votes.release()


def main(arguments: Sequence[str]) -> int:
    """Supervise the start that is in progress."""
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
    election = ElectionLock(os.environ.get("ZONE_DATABASE", ""), os.environ.get("ONED_ENDPOINT", ""))
    supervise([int(port) for port in arguments], pwd.getpwnam("oneadmin").pw_uid, election)
    Systemd().notify("READY=1")
    return 0
