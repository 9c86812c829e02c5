# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide which nodes are closed to OpenNebula's scheduler, which uses a node for minutes after its failure. No I/O."""

from __future__ import annotations

from collections.abc import Collection, Mapping

from ....module_utils._placement.reservations import ALL_CPUS
from ....module_utils._placement.scheduler import Node
from .faults import accepts_vms, describe_fault
from .state import ClusterState, Policy


def select_to_close(state: ClusterState, policy: Policy, reserved: Mapping[str, str]) -> list[Node]:
    """Return the nodes that must get no new VM, unless their RESERVED_CPU already prevents that."""
    nodes = (node for node in state.nodes if reserved[node.name] != ALL_CPUS and not (policy.reports or state.paused))
    stopping = {name for name, report in state.reports.items() if report.shutting_down}
    return [node for node in nodes if state.is_down(node) or node.name in stopping or describe_fault(node, state)]


def select_to_open(state: ClusterState, closed: Collection[str]) -> list[Node]:
    """Return the closed nodes that work again. They are opened in every mode, and during a pause."""
    nodes = (node for node in state.nodes if node.name in closed)
    return [node for node in nodes if accepts_vms(node, state) and not describe_fault(node, state)]
