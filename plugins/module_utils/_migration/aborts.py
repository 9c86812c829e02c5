# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The record of the migrations that a node's agent has aborted, which health reads. No I/O."""

from __future__ import annotations

import json
from typing import NamedTuple

FILE = "/var/lib/nebula-vm-agent/aborted-migrations.json"
KEPT_S = 24 * 3600


class Abort(NamedTuple):
    """A VM's last aborted migration."""

    vm: int
    time: float
    reason: str


def parse_aborts(text: bytes, now: float) -> list[Abort]:
    """Return the recent entries of the file, or none if it is damaged."""
    try:
        found = [Abort(int(vm), float(time), str(reason)) for vm, time, reason in json.loads(text)]
    except (ValueError, TypeError, OverflowError):
        return []
    return [one for one in found if now - one.time < KEPT_S]
