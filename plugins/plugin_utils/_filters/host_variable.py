# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read a variable of another host."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.nebula.ha.plugins.plugin_utils._settings import former_names


def host_variable(host: str, hostvars: Mapping[str, Mapping[str, Any]], name: str, default: Any = None) -> Any:
    """Return the value that the inventory gives the host."""
    own = hostvars[host]
    former_names.refuse(former_names.find_former_variables([own]))
    return own.get(name, default)
