# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Derive from a VM's history and its node's report whether the VM should run. No I/O.

The manager sends commands as its own OpenNebula user. The last history record therefore shows whether a person or the
manager powered a VM off, and a new leader needs no other memory. A resume is the exception: 6.10 and 7.4 record it
under the VM's owner, whoever sent it. Its record remains only while the VM boots, or if the boot has failed.

Where OpenNebula overwrites a record's sender, the manager's note in the VM's template takes its place.
"""

from __future__ import annotations

from collections.abc import Sequence

from ....module_utils._placement.lcm_states import Kind
from ....module_utils._placement.scheduler import ACTIVE, POWEROFF, RUNNING, UNKNOWN, Guest, HistoryRecord, Node
from .state import ON, ClusterState, Policy

# The VM attribute that enables or disables failover.
FAILOVER_ATTRIBUTE = "NEBULA_HA_FAILOVER"
# The VM attribute for the manager's note: a desired state, and the number of the history record that it refers to.
DESIRED_ATTRIBUTE = "NEBULA_HA_DESIRED"
DUE, STOPPED = "running", "stopped"
# The note for a VM that is due although its node reports no crash, as after a boot that was declared successful.
UNBOOTED = "unbooted"
# The ACTION of a history record (VMActions.h of 6.10 and 7.4). MONITOR means that OpenNebula found the VM gone.
NO_ACTION, MIGRATE, LIVE_MIGRATE, RESUME, GRACEFUL_POWEROFF, HARD_POWEROFF, MONITOR = 0, 1, 2, 11, 19, 20, 44
# The actions that `onevm recover --retry` would turn into hard ones, with their names in one.vm.action.
GRACEFUL_STOPS = {5: "undeploy", GRACEFUL_POWEROFF: "poweroff"}
# Backups, restores, resizes, and changes of disks and devices. Each overwrites the last record, and appends a copy
# that has the earlier action but no user (DispatchManager::close_cp_history).
EDITS = (*range(21, 27), 29, 35, 41, 46, 47, 50, 51, 58, 59, 60)
# LCM states of the manager's own operations.
BOOT, MIGRATING, SHUTDOWN_POWEROFF, BOOT_UNKNOWN, BOOT_POWEROFF, BOOT_FAILURE = 2, 4, 18, 19, 20, 36
MOVING = (43, 45, 60)
MOVE_FAILED = (44, 46, 61)
IN_PROGRESS = (BOOT, MIGRATING, SHUTDOWN_POWEROFF, BOOT_UNKNOWN, BOOT_POWEROFF, *MOVING)
FAILED = (BOOT_FAILURE, *MOVE_FAILED)
# A VM that ran for this long has recovered, so its earlier failures no longer count.
STABLE_S = 600


def failover_enabled(guest: Guest, policy: Policy) -> bool:
    """Return whether failover is enabled for a VM, by its own attribute or by default."""
    setting = guest.user_template.get(FAILOVER_ATTRIBUTE, "").lower()
    return policy.default if not setting else setting in ("yes", "true", "1", "on")


def is_up(guest: Guest) -> bool:
    """Return whether OpenNebula has started a VM and has not seen it end."""
    return guest.vm_state == ACTIVE and guest.state in (RUNNING, UNKNOWN)


def stays_up(guest: Guest) -> bool:
    """Return whether a VM is up, or in an operation, such as a backup, after which it is RUNNING again."""
    return is_up(guest) or (guest.vm_state == ACTIVE and guest.lcm.kind is Kind.HOT)


def is_resumed(guest: Guest) -> bool:
    """Return whether a VM's last command is a resume that is in progress or has failed."""
    return bool(guest.history) and guest.history[-1].action == RESUME


def is_confirmed(guest: Guest, state: ClusterState) -> bool:
    """Return whether a VM's node has reported it as running since its last change, and is not fenced."""
    runs = is_up(guest) and state.runs_at_home(guest) and guest.id not in state.unverified
    return runs and state.marks.get(state.node_of(guest).name, ON) == ON


def _last_command(guest: Guest) -> HistoryRecord:
    """Return the last record that is neither a resume nor an edit, or an empty one."""
    commands = (record for record in reversed(guest.history) if record.action != RESUME and record.action not in EDITS)
    return next(commands, HistoryRecord(-1, -1))


def _actions_since_note(guest: Guest, desired: str) -> list[int]:
    """Return the actions from the noted record on, without edits; none unless the note has this desired state."""
    word, _space, number = guest.user_template.get(DESIRED_ATTRIBUTE, "").partition(" ")
    for index, record in enumerate(guest.history if word == desired else ()):
        if str(record.seq) == number:
            return [one.action for one in guest.history[index:] if one.action not in EDITS]
    return []


def is_claimed(guest: Guest, state: ClusterState) -> bool:
    """Return whether the manager sent the last command that changed a VM's state, apart from resumes."""
    if _last_command(guest).user == state.account:
        return True
    # Only a resume that is in progress or has failed keeps its action, so any other action shows that the VM has run.
    first, *later = _actions_since_note(guest, DUE) or [NO_ACTION]
    return first in (MIGRATE, RESUME, GRACEFUL_POWEROFF, HARD_POWEROFF) and set(later) <= {RESUME}


def read_error(guest: Guest) -> str:
    """Return a VM's last error, as in "Mon Jan  5 10:00:00 2026: CANCEL: details"."""
    return guest.user_template.get("ERROR", "")


def failed_operation(guest: Guest) -> str:
    """Return the driver operation that a VM's last error names."""
    return read_error(guest).partition(": ")[2].partition(":")[0]


