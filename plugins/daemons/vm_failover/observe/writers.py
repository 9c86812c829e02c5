# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check before a VM restarts that no other client can write to its disks: in Ceph, or on a node without an agent."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Sequence
from concurrent.futures import Future
from dataclasses import dataclass, replace

from ....module_utils._fencing.ceph_blocklist import client_ip
from ....module_utils._placement.scheduler import Guest
from ..ceph import Ceph
from ..decide.state import Action, ClusterState, Decision, Step
from ..env import env

# The time for which a result counts, and the number of VMs to check at once.
RECHECK_S = 10.0
MAX_CHECKS = 16
STARTS = (Action.MOVE, Action.RESUME)
COPIED = "has a copy on a node whose agent does not respond"


def find_unexplained(ceph: Ceph, images: Iterable[str], fenced: Collection[str], alive: Collection[str]) -> str:
    """Describe a writer that fencing has not stopped, as the predicate of a sentence about the VM; empty if none.

    Clients at the `fenced` addresses are known to be gone. A lock without a watcher at an `alive` address is left over
    from an earlier crash, and librbd breaks it. At any other address its owner may only be cut off, and come back.
    """
    for image in images:
        lockers = {client for client in ceph.lockers(image) if client_ip(client) not in alive}
        clients = sorted(client for client in lockers | ceph.watchers(image) if client_ip(client) not in fenced)
        if clients:
            blocklist = ceph.blocklist()
            for client in clients:
                if not blocklist.blocks(client):
                    return (
                        f"has an unexplained writer on its disk {image}, the Ceph client {client}. Stop that client, "
                        f"or if it is gone run: ceph osd blocklist add {client}"
                    )
    return ""


def list_agentless(state: ClusterState) -> list[str]:
    """Return the nodes that respond, but whose VMs only their libvirt can list."""
    return [name for name in state.unaccounted if name not in state.unresponsive]


def _needs_check(guest: Guest, state: ClusterState) -> bool:
    return bool((state.ceph and guest.own_images) or list_agentless(state))


@dataclass
class _Check:
    """The check of one VM. `why` is None until there is a result, and empty if the VM may start."""

    subject: object
    call: Future[str] | None
    why: str | None = None
    collected: float = 0.0


def _identify(guest: Guest, state: ClusterState) -> object:
    """Return a value that changes when a check is outdated: with a command to the VM, or its node's fencing state."""
    last = [(record.seq, record.action, record.user) for record in guest.history[-1:]]
    return guest.node, guest.vm_state, last, state.marks.get(state.nodes_by_id[guest.node].name)


class WriterChecks:
    """Check VMs in the background, and hold back their starts meanwhile. One instance serves one leadership."""

    def __init__(self, prepare: Callable[[Guest, ClusterState], Callable[[], str]]) -> None:
        self._prepare = prepare
        self._checks: dict[int, _Check] = {}

    def decide(self, state: ClusterState, decide: Callable[[ClusterState], Decision]) -> Decision:
        """Decide without the VMs whose disks have another writer, and omit the starts that wait for a check."""
        self._refresh(state)
        blocked = {vm: check.why for vm, check in self._checks.items() if check.why}
        found = decide(replace(state, blocked=blocked) if blocked else state)
        for guest in _list_candidates(found.steps, state):
            if guest.id not in self._checks and self._has_capacity():
                self._checks[guest.id] = _Check(_identify(guest, state), env().spawn(self._prepare(guest, state)))
        return replace(found, steps=self._omit_unchecked(found.steps, state))

    def list_copied(self) -> set[int]:
        """Return the VMs that libvirt has shown on a node without an agent."""
        return {vm for vm, check in self._checks.items() if check.why and check.why.startswith(COPIED)}

    def _has_capacity(self) -> bool:
        return sum(1 for check in self._checks.values() if check.call) < MAX_CHECKS

    def _refresh(self, state: ClusterState) -> None:
        """Collect results, drop the outdated ones, and check blocked VMs again. Those stay blocked meanwhile."""
        guests = {guest.id: guest for guest in state.guests if guest.id in self._checks}
        for vm, check in list(self._checks.items()):
            if check.call and check.call.done():
                check.why, check.call, check.collected = check.call.result(), None, env().now()
            expired = check.call is None and env().now() - check.collected >= RECHECK_S
            if vm not in guests or check.subject != _identify(guests[vm], state) or (expired and not check.why):
                del self._checks[vm]
            elif expired and self._has_capacity():
                check.call = env().spawn(self._prepare(guests[vm], state))

    def _omit_unchecked(self, steps: Sequence[Step], state: ClusterState) -> tuple[Step, ...]:
        """Omit the starts of unchecked VMs, and those of a lower priority, which must not overtake them."""
        cleared = {vm for vm, check in self._checks.items() if check.why == ""}
        starts = [step.guest for step in steps if step.guest and step.action in STARTS]
        unchecked = {one.id: one.priority for one in starts if _needs_check(one, state) and one.id not in cleared}
        first = max(unchecked.values(), default=float("-inf"))
        held = {guest.id for guest in starts if guest.id in unchecked or guest.priority < first}
        return tuple(step for step in steps if not (step.guest and step.action in STARTS and step.guest.id in held))


def _list_candidates(steps: Sequence[Step], state: ClusterState) -> list[Guest]:
    """Return the VMs to check: those about to start, and those that move once OpenNebula has probed their node."""
    probed = [step.node for step in steps if step.action is Action.FORCE_PROBE and state.is_fenced(step.node)]
    guests = [step.guest for step in steps if step.guest and step.action in STARTS]
    # A node serves until its probe has been ordered, which the checks must not delay.
    guests += [guest for node in probed if not node.serves for guest in state.guests_by_node[node.id] if guest.runs]
    return sorted((guest for guest in guests if _needs_check(guest, state)), key=lambda guest: -guest.priority)
