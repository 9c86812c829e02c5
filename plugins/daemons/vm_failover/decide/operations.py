# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Apply the table of LCM states: end the operations that can no longer finish, and list the VMs that wait. No I/O."""

from __future__ import annotations

from collections.abc import Iterator

from ....module_utils._placement.lcm_states import Kind, Recovery, describe_remedy
from ....module_utils._placement.scheduler import ACTIVE, POWEROFF, Guest, Node
from ..agent.protocol import Report
from . import retries
from .desired import (
    BOOT,
    BOOT_FAILURE,
    FAILED,
    GRACEFUL_STOPS,
    MIGRATING,
    SHUTDOWN_POWEROFF,
    find_copy,
    is_managed,
    should_run,
)
from .faults import accepts_vms, storage_uptime
from .state import BLOCKLISTED, ON, Action, ClusterState, Decision, Policy, Step, locate_vms, notify, perform

# The action for each recovery, and the verb of its message.
ACTIONS = {
    Recovery.FAILURE: (Action.FAIL, "Failing"),
    Recovery.SUCCESS: (Action.FINISH, "Completing"),
    Recovery.RETRY: (Action.RETRY, "Repeating"),
    Recovery.STOP_AGAIN: (Action.STOP_AGAIN, "Repeating"),
    Recovery.RECREATE: (Action.RECREATE, "Rescheduling after"),
    Recovery.DESTROY: (Action.DESTROY, "Destroying QEMU after"),
}
LCM_INIT, PROLOG, SHUTDOWN, SHUTDOWN_UNDEPLOY, PROLOG_FAILURE = 0, 1, 12, 29, 39
SHUTDOWNS = (SHUTDOWN, SHUTDOWN_POWEROFF, SHUTDOWN_UNDEPLOY)
# The boots without a checkpoint to load. They end soon after QEMU has started, and a shutdown soon after it has ended.
BOOTS = (2, 19, 20, 32)
# Longer than the driver waits for a guest's shutdown, by default.
OVERDUE_S = 240.0
# The same for a user's stop of a VM that still runs, as when SSH to its node stays broken.
UNSTOPPED_S = 900.0
# The ACTION of a history record: the three kinds of cold migration, and the detachment of a disk.
COLD_MIGRATIONS = (1, 48, 49)
DISK_DETACH = 22
# The attribute in which the manager notes Guest.resizing before it completes an interrupted resize.
GROW_ATTRIBUTE = "NEBULA_HA_GROW"


def find_site(guest: Guest, state: ClusterState) -> Node:
    """Return the node on which a VM's operation takes place. For a migration, that is the source."""
    own = state.nodes_by_id[guest.node]
    return state.nodes_by_id.get(guest.before, own) if guest.lcm.kind is Kind.MIGRATING else own


def is_in_transit(guest: Guest) -> bool:
    """Return whether a VM was running when a migration began, and has not run on its target yet."""
    if guest.lcm.kind in (Kind.STARTING, Kind.START_FAILED):
        return bool(guest.history) and guest.history[-1].action in COLD_MIGRATIONS
    return guest.lcm.kind is Kind.MIGRATING


def is_held(guest: Guest) -> bool:
    """Return whether a VM stays in its state until a driver reports or somebody recovers it."""
    return guest.is_in_operation or guest.has_failed or (guest.vm_state, guest.state) == (ACTIVE, LCM_INIT)


def is_stalled(guest: Guest, state: ClusterState) -> bool:
    """Return whether a VM's operation makes no progress: it has no driver, or its driver should long have ended."""
    report = state.reports.get(find_site(guest, state).name)
    if report is None or not is_held(guest) or guest.has_failed:
        return False
    done = guest.id in report.running if guest.state in BOOTS else guest.state in SHUTDOWNS and report.lacks(guest.id)
    waited = state.unchanged.get(guest.id, 0.0)
    unstopped = guest.state in SHUTDOWNS and waited >= UNSTOPPED_S and not is_managed(guest, state)
    return guest.id in state.orphaned or unstopped or (done and waited >= OVERDUE_S)


