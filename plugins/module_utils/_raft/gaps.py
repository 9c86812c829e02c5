# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide what happens to a server with a gap: a committed record whose change its database lacks. No I/O.

A gap is a record that the server has skipped, or that had an effect on another server but none here
(`_database/triggers.py`). The server's log is still intact, so it remains a valid voter.

| Running servers without a gap | The server with the gap |
|---|---|
| A quorum with a leader | is killed, and its start guard copies the leader's database |
| Fewer | keeps running, but gets no requests, and leaves the leadership to one of them |
| None | keeps serving |
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace

from .._api.model import HostFacts, LogFacts, RaftStatus, ServerState
from .leadership import MAX_READ_LAG

# Seconds for which a quorum without gaps must exist before a kill. The other servers find their own gaps in that time.
SETTLE_S = 3.0


@dataclass(frozen=True)
class Effects:
    """The records from index `first` to `last` that had no effect on a server's database, as (index, term)."""

    first: int = 1
    last: int = 0
    without: tuple[tuple[int, int], ...] = ()


def find_refused(own: Effects, peer: Effects, peer_log: LogFacts) -> list[int]:
    """Return the records that had an effect on a peer, but none here.

    That includes a peer with a gap of its own, which may have the only copy of another write.
    """
    first, last = max(own.first, peer.first), min(own.last, peer.last)
    theirs = {index for index, _term in peer.without}
    return [
        index
        for index, term in own.without
        if first <= index <= last and index not in theirs and peer_log.term(index) == term
    ]


def find_doubt(own: Effects, compared: int, term: int) -> int:
    """Return a record that a leader must compare before it serves, or 0. `compared` is the last compared index.

    A record of its own term is exempt: if the database refused that, the client got an error.
    """
    return next((index for index, written in own.without if index > compared and written != term), 0)


def add_gaps(log: LogFacts | None, gaps: Iterable[int], limit: int) -> LogFacts | None:
    """Count the gaps as skipped records, and list at most `limit`."""
    if log is None or not (added := set(gaps).difference(log.skipped)):
        return log
    listed = tuple(sorted(added.union(log.skipped))[:limit])
    return replace(log, skipped=listed, skipped_count=log.skipped_count + len(added))


def is_complete(host: HostFacts | None) -> bool:
    """Return whether a server is known to have no gap, and applies new records."""
    return bool(host and host.writable and not host.stall and host.log and not host.log.skipped_count)


def list_complete(peers: Iterable[tuple[RaftStatus | None, HostFacts | None]], applied: int) -> list[RaftStatus]:
    """Select the running peers without a gap that are not far behind the local server's applied index."""
    return [
        raft
        for raft, host in peers
        if raft
        and raft.state is not ServerState.SOLO
        and is_complete(host)
        and raft.log_index >= applied - MAX_READ_LAG
    ]


def find_source(complete: Sequence[RaftStatus], quorum: int, term: int) -> RaftStatus | None:
    """Return the leader that a quorum without gaps follows. `term` is the local server's.

    Its log has every committed local record, and its database no older term than one in which this server has voted.
    """
    for leader in complete:
        if leader.state is ServerState.LEADER and leader.term >= term:
            followers = [one for one in complete if (one.state, one.term) == (ServerState.FOLLOWER, leader.term)]
            if 1 + len(followers) >= quorum:
                return leader
    return None


def find_yielding_term(own: RaftStatus, complete: Sequence[RaftStatus]) -> int | None:
    """Return the term of the heartbeat that keeps a server with a gap from leading, or None if it has to lead.

    It has to while no complete server could win an election, because only a leader can pass on its last records.
    """
    if not any((peer.log_term, peer.log_index) >= (own.log_term, own.log_index) for peer in complete):
        return None
    return own.term + (own.state is ServerState.LEADER)
