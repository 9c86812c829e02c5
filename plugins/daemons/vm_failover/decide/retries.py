# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Limit the recoveries of VMs in a failure state. No I/O.

OpenNebula's errors do not show whether a fault or the VM itself was the cause, so each failure gets a few attempts.
They are counted in the VM's template, which outlasts the leader. Its owner gains only more attempts by editing that.
"""

from __future__ import annotations

from ....module_utils._placement.lcm_states import Kind
from ....module_utils._placement.scheduler import Guest
from .desired import failover_enabled
from .state import ClusterState, Policy

# The value names the operation, and ends with the number of attempts.
RETRIES_ATTRIBUTE = "NEBULA_HA_RETRIES"
# Seconds that a VM stays in its failure state before each attempt.
DELAYS_S = (0, 20, 40, 60, 120)
# The owner of a VM whose start began longer ago no longer expects it.
EXPECTED_S = 24 * 3600
# A new VM returns to the scheduler until it has been placed this often.
MAX_PLACEMENTS = 10


def _name_operation(guest: Guest) -> str:
    # A VM's start and its termination may share a history record.
    verb = "transfer" if guest.lcm.kind is Kind.COLD_FAILED else "start"
    return f"{guest.history[-1].seq if guest.history else 0} {verb}"


def read_count(guest: Guest) -> int:
    """Return how often the manager has repeated a VM's current operation."""
    operation, _space, count = guest.user_template.get(RETRIES_ATTRIBUTE, "").rpartition(" ")
    return int(count) if operation == _name_operation(guest) and len(count) == 1 and count.isdecimal() else 0


def count_attempt(guest: Guest) -> str:
    """Return the value of RETRIES_ATTRIBUTE for one more attempt."""
    return f"{_name_operation(guest)} {read_count(guest) + 1}"


def has_attempts(guest: Guest, state: ClusterState, policy: Policy) -> bool:
    """Return whether the manager still takes care of a VM's start, or of its failed transfer."""
    if policy.reports or read_count(guest) >= len(DELAYS_S):
        return False
    if guest.lcm.kind is Kind.COLD_FAILED or guest.id in state.running:
        return True
    return failover_enabled(guest, policy) and state.clock - guest.since < EXPECTED_S


def is_due(guest: Guest, state: ClusterState, policy: Policy) -> bool:
    """Return whether the next attempt may begin."""
    waited = state.unchanged.get(guest.id, float("inf"))
    return has_attempts(guest, state, policy) and waited >= DELAYS_S[read_count(guest)]