def find_remedy(guest: Guest, state: ClusterState, name: object = None) -> str:
    """Return how an operator gets a VM out of its state; empty if it is in no operation. `name` replaces its ID."""
    recovery = _select(guest, state) if is_held(guest) else Recovery.NONE
    if guest.state == MIGRATING and state.runs_at_home(guest):
        left = state.reports.get(find_site(guest, state).name, Report(settled=False)).lacks(guest.id)
        recovery = Recovery.SUCCESS if left else recovery
    remedy = describe_remedy(guest.lcm, name or guest.id, guest.copies_files, recovery)
    if recovery is Recovery.MANUAL and guest.lcm.kind is not Kind.HOT and state.runs_at_home(guest):
        return f"QEMU still runs the VM: first run `virsh shutdown one-{name or guest.id}` on its node. {remedy}"
    return remedy


def _select(guest: Guest, state: ClusterState) -> Recovery:
    """Return the recovery for what a VM's node reports; NONE without a reliable report."""
    report = state.reports.get(find_site(guest, state).name)
    if report is None or not report.settled or guest.id in state.unverified:
        return Recovery.NONE
    # A terminated VM may also run on the target of a failed migration.
    runs = guest.id in report.running or (guest.lcm.running is Recovery.DESTROY and guest.id in state.running)
    recovery = _resolve(guest.lcm.running if runs else guest.lcm.gone, guest, state)
    starts = guest.lcm.kind in (Kind.STARTING, Kind.START_FAILED)
    deploys = starts and (recovery is Recovery.RETRY or guest.lcm.name.startswith("PROLOG"))
    # Without the patch, the driver would fail and remove the running VM's network.
    return Recovery.MANUAL if runs and deploys and not state.adopts else recovery


def _resolve(recovery: Recovery, guest: Guest, state: ClusterState) -> Recovery:
    """Reduce an entry of the table to NONE, MANUAL or one of ACTIONS."""
    report = state.last_reports.get(find_site(guest, state).name, Report())
    if recovery is Recovery.BY_DEVICE:
        recovery = Recovery.FAILURE if guest.id in state.unplugged else Recovery.SUCCESS
    elif recovery is Recovery.SUCCESS_IF_SAVED:
        recovery = Recovery.SUCCESS if guest.id in report.stopped else Recovery.FAILURE
    elif recovery is Recovery.RETRY_UNLESS_CRASHED:
        recovery = Recovery.SUCCESS if guest.id in report.failed else Recovery.RETRY
    elif recovery is Recovery.RETRY_OR_MANUAL:
        recovery = Recovery.MANUAL if guest.id in report.failed else Recovery.RETRY
    elif recovery is Recovery.ADOPT:
        recovery = Recovery.SUCCESS if guest.deploy_id else Recovery.RETRY
    elif recovery is Recovery.SUCCESS_IF_NEW:
        recovery = Recovery.SUCCESS if guest.is_new else Recovery.MANUAL
    elif recovery is Recovery.RECREATE and not (guest.is_new and len(guest.history) < retries.MAX_PLACEMENTS):
        recovery = Recovery.MANUAL
    elif recovery is Recovery.STOP_AGAIN and guest.history[-1].user == state.account:
        # The manager stops only VMs that should run afterwards.
        recovery = Recovery.FAILURE
    elif recovery is Recovery.STOP_AGAIN and guest.history[-1].action not in GRACEFUL_STOPS:
        recovery = Recovery.RETRY
    return Recovery.MANUAL if _risks_data(recovery, guest, state) else recovery


def _risks_data(recovery: Recovery, guest: Guest, state: ClusterState) -> bool:
    """Return whether a recovery could delete or abandon files of which the interrupted driver left the only copy."""
    if guest.hotplugged and [record.action for record in guest.history[-2:-1]] == [DISK_DETACH]:
        # The system datastore may have the only current copy of a persistent image, also if it is shared like fs_lvm.
        removes = Recovery.SUCCESS if guest.lcm.kind is Kind.COLD else Recovery.FAILURE
        has_copy = guest.datastore not in state.shared or (guest.copies_files and guest.system_driver != "ceph")
        return recovery is removes and has_copy
    if guest.lcm.kind in (Kind.STARTING, Kind.START_FAILED) and state.runs_at_home(guest):
        return False
    # Without its source, tm/ceph/mv of 7.4.0 deletes the VM's directory and then fails.
    stranded = guest.lcm.kind is Kind.MIGRATING and state.is_fenced(find_site(guest, state))
    moves = (guest.lcm.moves_files or stranded) and recovery in (Recovery.SUCCESS, Recovery.RETRY)
    return moves and guest.copies_files and not is_managed(guest, state)


