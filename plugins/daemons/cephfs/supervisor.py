# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run ceph-fuse, and end it when Ceph has evicted it, so that systemd mounts the file system again.

An evicted client, as on a host that was fenced, fails all I/O for good. Its own reconnection (client_reconnect_stale)
is tried only once in 30 minutes. A client that merely waits for Ceph is left alone.
"""

from __future__ import annotations

import json
import socket
import struct
import subprocess
import threading
import time
from contextlib import suppress
from typing import Any

from ..lib import resident
from ..lib.journal import WARNING, log
from . import media

POLL_S = 2.0
SOCKET_TIMEOUT_S = 2.0
# In MetaSession.cc of 16.2 and 18.2, a rejected session has no name, and is the only "unknown" one.
REJECTED = ("rejected", "unknown")
# How long the monitors may take to announce a restarted metadata server.
ANNOUNCEMENT_S = 60.0
EVICTED = "Ceph has evicted this client: mounting the shared storage again."


def query_socket(path: str, command: str) -> Any:
    """Send a command to a Ceph admin socket. Return an empty dict if there is no usable response."""
    with suppress(OSError, ValueError, struct.error), socket.socket(socket.AF_UNIX) as connection:
        connection.settimeout(SOCKET_TIMEOUT_S)
        connection.connect(path)
        connection.sendall(json.dumps({"prefix": command}).encode() + b"\0")
        with connection.makefile("rb") as stream:
            (length,) = struct.unpack(">I", stream.read(4))
            return json.loads(stream.read(length))
    return {}


class Sessions:
    """The client's sessions with the metadata servers, as observed over time.

    A session is "stale" once its server has reset the connection (Client.cc of 16.2 and 18.2). That is final if the
    server has dropped the session. A restarted server resets it too, but then has a new address, and reopens the
    session after its journal replay, which can take minutes.
    """

    def __init__(self) -> None:
        # Both by rank. An address is the one from before the session became stale.
        self._addresses: dict[int, Any] = {}
        self._stale_since: dict[int, float] = {}

    def is_lost(self, session: dict[str, Any], now: float) -> bool:
        """Record a session's state, and return whether the session has ended for good."""
        rank, address = session["mds"], session["addrs"]
        if session["state"] != "stale":
            self._addresses[rank] = address
            self._stale_since.pop(rank, None)
            return session["state"] in REJECTED
        if self._addresses.get(rank) != address:
            return False
        return now - self._stale_since.setdefault(rank, now) >= ANNOUNCEMENT_S


def is_evicted(path: str, known: Sessions) -> bool:
    """Return whether the client has lost a session, or is blocklisted. It can miss a brief blocklisting."""
    sessions = query_socket(path, "mds_sessions").get("sessions", ())
    lost = any(known.is_lost(session, time.monotonic()) for session in sessions)
    return lost or bool(query_socket(path, "status").get("blocklisted"))


def main(arguments: list[str]) -> int:
    """Supervise the command that follows the path of its admin socket, and ends with the mount point."""
    path, *command = arguments
    # Whatever is open before this client starts belongs to an earlier one.
    stale = media.list_cds(command[-1])
    client = subprocess.Popen([*command, f"--admin-socket={path}"])
    threading.Thread(target=media.reinsert_all, args=(command[-1], stale), daemon=True).start()
    # systemd signals the client, which needs time to flush.
    resident.on_stop(lambda: None)
    # systemd would end the client together with this process, while VMs have files open on it.
    resident.start(limit_s=60, watchdog=resident.Watchdog.NONE)
    # With a timeout, Popen.wait would wake up twenty times a second.
    waiter = threading.Thread(target=client.wait, daemon=True)
    waiter.start()
    sessions = Sessions()
    while True:
        resident.beat()
        waiter.join(POLL_S)
        if client.returncode is not None:
            return client.returncode
        if is_evicted(path, sessions):
            log(EVICTED, WARNING)
            client.kill()
