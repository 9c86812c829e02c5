# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The attributes of the zone and its hosts that several programs use."""

from __future__ import annotations

ZONE = 0
# The value is the reason and the Unix time. A shutdown adds NAME=BOOT for each front-end.
PAUSE_ATTRIBUTE = "NEBULA_HA_PAUSED"
# An operator's pause lasts until it is lifted. That of a shutdown ends when most front-ends have booted again.
OPERATOR, SHUTDOWN = "operator", "shutdown"
# A timed pause ends at its Unix time, and yields to the other two.
TIMED = "timed"
# Set on the zone while a scheduled backup runs.
BACKUP_PROGRESS_ATTRIBUTE = "NEBULA_HA_BACKUP_PROGRESS"
# Set on a host from its fencing until its release.
FENCE_ATTRIBUTE = "NEBULA_HA_FENCED"
