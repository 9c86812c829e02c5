# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choose new nodes for the VMs of fenced nodes, and for VMs that cannot restart where they are. No I/O."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace

from ....module_utils._health.vm_protection import STORAGE
from ....module_utils._placement.scheduler import ACTIVE, GROUP, RUNNING, UNKNOWN, Guest, Node, Plan, after, place
from .desired import (
    FAILOVER_ATTRIBUTE,
    MONITOR,
    failover_enabled,
    find_copy,
    has_failed_stop,
    is_up,
    should_run,
    stays_up,
)
from .faults import STORAGE_NAMES, accepts_vms, find_stalled_storage, storage_uptime
from .operations import end_after_fencing
from .state import BLOCKLISTED, Action, ClusterState, Decision, Policy, Step, notify, perform
from .vm_state import Vm, VmState

# EPILOG and EPILOG_FAILURE. Such a VM only waits for its node to delete its disks.
TERMINATING = (11, 40)
# History records have whole seconds, and the clock is read after the nodes.
ROUNDING_S = 2


class Planner:
    """Place VMs, and reserve their capacity for the rest of one decision."""

    def __init__(self, state: ClusterState) -> None:
        self._state = state
        self._nodes: Sequence[Node] = [
            node if accepts_vms(node, state) else replace(node, serves=False) for node in state.nodes
        ]
        self._residents: Sequence[Guest] | None = None

    def place(self, node: Node, guests: Sequence[Guest], avoid: Mapping[int, Collection[int]] | None = None) -> Plan:
        """Plan the moves of some of a node's VMs."""
        state = self._state
        if not guests:
            return Plan((), {})
        if self._residents is None:
            working = {one.id for one in state.nodes if one.name not in state.unresponsive}
            self._residents = [guest for guest in state.guests if guest.node in working]
        # A powered-off VM is resumed only where an agent reports, which rules out hosts outside the inventory.
        agentless = {one.id for one in state.nodes if one.name not in state.last_reports}
        excluded = {
            guest.id: {one.id for one in state.nodes if guest.images and storage_uptime(guest, one, state) < 0}
            | (agentless if guest.vm_state != ACTIVE and should_run(guest, state) else set())
            | set((avoid or {}).get(guest.id, ()))
            for guest in guests
        }
        residents = [guest for guest in self._residents if guest.id not in excluded]
        plan = place(
            node, self._nodes, guests, residents=residents, groups=state.groups, avoid=excluded, overcommit=True
        )
        self._nodes, self._residents = after(self._nodes, residents, plan)
        stalled = {
            guest: why
            for guest, cause in plan.causes.items()
            if cause != GROUP and (why := self._explain_storage(node, guest, (avoid or {}).get(guest.id, ())))
        }
        return replace(plan, stays={**plan.stays, **stalled}, causes={**plan.causes, **dict.fromkeys(stalled, STORAGE)})

    def _explain_storage(self, node: Node, guest: Guest, avoid: Collection[int]) -> str:
        """Return why a VM stays, if a node could take it but for its storage; otherwise an empty string."""
        state = self._state
        stalled = [
            replace(one, serves=True)
            for one in self._nodes
            if storage_uptime(guest, one, state) < 0 and one.id not in avoid and one.name not in state.disabled
        ]
        for _guest, target in place(node, stalled, [guest], overcommit=True).moves if stalled else ():
            names = " and ".join(STORAGE_NAMES[kind] for kind in find_stalled_storage(guest, target, state))
            return f"needs {names}, which {target.name} cannot access, and no other node can take it"
        return ""


