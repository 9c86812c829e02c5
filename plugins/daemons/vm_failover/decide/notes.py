# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide what to note in a VM's template, where its history would lose the desired state. No I/O."""

from __future__ import annotations

from collections.abc import Sequence

from ....module_utils._placement.scheduler import ACTIVE, POWEROFF, Guest
from .desired import DESIRED_ATTRIBUTE, DUE, MONITOR, STOPPED, UNBOOTED, is_claimed, is_confirmed, is_up, may_restart
from .networks import BOOT_FAILED, BOOTING
from .state import Action, ClusterState, Policy, Step


def plan_notes(state: ClusterState, policy: Policy, steps: Sequence[Step]) -> list[tuple[Guest, str]]:
    """Return the VMs whose DESIRED_ATTRIBUTE has to change, with its value, stops first."""
    actions = {step.guest.id: step.action for step in steps if step.guest}
    found = []
    for guest in state.guests:
        value = current = guest.user_template.get(DESIRED_ATTRIBUTE, "")
        action = actions.get(guest.id)
        # A stop on a node that is down will fail, perhaps as the leader does. OpenNebula may then find the VM off.
        fails = action is Action.FAIL or (guest.vm_state == ACTIVE and state.is_down(state.node_of(guest)))
        if guest.id in state.stops and (fails or is_up(guest) or guest.history[-1].action == MONITOR):
            # A VM whose failover is disabled also restarts, when its fenced node returns.
            if not policy.reports or may_restart(guest, state, policy):
                value = f"{STOPPED} {guest.history[-1].seq}"
        elif guest.vm_state == POWEROFF and action is None and is_claimed(guest, state):
            # A VM that starts at once needs no note.
            value = f"{DUE} {guest.history[-1].seq}" if may_restart(guest, state, policy) else current
        elif action is Action.FINISH and guest.state in (*BOOTING, *BOOT_FAILED) and guest.id not in state.running:
            # OpenNebula may find the VM off before it has moved, and no agent would report that as a crash.
            value = f"{UNBOOTED} {guest.history[-1].seq}"
        elif action is Action.RESUME and _is_unexplained(guest, state):
            # A resume that fails adds a history record, which hides why the VM was due.
            value = f"{UNBOOTED} {guest.history[-1].seq}"
        elif current and is_confirmed(guest, state):
            value = ""
        if value != current:
            found.append((guest, value))
    return sorted(found, key=lambda note: note[0].id not in state.stops)


def _is_unexplained(guest: Guest, state: ClusterState) -> bool:
    """Return whether OpenNebula has found a VM off, of which its node reports no crash."""
    report = state.reports.get(state.node_of(guest).name)
    return guest.history[-1].action == MONITOR and report is not None and guest.id not in report.failed
