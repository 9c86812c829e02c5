# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide how to handle unresponsive nodes: pure functions from the cluster state to the next steps.

Progress is stored in a host attribute in the zone, so a new leader continues where the last one stopped.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from enum import Enum

from ...module_utils.zone.placement import RUNNING, START_FAILED, STARTS, UNKNOWN, Guest, Node, place

# The host attribute for the fencing state: powered off, being blocklisted, blocklisted, or released. The state is
# followed by the blocklisted addresses and the IDs of the VMs that wait for this node.
FENCE_ATTRIBUTE = "NEBULA_HA_FENCED"
OFF, BLOCKLISTING, BLOCKLISTED, ON = "off", "shuts-out", "shut-out", "on"
# Timeout for a VM's start elsewhere. Storage may hold the failed node's locks: NFS for 90 s, GlusterFS for 40 s.
START_TIMEOUT_S = 180
# Timeout for a node's boot.
BOOT_TIMEOUT_S = 900
# The VM attribute that enables or disables failover.
FAILOVER_ATTRIBUTE = "NEBULA_HA_FAILOVER"


class Action(Enum):
    """The kinds of steps."""

    # Power the node off, verify that, and mark it OFF.
    FENCE = "fence"
    # Blocklist the node in Ceph and mark it BLOCKLISTED.
    BLOCKLIST = "blocklist"
    # Remove the node's blocklist entries and mark, before any VM has moved.
    UNBLOCK = "unblock"
    # Destroy the node's stale VMs, remove its blocklist entries and mark it ON.
    CLEAR = "clear"
    # Force an immediate monitoring probe of the host.
    FORCE_PROBE = "force probe"
    # Restart a VM on another node.
    MOVE = "move"
    # Retry a VM's start on its new node.
    RETRY = "retry"
    # Mark the node ON and power it on.
    START = "start"
    # Mark a node ON that returned by itself and may have lost its VMs.
    CHECK = "check"
    # Restart a VM on its own node after that has returned.
    RESUME = "resume"
    # Delete the mark.
    DELETE_MARK = "delete mark"
    # Resume a paused VM on a working node.
    UNPAUSE = "unpause"


CEPH_ACTIONS = (Action.BLOCKLIST, Action.UNBLOCK, Action.CLEAR)


@dataclass(frozen=True)
class Step:
    """An action on a node. MOVE and RETRY have `guest` and `target`; CLEAR destroys all VMs not in `stay`."""

    action: Action
    node: Node
    guest: Guest | None = None
    target: Node | None = None
    waiting: tuple[int, ...] = ()
    stay: tuple[int, ...] = ()
    # For the journal.
    message: str = ""


@dataclass(frozen=True)
class Policy:
    """The failover settings from the inventory."""

    # Only log what would be done.
    reports: bool = True
    # Seconds after which an unresponsive node is suspected.
    silence: float = 8.0
    # If more nodes fail at once, a network failure is assumed.
    at_once: int = 1
    # Whether VMs without the attribute FAILOVER_ATTRIBUTE fail over.
    default: bool = True


@dataclass(frozen=True)
class ClusterState:
    """The cluster state. Nodes are identified by name and VMs by ID."""

    nodes: Sequence[Node]
    guests: Sequence[Guest]
    # Nodes that an operator disabled, which are never fenced.
    disabled: frozenset[str] = frozenset()
    # Disabled nodes that are offline, as when a leader fails during FORCE_PROBE.
    offline: frozenset[str] = frozenset()
    # The fencing state of each marked node.
    marks: Mapping[str, str] = field(default_factory=dict)
    waiting: Mapping[str, tuple[int, ...]] = field(default_factory=dict)
    # The IDs of shared datastores.
    shared: frozenset[int] = frozenset()
    # Seconds for which each unresponsive node has been so.
    unresponsive: Mapping[str, float] = field(default_factory=dict)
    # Nodes that have responded since they were marked ON.
    back: frozenset[str] = frozenset()
    # VMs that were UNKNOWN in two consecutive searches.
    hung: frozenset[int] = frozenset()
    # VMs whose move OpenNebula keeps rejecting, with the error.
    refused: Mapping[int, str] = field(default_factory=dict)
    # Suspected nodes that respond again.
    returned: frozenset[str] = frozenset()
    # Unresponsive nodes that another front-end cannot reach either.
    confirmed: frozenset[str] = frozenset()
    # Nodes with a usable BMC.
    bmcs: frozenset[str] = frozenset()
    # Whether nodes can be blocklisted in Ceph.
    ceph: bool = False
    # Unix time.
    clock: float = 0.0
    # Why VMs must not restart although their node is fenced, by VM ID: another client may write to their disks.
    blocked: Mapping[int, str] = field(default_factory=dict)
    # The Unix time at which each node was last found without its shared storage.
    unmounted: Mapping[str, float] = field(default_factory=dict)


