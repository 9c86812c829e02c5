# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pass the stalled operations from the manager to the command `status`, which cannot watch them over time."""

from __future__ import annotations

import json
from collections.abc import Iterable
from pathlib import Path

from ...module_utils._placement.scheduler import Guest
from .env import env
from .observe.vms import phase


def _identify(guest: Guest) -> str:
    return f"{guest.id} {phase(guest)}"


def write(path: Path, guests: Iterable[Guest]) -> None:
    """Record the VMs whose operation makes no progress."""
    env().publish(path, json.dumps(sorted(map(_identify, guests))))


def read(path: Path, guests: Iterable[Guest]) -> frozenset[int]:
    """Return the VMs that are still in their recorded operation. Only the leader has any."""
    try:
        recorded = set(json.loads(env().read_bytes(path)))
    except (OSError, ValueError):
        return frozenset()
    return frozenset(guest.id for guest in guests if _identify(guest) in recorded)
