# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Bring OpenNebula's record of a VM to the node on which the VM runs, without touching its QEMU. No I/O.

Each step leads one state closer, so a new leader continues wherever the last one, or the VM's owner, has left the VM:

    failed or interrupted -> RUNNING -> POWEROFF -> POWEROFF on the right node -> RUNNING
    UNKNOWN, UNDEPLOYED or STOPPED -> RUNNING on the right node

The poweroff goes to a node that lacks the VM, and oned moves a VM that is off without a call to libvirt. With the patch
`repeated_deploy`, a start succeeds for a VM that already runs. Otherwise monitoring finds the VM within four minutes.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from ....module_utils._placement.lcm_states import Kind
from ....module_utils._placement.scheduler import ACTIVE, POWEROFF, SUSPENDED, UNKNOWN, Guest, Node
from . import desired
from .desired import MIGRATE, MONITOR, MOVE_FAILED, NO_ACTION, SHUTDOWN_POWEROFF, is_resumed, is_up
from .networks import BOOT_FAILED, BOOTING
from .operations import SHUTDOWN, SHUTDOWN_UNDEPLOY, find_remedy, is_held
from .state import BLOCKLISTED, Action, ClusterState, Decision, Policy, Step, notify, perform

# The zone attribute with the IDs of ClusterState.strays, for the next leader.
STRAYS_ATTRIBUTE = "NEBULA_HA_STRAYS"
COMMAND = "sudo -u oneadmin nebula-vm-failover correct"
RECOUNT_OFFLINE = "Pause HA, stop oned on all front-ends, and run `onedb fsck` as docs/tenants.md describes."
# How long a busy oned may take between the writes of one operation.
BEGIN_S = 30.0
DONE = 6
VM_STATES = {
    1: "PENDING",
    2: "HOLD",
    4: "STOPPED",
    SUSPENDED: "SUSPENDED",
    DONE: "DONE",
    POWEROFF: "POWEROFF",
    9: "UNDEPLOYED",
}
# The ACTION of a history record after which a deployment keeps the VM's disks: undeploy, undeploy --hard and stop.
PARKED = (5, 6, 9)
# The LCM states that end with a VM that is off: its moves, and the epilogs of a stop and an undeployment.
PARKING = (43, 45, *MOVE_FAILED[:2], 10, 30, 41, 42)
# How to leave a state in which no driver works, without starting another.
EXITS = {
    **dict.fromkeys((*BOOTING, *BOOT_FAILED, *PARKING, SHUTDOWN_POWEROFF), Action.FINISH),
    **dict.fromkeys((SHUTDOWN, SHUTDOWN_UNDEPLOY), Action.FAIL),
}


def is_misrecorded(guest: Guest, state: ClusterState) -> bool:
    """Return whether a VM runs twice, on another node than OpenNebula says, or although it is listed as off."""
    if guest.id not in state.running or (is_up(guest) and state.running[guest.id] == (state.node_of(guest).name,)):
        return False
    nodes = {node.id for node in state.find_copies(guest)}
    if guest.vm_state == ACTIVE and guest.lcm.kind is Kind.MIGRATING:
        return not nodes <= {guest.node, guest.before}
    # A guest that has suspended itself keeps its QEMU.
    sleeps = guest.vm_state == SUSPENDED and guest.history[-1].action == MONITOR
    is_off = guest.vm_state != ACTIVE or guest.lcm.kind is Kind.COLD or guest.state in PARKING
    return bool(nodes if is_off and not sleeps else nodes - {guest.node})


def list_misrecorded(state: ClusterState) -> list[Guest]:
    """Return the VMs whose record is wrong."""
    return [guest for guest in (*state.guests, *state.detached) if is_misrecorded(guest, state)]


def _has_vanished(guest: Guest, state: ClusterState) -> bool:
    """Return whether a VM that is listed as running is gone from its node, which has not seen it end."""
    report = state.reports.get(state.node_of(guest).name)
    if report is None or not report.lacks(guest.id) or guest.id in report.failed or guest.id in report.stopped:
        return False
    return desired.stays_up(guest) and guest.id not in state.unverified and not desired.waits_for_node(guest, state)


