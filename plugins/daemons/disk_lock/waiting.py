# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What both entry points wait for: the HA manager's list of fenced nodes, a disk's release, and Ceph."""

from __future__ import annotations

import json
import os
import random
import sys
import threading
import time
from collections.abc import Callable
from pathlib import Path

from .rules import InUseError

# The node agent copies this list from the leader's requests.
FENCED = Path("/run/nebula-vm-agent/fenced.json")
FENCED_S = 30.0
# For that list to arrive, a command such as `rbd snap rm` to end, or a simultaneous start to withdraw.
PATIENCE_S = 3.0


def read_fenced() -> list[str]:
    """Return the nodes that the leader has recently reported as fenced."""
    try:
        stored = json.loads(FENCED.read_bytes())
    except FileNotFoundError:
        return []
    return list(stored["nodes"]) if time.monotonic() - stored["clock"] < FENCED_S else []


def repeat_while_in_use(attempt: Callable[[], None]) -> None:
    """Repeat an attempt for a short while. The pauses vary, so that one of two simultaneous starts wins."""
    deadline = time.monotonic() + PATIENCE_S
    while True:
        try:
            return attempt()
        except InUseError:
            if time.monotonic() >= deadline:
                raise
            time.sleep(random.SystemRandom().uniform(0.1, 0.5))


def limit_time(seconds: float) -> None:
    """Fail the process after some seconds. A call into librados cannot be interrupted."""

    def fail() -> None:
        print(f"The disks' storage has not responded for {seconds:g} s. Run: nebula-ha status", file=sys.stderr)
        sys.stderr.flush()
        os._exit(1)

    timer = threading.Timer(seconds, fail)
    timer.daemon = True
    timer.start()
