# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide from timestamped observations whether the local server is the zone's leader. No I/O.

oned has no leader lease: an isolated or frozen leader keeps claiming leadership. The claim is therefore accepted only
while recent polls show a quorum following in the same term. A term that has just begun also counts as confirmed,
because a quorum has voted for the leader since it was last seen in another term.

All times come from the local monotonic clock. An observation is stamped with the time its request was sent, so its
content was true at that time or later, however long the response sat in a buffer.

A candidate's higher term does not disqualify a leader. A server that is isolated or has a different secret increments
its term indefinitely. That term would matter only if a quorum were in it, and the quorum is observed in the leader's
term.
"""

from __future__ import annotations

import enum
import functools
from collections.abc import Sequence
from dataclasses import dataclass, replace

from .._api.model import Failure, FailureKind, RaftStatus, ServerState, Zone, endpoint_key

NEVER = float("-inf")
# Number of terms skipped when a zone is recovered from one survivor (module zone_survivor). It exceeds the number of
# elections that servers without a quorum hold in a week.
LEAP = 1_000_000
# Seconds that a new leader may spend replicating its predecessor's records.
CATCH_UP_SECONDS = 10.0
# Number of records that a server may lack and still serve reads. A burst of writes causes less lag.
MAX_READ_LAG = 1000

# Cached, because the same few endpoints are normalized many times a second.
_key = functools.lru_cache(maxsize=256)(endpoint_key)


@dataclass(frozen=True)
class Limits:
    """The maximum age in seconds of each kind of observation, and the minimum free disk space."""

    fresh: float = 2.0
    confirm: float = 1.2
    majority: float = 2.0
    services: float = 10.0
    outlived: float = 3.0
    readable: float = 6.0
    written: float = 3.0
    disk_seen: float = 30.0
    disk_bytes: int = 128 * 1024 * 1024
    disk_share: float = 0.0

    @property
    def silence(self) -> float:
        """Seconds until an unresponsive leader is fenced: before it must stop, and so before any election."""
        return 0.8 * self.outlived


@dataclass(frozen=True)
class Observation:
    """A server's last reported Raft status, the time of that poll, and the failure of the latest poll, if any.

    `entered` is the last time at which the server was seen in a lower term, if it ever was.
    """

    name: str
    endpoint: str
    raft: RaftStatus | None = None
    seen: float = NEVER
    failure: Failure | None = None
    entered: float = NEVER

    @property
    def gone(self) -> bool:
        """Whether oned has exited, as shown by a refused connection."""
        return self.failure is not None and self.failure.kind is FailureKind.REFUSED

    def failed(self, failure: Failure) -> Observation:
        """Return the observation updated with a failed poll.

        An oned that has exited stays `gone` until it responds again. It may already accept connections during startup,
        and its previous state says nothing about its next one.
        """
        if self.gone and failure.kind in (FailureKind.TIMEOUT, FailureKind.DROPPED):
            failure = Failure(FailureKind.REFUSED, f"it has exited and not responded since ({failure.detail})")
        return replace(self, failure=failure)

    def within(self, now: float, seconds: float) -> bool:
        """Return whether the server reported its state within `seconds` and has not exited since."""
        return self.raft is not None and not self.gone and now - self.seen <= seconds


class Role(str, enum.Enum):
    """The role of a server in its zone."""

    LEADS = "leads"
    # The server last claimed leadership and nothing contradicts that, but no quorum has confirmed it recently.
    UNCONFIRMED = "unconfirmed"
    FOLLOWS = "follows"
    GONE = "gone"


@dataclass(frozen=True)
class Leadership:
    """A server's role and the reason for it. `confirmed` is the last time a quorum confirmed its leadership."""

    role: Role
    reason: str
    term: int | None = None
    confirmed: float = NEVER

    @property
    def leads(self) -> bool:
        """Whether the server is the confirmed leader."""
        return self.role is Role.LEADS


@dataclass(frozen=True)
class Membership:
    """The servers of a zone and its quorum size."""

    endpoints: frozenset[tuple[str, str, int, str]]
    total: int
    # Number of servers in the inventory.
    configured: int

    @property
    def quorum(self) -> int:
        """The quorum size. A duplicate entry counts twice, as it does in oned."""
        return self.total // 2 + 1

    def has(self, observation: Observation) -> bool:
        """Whether the zone lists this server."""
        return _key(observation.endpoint) in self.endpoints


