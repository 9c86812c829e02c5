# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""systemd notifications."""

from __future__ import annotations

import os
import socket
import struct


class Systemd:
    """An sd_notify client. Does nothing if NOTIFY_SOCKET is not set."""

    def __init__(self) -> None:
        self._address = os.environ.get("NOTIFY_SOCKET", "")
        self._socket = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM | socket.SOCK_CLOEXEC)
        self._socket.setblocking(False)

    def notify(self, *fields: str, pid: int = 0) -> None:
        """Send a notification. Errors are ignored, because notifications are repeated.

        With `pid`, root speaks for that process and its unit, as with sd_pid_notify(3).
        """
        if self._address:
            address = "\0" + self._address[1:] if self._address.startswith("@") else self._address
            sender = (socket.SOL_SOCKET, socket.SCM_CREDENTIALS, struct.pack("iII", pid, os.getuid(), os.getgid()))
            try:
                self._socket.sendmsg(["\n".join(fields).encode()], [sender] if pid else [], 0, address)
            except OSError:
                return
