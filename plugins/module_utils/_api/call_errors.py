# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Classify a failed call and determine whether it may have been applied anyway. No I/O.

oned uses one error number for many causes, which only the error message distinguishes.
"""

from __future__ import annotations

import enum

from .model import Failure, FailureKind

INTERNAL = 0x2000


class Cause(str, enum.Enum):
    """The cause of a failed call, in as much detail as retry decisions need."""

    NO_LEADER = "no leader"
    ELECTION = "election"
    REPLICATING = "a new leader is replicating its log"
    LEADER_UNREACHED = "a follower cannot reach its last known leader"
    LEADER_SILENT = "the leader did not respond to a follower"
    LEAD_LOST = "the leader lost leadership during replication"
    NO_ANSWER = "no response"
    NOBODY_THERE = "the server is unreachable"
    DISABLED = "the zone is disabled"
    REFUSED = "refused"

    @property
    def passing(self) -> bool:
        """Whether the failure is transient and nothing was applied, so that a retry is safe."""
        return self in (
            Cause.NO_LEADER,
            Cause.ELECTION,
            Cause.REPLICATING,
            Cause.LEADER_UNREACHED,
            Cause.NOBODY_THERE,
        )

    @property
    def unknown(self) -> bool:
        """Whether the call may have been applied or may still be. Check the state before retrying."""
        return self in (Cause.LEADER_SILENT, Cause.LEAD_LOST, Cause.NO_ANSWER)


# Substrings of oned's error messages. The first match wins.
TEXTS = (
    ("no leader found", Cause.NO_LEADER),
    ("in election mode", Cause.ELECTION),
    ("is replicating log", Cause.REPLICATING),
    ("zone disabled", Cause.DISABLED),
    ("Failed to connect", Cause.LEADER_UNREACHED),
    ("libcurl failed", Cause.LEADER_SILENT),
    ("RPC call timed out", Cause.LEADER_SILENT),
)


def cause_of(failure: Failure) -> Cause:
    """Derive the cause of a failure from its kind and oned's error message."""
    if failure.kind in (FailureKind.TIMEOUT, FailureKind.DROPPED, FailureKind.PROTOCOL):
        return Cause.NO_ANSWER
    if failure.kind in (FailureKind.REFUSED, FailureKind.UNREACHABLE):
        return Cause.NOBODY_THERE
    if failure.kind is not FailureKind.ERROR or failure.errno != INTERNAL:
        return Cause.REFUSED
    # Strip the method name. A leader that lost leadership during the call sends nothing after it.
    text = failure.detail.partition("]")[2] if failure.detail.startswith("[one.") else failure.detail
    if not text.strip():
        return Cause.LEAD_LOST
    return next((cause for part, cause in TEXTS if part in text), Cause.REFUSED)