class StrayTracker:
    """A VM that has vanished or runs elsewhere is a stray until it runs at home, or every node has been asked again."""

    def __init__(self) -> None:
        # When each VM was first missed, or last seen on another node.
        self._since: dict[int, float] = {}

    def update(
        self, state: ClusterState, copied: set[int], requested: Mapping[str, float], now: float
    ) -> frozenset[int]:
        """Return the strays, given those in the zone, those that libvirt has shown, and when reports were requested."""
        missed = copied | {guest.id for guest in state.guests if _has_vanished(guest, state)}
        known = {*state.strays, *self._since, *missed}
        known -= {guest.id for guest in state.guests if guest.id in known and desired.is_confirmed(guest, state)}
        since = {vm: self._since.get(vm, now) for vm in known}
        for guest in list_misrecorded(state):
            others = (node for node in state.find_copies(guest) if node.id != guest.node or not guest.occupies)
            # An earlier report may only lag behind a migration.
            if guest.id in known or any(now - requested[one.name] < state.unchanged[guest.id] for one in others):
                since[guest.id] = now
        asked = min(requested.values()) if requested and not state.unaccounted else float("-inf")
        strays = {vm for vm, when in since.items() if asked < when}
        if BLOCKLISTED in state.marks.values():
            strays |= since.keys() & {guest.id for guest in state.guests if state.has_disks_outside_ceph(guest)}
        self._since = {vm: when for vm, when in since.items() if vm in strays or vm in missed}
        return frozenset(strays)


def is_stale(guest: Guest, node: Node, state: ClusterState) -> bool:
    """Return whether a VM has failed over from a node whose fencing has not ended, so that a copy there is outdated."""
    stays = [index for index, record in enumerate(guest.history) if record.node == node.id]
    # The move shows in the old record for a VM that was UNKNOWN, and in the new one for a VM that was off.
    moved = bool(stays) and any(record.action == MIGRATE for record in guest.history[stays[-1] :][:2])
    return node.name in state.marks and node.id != guest.node and moved


def describe_record(guest: Guest, state: ClusterState) -> str:
    """Return what is wrong with a VM's record, as a predicate."""
    copies = state.find_copies(guest)
    if len(copies) > 1:
        return f"runs on {' and '.join(node.name for node in copies)} at the same time, which corrupts its disks"
    name = guest.lcm.name if guest.vm_state == ACTIVE else VM_STATES.get(guest.vm_state, "off")
    where = f" on {state.node_of(guest).name}" if guest.occupies and guest.node != copies[0].id else ""
    return f"runs on {copies[0].name}, but OpenNebula lists it as {name}{where}"


def find_manual_remedy(guest: Guest, state: ClusterState) -> str:
    """Return what an operator must do for a misrecorded VM before its record can be corrected; empty if nothing."""
    copy, *others = state.find_copies(guest)
    if stale := [node.name for node in (copy, *others) if is_stale(guest, node, state)]:
        return f"The copy on {stale[0]} has survived that node's fencing. Run there: virsh destroy one-{guest.id}"
    if others:
        return f"Choose the copy to keep, and run on the leader: {COMMAND} {guest.id} --keep NODE"
    if guest.vm_state == DONE or guest.lcm.name.startswith("CLEANUP"):
        return f"The VM was deleted. Run on {copy.name}: virsh destroy one-{guest.id}"
    at_home = guest.occupies and guest.node == copy.id
    if guest.occupies and not at_home and (own := state.node_of(guest)).name in state.unaccounted:
        if own.name in state.unresponsive:
            return f"Bring {own.name} back, or fence it (nebula-vm-failover is-off)."
        return f"Start nebula-vm-agent on {own.name}. If that is another name of {copy.name}, see node_duplicate."
    stuck = _is_stuck(guest, state) and guest.state not in EXITS
    if stuck and guest.lcm.kind not in (Kind.STARTING, Kind.START_FAILED, Kind.UP):
        return find_remedy(guest, state)
    # The transfer driver would replace the directory of the running VM.
    moves = guest.copies_files and not (at_home and guest.vm_state != ACTIVE)
    # Any other deployment would create the VM's disks anew.
    deploys = guest.occupies or (state.adopts and guest.history[-1].action in PARKED)
    if stuck or moves or not deploys:
        return (
            f"Run `virsh shutdown one-{guest.id}` on {copy.name}. Copy the VM's directory from there if its next node "
            "lacks it, and then start the VM."
        )
    return ""


