# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a program on a front-end must know of its zone."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

HOME = "/var/lib/one"
DATASTORES = f"{HOME}/datastores"


@dataclass(frozen=True)
class ZoneConfig:
    """The zone's hosts. `name` is this front-end."""

    name: str
    # The endpoint of each front-end by name, in the inventory's order.
    frontends: Mapping[str, str]
    nodes: Sequence[str] = ()
    # Whether VMs without the attribute NEBULA_HA_BACKUP are backed up.
    vms: bool = True
