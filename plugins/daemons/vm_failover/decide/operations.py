# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Apply the table of LCM states: end the operations that can no longer finish, and list the VMs that wait. No I/O."""

from __future__ import annotations

from collections.abc import Iterator

from ....module_utils._placement.lcm_states import Kind, Recovery, describe_remedy
from ....module_utils._placement.scheduler import ACTIVE, Guest, Node
from ..agent.protocol import Report
from .desired import SHUTDOWN_POWEROFF, find_copy, is_managed, should_run
from .faults import storage_uptime
from .state import BLOCKLISTED, ON, Action, ClusterState, Decision, Policy, Step, notify, perform

ACTIONS = {Recovery.FAILURE: Action.FAIL, Recovery.SUCCESS: Action.FINISH, Recovery.RETRY: Action.RETRY}
VERBS = {Action.FAIL: "Failing", Action.FINISH: "Completing", Action.RETRY: "Repeating"}
# The ACTION of a history record: the three kinds of cold migration, and the detachment of a disk.
COLD_MIGRATIONS = (1, 48, 49)
DISK_DETACH = 22


def find_site(guest: Guest, state: ClusterState) -> Node:
    """Return the node on which a VM's operation takes place. For a migration, that is the source."""
    own = state.nodes_by_id[guest.node]
    return state.nodes_by_id.get(guest.before, own) if guest.lcm.kind is Kind.MIGRATING else own


def is_in_transit(guest: Guest) -> bool:
    """Return whether a VM was running when a migration began, and has not run on its target yet."""
    if guest.lcm.kind in (Kind.STARTING, Kind.START_FAILED):
        return bool(guest.history) and guest.history[-1].action in COLD_MIGRATIONS
    return guest.lcm.kind is Kind.MIGRATING


def find_remedy(guest: Guest) -> str:
    """Return how an operator gets a VM out of its state; empty if the VM is in no operation."""
    return describe_remedy(guest.lcm, guest.id, guest.copies_files)


def _resolve(recovery: Recovery, guest: Guest, state: ClusterState) -> Recovery:
    """Reduce an entry of the table to NONE, MANUAL or an option of `onevm recover`."""
    report = state.last_reports.get(find_site(guest, state).name, Report())
    if recovery is Recovery.BY_DEVICE:
        recovery = Recovery.FAILURE if guest.id in state.unplugged else Recovery.SUCCESS
    elif recovery is Recovery.SUCCESS_IF_SAVED:
        recovery = Recovery.SUCCESS if guest.id in report.stopped else Recovery.FAILURE
    elif recovery is Recovery.RETRY_UNLESS_CRASHED:
        recovery = Recovery.SUCCESS if guest.id in report.failed else Recovery.RETRY
    return Recovery.MANUAL if _risks_data(recovery, guest, state) else recovery


def _risks_data(recovery: Recovery, guest: Guest, state: ClusterState) -> bool:
    """Return whether a recovery could delete or abandon files of which the interrupted driver left the only copy."""
    if guest.hotplugged and [record.action for record in guest.history[-2:-1]] == [DISK_DETACH]:
        # The system datastore may have the only current copy of a persistent image, also if it is shared like fs_lvm.
        removes = Recovery.SUCCESS if guest.lcm.kind is Kind.COLD else Recovery.FAILURE
        has_copy = guest.datastore not in state.shared or (guest.copies_files and guest.system_driver != "ceph")
        return recovery is removes and has_copy
    # Without its source, tm/ceph/mv of 7.4.0 deletes the VM's directory and then fails.
    stranded = guest.lcm.kind is Kind.MIGRATING and state.is_fenced(find_site(guest, state))
    moves = (guest.lcm.moves_files or stranded) and recovery in (Recovery.SUCCESS, Recovery.RETRY)
    return moves and guest.copies_files and not is_managed(guest, state)


def _build_step(action: Action, guest: Guest, state: ClusterState) -> Step:
    message = f"{VERBS[action]} the interrupted {guest.lcm.name} of {guest}"
    return Step(action, state.nodes_by_id[guest.node], guest, message=message)


