# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Derive a host's addresses on the optional networks for storage and migration. No I/O."""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from ipaddress import IPv4Address, IPv4Network
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._api.connection import host_address
from ansible_collections.nebula.ha.plugins.module_utils._inventory.variables import trim

STORAGE, MIGRATION = "storage", "migration"
NETWORKS = (STORAGE, MIGRATION)


def _read(variables: Mapping[str, Any], name: str) -> str:
    return trim(variables.get(name) or "")


def subnet_of(network: str, variables: Mapping[str, Any]) -> str:
    """Return the subnet that carries a network's traffic, which is one_subnet unless it has its own."""
    return _read(variables, f"one_{network}_subnet") or _read(variables, "one_subnet")


def address_on(network: str, name: str, variables: Mapping[str, Any]) -> str:
    """Return a host's address for a network's traffic.

    Unless the inventory sets the address, the host keeps its number: 192.0.2.11 in 192.0.2.0/24 becomes 10.0.0.11 in
    10.0.0.0/24. Preflight reports invalid settings, for which this returns one_address.
    """
    main, subnet = host_address(name, variables), _read(variables, f"one_{network}_subnet")
    if not subnet:
        return main
    if given := _read(variables, f"one_{network}_address"):
        return given
    with suppress(ValueError, IndexError):
        number = int(IPv4Address(main)) & int(IPv4Network(_read(variables, "one_subnet")).hostmask)
        return str(IPv4Network(subnet)[number])
    return main
