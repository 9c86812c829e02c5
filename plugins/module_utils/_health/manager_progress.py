# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tell a hung HA manager from the file that it touches whenever it makes progress."""

from __future__ import annotations

import time
from pathlib import Path

MARKER = Path("/run/nebula-vm-failover/alive")
# Longer than the timeouts within one step, and shorter than the unit's WatchdogSec.
HUNG_S = 30.0


def is_hung(marker: Path) -> bool:
    """Return whether the file is outdated. A manager that is stopped, or of an earlier release, has none."""
    try:
        return time.time() - marker.stat().st_mtime > HUNG_S
    except OSError:
        return False
