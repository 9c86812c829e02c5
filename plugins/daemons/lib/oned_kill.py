# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Kill oned and log why. Every program uses this function, so that `nebula-ha events` shows each kill in one form.

During a graceful stop, a leader would apply its uncommitted records on the next leader's heartbeat, and systemd would
not start it again.
"""

from __future__ import annotations

import os
import signal

from . import files
from .journal import ERROR, WARNING, log
from .process import run

ONED = "opennebula.service"
TIMEOUT_S = 10.0


def kill_oned(reason: str, *, pid: int = 0, kill_file: str = "") -> None:
    """Kill oned if it runs. `reason` is a clause. A caller without privileges names the file that systemd watches."""
    if kill_file:
        files.write_text(kill_file, reason)
    else:
        try:
            if not _send_signal(pid or _read_pid()):
                return
        except (OSError, ValueError) as error:
            log(f"Cannot kill oned, although {reason}: {error}", ERROR)
            return
    # After the kill, because a stalled journal blocks.
    log(f"Killing oned, because {reason}.", WARNING)


def _read_pid() -> int:
    return int(run("systemctl", "show", "--value", "--property=MainPID", ONED, timeout=TIMEOUT_S).stdout)


def _send_signal(pid: int) -> bool:
    """Return whether there was a process to kill."""
    if not pid:
        return False
    try:
        os.kill(pid, signal.SIGKILL)
    except ProcessLookupError:
        return False
    return True
