# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Look up the address at which other hosts reach a host."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._api import connection
from ansible_collections.nebula.ha.plugins.plugin_utils._network.dedicated import address_on


def host_address(name: str, hostvars: Mapping[str, Mapping[str, Any]], network: str = "") -> str:
    """Return the address at which other hosts reach the named host."""
    return address_on(network, name, hostvars[name]) if network else connection.host_address(name, hostvars[name])
