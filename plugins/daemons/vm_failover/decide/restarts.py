# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide how to restart the VMs on responding nodes, after a crash, a reboot or a power loss. No I/O."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Sequence
from dataclasses import dataclass, field

from ....module_utils._placement.scheduler import ACTIVE, POWEROFF, UNKNOWN, Guest, Node
from .desired import (
    BOOT_FAILURE,
    FAILED,
    IN_PROGRESS,
    MIGRATING,
    MOVE_FAILED,
    MOVING,
    SHUTDOWN_POWEROFF,
    failed_restarts,
    failover_enabled,
    find_copy,
    has_failed_stop,
    is_managed,
    is_up,
    is_waiting,
    may_restart,
    should_run,
)
from .faults import describe_fault, storage_uptime
from .moves import Planner, count_movable, find_blocker, repeat_stop
from .state import ON, START_TIMEOUT_S, Action, ClusterState, Decision, Policy, Step

# Seconds to wait before a start, by the number of starts that failed before it.
BACKOFF_S = (0, 10, 30, 60)
# The number of nodes on which a VM that keeps failing is tried.
MAX_NODES = 2
# The longest time for which a VM waits for VMs of a higher priority.
PRIORITY_WAIT_S = 120.0
# For this long after its storage came up, a node's VMs also wait for those on nodes that are not ready yet.
COLD_START_S = 60.0
NO_STORAGE = "{} has not mounted the shared storage: its VMs restart when it has"
RESTARTING = "is being restarted"
# Such a VM waits. Further starts would use up its attempts, and it would stay down when there is space again.
NO_SPACE = "cannot start while Ceph is full"