def has_failed_stop(guest: Guest, state: ClusterState) -> bool:
    """Return whether OpenNebula has dropped a user's stop of a VM that has not been seen to run since."""
    # After a failed DEPLOY, the user has tried to resume the VM.
    noted = _actions_since_note(guest, STOPPED) in ([NO_ACTION], [MONITOR]) and failed_operation(guest) != "DEPLOY"
    return (noted or guest.id in state.stops) and not is_confirmed(guest, state)


def waits_for_node(guest: Guest, state: ClusterState) -> bool:
    """Return whether a VM ran when its node was fenced, and could not move."""
    return guest.id in state.waiting.get(state.node_of(guest).name, ())


def should_run(guest: Guest, state: ClusterState) -> bool:
    """Return whether a VM was started and nobody has stopped it. In doubt, a VM that is off stays off."""
    if has_failed_stop(guest, state):
        return False
    report = state.last_reports.get(state.node_of(guest).name)
    stopped = report is not None and guest.id in report.stopped
    if stays_up(guest):
        return not stopped or guest.id in state.unverified
    if is_claimed(guest, state):
        return True
    is_off = guest.vm_state == POWEROFF or guest.state == BOOT_POWEROFF or guest.lcm.kind is Kind.COLD
    if not is_off or not guest.history or stopped:
        return False
    if is_resumed(guest) and report is not None and guest.id in report.running:
        # The resume has succeeded, and only its result was lost.
        return True
    if waits_for_node(guest, state):
        return guest.history[-1].action in (MONITOR, RESUME)
    if [action for action in _actions_since_note(guest, UNBOOTED) if action != RESUME] == [MONITOR]:
        return True
    if _last_command(guest).action != MONITOR or report is None:
        return False
    return guest.id in report.failed or _never_arrived(guest, state) or _crashed_on_peer(guest, state)


def _never_arrived(guest: Guest, state: ClusterState) -> bool:
    """Return whether the manager moved a VM to a node that was fenced before it started the VM."""
    name = state.node_of(guest).name
    moved = [(record.action, record.user) for record in guest.history[-2:-1]] == [(MIGRATE, state.account)]
    return moved and name in state.marks and name in state.reports and state.reports[name].lacks(guest.id)


def _crashed_on_peer(guest: Guest, state: ClusterState) -> bool:
    """Return whether a VM has crashed on the other node of a failed migration."""
    peer = _find_migration_peer(guest, state)
    report = state.last_reports.get(peer.name) if peer else None
    return report is not None and guest.id in report.failed


def find_copy(guest: Guest, state: ClusterState) -> str:
    """Return where a VM runs or may run besides its own node, as a predicate; empty if nowhere."""
    own = state.node_of(guest).name
    if others := [name for name in state.running.get(guest.id, ()) if name != own]:
        return f"has a copy that runs on {others[0]}"
    if (peer := _find_migration_peer(guest, state)) and peer.name in state.unaccounted:
        return f"may be running on {peer.name}, the other node of a failed migration"
    return f"may be running on {', '.join(state.unaccounted) or 'another node'}" if guest.id in state.strays else ""


def _find_migration_peer(guest: Guest, state: ClusterState) -> Node | None:
    """Return the node on which a failed migration may have left a VM, although OpenNebula names another."""
    return _find_reverted_target(guest, state) or _find_source_of_unstarted_migration(guest, state)


def _find_source_of_unstarted_migration(guest: Guest, state: ClusterState) -> Node | None:
    """Return the source of a migration that has a history record, but has not begun.

    oned of 7.4.0 stores that record first (VirtualMachineAPI::migrate). If the leader fails then, the VM counts as
    running on the target: at once, or from its next edit on, whose own record is lost.
    """
    history, index = guest.history, len(guest.history) - 1
    while index > 0 and history[index].began and history[index - 1].action in EDITS:
        index -= 1
    unbegun = index > 0 and not history[index].began and history[index - 1].node != guest.node
    return state.nodes_by_id.get(history[index - 1].node) if unbegun else None


def _find_reverted_target(guest: Guest, state: ClusterState) -> Node | None:
    """Return the target of a live migration that has just failed. The VM may have arrived, and only the result not."""
    if len(guest.history) < 3:
        return None
    source, attempt, last = guest.history[-3:]
    reverted = source.action == LIVE_MIGRATE and source.node == last.node and not attempt.run_began
    return state.nodes_by_id.get(attempt.node) if reverted else None


def failed_restarts(guest: Guest, state: ClusterState) -> Sequence[HistoryRecord]:
    """Return the manager's starts of a VM that failed or did not last since the VM went down, the latest first."""
    failures = []
    for record in reversed(guest.history):
        if record.user != state.account and record.action not in (MONITOR, RESUME):
            break
        if not record.run_began or (record is guest.history[-1] and guest.state == BOOT_POWEROFF):
            continue
        failures.append(record)
        lasted = (record.run_ended or state.clock) - record.run_began >= STABLE_S
        if lasted or record.action in (MIGRATE, GRACEFUL_POWEROFF):
            break
        # An earlier MONITOR record may be a shutdown inside the guest.
        if record.action == MONITOR and record is not guest.history[-1]:
            break
    # The oldest failure is the incident itself.
    return failures[:-1]


def may_restart(guest: Guest, state: ClusterState, policy: Policy) -> bool:
    """Return whether the manager is responsible for a VM: by the settings, or because it stopped the VM itself."""
    enabled = failover_enabled(guest, policy)
    if (enabled and not policy.reports) or waits_for_node(guest, state):
        return True
    if not is_claimed(guest, state):
        return False
    # A VM that has opted out gets one start after each shutdown of the cloud, unless it opted out during a crash loop.
    return enabled or (not is_resumed(guest) and len(failed_restarts(guest, state)) < policy.restarts)
