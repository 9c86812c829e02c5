# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Format a health result for the terminal."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible.errors import AnsibleFilterError
from ansible_collections.nebula.ha.plugins.module_utils._health.reports.terminal import cloud_lines, health_lines


def health_table(verdict: Mapping[str, Any]) -> list[str]:
    """Format the health result of a cloud or zone as lines of text."""
    if not isinstance(verdict, Mapping) or "sentence" not in verdict:
        raise AnsibleFilterError("health_table expects the result of the cloud_health filter or the zone_health module")
    return cloud_lines(verdict) if "machines" in verdict else health_lines(verdict)
