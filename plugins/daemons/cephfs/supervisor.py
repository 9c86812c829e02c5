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
from contextlib import suppress
from typing import Any

from ..lib import resident
from ..lib.journal import WARNING, log
from . import media

POLL_S = 2.0
SOCKET_TIMEOUT_S = 2.0
# The states that a session keeps for good, in Client.cc and MetaSession.cc of 18.2.7. "stale" is no timeout: the
# metadata server has reset the connection. A rejected session has no name there, and is the only "unknown" one.
ENDED = ("stale", "rejected", "unknown")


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


def is_evicted(path: str) -> bool:
    """Return whether the client has lost its session, or is blocklisted. It can miss a brief blocklisting."""
    sessions = query_socket(path, "mds_sessions").get("sessions", ())
    return bool(query_socket(path, "status").get("blocklisted")) or any(one["state"] in ENDED for one in sessions)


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
    while True:
        resident.beat()
        waiter.join(POLL_S)
        if client.returncode is not None:
            return client.returncode
        if is_evicted(path):
            log("Ceph has evicted this client: mounting the shared storage again.", WARNING)
            client.kill()
