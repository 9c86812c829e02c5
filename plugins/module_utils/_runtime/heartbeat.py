# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The heartbeat of a resident program: a file with the time by which the program will have written it again.

A unit gets the file's directory with `RuntimeDirectory=nebula-alive/%N`, so systemd removes it when the unit stops.
"""

from __future__ import annotations

import time
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

DIRECTORY = Path("/run/nebula-alive")
FILE = "heartbeat"


class Heartbeat(NamedTuple):
    """The deadline on the monotonic clock, and the runtime's entry that the process runs."""

    deadline: float
    entry: str

    def serialize(self) -> bytes:
        """Return a line whose length does not depend on the deadline, so that it can be overwritten in place."""
        return f"{self.deadline:14.0f} {self.entry}\n".encode()

    @property
    def is_overdue(self) -> bool:
        """Whether the program hangs."""
        return time.monotonic() > self.deadline


def read_heartbeats() -> dict[str, Heartbeat]:
    """Return the heartbeats on this host by unit."""
    found = {}
    for path in sorted(DIRECTORY.glob(f"*/{FILE}")):
        # A program that starts has an empty file, and one that stops has none.
        with suppress(OSError, ValueError), path.open(encoding="ascii") as file:
            deadline, _space, entry = file.readline(256).strip().partition(" ")
            found[path.parent.name] = Heartbeat(float(deadline), entry)
    return found