def membership(zone: Zone | None, configured: Sequence[str]) -> Membership:
    """Return the zone's membership. Fall back to the inventory while the zone is unknown or lists no servers."""
    endpoints = [server.endpoint for server in zone.servers] if zone is not None else []
    if not endpoints:
        endpoints = list(configured)
    return Membership(frozenset(_key(endpoint) for endpoint in endpoints), len(endpoints), len(configured))


def leadership(
    own: Observation, peers: Sequence[Observation], members: Membership, now: float, limits: Limits
) -> Leadership:
    """Determine the role of the local server in its zone."""
    raft = own.raft
    if own.gone:
        return Leadership(Role.GONE, _describe_exit(own))
    if raft is None:
        return Leadership(Role.UNCONFIRMED, _describe_no_response(own))
    objection = _find_objection(own, raft, peers, members, now, limits)
    if objection:
        return Leadership(Role.FOLLOWS, objection, raft.term)
    moments = [own.seen, *_confirmations(own, raft, peers, members)]
    confirmed = sorted(moments, reverse=True)[members.quorum - 1] if len(moments) >= members.quorum else NEVER
    confirmed = max(min(confirmed, own.seen), own.entered)
    if not own.within(now, limits.fresh):
        return Leadership(Role.UNCONFIRMED, _describe_no_response(own, now), raft.term, confirmed)
    recent = [moment for moment in moments[1:] if now - moment <= limits.confirm]
    if 1 + len(recent) < members.quorum and now - own.entered > limits.confirm:
        reason = (
            f"{own.name} claims leadership in term {raft.term}, but only {1 + len(recent)} of {members.total} "
            f"servers confirmed that in the last {limits.confirm:g} s, and the quorum is {members.quorum}"
        )
        return Leadership(Role.UNCONFIRMED, reason, raft.term, confirmed)
    return Leadership(Role.LEADS, f"{own.name} is the leader in term {raft.term}", raft.term, confirmed)


def _find_objection(
    own: Observation,
    raft: RaftStatus,
    peers: Sequence[Observation],
    members: Membership,
    now: float,
    limits: Limits,
) -> str:
    """Return a reason why the server is not the leader regardless of quorum, or an empty string."""
    if raft.state is ServerState.SOLO:
        return _solo_conflict(own, members)
    if raft.state is not ServerState.LEADER:
        return f"{own.name} is {raft.state.name.lower()} in term {raft.term}"
    if not members.has(own):
        return f"{own.name} claims leadership, but the zone does not list its endpoint {own.endpoint}"
    for peer in peers:
        seen = peer.raft
        # Older observations are superseded: since then a quorum has either confirmed the leader or failed to.
        if seen is None or not peer.within(now, limits.services):
            continue
        if seen.state not in (ServerState.LEADER, ServerState.FOLLOWER):
            continue
        if not members.has(peer):
            # A peer that is LEAP terms behind belongs to this zone as it was before recovery.
            if members.total == 1 and not _recovered_since(raft, seen):
                return (
                    f"{own.name} leads a single-server zone, but {peer.name} is {seen.state.name.lower()} in another "
                    "zone"
                )
            continue
        if seen.term > raft.term:
            return f"{own.name} claims leadership in term {raft.term}, but {peer.name} is in term {seen.term}"
        if seen.term == raft.term and seen.state is ServerState.LEADER:
            return f"{own.name} and {peer.name} both claim leadership in term {raft.term}"
    return ""


def _recovered_since(ahead: RaftStatus, behind: RaftStatus) -> bool:
    """Return whether `ahead` is from a zone recovered from one survivor and `behind` predates that recovery."""
    return ahead.term - behind.term >= LEAP // 2


def _solo_conflict(own: Observation, members: Membership) -> str:
    """Return why the server must not run in solo mode (its peers would miss its writes), or an empty string."""
    others = max(members.total, members.configured)
    return f"{own.name} runs in solo mode although the zone should have {others} servers" if others > 1 else ""


def _confirmations(
    own: Observation, raft: RaftStatus, peers: Sequence[Observation], members: Membership
) -> list[float]:
    """Return the time at which each other zone member was last seen as a follower in the leader's term."""
    moments: dict[tuple[str, str, int, str], float] = {}
    for peer in peers:
        seen = peer.raft
        key = _key(peer.endpoint)
        if (
            seen is not None
            and not peer.gone
            and key in members.endpoints
            and key != _key(own.endpoint)
            and seen.state is ServerState.FOLLOWER
            and seen.term == raft.term
        ):
            moments[key] = max(peer.seen, moments.get(key, NEVER))
    return list(moments.values())


