# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Show the progress of a backup. Documented in modules/backup_request.py."""

from __future__ import annotations

from ansible_collections.nebula.ha.plugins.action.evacuation import ActionModule as LongWait


class ActionModule(LongWait):
    """Call the module until its wait is over."""
