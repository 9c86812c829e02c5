# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read a variable of another host under its current or former name."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._inventory.former_names import CurrentNames


def host_variable(host: str, hostvars: Mapping[str, Mapping[str, Any]], name: str, default: Any = None) -> Any:
    """Return the value that the inventory gives the host."""
    own = CurrentNames(hostvars[host])
    return own.get(name, default)