@dataclass(frozen=True)
class Decision:
    """Independent steps, and messages for the operator."""

    steps: tuple[Step, ...] = ()
    messages: tuple[str, ...] = ()

    def __add__(self, other: Decision) -> Decision:
        return Decision(self.steps + other.steps, self.messages + other.messages)


def _unfenced(state: ClusterState) -> list[Node]:
    """Return the unresponsive nodes that are not fenced, including those that failed again after returning."""
    return [
        node
        for node in state.nodes
        if node.name in state.unresponsive
        and node.name not in state.disabled
        and (node.name not in state.marks or node.name in state.back)
    ]


def suspects(state: ClusterState, policy: Policy) -> list[Node]:
    """Return the unfenced nodes that have been unresponsive for longer than the timeout."""
    return [node for node in _unfenced(state) if state.unresponsive[node.name] >= policy.silence]


def decide(state: ClusterState, policy: Policy) -> Decision:
    """Return all steps that are possible now: recoveries in progress, new failures, then steps that may block."""
    begun = Decision()
    for node in state.nodes:
        if node.name not in state.marks:
            begun += _check(node, state, policy)
        elif not (node.name in state.back and node.name in state.unresponsive):
            begun += _recover(node, state, policy)
    quick = tuple(step for step in begun.steps if step.action not in CEPH_ACTIONS)
    slow = tuple(step for step in begun.steps if step.action in CEPH_ACTIONS)
    return Decision(quick, begun.messages) + _handle_failures(state, policy) + Decision(slow) + _unpause(state, policy)


def _check(node: Node, state: ClusterState, policy: Policy) -> Decision:
    """Check a node that returns without having been fenced, because it may have rebooted."""
    if policy.reports or node.name not in state.returned - state.disabled:
        return Decision()
    ran = tuple(
        guest.id
        for guest in state.guests
        if guest.node == node.id and guest.state in (RUNNING, UNKNOWN) and failover_enabled(guest, policy)
    )
    return (
        _perform(Step(Action.CHECK, node, waiting=ran, message=f"{node.name} is responding again"))
        if ran
        else Decision()
    )


def _unpause(state: ClusterState, policy: Policy) -> Decision:
    """Resume VMs that hang on a working node, as after full storage."""
    working = {
        node.id: node for node in state.nodes if node.serves and node.name not in {*state.unresponsive, *state.marks}
    }
    found = Decision()
    for guest in state.guests:
        if guest.id in state.hung and guest.node in working and failover_enabled(guest, policy):
            node = working[guest.node]
            if policy.reports:
                found += _report(
                    f"{guest} is paused on {node.name}: it would be resumed, but vm_failover_mode is report"
                )
            else:
                found += _perform(
                    Step(Action.UNPAUSE, node, guest, message=f"{guest} is paused on {node.name}: resuming it")
                )
    return found


def _handle_failures(state: ClusterState, policy: Policy) -> Decision:
    dead, unresponsive = suspects(state, policy), _unfenced(state)
    if not dead:
        return Decision()
    # Count nodes that are not suspected yet, too: a network rarely fails for all in the same second.
    if len(unresponsive) > policy.at_once:
        names = ", ".join(node.name for node in unresponsive)
        return _report(f"{names} are unresponsive at the same time: assuming a network failure and fencing none")
    unconfirmed = [node.name for node in dead if node.name not in state.confirmed]
    if unconfirmed:
        return _report(f"{', '.join(unconfirmed)} is unresponsive, but no other front-end confirms it: not fencing")
    return sum((_fence(node, state, policy) for node in dead), Decision())


