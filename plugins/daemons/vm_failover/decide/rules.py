# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The HA manager's decision: a pure function from the cluster state to the next steps."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from ....module_utils._placement.scheduler import ACTIVE, MOVES, POWEROFF, place, plan_repair
from . import restarts
from .desired import failover_enabled
from .faults import accepts_vms
from .fencing import handle_failures, recover
from .holds import CUT, VMS, select
from .moves import Planner
from .operations import GROW_ATTRIBUTE, destroy_terminated, end_migration, end_operation
from .records import correct_records
from .state import CEPH_ACTIONS, Action, ClusterState, Decision, Policy, Step, combine, notify, perform
from .vm_state import Vm, VmState, classify

# Seconds for which a node's storage must have worked before running VMs are migrated to it.
SETTLED_S = 30.0


def decide(state: ClusterState, policy: Policy) -> Decision:
    """Return all steps that are possible now. Those that may block for long come last."""
    return apply_rules([classify(guest, state, policy) for guest in state.guests], state, policy)


def apply_rules(vms: Sequence[Vm], state: ClusterState, policy: Policy) -> Decision:
    """Decide for VMs that have been classified. Failovers and restarts come first, as a poll has limited time."""
    planner, recovery = Planner(state), Decision()
    for node in (node for node in state.nodes if node.name in state.marks):
        recovery += recover(node, [vm for vm in vms if vm.node is node], state, policy, planner)
    found = combine(
        replace(recovery, steps=tuple(step for step in recovery.steps if step.action not in CEPH_ACTIONS)),
        *(one for vm in vms if (one := _apply_rule(vm, state, policy))),
        *restarts.relocate(vms, state, policy, planner),
        *restarts.start(vms, state),
        *(end_operation(vm.guest, state, policy) for vm in vms if vm.state in (VmState.BUSY, VmState.FAILED)),
        handle_failures(state, policy),
    )
    # The correction of a wrong record replaces any other step of its VM.
    corrections = correct_records([vm.guest for vm in vms if vm.state is not VmState.RUNNING], state, policy)
    corrected = {step.guest for step in corrections}
    steps = [step for step in found.steps if step.guest not in corrected] + corrections
    steps += [step for step in recovery.steps if step.action in CEPH_ACTIONS]
    if not (steps or policy.reports or state.paused):
        steps = _migrate(vms, state, policy) or _grow_disks(vms, state)
    explained = {guest.id for guest, _why in found.down}
    down = tuple((vm.guest, vm.reason) for vm in vms if vm.reason and vm.guest.id not in explained)
    return Decision(tuple(steps), tuple(dict.fromkeys(found.messages)), found.down + down)


def _apply_rule(vm: Vm, state: ClusterState, policy: Policy) -> Decision | None:
    """Apply the rule of a VM's state, unless `apply_rules` handles all VMs in that state together."""
    guest, node = vm.guest, vm.node
    match vm.state:
        case VmState.PAUSED:
            return restarts.unpause(guest, node, state, policy)
        case VmState.CRASHED:
            return restarts.record_crash(guest, node, state, policy)
        case VmState.SHUT_DOWN:
            return restarts.record_stop(guest, node, state, policy)
        case VmState.BLOCKED:
            return notify(f"{guest} stays off on {node.name}: it {vm.reason}")
        case VmState.NO_STORAGE:
            message = f"{node.name} has not mounted the shared storage: its VMs restart when it has"
            return notify(message) + end_operation(guest, state, policy)
        case VmState.RESTARTING | VmState.MOVING:
            again = Step(Action.RETRY, node, guest, message=f"Continuing the recovery of {guest}")
            return perform(again) if guest.id in state.interrupted else end_operation(guest, state, policy)
        case VmState.RESTART_FAILED:
            found = restarts.retry_restart(guest, node, state)
            return found if found.steps else found + end_operation(guest, state, policy)
        case VmState.MIGRATING:
            return end_migration(guest, state, policy)
        case VmState.STRANDED | VmState.FENCED:
            return perform(destroy_terminated(guest, state, policy))
    return None


def _grow_disks(vms: Sequence[Vm], state: ClusterState) -> list[Step]:
    """Return a step for each idle VM on a working node whose disk may be smaller than recorded."""
    steps = []
    for vm in vms:
        if vm.guest.user_template.get(GROW_ATTRIBUTE) and accepts_vms(vm.node, state):
            is_off = vm.state is VmState.STOPPED and vm.guest.vm_state == POWEROFF and vm.guest.id not in state.running
            if is_off or (vm.state is VmState.RUNNING and vm.guest.runs and state.runs_at_home(vm.guest)):
                steps.append(Step(Action.GROW, vm.node, vm.guest))
    return steps


def _migrate(vms: Sequence[Vm], state: ClusterState, policy: Policy) -> list[Step]:
    """Empty a node with a bad link, or restore a rule of a VM group. One VM moves at a time, and none in doubt."""
    bad = {name for name, report in state.reports.items() if VMS in report.relief}
    in_doubt = set(state.unresponsive) - {*state.marks, *state.disabled}
    if in_doubt or not (bad or state.groups) or any(vm.guest.state in MOVES for vm in vms):
        return []
    targets = {name for name, report in state.reports.items() if name not in bad and not select(report.relief, CUT)}
    # A bad link has itself interrupted the other nodes' storage.
    uptime = 0.0 if bad else SETTLED_S
    nodes = [
        replace(node, serves=node.serves and node.name in targets and accepts_vms(node, state, uptime))
        for node in state.nodes
    ]
    active = [vm for vm in vms if vm.guest.vm_state == ACTIVE]
    running = [vm.guest for vm in active if state.running.get(vm.guest.id) == (vm.node.name,)]
    movable = {
        guest.id
        for guest in running
        if guest.runs and not guest.lock and guest.id not in state.migrated and failover_enabled(guest, policy)
        # A disabled node may be under evacuation.
        if guest.datastore in state.shared and state.node_of(guest).serves
    }
    if sources := [node for node in nodes if node.name in bad]:
        own = {node: [one for one in running if one.node == node.id and one.id in movable] for node in sources}
        plans = (place(node, nodes, own[node], residents=running, groups=state.groups, live=True) for node in sources)
        move, reason = next((move for plan in plans for move in plan.moves), None), "because its node has a bad link"
    else:
        move, reason = plan_repair(nodes, running, state.groups, movable), "to restore a rule of its VM group"
    if move is None:
        return []
    guest, target = move
    message = f"Migrating {guest} to {target.name} {reason}"
    return [Step(Action.MIGRATE, state.node_of(guest), guest, target, message=message)]
