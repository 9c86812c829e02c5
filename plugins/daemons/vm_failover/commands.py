# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The operator's commands on a front-end. Each returns its exit status."""

from __future__ import annotations

import sys

from ...module_utils.zone.client import Client
from . import hosts
from .config import Config
from .monitor import responds


def is_off(config: Config, oned: Client, name: str) -> int:
    """Accept an operator's confirmation that a node is powered off."""
    pool = hosts.HostPool.read(oned)
    nodes = {node.name: node for node in pool.nodes}
    if name not in nodes or (name in config.addresses and responds(config.addresses[name], config.agent_port, False)):
        why = "it responds" if name in nodes else f"it is not one of the zone's hosts ({', '.join(nodes)})"
        print(f"{name} was not marked as off: {why}", file=sys.stderr)
        return 1
    hosts.mark_off(oned, nodes[name], pool)
    print(f"{name} is marked as off: its VMs will restart on other nodes.")
    return 0
