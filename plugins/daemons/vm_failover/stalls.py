# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pass the stalled operations from the manager to the command `status`, which cannot watch them over time."""

from __future__ import annotations

import json
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path

from ...module_utils._placement.scheduler import Guest
from ..lib.files import write_durably
from .observe.vms import phase


def _identify(guest: Guest) -> str:
    return f"{guest.id} {phase(guest)}"


def write(path: Path, guests: Iterable[Guest]) -> None:
    """Record the VMs whose operation makes no progress."""
    text = json.dumps(sorted(map(_identify, guests))).encode()
    # A full /run must not stop VM failover.
    with suppress(OSError):
        if not path.exists() or path.read_bytes() != text:
            write_durably(path, text)


def read(path: Path, guests: Iterable[Guest]) -> frozenset[int]:
    """Return the VMs that are still in their recorded operation. Only the leader has any."""
    try:
        recorded = set(json.loads(path.read_bytes()))
    except (OSError, ValueError):
        return frozenset()
    return frozenset(guest.id for guest in guests if _identify(guest) in recorded)