def _fence(node: Node, state: ClusterState, policy: Policy) -> Decision:
    if policy.reports:
        guests = [guest for guest in state.guests if guest.node == node.id]
        count = sum(1 for guest in guests if _find_blocker(guest, state, policy) == "")
        return _report(
            f"{node.name} is unresponsive: it would be fenced and {count} of its {len(guests)} VMs restarted "
            "elsewhere, but vm_failover_mode is report"
        )
    if node.name in state.bmcs:
        return _perform(Step(Action.FENCE, node, message=f"{node.name} is unresponsive: fencing it through its BMC"))
    if state.ceph:
        return _perform(Step(Action.BLOCKLIST, node, message=f"{node.name} is unresponsive: blocklisting it in Ceph"))
    return _report(f"{node.name} is unresponsive and cannot be fenced automatically. {manual_fencing_hint(node.name)}")


def manual_fencing_hint(name: str) -> str:
    """Return the instructions for manual fencing."""
    return (
        f"Make sure that {name} is off, then run on this front-end: sudo -u oneadmin nebula-vm-failover is-off {name}"
    )


def _report(*messages: str) -> Decision:
    return Decision(messages=messages)


def _perform(*steps: Step) -> Decision:
    return Decision(steps)


def failover_enabled(guest: Guest, policy: Policy) -> bool:
    """Return whether failover is enabled for a VM, by its own attribute or by default."""
    setting = guest.user_template.get(FAILOVER_ATTRIBUTE, "").lower()
    return policy.default if not setting else setting in ("yes", "true", "1", "on")


def _find_blocker(guest: Guest, state: ClusterState, policy: Policy, blocklisted: bool = False) -> str:
    """Return why a VM cannot restart elsewhere regardless of capacity; empty if it can."""
    if not failover_enabled(guest, policy):
        return f"has failover disabled ({FAILOVER_ATTRIBUTE})"
    if guest.datastore not in state.shared:
        return "has local disks on that node"
    if guest.id in state.blocked:
        return state.blocked[guest.id]
    if guest.id in state.refused:
        return f"was rejected by OpenNebula: {state.refused[guest.id]}"
    if guest.state not in (RUNNING, UNKNOWN):
        return f"is in a state in which OpenNebula cannot move it (onevm show {guest.id})"
    return "has disks outside Ceph, to which that node may still write" if blocklisted and guest.has_other_disks else ""


def _recover(node: Node, state: ClusterState, policy: Policy) -> Decision:
    """Continue the recovery of a marked node."""
    mark, unresponsive = state.marks[node.name], node.name in state.unresponsive
    if mark == BLOCKLISTING:
        again = Action.FENCE if node.name in state.bmcs else Action.BLOCKLIST
        return _perform(Step(again if unresponsive else Action.UNBLOCK, node))
    starting, arrivals = _track_starts(node, state)
    waiting = state.waiting.get(node.name, ())
    if mark == ON:
        blocked = (f"VM {vm} stays off on {node.name}: it {why}" for vm, why in state.blocked.items() if vm in waiting)
        return arrivals + _finish_recovery(node, state, starting) + _report(*blocked)
    own = [guest for guest in state.guests if guest.node == node.id]
    if mark == BLOCKLISTED and not unresponsive:
        # VMs with disks in Ceph need a restart even if failover is disabled for them. The others can resume.
        lost = (*waiting, *(guest.id for guest in own if guest.images))
        stay = tuple(guest.id for guest in own if not guest.images)
        message = f"{node.name} is back: destroying its stale VMs"
        return arrivals + _perform(Step(Action.CLEAR, node, waiting=lost, stay=stay, message=message))
    # A node that responds is no longer off, so VMs that have not moved yet restart there.
    found = arrivals + (_plan_moves(node, own, state, policy) if unresponsive else Decision())
    if unresponsive and (found.steps or starting or _may_move_soon(node, own, state, policy)):
        return found
    if mark == BLOCKLISTED:
        return found + _report(f"{node.name} is unresponsive and stays blocklisted in Ceph until it returns")
    waiting += tuple(guest.id for guest in own if failover_enabled(guest, policy))
    return found + _perform(Step(Action.START, node, waiting=waiting, message=f"{node.name} is no longer fenced"))