def find_blocker(guest: Guest, state: ClusterState, policy: Policy, blocklisted: bool = False) -> str:
    """Return why a VM cannot restart elsewhere regardless of capacity; empty if it can."""
    if not failover_enabled(guest, policy):
        return f"has failover disabled ({FAILOVER_ATTRIBUTE})"
    if guest.datastore not in state.shared:
        return "has local disks on that node"
    if guest.id in state.blocked:
        return state.blocked[guest.id]
    if copy := find_copy(guest, state):
        return copy
    if guest.id in state.refused:
        return f"was rejected by OpenNebula: {state.refused[guest.id]}"
    # A backup or another operation on a running VM is failed once its node is fenced, so that VM can move.
    if guest.vm_state == ACTIVE and not stays_up(guest):
        return f"is in a state in which OpenNebula cannot move it (onevm show {guest.id})"
    if guest.vm_state != ACTIVE and guest.system_driver == "ceph":
        # Without the old node, tm/ceph/mv of 7.4.0 deletes the VM's directory and then fails.
        return "is off and in a Ceph system datastore, from which only its own node can move it"
    if blocklisted and state.has_disks_outside_ceph(guest):
        return "has disks outside Ceph, to which that node may still write"
    return ""


def repeat_stop(guest: Guest, node: Node) -> Step:
    """Return the step for a VM whose user's stop has failed."""
    return Step(Action.STOP, node, guest, message=f"A user's stop of {guest} failed on {node.name}: powering it off")


def evacuate(node: Node, vms: Sequence[Vm], state: ClusterState, policy: Policy, planner: Planner) -> Decision:
    """Move the VMs off a fenced node, those that should run first, and report those that must stay."""
    blocklisted = state.marks.get(node.name) == BLOCKLISTED
    steps = [step for vm in vms if vm.state is VmState.FENCED and (step := end_after_fencing(vm.guest, state, policy))]
    # A VM in an operation may be about to run again, as after a failed stop.
    wanted = [vm.guest for vm in vms if vm.state is not VmState.STOPPED and vm.guest.state not in TERMINATING]
    reasons = {guest: find_blocker(guest, state, policy, blocklisted) for guest in wanted}
    # Plan for all, so that a VM that OpenNebula notices later keeps the capacity that its priority gives it.
    plan = planner.place(node, [guest for guest, why in reasons.items() if not why])
    steps += [
        Step(Action.MOVE, node, guest, target, message=f"Restarting {guest} on {target.name}")
        for guest, target in plan.moves
        if guest.vm_state != ACTIVE or guest.state == UNKNOWN
    ]
    # OpenNebula restarts only UNKNOWN VMs elsewhere, and sets that state when a probe of the host fails.
    if any(guest.state == RUNNING and guest.vm_state == ACTIVE for guest in wanted):
        steps.append(Step(Action.FORCE_PROBE, node))
    stopped = [] if steps else [vm.guest for vm in vms if vm.state is VmState.STOPPED]
    stopped = [guest for guest in stopped if not find_blocker(guest, state, policy, blocklisted)]
    steps += [repeat_stop(guest, node) for guest in stopped if is_up(guest) and has_failed_stop(guest, state)]
    if not steps:
        # oned may reach a returning node first. A VM that it finds off stays, as only that node knows if it crashed.
        silent = state.clock - state.unresponsive[node.name] - ROUNDING_S
        off = [one for one in stopped if not is_up(one)]
        known = [one for one in off if one.history[-1].action != MONITOR or one.history[-1].run_ended <= silent]
        steps = [
            Step(Action.MOVE_STOPPED, node, guest, target, message=f"Moving the stopped {guest} to {target.name}")
            for guest, target in planner.place(node, known).moves
        ]
    stays = {guest: why for guest, why in {**reasons, **plan.stays}.items() if why}
    messages = (f"{guest} cannot fail over from {node.name}: it {why}" for guest, why in stays.items())
    return perform(*steps) + notify(*messages) + Decision(down=tuple(stays.items()))


def count_movable(node: Node, guests: Sequence[Guest], state: ClusterState, policy: Policy) -> int:
    """Return how many of some VMs would move if their node were fenced."""
    return len(Planner(state).place(node, [one for one in guests if not find_blocker(one, state, policy)]).moves)
