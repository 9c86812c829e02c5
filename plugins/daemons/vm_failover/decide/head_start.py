# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Let the most important VMs of a fenced node start before the others compete with them. No I/O.

This only postpones moves that have been decided, so the node stays fenced until all its VMs have left.
"""

from __future__ import annotations

from dataclasses import dataclass, replace

from ....module_utils._placement.scheduler import Guest
from .desired import IN_PROGRESS
from .state import Action, ClusterState, Decision

# The longest delay of the other VMs, however many priorities they have.
HEAD_START_S = 30.0


@dataclass(frozen=True)
class _HeadStart:
    vms: frozenset[int]
    priority: int
    deadline: float


class HeadStarts:
    """Grant one head start for each fencing. One instance serves one period of leadership."""

    def __init__(self) -> None:
        self._by_node: dict[int, _HeadStart] = {}

    def apply(self, found: Decision, state: ClusterState, now: float) -> Decision:
        """Return a decision without the moves that have to wait. `now` is a monotonic time."""
        fenced = {node.id for node in state.nodes if state.is_fenced(node)}
        self._by_node = {node: one for node, one in self._by_node.items() if node in fenced}
        held = {vm for node in fenced for vm in self._list_held(node, found, state, now)}
        steps = (step for step in found.steps if not (step.guest and step.guest.id in held))
        return replace(found, steps=tuple(steps))

    def _list_held(self, node: int, found: Decision, state: ClusterState, now: float) -> list[int]:
        moving = [one.guest for one in found.steps if one.guest and one.action is Action.MOVE and one.node.id == node]
        if not moving:
            return []
        # OpenNebula sets a node's VMs to UNKNOWN one by one, and only then can they move.
        due = [*moving, *(guest for guest in state.guests_by_node[node] if guest.runs)]
        highest = max(guest.priority for guest in due)
        vms = frozenset(guest.id for guest in due if guest.priority == highest)
        first = self._by_node.setdefault(node, _HeadStart(vms, highest, now + HEAD_START_S))
        unfinished = (*due, *(guest for guest in state.guests if _is_arriving(guest, state)))
        if now >= first.deadline or first.vms.isdisjoint(guest.id for guest in unfinished):
            return []
        return [guest.id for guest in moving if guest.priority < first.priority]


def _is_arriving(guest: Guest, state: ClusterState) -> bool:
    return guest.state in IN_PROGRESS and state.node_of(guest).name not in state.unresponsive