def end_after_fencing(guest: Guest, state: ClusterState) -> Step | None:
    """Return the step that ends a VM's operation if the node on which that takes place is fenced."""
    row = guest.lcm
    if guest.vm_state != ACTIVE:
        return None
    if row.kind in (Kind.HOT, Kind.COLD) and not row.moves_files:
        # A blocklisted node may still be working on disks outside Ceph.
        blocklisted = state.marks.get(find_site(guest, state).name) == BLOCKLISTED
        ready = not (blocklisted and state.has_disks_outside_ceph(guest))
    elif row.has_driver:
        # This leader's driver fails by itself, and its late result could be taken for that of the VM's next start.
        ready = guest.id in state.interrupted or guest.state == SHUTDOWN_POWEROFF
    else:
        ready = is_managed(guest, state) or is_in_transit(guest)
    action = ACTIONS.get(_resolve(row.fenced, guest, state)) if ready else None
    return _build_step(action, guest, state) if action else None


def _end_orphan(guest: Guest, state: ClusterState, policy: Policy) -> Decision:
    """End an operation on a working node, for which no driver works any more."""
    site = find_site(guest, state)
    report = state.reports.get(site.name)
    if report is None or not report.settled or guest.id in state.unverified or state.marks.get(site.name, ON) != ON:
        return Decision()
    recovery = _resolve(guest.lcm.running if guest.id in report.running else guest.lcm.gone, guest, state)
    if recovery is Recovery.NONE:
        return Decision()
    action = ACTIONS.get(recovery)
    if action is None or policy.reports or state.paused:
        return notify(f"The {guest.lcm.name} of {guest} was interrupted by a change of leader. {find_remedy(guest)}")
    unready = storage_uptime(guest, site, state) < 0 or state.is_revoked(site) or report.shutting_down
    if action is Action.RETRY and (unready or find_copy(guest, state)):
        return Decision()
    return perform(_build_step(action, guest, state))


def end_operations(state: ClusterState, policy: Policy, found: Decision) -> Decision:
    """End the orphaned operations, and the migrations from a fenced node, of the VMs that have no step yet."""
    handled = {step.guest.id for step in found.steps if step.guest}
    decision = Decision()
    for guest in state.guests:
        if not guest.is_in_operation or guest.id in handled:
            continue
        if guest.id in state.orphaned and find_site(guest, state).name not in state.unresponsive:
            decision += _end_orphan(guest, state, policy)
        elif guest.lcm.kind is Kind.MIGRATING and state.is_fenced(find_site(guest, state)) and not state.paused:
            step = end_after_fencing(guest, state)
            decision += perform(step) if step else Decision()
    return decision


def list_held(state: ClusterState) -> Iterator[tuple[Guest, str]]:
    """Yield the VMs that should run and do not, and that an operation or its failure keeps from being restarted."""
    # A copy on a blocklisted node cannot write to its disks.
    running = {vm for name, one in state.reports.items() if state.marks.get(name, ON) == ON for vm in one.running}
    for guest in state.guests:
        row, site = guest.lcm, find_site(guest, state)
        if guest.vm_state != ACTIVE or row.kind is Kind.UP:
            continue
        lost = site.name in state.unresponsive
        stuck = row.kind is Kind.START_FAILED or (row.kind is Kind.STARTING and (lost or guest.id in state.orphaned))
        if not (stuck or is_in_transit(guest) or should_run(guest, state)):
            continue
        report = state.reports.get(site.name)
        if lost:
            yield guest, f"is in the state {row.name} on {site.name}, which is unresponsive"
        elif guest.id in running:
            continue
        elif row.kind is Kind.COLD_FAILED:
            yield guest, f"failed to move ({row.name})"
        elif row.kind is Kind.COLD:
            yield guest, f"waits for an operation such as a backup (onevm show {guest.id})"
        elif not row.has_driver:
            yield guest, f"failed to start ({row.name})"
        elif row.kind is Kind.STARTING or (report and report.lacks(guest.id) and guest.id not in state.unverified):
            yield guest, f"does not run, and waits in the state {row.name}"