def _build_step(recovery: Recovery, guest: Guest, state: ClusterState) -> Step | None:
    if recovery not in ACTIONS:
        return None
    action, verb = ACTIONS[recovery]
    message = f"{verb} the {'' if guest.has_failed else 'interrupted '}{guest.lcm.name} of {guest}"
    counts = guest.has_failed and action in (Action.RETRY, Action.DESTROY)
    attempt = retries.count_attempt(guest) if counts else ""
    names = state.running.get(guest.id, ()) if action is Action.DESTROY else ()
    node = next((one for one in state.nodes if one.name in names), state.nodes_by_id[guest.node])
    return Step(action, node, guest, retries=attempt, message=message)


def _can_start_elsewhere(guest: Guest, state: ClusterState, policy: Policy) -> bool:
    """Return whether a VM's start may be given up for one on another node."""
    # A prolog that has not ended leaves nothing to move.
    on_share = guest.datastore in state.shared
    portable = guest.state in (PROLOG, PROLOG_FAILURE) or (guest.state in (BOOT, BOOT_FAILURE) and on_share)
    return portable and retries.has_attempts(guest, state, policy) and not find_copy(guest, state)


def end_after_fencing(guest: Guest, state: ClusterState, policy: Policy) -> Step | None:
    """Return the step that ends a VM's operation if the node on which that takes place is fenced."""
    row, recovery = guest.lcm, guest.lcm.fenced
    if guest.vm_state != ACTIVE:
        return None
    # A blocklisted node may still be working on disks outside Ceph.
    writes = state.marks.get(find_site(guest, state).name) == BLOCKLISTED and state.has_disks_outside_ceph(guest)
    if row.kind in (Kind.HOT, Kind.COLD) and not row.moves_files:
        ready = not writes
    elif guest.state in (SHUTDOWN, SHUTDOWN_UNDEPLOY) and (writes or guest.copies_files or find_copy(guest, state)):
        # The epilog would need the node's files, or take them from a QEMU.
        ready, recovery = guest.id in state.interrupted | state.orphaned, Recovery.FAILURE
    elif row.has_driver:
        # This leader's driver fails by itself, and its late result could be taken for that of the VM's next start.
        ready = guest.id in state.interrupted | state.orphaned or guest.state in SHUTDOWNS
    else:
        wanted = not writes and _can_start_elsewhere(guest, state, policy)
        ready = wanted or is_managed(guest, state) or is_in_transit(guest)
    return _build_step(_resolve(recovery, guest, state), guest, state) if ready else None


def _is_ready(step: Step, guest: Guest, state: ClusterState) -> bool:
    """Return whether a step can have its effect now, and neither starts a second copy nor takes the disks of one."""
    site, kind = find_site(guest, state), guest.lcm.kind
    if step.action in (Action.FAIL, Action.DESTROY) or kind in (Kind.HOT, Kind.MIGRATING):
        return True
    if step.action is Action.RETRY:
        report = state.reports[site.name]
        closed = report.shutting_down or report.disk_failed or state.is_revoked(site)
        starts = kind is Kind.START_FAILED and not state.runs_at_home(guest)
        if closed or storage_uptime(guest, site, state) < 0 or (starts and site.name in state.disabled):
            return False
        if starts and state.lacks_space(guest):
            return False
    copies = set(state.running.get(guest.id, ())) - {site.name}
    return not copies and (state.runs_at_home(guest) or not find_copy(guest, state))


def _end_operation(guest: Guest, state: ClusterState, policy: Policy) -> Decision:
    """End a stalled operation on a working node if no driver works on it any more, and otherwise report it."""
    acts = guest.id in state.orphaned and not policy.reports and not state.paused
    recovery = _select(guest, state)
    step = _build_step(recovery, guest, state) if acts else None
    if step and _is_ready(step, guest, state):
        return perform(step)
    if step and (copy := find_copy(guest, state)):
        return notify(f"{guest} makes no progress in the state {guest.lcm.name}, because it {copy}")
    if acts and recovery is not Recovery.MANUAL:
        # It waits for its node or for another rule.
        return Decision()
    remedy = find_remedy(guest, state)
    return notify(f"The {guest.lcm.name} of {guest} was interrupted, and makes no progress. {remedy}".strip())


