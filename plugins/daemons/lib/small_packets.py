# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Connect so that a response arrives even over a link that drops large packets."""

from __future__ import annotations

import socket

# Every IPv4 link must pass packets of 576 bytes. The limit applies to both directions.
SEGMENT = 536


def connect(address: tuple[str, int], timeout: float, source: tuple[str, int] | None = None) -> socket.socket:
    """Open a TCP connection with small segments."""
    connection = socket.socket()
    try:
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, SEGMENT)
        connection.settimeout(timeout)
        if source:
            connection.bind(source)
        connection.connect(address)
    except OSError:
        connection.close()
        raise
    return connection
