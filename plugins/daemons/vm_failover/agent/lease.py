# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node's watchdog lease on the shared storage: a directory with a random name, which the zone records.

A client may answer a lookup from its cache, but a mkdir or rmdir succeeds only on the server. Every operation ends with
one, so the server decides whether a renewal or release came before the revocation.

Fencing is safe, under the assumptions in docs/watchdog.md, because:

1. The node renews by a mkdir in the directory, and the leader revokes by removing it, so no storage renewal follows a
   revocation. A release leaves an entry that makes the removal fail, so a lease is never both released and revoked.
2. The leader then records the revocation and stops renewing. Its renewals count from a time at which a quorum confirmed
   its term, so a deposed leader cannot extend a lease. A new leader repeats the revocation and the wait.
3. The agent stops feeding LEASE_S after the last renewal. A restarted agent does not open a running watchdog before it
   has a renewal.
4. A node without VMs may be given one while it responds, so the leader also waits from the node's last report.

sanlock renews only on the storage, so an outage of that kills the VMs or resets the host. SBD needs shared block
devices, or Pacemaker and Corosync: a second cluster with a quorum of its own beside OpenNebula's.
"""

from __future__ import annotations

import secrets
import shutil
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

DIRECTORY = ".nebula-ha"
# Seconds for which a renewal, by the storage or by the leader, lets a node feed its watchdog.
LEASE_S = 20.0
# The timeout that the agent requests from the watchdog device.
WATCHDOG_S = 10
# For clock drift and the reset itself.
MARGIN_S = 2.0


def reset_after_feeding(watchdog_timeout: int) -> float:
    """Return the seconds after the agent's last feeding by which a node has been reset.

    The timeout counts twice, because the kernel feeds the watchdog once more if the agent is killed.
    """
    return 2 * watchdog_timeout + MARGIN_S


def reset_within(watchdog_timeout: int) -> float:
    """Return the seconds after the last renewal by which a node has been reset."""
    return LEASE_S + reset_after_feeding(watchdog_timeout)


@dataclass(frozen=True)
class StorageLease:
    """The directory of one lease. Its random name is never used again."""

    share: Path
    node: str
    name: str

    @property
    def _top(self) -> Path:
        return self.share / DIRECTORY / f"{self.node}.lease" / self.name

    @property
    def _valid(self) -> Path:
        return self._top / "valid"

    def create(self) -> None:
        """Create the lease, on the node. DIRECTORY exists only where the storage is mounted."""
        self._top.parent.mkdir(mode=0o700, exist_ok=True)
        self._valid.mkdir(mode=0o700, parents=True)

    def renew(self) -> None:
        """Renew the lease, on the node. Raise OSError if the storage fails or the lease is revoked."""
        with suppress(FileNotFoundError):
            (self._valid / "renewal").rmdir()
        (self._valid / "renewal").mkdir()

    def release(self) -> None:
        """Make the lease irrevocable, on the node, so that no leader relies on the watchdog."""
        (self._valid / "released").mkdir(exist_ok=True)

    def is_released(self) -> bool:
        """Return whether this node has released the lease."""
        return (self._valid / "released").exists()

    def invalidate(self) -> None:
        """Prevent further renewals of the lease, if it exists. Raise OSError if it is released."""
        with suppress(FileNotFoundError):
            (self._valid / "renewal").rmdir()
        with suppress(FileNotFoundError):
            self._valid.rmdir()

    def revoke(self) -> None:
        """Revoke the lease, on the leader. Raise OSError unless it can never be renewed or released again."""
        self.invalidate()
        # This fails if the storage is not mounted here, or if the node has moved on to another lease.
        proof = self._top / secrets.token_hex(8)
        proof.mkdir()
        proof.rmdir()

    def remove_others(self) -> None:
        """Remove the node's earlier leases. Each is renamed first, or it would look revoked for a moment."""
        for other in list(self._top.parent.iterdir()):
            if other != self._top:
                shutil.rmtree(other.rename(other.with_suffix(".old")), ignore_errors=True)