def _is_stuck(guest: Guest, state: ClusterState) -> bool:
    return guest.has_failed or (guest.vm_state == ACTIVE and guest.id in state.orphaned)


def _choose_action(guest: Guest, copy: Node, state: ClusterState) -> Action | None:
    if not guest.occupies:
        return Action.ADOPT
    if is_held(guest):
        return EXITS.get(guest.state) if _is_stuck(guest, state) else None
    if guest.node == copy.id:
        # Monitoring ignores a VM for 30 s after each start that has failed, so there is no second attempt.
        return Action.ADOPT if guest.vm_state == POWEROFF and state.adopts and not is_resumed(guest) else None
    if guest.vm_state != ACTIVE or (guest.state == UNKNOWN and state.adopts):
        return None if guest.id in state.refused else Action.FOLLOW
    return Action.CLAIM if state.node_of(guest).name in state.reports else None


def plan_correction(guest: Guest, state: ClusterState) -> Step | None:
    """Return the next step for a misrecorded VM, if one is possible now."""
    awaits_report = guest.id in state.unverified and state.node_of(guest).name not in state.unresponsive
    if awaits_report or find_manual_remedy(guest, state):
        return None
    (copy,) = state.find_copies(guest)
    node = state.node_of(guest) if guest.occupies else copy
    # The VM may be arriving on its node, and oned stores a migration's record before it begins the migration.
    arrives = node != copy and node.name in state.reports and not state.reports[node.name].lacks(guest.id)
    last = guest.history[-1]
    begins = not last.began and last.action == NO_ACTION and state.unchanged.get(guest.id, BEGIN_S) < BEGIN_S
    action = None if arrives or begins else _choose_action(guest, copy, state)
    message = f"{guest} {describe_record(guest, state)}: correcting the record"
    return Step(action, node, guest, copy, corrects=True, message=message) if action else None


def correct_records(guests: Sequence[Guest], state: ClusterState, policy: Policy) -> list[Step]:
    """Return the corrections that need no operator, for some VMs and for those without a node."""
    wrong = (guest for guest in (*guests, *state.detached) if is_misrecorded(guest, state))
    return [] if policy.reports or state.paused else [step for one in wrong if (step := plan_correction(one, state))]


def list_misallocated(state: ClusterState) -> Iterator[Step]:
    """Yield a step for each node that counts a VM which is not recorded there, or does not count one that is.

    oned updates a VM and its hosts in separate writes, between which a leader can fail.
    """
    known = {guest.id: guest for guest in (*state.guests, *state.detached)}
    for node in state.nodes:
        for vm in sorted(node.vms ^ {guest.id for guest in state.guests_by_node[node.id]}):
            guest = known.get(vm)
            if guest and not is_held(guest) and state.unchanged.get(vm, BEGIN_S) >= BEGIN_S:
                fault = "still counts" if vm in node.vms else "does not count"
                message = f"{node.name} {fault} the CPU and memory of {guest}"
                yield Step(Action.RECOUNT, node, guest, message=message)


def can_recount(guest: Guest) -> bool:
    """Return whether a VM has no pinned CPUs, huge pages or PCI devices, which only oned can allocate."""
    return not guest.needs_numa and not guest.bound


def correct_allocations(state: ClusterState, policy: Policy, found: Decision) -> Decision:
    """Correct or report the allocations of the VMs without a step."""
    handled, decision = {step.guest for step in found.steps}, Decision()
    for step in list_misallocated(state):
        if step.guest is None or step.guest in handled:
            continue
        if not can_recount(step.guest):
            decision += notify(f"{step.message}. {RECOUNT_OFFLINE}")
        elif policy.reports or state.paused:
            decision += notify(f"{step.message}. Run on the leader: {COMMAND} {step.guest.id}")
        else:
            decision += perform(step)
    return decision
