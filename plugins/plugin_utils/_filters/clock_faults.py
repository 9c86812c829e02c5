# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the hosts' clocks."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.hosts import check_clocks


def clock_faults(found: Mapping[str, Mapping[str, Any]], tolerance: float) -> list[str]:
    """Return an error message for each host whose clock differs."""
    return [finding.sentence for finding in check_clocks(found, float(tolerance))]