def _describe_exit(own: Observation) -> str:
    return f"oned is not running on {own.name}: {own.failure.detail if own.failure else 'it has exited'}"


def _describe_no_response(own: Observation, now: float | None = None) -> str:
    why = f": {own.failure.detail}" if own.failure is not None else ""
    if now is None or own.seen == NEVER:
        return f"oned on {own.name} has not reported its state yet{why}"
    return f"oned on {own.name} last reported its state {now - own.seen:.1f} s ago{why}"


def write_refusal(
    leading: Leadership,
    database: str,
    written: float,
    disk: tuple[int, int] | None,
    disk_seen: float,
    now: float,
    limits: Limits,
) -> str:
    """Return why writes must not be routed to this server, or an empty string. `disk` is (free, total) in bytes."""
    if not leading.leads:
        return leading.reason
    if database:
        return f"the database does not accept writes: {database}"
    if now - written > limits.written:
        return f"last successful database write: {_ago(now, written)}"
    if disk is None or now - disk_seen > limits.disk_seen:
        return f"last successful check of free disk space: {_ago(now, disk_seen)}"
    least = min_free_bytes(disk[1], limits)
    if disk[0] < least:
        return f"only {disk[0]} bytes of disk space are free, and the minimum is {least}"
    return ""


def catching_up(own: Observation, now: float) -> str:
    """Return why a new leader temporarily rejects writes, or an empty string if it accepts them.

    Until a quorum has the records inherited from the previous leader, OpenNebula responds that it is replicating its
    log. This applies only during the first seconds of a term, whatever the indexes show later.
    """
    raft = own.raft
    if (
        raft is None
        or now - own.entered > CATCH_UP_SECONDS
        or raft.log_term >= raft.term
        or raft.commit >= raft.log_index
    ):
        return ""
    return (
        f"{own.name} is the leader in term {raft.term} but is still replicating {raft.log_index - raft.commit} records"
    )


def min_free_bytes(total: int, limits: Limits) -> int:
    """Return the minimum free space in bytes for a disk of `total` bytes."""
    return max(limits.disk_bytes, int(limits.disk_share * total))


def read_refusal(
    own: Observation,
    readable: float,
    peers: Sequence[Observation],
    members: Membership,
    now: float,
    limits: Limits,
) -> str:
    """Return why reads must not be routed to this server, or an empty string.

    `readable` is the send time of the last successful document request.
    """
    raft = own.raft
    if own.gone:
        return _describe_exit(own)
    if raft is None or not own.within(now, limits.fresh):
        return _describe_no_response(own, now)
    if raft.state is ServerState.SOLO and _solo_conflict(own, members):
        return _solo_conflict(own, members)
    for peer in peers:
        seen = peer.raft if peer.within(now, limits.services) else None
        if seen is None or seen.state is not ServerState.LEADER:
            continue
        if _recovered_since(seen, raft):
            return f"the zone was recovered from {peer.name}, and the data on {own.name} predates that recovery"
        if members.has(peer) and seen.term >= raft.term and seen.commit - raft.log_index > MAX_READ_LAG:
            return f"{own.name} is {seen.commit - raft.log_index} records behind the leader {peer.name}"
    if now - readable > limits.readable:
        return f"last successful read from oned on {own.name}: {_ago(now, readable)}"
    others = {_key(peer.endpoint) for peer in peers if members.has(peer) and peer.within(now, limits.majority)} - {
        _key(own.endpoint)
    }
    if 1 + len(others) < members.quorum:
        return (
            f"only {1 + len(others)} of {members.total} servers responded in the last {limits.majority:g} s, "
            f"and the quorum is {members.quorum}"
        )
    return ""


def _ago(now: float, moment: float) -> str:
    return "never" if moment == NEVER else f"{now - moment:.1f} s ago"


def services_run(leading: Leadership, confirmed: float, now: float, limits: Limits) -> bool:
    """Return whether the leader-only services may run on this host.

    `confirmed` is the time of the last quorum confirmation, or NEVER if the services are not running. An unconfirmed
    leader keeps them for a grace period, so that a short interruption or an agent restart does not move them.
    """
    if leading.role is Role.UNCONFIRMED:
        return now - confirmed <= limits.services
    return leading.leads


def leaderless(views: Sequence[Observation], now: float, seconds: float) -> bool:
    """Return whether no leader is known, in which case the agent polls more often."""
    return not any(
        view.raft is not None
        and view.raft.state in (ServerState.LEADER, ServerState.SOLO)
        and view.within(now, seconds)
        for view in views
    )
