# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe the repairs that recover.yml will make."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.nebula.ha.plugins.plugin_utils._health.repairs import repair_lines


def repair_plan(verdict: Mapping[str, Any]) -> list[str]:
    """Format the repair plan for a cloud's health result."""
    return repair_lines(verdict)
