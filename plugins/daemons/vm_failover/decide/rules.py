# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The HA manager's decision: a pure function from the cluster state to the next steps."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import replace

from ....module_utils._placement.scheduler import ACTIVE, MOVES, Guest, Node, place, plan_repair
from .desired import failover_enabled, should_run
from .faults import accepts_vms
from .fencing import handle_failures, recover
from .holds import CUT, VMS, select
from .moves import Planner
from .operations import end_operations, grow_disks, list_held
from .records import correct_records
from .restarts import reconcile
from .state import CEPH_ACTIONS, Action, ClusterState, Decision, Policy, Step, perform

# Seconds for which a node's storage must have worked before running VMs are migrated to it.
SETTLED_S = 30.0


def decide(state: ClusterState, policy: Policy) -> Decision:
    """Return all steps that are possible now. Those that may block for long come last."""
    planner = Planner(state)
    begun = sum((recover(node, state, policy, planner) for node in state.nodes if node.name in state.marks), Decision())
    quick = replace(begun, steps=tuple(step for step in begun.steps if step.action not in CEPH_ACTIONS))
    slow = perform(*(step for step in begun.steps if step.action in CEPH_ACTIONS))
    found = quick + reconcile(state, policy, planner)
    found += end_operations(state, policy, found) + handle_failures(state, policy)
    corrections = correct_records(state, policy)
    corrected = {step.guest for step in corrections.steps}
    found = (
        replace(found, steps=tuple(step for step in found.steps if step.guest not in corrected)) + corrections + slow
    )
    found += _list_stranded(state, found)
    known = {guest.id for guest, _why in found.down}
    found += Decision(down=tuple((guest, why) for guest, why in list_held(state) if guest.id not in known))
    if found.steps:
        return found
    migration = _migrate(state, policy)
    return found + (migration if migration.steps else grow_disks(state, policy))


def _list_stranded(state: ClusterState, found: Decision) -> Decision:
    """List the VMs on unresponsive nodes for which no other reason is known."""
    known = {guest.id for guest, _why in found.down}
    return Decision(
        down=tuple(
            (guest, f"is on {node.name}, which {'has lost Ceph' if node.name in state.isolated else 'is unresponsive'}")
            for node in state.nodes
            if node.name in state.unresponsive
            for guest in state.guests_by_node[node.id]
            if guest.id not in known and should_run(guest, state)
        )
    )


def _migrate(state: ClusterState, policy: Policy) -> Decision:
    """Empty a node with a bad link, or restore a rule of a VM group. One VM moves at a time, and none in doubt."""
    bad = {name for name, report in state.reports.items() if VMS in report.relief}
    in_doubt = policy.reports or state.paused or set(state.unresponsive) - {*state.marks, *state.disabled}
    if in_doubt or not (bad or state.groups):
        return Decision()
    active = [guest for guest in state.guests if guest.vm_state == ACTIVE]
    if any(guest.state in MOVES for guest in active):
        return Decision()
    targets = {name for name, report in state.reports.items() if name not in bad and not select(report.relief, CUT)}
    # A bad link has itself interrupted the other nodes' storage.
    uptime = 0.0 if bad else SETTLED_S
    nodes = [
        replace(node, serves=node.serves and node.name in targets and accepts_vms(node, state, uptime))
        for node in state.nodes
    ]
    running = [guest for guest in active if state.running.get(guest.id) == (state.nodes_by_id[guest.node].name,)]
    movable = {
        guest.id
        for guest in running
        if guest.runs and not guest.lock and guest.id not in state.migrated and failover_enabled(guest, policy)
        # A disabled node may be under evacuation.
        if guest.datastore in state.shared and state.nodes_by_id[guest.node].serves
    }
    if bad:
        move, reason = _plan_exit(bad, nodes, running, movable, state), "because its node has a bad link"
    else:
        move, reason = plan_repair(nodes, running, state.groups, movable), "to restore a rule of its VM group"
    if move is None:
        return Decision()
    guest, target = move
    message = f"Migrating {guest} to {target.name} {reason}"
    return perform(Step(Action.MIGRATE, state.nodes_by_id[guest.node], guest, target, message=message))


def _plan_exit(
    names: Collection[str],
    nodes: Sequence[Node],
    running: Sequence[Guest],
    movable: Collection[int],
    state: ClusterState,
) -> tuple[Guest, Node] | None:
    """Choose the next live migration off some nodes."""
    for node in (node for node in nodes if node.name in names):
        own = [guest for guest in running if guest.node == node.id and guest.id in movable]
        for move in place(node, nodes, own, residents=running, groups=state.groups, live=True).moves:
            return move
    return None
