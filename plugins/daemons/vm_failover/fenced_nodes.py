# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""List the nodes whose disk locks are void, for the libvirt hook `disk_lock` on the other nodes.

A node is released as soon as its VMs have been assigned to other nodes, which is before they start. It therefore stays
listed until it responds. A new leader reads that from ABSENT_ATTRIBUTE.
"""

from __future__ import annotations

from collections.abc import Mapping

from ...module_utils._api.client import Client
from ...module_utils._placement.scheduler import ACTIVE, UNKNOWN, Guest
from . import hosts
from .decide.state import ON, ClusterState
from .env import env

# The list is withdrawn if the manager has not read the zone for this long. An idle manager reads it every 10 s.
VALID_S = 15.0


def _may_have_started(guest: Guest, released: int) -> bool:
    """Return whether a VM shows any sign of a start since its node's release, at which it was UNKNOWN or had failed."""
    waits = guest.state == UNKNOWN or guest.has_failed
    return guest.vm_state == ACTIVE and (guest.since >= released or not waits)


class FencedNodes:
    """One instance serves one period of leadership. Any thread may call `current`."""

    def __init__(self, oned: Client) -> None:
        self._oned = oned
        # The nodes that have ABSENT_ATTRIBUTE, but may have started a VM. None before the first update.
        self._returned: set[str] | None = None
        self._listed = float("-inf"), frozenset[str]()

    def update(self, state: ClusterState, absent: Mapping[str, int]) -> None:
        """Renew the list, and correct the zone's record of the `absent` nodes."""
        if self._returned is None:
            # Such a node may have returned and started a VM while no manager was watching.
            self._returned = {
                node.name
                for node in state.nodes
                for guest in state.guests_by_node[node.id]
                if node.name in absent and _may_have_started(guest, absent[node.name])
            }
        self._returned |= {name for name in absent if name not in state.unresponsive or state.marks.get(name) != ON}
        self._returned &= set(absent)
        fenced = frozenset(node.name for node in state.nodes if state.is_fenced(node))
        self._listed = env().now(), fenced | (set(absent) - self._returned)
        for node in state.nodes:
            if node.name in self._returned:
                hosts.end_absence(self._oned, node)

    def current(self) -> frozenset[str]:
        """Return the nodes on which no QEMU can write to Ceph."""
        when, names = self._listed
        return names if env().now() - when < VALID_S else frozenset()
