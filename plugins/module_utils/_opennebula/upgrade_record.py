# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A front-end's record of an unfinished upgrade to another series."""

from __future__ import annotations

import json
from dataclasses import dataclass
from pathlib import Path
from typing import Any

DIRECTORY = "var/lib/nebula-ha-upgrade"
RECORD = f"{DIRECTORY}/record.json"

# The new zone has had no leader, so the old release can return without a loss.
BEGUN = "begun"
# All front-ends have the new release and its database, and may have elected a leader.
OPENING = "opening"
# There is no way back.
OPEN = "open"


@dataclass(frozen=True)
class Record:
    """All front-ends record a phase before any of them acts on it."""

    phase: str
    # The old release and the new series.
    source: str
    target: str
    # Whether the upgrade has paused HA.
    resume_ha: bool = False
    # Whether the upgrade may have stopped this oned, and changed its packages or its database.
    stopped: bool = False
    # The last applied Raft record of the migrated database.
    applied: int = -1


def read_record(root: str = "/") -> dict[str, Any] | None:
    """Return the fields of this host's record, if it has one."""
    try:
        return dict(json.loads(Path(root, RECORD).read_bytes()))
    except FileNotFoundError:
        return None
