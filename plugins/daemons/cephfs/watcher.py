# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detect the eviction of a ceph-fuse whose supervisor still runs the code from before an update.

The supervisor cannot restart without its client, on which VMs have files open. This program ends with that client,
because the next one gets the current supervisor.
"""

from __future__ import annotations

import os
import signal
import socket
import struct
import time
from contextlib import suppress

from ..lib import resident
from ..lib.journal import WARNING, log
from . import supervisor

UCRED = struct.Struct("iII")


def find_client(path: str) -> int:
    """Return the PID of the process behind an admin socket."""
    with socket.socket(socket.AF_UNIX) as connection:
        connection.connect(path)
        pid, _uid, _gid = UCRED.unpack(connection.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, UCRED.size))
    return int(pid)


def main(arguments: list[str]) -> int:
    """Watch the client that has this admin socket."""
    (path,) = arguments
    with suppress(FileNotFoundError, ConnectionRefusedError, ProcessLookupError):  # the client has ended
        client, sessions = find_client(path), supervisor.Sessions()
        resident.start(limit_s=60)
        while not supervisor.is_evicted(path, sessions):
            resident.beat()
            time.sleep(supervisor.POLL_S)
            os.kill(client, 0)
        log(supervisor.EVICTED, WARNING)
        os.kill(client, signal.SIGKILL)
    return 0
