# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide which Raft log records and objects are too large for the usual timers. No I/O.

oned writes a whole object for each change. It sends the record uncompressed, and starts over whenever a follower has
not answered within XMLRPC_TIMEOUT_MS (ReplicaThread.cc in 7.4.0). It also retries a statement forever that exceeds
MariaDB's max_allowed_packet.
"""

from __future__ import annotations

import base64
import zlib
from collections.abc import Iterable

from .._api.model import LogFacts

MIB = 2**20
# Bytes above which an object or a statement is large. The API gate's limit is lower, and the health agent's view
# large_records has the same value.
LARGE = MIB


def is_large(stored: str | bytes | None) -> bool:
    """Return whether a stored record decodes to a large statement."""
    try:
        return len(zlib.decompressobj().decompress(base64.b64decode(stored or ""), LARGE + 1)) > LARGE
    except (ValueError, zlib.error):
        return False


def list_suspects(stalled: Iterable[LogFacts]) -> tuple[int, ...]:
    """Return the indexes of the records that can hold up servers with these logs.

    A server may fail to apply its next record, to confirm its last one in time, or to receive the one after that.
    """
    return tuple(sorted({index for log in stalled for index in (log.applied + 1, log.newest, log.newest + 1)}))
