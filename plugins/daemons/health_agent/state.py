# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The latest probe results, shared between threads.

Each field is written by one probe, in a single assignment. Other threads only read it.
"""

from __future__ import annotations

import os
from dataclasses import dataclass

from ...module_utils._api.model import DatabaseState, HostFacts, LogFacts, RaftStatus, ServerResponse, StartDelay, Zone
from ...module_utils._raft.gaps import Effects, add_gaps, find_doubt, list_complete
from ...module_utils._raft.leadership import NEVER, Limits, Membership, Observation, leaderless, membership
from .config import Config

# Fast polling stops after FAST_POLL_SECONDS seconds without a leader. It starts when no leader was seen for LEADER_SEEN
# seconds.
FAST_POLL_SECONDS = 60.0
LEADER_SEEN = 1.0
# Maximum number of skipped record indexes to report.
MAX_REPORTED = 20


@dataclass(frozen=True)
class ZoneReads:
    """The zone document and version last read from oned, and the time of the request."""

    zone: Zone | None = None
    version: str | None = None
    seen: float = NEVER


@dataclass(frozen=True)
class DatabaseStatus:
    """The result of the latest test write to MariaDB, and the time of the last successful one."""

    state: DatabaseState = DatabaseState.DEAD
    detail: str = "not probed yet"
    written: float = NEVER

    @property
    def fault(self) -> str:
        """The error of the latest test write, or an empty string if it succeeded."""
        return "" if self.state is DatabaseState.OK else self.detail or self.state.value


@dataclass(frozen=True)
class DiskStatus:
    """Free and total bytes of the disk with the least free space."""

    free: int | None = None
    total: int | None = None
    seen: float = NEVER


@dataclass(frozen=True)
class PeerStatus:
    """The latest report from a peer's agent: the state of its oned (`view`, `answer`) and its host facts."""

    view: Observation
    answer: ServerResponse
    machine: HostFacts | None = None
    # The send time of the latest request that the agent answered, and since when it has been continuously responsive.
    heard: float = NEVER
    since: float = NEVER
    # The start ID of the peer's oned.
    start: str = ""
    # The peer's host refused the connection, so its agent is not running.
    refused: bool = False
    # The time at which the peer's agent last polled its oned, successfully or not.
    asked: float = NEVER
    # The start IDs of the deposed leaders that the peer last reported. Unlike `machine`, they outlast a failed poll.
    overtaken: tuple[str, ...] = ()


class AgentState:
    """The agent's state, shared by the probe threads and the HTTP server."""

    def __init__(self, config: Config, now: float) -> None:
        self.config = config
        self.own = Observation(config.name, config.endpoint)
        # The send time of the latest completed poll of the local oned, successful or not.
        self.own_polled = now
        # The start ID of the oned that reported the last Raft status.
        self.reporting_start = ""
        # Whether the database has refused to store oned's term.
        self.term_restarted = False
        self.reads = ZoneReads()
        self.credentials: str | None = None
        self.database = DatabaseStatus()
        # When MariaDB last completed a write, and oned last reported its state, while too slow for the regular probes.
        self.slow_write = self.slow_status = NEVER
        self.log: LogFacts | None = None
        # The time at which the bounds of the Raft log were last read.
        self.log_read = NEVER
        self.swept: int | None = None
        # The local records without an effect, the index up to which a peer has judged them, and the gaps among them.
        self.effects = Effects()
        self.compared = 0
        self.gaps: tuple[int, ...] = ()
        # Whether the start guard would find them.
        self.gaps_stored = True
        # The symptom of stalled commits, or an empty string.
        self.stall = ""
        # The index of a large record in the local log at which a server has stalled, or 0.
        self.large_record = 0
        self.disk = DiskStatus()
        self.held: StartDelay | None = None
        # Whether oned, and whether this agent, is shutting down gracefully.
        self.oned_draining = self.draining = False
        # The start IDs of deposed leaders whose oned must stop.
        self.overtaken: tuple[str, ...] = ()
        # The term in which this server has steady contact with a leader, or 0.
        self.led_term = 0
        # The time by which systemd should have killed an oned that cannot serve.
        self.kill_deadline = float("inf")
        self.peers = [
            PeerStatus(Observation(peer.name, peer.endpoint), ServerResponse(peer.endpoint)) for peer in config.peers
        ]
        self.requests = 0
        self._members: tuple[Zone | None, Membership] | None = None
        self._leader_seen = now

    @property
    def start(self) -> str:
        """The start ID of the local oned. Not cached, because oned may have restarted since the last poll."""
        try:
            return os.readlink(self.config.start_link)
        except OSError:
            return ""

    @property
    def limits(self) -> Limits:
        """The configured age and disk space limits."""
        return self.config.limits

    @property
    def views(self) -> list[Observation]:
        """The peers' Raft states, as reported by their agents."""
        return [peer.view for peer in self.peers]

    @property
    def log_with_gaps(self) -> LogFacts | None:
        """The Raft log as it is reported, in which a refused record counts as skipped."""
        return add_gaps(self.log, self.gaps, MAX_REPORTED)

    @property
    def gap(self) -> int:
        """The first record that the database lacks for good. It is 0 without one, or if the workaround is off."""
        log = self.log
        skipped = [index for index in log.skipped if index < log.applied] if log else []
        return min([*self.gaps, *skipped], default=0) if self.config.rebuild_directory else 0

    @property
    def doubt(self) -> int:
        """A record of an earlier term that the database may have refused, or 0."""
        raft = self.own.raft
        return find_doubt(self.effects, self.compared, raft.term) if raft else 0

    def list_complete(self, now: float) -> list[RaftStatus]:
        """Return the Raft status of the zone's other servers that run without a gap."""
        members, log = self.members(), self.log
        peers = [peer for peer in self.peers if members.has(peer.view) and peer.view.within(now, self.limits.fresh)]
        return list_complete(((peer.view.raft, peer.machine) for peer in peers), log.applied if log else 0)

    def members(self) -> Membership:
        """Return the zone's membership, cached until the zone document changes."""
        zone = self.reads.zone
        if self._members is None or self._members[0] is not zone:
            configured = [self.config.endpoint, *(peer.endpoint for peer in self.config.peers)]
            self._members = zone, membership(zone, configured)
        return self._members[1]

    def expects_election(self, now: float) -> bool:
        """Return whether an election is expected, in which case the probes temporarily poll faster."""
        if not leaderless([self.own, *self.views], now, LEADER_SEEN):
            self._leader_seen = now
        return 0 < now - self._leader_seen < FAST_POLL_SECONDS
