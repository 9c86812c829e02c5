# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Named timing profiles: Raft timeouts and health polling intervals. No I/O.

The values of a profile depend on each other:

- Each server has a different election timeout, because equal timeouts cause split votes.
- The step between them leaves time for a vote request to a dead peer to time out.
- A follower misses several heartbeats before it starts an election.
- Health polling adds little to the election time.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import asdict, dataclass, replace
from typing import Any

# The election timeouts that were measured without split votes were distinct whole seconds.
WHOLE_MS = 1000
# The duration of a voting round, not counting the call to a dead peer.
VOTE_MS = 300
# Heartbeats that a follower may miss.
HEARTBEATS = 4
DEFAULT = "default"
UPSTREAM = "upstream"


@dataclass(frozen=True)
class Profile:
    """Timers in milliseconds. The server of rank r starts an election after timeout + r * step without a heartbeat."""

    election_timeout_ms: int
    election_timeout_step_ms: int
    broadcast_timeout_ms: int
    xmlrpc_timeout_ms: int
    # The interval at which a health agent polls its oned.
    probe_interval_ms: int

    def election(self, rank: int) -> int:
        """Return the election timeout of the server with the given rank."""
        return self.election_timeout_ms + rank * self.election_timeout_step_ms

    @property
    def outlived_ms(self) -> int:
        """The time without a quorum after which a leader must be stopped.

        The followers' election timers may have started one heartbeat before the partition, and confirming the loss and
        stopping oned takes one call timeout.
        """
        return self.election_timeout_ms - self.broadcast_timeout_ms - self.xmlrpc_timeout_ms


PROFILES: Mapping[str, Profile] = {
    DEFAULT: Profile(4000, 1000, 500, 500, probe_interval_ms=250),
    "fast": Profile(2000, 1000, 500, 500, probe_interval_ms=200),
    # OpenNebula's defaults, with the same election timeout on all servers.
    UPSTREAM: Profile(5000, 0, 500, 1000, probe_interval_ms=250),
}
# The profile fields that an inventory can override with variables named one_<field>.
OWN = ("election_timeout_ms", "election_timeout_step_ms", "broadcast_timeout_ms", "xmlrpc_timeout_ms")


def parse_integer(value: Any) -> int | None:
    """Parse an integer given as a number or a string. Return None for anything else."""
    if isinstance(value, bool):
        return None
    if isinstance(value, int):
        return value
    if isinstance(value, str) and re.fullmatch(r"-?[0-9]+", value.strip()):
        return int(value)
    return None


def is_set(value: Any) -> bool:
    """Return whether a variable is set and not blank, so that it overrides the profile."""
    return value is not None and not (isinstance(value, str) and not value.strip())


def profile_with(name: str, own: Mapping[str, Any]) -> Profile:
    """Return the named profile with the inventory's overrides applied."""
    if name not in PROFILES:
        raise ValueError(f"there is no timing profile '{name}': choose one of {', '.join(PROFILES)}")
    values: dict[str, int] = {}
    for key in OWN:
        if is_set(own.get(key)):
            number = parse_integer(own[key])
            if number is None:
                raise ValueError(f"{key} is '{own[key]}', which is not an integer")
            values[key] = number
    return replace(PROFILES[name], **values)


def timers(name: str, rank: int = 0, own: Mapping[str, Any] | None = None) -> dict[str, int]:
    """Return the timers of the server with the given rank."""
    profile = profile_with(name, own or {})
    return {**asdict(profile), "election_timeout_ms": profile.election(rank), "outlived_ms": profile.outlived_ms}
