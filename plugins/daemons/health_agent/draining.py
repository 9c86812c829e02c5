# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Connection draining for a graceful shutdown: load balancers send no new calls, and calls in progress complete.

An ordinary failed health check makes a load balancer abort its calls to this server, as it must for a frozen host.
"""

from __future__ import annotations

import os
import time

from ..lib import files

# Maximum drain time of the agent in seconds. New user calls wait during that time.
MAX_DRAIN_SECONDS = 1.5
# Lifetime of the marker that announces oned's shutdown. It is written before oned becomes unreachable.
MARKER_SECONDS = 8.0
TABLES = ("/proc/net/tcp", "/proc/net/tcp6")
ESTABLISHED = "01"


def marker_path(held_file: str) -> str:
    """Return the path of oned's shutdown marker, in the start guard's root-owned directory."""
    return os.path.join(os.path.dirname(held_file), "leaving")


def announce(path: str) -> None:
    """Write the marker that announces oned's shutdown."""
    os.makedirs(os.path.dirname(path), mode=0o755, exist_ok=True)
    files.write_text(path, "oned is shutting down")


def announced(path: str) -> bool:
    """Return whether oned's shutdown was announced within the last MARKER_SECONDS."""
    try:
        return time.time() - os.stat(path).st_mtime < MARKER_SECONDS
    except OSError:
        return False


def calls(port: int, except_uid: int) -> int:
    """Count the established connections to a local port, except those opened by the local UID `except_uid`."""
    return sum(count(files.read_text(path) or "", port, except_uid) for path in TABLES)


def count(table: str, port: int, except_uid: int) -> int:
    """Count connections as `calls` does, in one /proc/net table. A local connection has a row for each end."""
    rows = [line.split() for line in table.splitlines()[1:]]
    suffix = f":{port:04X}"
    own = {row[1] for row in rows if row[2].endswith(suffix) and row[7] == str(except_uid)}
    return sum(row[1].endswith(suffix) and row[3] == ESTABLISHED and row[2] not in own for row in rows)
