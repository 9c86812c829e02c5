# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""List the systemd units to stop on a host that is removed from the cloud."""

from __future__ import annotations

from ansible_collections.nebula.ha.plugins.plugin_utils._settings.leaving_units import leaving_units

__all__ = ["leaving_units"]
