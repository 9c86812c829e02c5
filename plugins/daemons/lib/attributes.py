# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The attributes of the zone and its hosts that several programs use."""

from __future__ import annotations

from ...module_utils._opennebula.planned_work import OPERATOR, PAUSE_ATTRIBUTE, SHUTDOWN, TIMED, ZONE

__all__ = ["BACKUP_PROGRESS_ATTRIBUTE", "FENCE_ATTRIBUTE", "OPERATOR", "PAUSE_ATTRIBUTE", "SHUTDOWN", "TIMED", "ZONE"]

# Set on the zone while a scheduled backup runs.
BACKUP_PROGRESS_ATTRIBUTE = "NEBULA_HA_BACKUP_PROGRESS"
# Set on a host from its fencing until its release.
FENCE_ATTRIBUTE = "NEBULA_HA_FENCED"
