# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stop the watchdog that a node agent has left running (Documentation/watchdog/watchdog-api.rst of Linux 6.1)."""

from __future__ import annotations

import errno
import json
import os

from .host import Host

STATE = "var/lib/nebula-vm-agent/watchdog.json"
MAGIC_CLOSE = b"V"


def find_running(host: Host) -> str:
    """Return the node agent's watchdog device if its timer runs, or an empty string."""
    _lease, name = json.loads(host.read(STATE) or '["", ""]')
    return str(name) if name and host.read(f"sys/class/watchdog/{name}/state").strip() == "active" else ""


def disarm(host: Host) -> None:
    """Stop the timer, which a stopped agent leaves running if neither the leader nor the storage took its lease back.

    This is safe only because no VM runs, and no HA manager is left to rely on the lease.
    """
    name = find_running(host)
    if not name or host.module.check_mode:
        return
    try:
        descriptor = os.open(host.root / "dev" / name, os.O_WRONLY)
    except OSError as error:
        # Another program has taken the device since, and feeds it.
        if error.errno == errno.EBUSY:
            return
        raise
    host.act(f"Stop the watchdog {name}")
    os.write(descriptor, MAGIC_CLOSE)
    os.close(descriptor)