@dataclass
class _Reconciler:
    """Collect the steps of one decision."""

    state: ClusterState
    policy: Policy
    planner: Planner
    steps: list[Step] = field(default_factory=list)
    messages: list[str] = field(default_factory=list)
    down: list[tuple[Guest, str]] = field(default_factory=list)
    # VMs that may start now, VMs on their way to a start, and VMs that wait for their node or its storage.
    ready: list[Guest] = field(default_factory=list)
    starting: list[Guest] = field(default_factory=list)
    pending: list[Guest] = field(default_factory=list)
    # VMs that need another node, with the nodes to avoid and the reason.
    leaving: dict[Guest, tuple[Collection[int], str]] = field(default_factory=dict)

    def examine(self, guest: Guest, node: Node) -> None:
        """Handle a VM that the agent of its node does not report as running."""
        state = self.state
        if guest.vm_state == ACTIVE and not is_up(guest):
            self._continue_operation(guest, node)
        elif node.name not in state.reports or not state.reports[node.name].lacks(guest.id):
            if not is_up(guest) and should_run(guest, state):
                self.down.append((guest, f"waits for the agent on {node.name}"))
        elif is_up(guest) and guest.id in state.unverified:
            return
        elif should_run(guest, state):
            self._restart(guest, node)
        elif is_up(guest) and may_restart(guest, state, self.policy) and not state.paused:
            self.steps.append(repeat_stop(guest, node) if has_failed_stop(guest, state) else _record_stop(guest, node))

    def _find_doubt(self, guest: Guest, node: Node) -> str:
        """Return why a VM that is gone from its node must not be started; empty if it may."""
        state = self.state
        if copy := find_copy(guest, state):
            return f"is missing on {node.name}, but {copy}"
        if not may_restart(guest, state, self.policy):
            return "is not restarted, because " + (
                "vm_failover_mode is report" if failover_enabled(guest, self.policy) else "its failover is disabled"
            )
        if state.paused:
            return "is not restarted, because HA is paused"
        explained = guest.id in state.reports[node.name].failed or is_waiting(guest, state)
        if is_up(guest) and not explained and state.unaccounted:
            return f"is missing on {node.name}, and may be running on {', '.join(state.unaccounted)}"
        return ""

    def _restart(self, guest: Guest, node: Node) -> None:
        state = self.state
        if why := self._find_doubt(guest, node):
            self.down.append((guest, why))
        elif is_up(guest):
            # The driver must not stop the VM later, so the VM has to be able to start elsewhere.
            leaves = state.reports[node.name].shutting_down and count_movable(node, [guest], state, self.policy)
            action = Action.ABANDON if leaves else Action.CLAIM
            self.steps.append(Step(action, node, guest, message=f"{guest} is no longer running on {node.name}"))
            self._note_start(guest)
        elif guest.id in state.blocked:
            self.messages.append(f"{guest} stays off on {node.name}: it {state.blocked[guest.id]}")
            self.down.append((guest, state.blocked[guest.id]))
        elif guest.vm_state == POWEROFF:
            self._start(guest, node)

    def _start(self, guest: Guest, node: Node) -> None:
        state = self.state
        failures = failed_restarts(guest, state)
        counts = Counter(record.node for record in failures)
        exhausted = {number for number, count in counts.items() if count >= self.policy.restarts}
        gave_up = f"failed {len(failures)} times in a row. Fix the cause (onevm show {guest.id}) and resume it"
        fault = "is shutting down" if state.reports[node.name].shutting_down else describe_fault(node, state)
        delay = BACKOFF_S[min(len(failures), len(BACKOFF_S) - 1)]
        if len(exhausted) >= MAX_NODES or len(failures) >= MAX_NODES * self.policy.restarts:
            self.down.append((guest, gave_up))
        elif state.lacks_space(guest):
            self.down.append((guest, NO_SPACE))
        elif node.id in exhausted:
            self.leaving[guest] = exhausted, gave_up
        elif fault and (storage_uptime(guest, node, state) < 0 or not _works_but_for_storage(node, state)):
            self.leaving[guest] = exhausted, f"waits for {node.name}, which {fault}"
        elif storage_uptime(guest, node, state) < 0:
            self._wait_for_storage(guest, node)
        elif state.is_revoked(node):
            # The expiry of the lease would be taken as proof that the VM no longer runs.
            self.down.append((guest, f"waits for the watchdog lease of {node.name}"))
        elif failures and abs(state.clock - max(failures[0].run_began, failures[0].run_ended)) < delay:
            # A failure that lies far in the future dates from before a clock step, and delays nothing.
            self.down.append((guest, f"failed again, and is restarted after {delay} s"))
        else:
            self.ready.append(guest)

    def _wait_for_storage(self, guest: Guest, node: Node) -> None:
        self.messages.append(NO_STORAGE.format(node.name))
        self.down.append((guest, f"waits for the storage on {node.name}"))
        self.pending.append(guest)

    def _note_start(self, guest: Guest) -> None:
        self.down.append((guest, RESTARTING))
        if not failed_restarts(guest, self.state):
            self.starting.append(guest)

    def _continue_operation(self, guest: Guest, node: Node) -> None:
        """Retry an operation of the manager that failed, or that died with an earlier leader."""
        state = self.state
        before = state.nodes_by_id.get(guest.before)
        # The manager moves stopped VMs as oneadmin, and earlier releases moved all VMs so.
        evacuated = before is not None and before is not node and before.name in state.marks
        wanted = is_managed(guest, state) or (should_run(guest, state) and may_restart(guest, state, self.policy))
        if not (wanted or (evacuated and guest.state in (*FAILED, *MOVING))):
            return
        if state.paused or state.is_revoked(node):
            return
        uptime = storage_uptime(guest, node, state)
        if guest.state != SHUTDOWN_POWEROFF and (copy := find_copy(guest, state)):
            self.down += [(guest, copy)] if wanted else []
        elif guest.state in IN_PROGRESS:
            if guest.id in state.interrupted:
                self.steps.append(Step(Action.RETRY, node, guest, message=f"Continuing the recovery of {guest}"))
            if wanted:
                self._note_start(guest)
        elif guest.state not in FAILED:
            return
        elif uptime < 0:
            self._wait_for_storage(guest, node)
        elif state.lacks_space(guest):
            self.down.append((guest, NO_SPACE))
        elif min(state.clock - guest.since, uptime) < START_TIMEOUT_S:
            self.steps.append(Step(Action.RETRY, node, guest, message=f"{guest} failed to start: retrying"))
            self.down.append((guest, f"fails to start on {node.name}, where its disks may still be locked"))
        elif guest.state == BOOT_FAILURE and node.name in state.reports:
            self.steps.append(Step(Action.RESET, node, guest, message=f"{guest} did not start on {node.name}"))
            self.down.append((guest, RESTARTING))
        else:
            if guest.state in MOVE_FAILED and state.unchanged.get(guest.id, 0.0) >= BACKOFF_S[-1]:
                self.steps.append(Step(Action.RETRY, node, guest, message=f"{guest} failed to move: retrying"))
            verb = "move" if guest.state in MOVE_FAILED else "start"
            self.down.append((guest, f"did not {verb}. Fix the cause, and run: onevm recover --retry {guest.id}"))

    def settle_migration(self, guest: Guest, target: Node) -> None:
        """End a live migration that has lost its driver, because a migrating VM cannot be restarted."""
        state = self.state
        source = state.nodes_by_id.get(guest.before)
        acts = not self.policy.reports or may_restart(guest, state, self.policy)
        if source is None or state.paused or guest.id in state.unverified or not acts:
            return
        old, new = state.reports.get(source.name), state.reports.get(target.name)
        left = old is not None and old.lacks(guest.id)
        if new is not None and guest.id in new.running:
            action = Action.FINISH if left or state.is_fenced(source) else None
        elif old is not None and left and guest.id not in old.failed | old.stopped:
            action = Action.FINISH
        else:
            # A migration that fails again returns the VM to its source.
            action = Action.RETRY if state.is_fenced(target) or (new is not None and new.lacks(guest.id)) else None
        if action:
            self.steps.append(Step(action, target, guest, message=f"Ending the interrupted migration of {guest}"))

    def relocate(self) -> None:
        """Move the VMs that cannot start on their node."""
        for number in dict.fromkeys(guest.node for guest in self.leaving):
            node, own = self.state.nodes_by_id[number], [guest for guest in self.leaving if guest.node == number]
            movable = [guest for guest in own if not find_blocker(guest, self.state, self.policy)]
            plan = self.planner.place(node, movable, {guest.id: self.leaving[guest][0] for guest in movable})
            for guest, target in plan.moves:
                self.steps.append(Step(Action.MOVE, node, guest, target, message=f"Moving {guest} to {target.name}"))
            moved = {guest.id for guest, _target in plan.moves}
            self.down += [(one, RESTARTING if one.id in moved else self.leaving[one][1]) for one in own]

    def start(self) -> None:
        """Start the VMs that are ready, unless they wait for a VM of a higher priority."""
        state = self.state
        first = [guest for guest in self.ready if not failed_restarts(guest, state)]
        starting = max((guest.priority for guest in (*self.starting, *first)), default=float("-inf"))
        pending = max((guest.priority for guest in self.pending), default=float("-inf"))
        for guest in sorted(self.ready, key=lambda one: (-one.priority, one.id)):
            node = state.nodes_by_id[guest.node]
            uptime = storage_uptime(guest, node, state)
            waited = min(uptime, state.unchanged.get(guest.id, uptime))
            if (starting > guest.priority and waited < PRIORITY_WAIT_S) or (
                pending > guest.priority and uptime < COLD_START_S
            ):
                self.down.append((guest, "waits for VMs of a higher priority"))
            else:
                self.steps.append(Step(Action.RESUME, node, guest, message=f"Restarting {guest} on {node.name}"))
                self.down.append((guest, RESTARTING))

    def unpause(self, guest: Guest, node: Node) -> None:
        """Resume a VM that libvirt has paused, as after full storage."""
        if not node.serves or node.name in self.state.marks or not failover_enabled(guest, self.policy):
            return
        if self.policy.reports:
            self.messages.append(
                f"{guest} is paused on {node.name}: it would be resumed, but vm_failover_mode is report"
            )
        elif not self.state.paused:
            self.steps.append(
                Step(Action.UNPAUSE, node, guest, message=f"{guest} is paused on {node.name}: resuming it")
            )


