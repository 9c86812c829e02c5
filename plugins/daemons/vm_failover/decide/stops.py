# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Remember the stops that users sent and that OpenNebula could not carry out. No I/O.

When a driver fails, oned returns the VM to RUNNING and clears the action and its sender from the history. Only the
attribute ERROR remains, which names the driver's operation but no user, and which may be months old.
"""

from __future__ import annotations

from ....module_utils._placement.scheduler import ACTIVE, Guest
from .desired import SHUTDOWN_POWEROFF, failed_operation, is_confirmed, is_up, read_error
from .state import ClusterState

# The LCM states of a stop, suspend, terminate, poweroff and undeploy, and the driver operations that they wait for.
STOPPING = (5, 6, 12, SHUTDOWN_POWEROFF, 29)
STOP_OPERATIONS = ("SAVE", "SHUTDOWN", "CANCEL")
# For this long after the manager's own poweroff, an error may be the result of that.
OWN_ERROR_S = 300.0


class StopTracker:
    """Follow the VMs through one period of leadership. A stop counts until its VM is seen to run on."""

    def __init__(self) -> None:
        # Each VM's last history record and error, as last seen.
        self._seen: dict[int, tuple[int, str]] = {}
        # The history record in which each VM was to stop.
        self._stops: dict[int, int] = {}
        self._claimed: dict[int, float] = {}

    def note_claim(self, vm: int, clock: float) -> None:
        """Take note of a poweroff that the manager sends."""
        self._claimed[vm] = clock

    def update(self, state: ClusterState, cloud_stops: bool = False) -> frozenset[int]:
        """Return the VMs that a user has tried to stop. During a shutdown of the cloud, errors are the manager's."""
        self._claimed = {vm: when for vm, when in self._claimed.items() if state.clock - when < OWN_ERROR_S}
        for guest in state.guests:
            if cloud_stops or (_is_stopping(guest) and guest.history[-1].user == state.account):
                self.note_claim(guest.id, state.clock)
        self._stops = {guest.id: guest.history[-1].seq for guest in state.guests if self._is_stopped(guest, state)}
        self._seen = {guest.id: (guest.history[-1].seq, read_error(guest)) for guest in state.guests}
        return frozenset(self._stops)

    def _is_stopped(self, guest: Guest, state: ClusterState) -> bool:
        last = guest.history[-1]
        if _is_stopping(guest) and last.user >= 0:
            return last.user != state.account
        if is_confirmed(guest, state) or not (is_up(guest) or _is_stopping(guest) or guest.id in self._stops):
            return False
        seq, error = self._seen.get(guest.id, (-1, ""))
        operation = failed_operation(guest) if seq == last.seq and error != read_error(guest) else ""
        if operation in STOP_OPERATIONS and guest.id not in self._claimed:
            return True
        # A resume of an UNKNOWN VM adds no record.
        return self._stops.get(guest.id) == last.seq and operation != "DEPLOY"


def _is_stopping(guest: Guest) -> bool:
    return guest.vm_state == ACTIVE and guest.state in STOPPING