def _plan_moves(node: Node, own: Sequence[Guest], state: ClusterState, policy: Policy) -> Decision:
    """Move the VMs off a fenced node, and report those that must stay."""
    blocklisted = state.marks[node.name] == BLOCKLISTED
    reasons = {guest: _find_blocker(guest, state, policy, blocklisted) for guest in own if guest.state != RUNNING}
    # OpenNebula shows a node as monitored long after it has failed or was blocklisted.
    targets = [one for one in state.nodes if one.name not in state.unresponsive and state.marks.get(one.name, ON) == ON]
    plan = place(node, targets, [guest for guest, why in reasons.items() if not why])
    steps = [Step(Action.MOVE, node, guest, to, message=f"Restarting {guest} on {to.name}") for guest, to in plan.moves]
    # OpenNebula restarts only UNKNOWN VMs elsewhere, and sets that state when a probe of the host fails.
    if any(guest.state == RUNNING for guest in own):
        steps.append(Step(Action.FORCE_PROBE, node))
    stays = {**reasons, **plan.stays}
    return _perform(*steps) + _report(
        *(f"{guest} cannot fail over from {node.name}: it {why}" for guest, why in stays.items() if why)
    )


def _may_move_soon(node: Node, own: Sequence[Guest], state: ClusterState, policy: Policy) -> bool:
    """Return whether more VMs may move soon: one is busy or blocked, or a target node has just missed a ping."""
    busy = any(guest.state not in (UNKNOWN, *START_FAILED) or guest.id in state.blocked for guest in own)
    missed = bool(own) and _unfenced(state) != suspects(state, policy)
    return (busy or missed) and state.unresponsive[node.name] < START_TIMEOUT_S


def _track_starts(node: Node, state: ClusterState) -> tuple[bool, Decision]:
    """Return whether VMs that left the node are still starting, and the retries that they need."""
    starting, found = False, Decision()
    for guest in state.guests:
        if guest.before == node.id != guest.node and guest.state in (*STARTS, *START_FAILED):
            target = next(one for one in state.nodes if one.id == guest.node)
            # Missing storage extends the retries, but must not keep the fenced node off: it may be a storage server.
            unmounted = 0 if state.marks[node.name] == OFF else state.unmounted.get(target.name, 0)
            recent = state.clock - max(guest.since, unmounted) < START_TIMEOUT_S
            starting = starting or recent
            if guest.state in START_FAILED and recent:
                found += _perform(Step(Action.RETRY, node, guest, target, message=f"{guest} failed to start: retrying"))
            elif guest.state in START_FAILED:
                found += _report(f"{guest} did not start on its new node: see onevm show {guest.id}")
    return starting, found


def _finish_recovery(node: Node, state: ClusterState, starting: bool) -> Decision:
    """Finish the recovery of a node that is no longer fenced."""
    if node.name in state.unresponsive:
        late = state.unresponsive[node.name] >= BOOT_TIMEOUT_S
        return (
            _report(f"{node.name} is no longer fenced, but has not booted: check its console") if late else Decision()
        )
    if not node.serves:
        # FORCE_PROBE would enable a node that an operator has disabled meanwhile.
        return Decision() if node.name in state.disabled - state.offline else _perform(Step(Action.FORCE_PROBE, node))
    if waiting := state.waiting.get(node.name, ()):
        return _perform(Step(Action.RESUME, node, waiting=waiting))
    # The mark stays until all run, so that a new leader tries again, too.
    return Decision() if starting else _perform(Step(Action.DELETE_MARK, node))