def _record_stop(guest: Guest, node: Node) -> Step:
    # OpenNebula needs 30 s or more to notice, and a failover in that time would start the VM.
    return Step(Action.RECORD_STOP, node, guest, message=f"{guest} was shut down from inside")


def _works_but_for_storage(node: Node, state: ClusterState) -> bool:
    report = state.reports[node.name]
    return not report.shutting_down and not report.disk_failed


def reconcile(state: ClusterState, policy: Policy, planner: Planner) -> Decision:
    """Return the steps that bring the VMs on responding nodes back."""
    found = _Reconciler(state, policy, planner)
    for node in state.nodes:
        own: Sequence[Guest] = state.guests_by_node[node.id]
        for guest in own:
            if guest.state == MIGRATING and guest.id in state.interrupted | state.orphaned:
                found.settle_migration(guest, node)
        if node.name in state.unresponsive or state.marks.get(node.name, ON) != ON:
            found.pending += [guest for guest in own if should_run(guest, state)]
            continue
        report = state.reports.get(node.name)
        for guest in own:
            runs = report is not None and guest.id in report.running
            if guest.id in state.hung and guest.state == UNKNOWN and (runs or report is None):
                found.unpause(guest, node)
            elif not runs and guest.state != MIGRATING:
                found.examine(guest, node)
    found.relocate()
    found.start()
    return Decision(tuple(found.steps), tuple(dict.fromkeys(found.messages)), tuple(found.down))