def _leaves_stopping_node(guest: Guest, state: ClusterState, policy: Policy) -> bool:
    """Return whether a start is to be ended as on a fenced node, because its node is shutting down."""
    report = state.reports.get(find_site(guest, state).name)
    # sshd has stopped, so only the agent can tell that no transfer is left.
    if report is None or not report.drivers_idle or not report.lacks(guest.id) or guest.id in state.unverified:
        return False
    ended = guest.has_failed or guest.id in state.interrupted | state.orphaned
    return ended and not state.paused and _can_start_elsewhere(guest, state, policy)


def _retry_failure(guest: Guest, state: ClusterState, policy: Policy) -> Step | None:
    """Return the step for a VM in a failure state on a working node. Any user can cause one, so nothing is reported."""
    report = state.reports.get(find_site(guest, state).name)
    if report is None or state.paused:
        return None
    # The rules for restarts repeat the manager's own starts and moves.
    own = guest.state in FAILED and should_run(guest, state) and guest.id not in report.running
    if own or guest.id not in state.orphaned or not retries.is_due(guest, state, policy):
        return None
    step = _build_step(_select(guest, state), guest, state)
    return step if step and _is_ready(step, guest, state) else None


def end_operations(state: ClusterState, policy: Policy, found: Decision) -> Decision:
    """Handle the stalled and failed operations, and migrations from a fenced node, of the VMs without a step yet."""
    handled = {step.guest.id for step in found.steps if step.guest}
    decision = Decision()
    for guest in state.guests:
        if not is_held(guest) or guest.id in handled:
            continue
        site, step = find_site(guest, state), None
        if site.name in state.unresponsive or state.marks.get(site.name, ON) != ON:
            if guest.lcm.kind is Kind.MIGRATING and state.is_fenced(site) and not state.paused:
                step = end_after_fencing(guest, state, policy)
        elif _leaves_stopping_node(guest, state, policy):
            step = _build_step(_resolve(guest.lcm.fenced, guest, state), guest, state)
        elif guest.has_failed:
            step = _retry_failure(guest, state, policy)
        elif is_stalled(guest, state):
            decision += _end_operation(guest, state, policy)
        decision += perform(step) if step else Decision()
    return decision


def grow_disks(state: ClusterState, policy: Policy) -> Decision:
    """Return a step for each idle VM on a working node whose disk may be smaller than recorded."""
    steps = []
    for guest in () if policy.reports or state.paused else state.guests:
        if not guest.user_template.get(GROW_ATTRIBUTE):
            continue
        node = state.nodes_by_id[guest.node]
        is_off = guest.vm_state == POWEROFF and not should_run(guest, state) and guest.id not in state.running
        if (is_off or (guest.runs and state.runs_at_home(guest))) and accepts_vms(node, state):
            steps.append(Step(Action.GROW, node, guest))
    return perform(*steps)


def list_held(state: ClusterState) -> Iterator[tuple[Guest, str]]:
    """Yield the VMs that should run and do not, and that an operation or its failure keeps from being restarted."""
    # A copy on a blocklisted node cannot write to its disks.
    running = locate_vms(state.reports, state.marks)
    for guest in state.guests:
        row, site = guest.lcm, find_site(guest, state)
        if guest.vm_state != ACTIVE or row.kind is Kind.UP:
            continue
        lost = site.name in state.unresponsive
        stuck = row.kind is Kind.START_FAILED or (row.kind is Kind.STARTING and (lost or guest.id in state.orphaned))
        if not (stuck or is_in_transit(guest) or should_run(guest, state)):
            continue
        report = state.reports.get(site.name)
        gone = state.marks.get(site.name, ON) != ON or (report and report.lacks(guest.id))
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
        elif row.kind is Kind.STARTING or (gone and guest.id not in state.unverified):
            yield guest, f"does not run, and waits in the state {row.name}"
