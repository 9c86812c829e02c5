# SPDX-License-Identifier: Apache-2.0
"""Leadership as one host determines it: partitions, freezes, two leaders, solo mode, and all three-server states."""

from __future__ import annotations

import itertools
from collections.abc import Iterator
from dataclasses import replace

import pytest

from plugins.module_utils._api.model import Failure, FailureKind, RaftStatus, ServerState, Zone, ZoneServer
from plugins.module_utils._raft.leadership import (
    LEAP,
    NEVER,
    Leadership,
    Limits,
    Membership,
    Observation,
    Role,
    catching_up,
    leaderless,
    leadership,
    membership,
    min_free_bytes,
    read_refusal,
    services_run,
    write_refusal,
)

LIMITS = Limits()
NOW = 1000.0
REFUSED = Failure(FailureKind.REFUSED, "connection refused")
TIMEOUT = Failure(FailureKind.TIMEOUT, "no response within 2 s")
ENDPOINTS = [f"http://10.0.0.{number + 1}:2633/RPC2" for number in range(5)]


def raft(state: ServerState, term: int = 5) -> RaftStatus:
    return RaftStatus(0, state, term, -1, 10, 10, term, -1)


def observe(
    rank: int,
    state: ServerState | None,
    term: int = 5,
    age: float = 0.1,
    failure: Failure | None = None,
) -> Observation:
    status = None if state is None else raft(state, term)
    return Observation(f"one{rank + 1}", ENDPOINTS[rank], status, NOW - age if status else NEVER, failure)


def members_of(size: int, listed: int | None = None) -> Membership:
    servers = tuple(ZoneServer(rank, f"one{rank + 1}", ENDPOINTS[rank]) for rank in range(listed or size))
    return membership(Zone(0, "OpenNebula", True, "", servers), ENDPOINTS[:size])


LEADER, FOLLOWER, CANDIDATE, SOLO = (
    ServerState.LEADER,
    ServerState.FOLLOWER,
    ServerState.CANDIDATE,
    ServerState.SOLO,
)


def evaluate(own: Observation, *peers: Observation, size: int = 3, listed: int | None = None) -> Leadership:
    return leadership(own, peers, members_of(size, listed), NOW, LIMITS)


def test_leadership_is_confirmed_by_responding_followers() -> None:
    result = evaluate(observe(0, LEADER), observe(1, FOLLOWER), observe(2, FOLLOWER))
    assert result.leads
    assert (result.term, result.reason) == (5, "one1 is the leader in term 5")


@pytest.mark.parametrize("state", [FOLLOWER, CANDIDATE])
def test_follower_or_candidate_does_not_lead(state: ServerState) -> None:
    result = evaluate(observe(0, state), observe(1, FOLLOWER), observe(2, FOLLOWER))
    assert result.role is Role.FOLLOWS
    assert state.name.lower() in result.reason


def test_leadership_requires_a_quorum() -> None:
    assert evaluate(observe(0, LEADER), observe(1, FOLLOWER), observe(2, None)).leads
    assert evaluate(
        observe(0, LEADER), observe(1, FOLLOWER), observe(2, FOLLOWER), observe(3, None), observe(4, None), size=5
    ).leads
    one = evaluate(observe(0, LEADER), observe(1, FOLLOWER), *(observe(rank, None) for rank in (2, 3, 4)), size=5)
    assert one.role is Role.UNCONFIRMED
    assert "only 2 of 5 servers" in one.reason


@pytest.mark.parametrize(("age", "leads"), [(0.0, True), (1.19, True), (1.21, False), (60.0, False)])
def test_partitioned_leader_counts_as_leader_until_its_last_quorum_confirmation_expires(
    age: float, leads: bool
) -> None:
    result = evaluate(observe(0, LEADER, age=0.0), observe(1, FOLLOWER, age=age), observe(2, FOLLOWER, age=age + 5))
    assert result.leads is leads
    assert result.confirmed == pytest.approx(NOW - age)


def test_leadership_confirmation_time_is_that_of_the_oldest_quorum_response() -> None:
    followers = [observe(rank, FOLLOWER, age=rank / 10) for rank in (1, 2, 3, 4)]
    # For the confirmation time, the age of the leader's own response counts like that of its peers.
    own = observe(0, LEADER, age=0.9)
    assert evaluate(own, *followers, size=5).confirmed == pytest.approx(NOW - 0.9)
    assert evaluate(replace(own, seen=NOW), *followers, size=5).confirmed == pytest.approx(NOW - 0.2)


@pytest.mark.parametrize(("age", "leads"), [(0.1, True), (1.19, True), (1.21, False), (60.0, False)])
def test_recent_election_win_confirms_leadership(age: float, leads: bool) -> None:
    own = replace(observe(0, LEADER, 6, age=0.0), entered=NOW - age)
    result = evaluate(own, observe(1, FOLLOWER), observe(2, None))
    assert result.leads is leads
    assert result.confirmed == pytest.approx(NOW - age)
    # A peer in a newer term invalidates the election.
    assert evaluate(own, observe(1, FOLLOWER, 7), observe(2, None)).role is Role.FOLLOWS


def test_resumed_leader_ignores_confirmations_from_before_the_freeze() -> None:
    """The local oned was frozen too and still claims to lead. Its response is fresh, but the peers' are stale."""
    result = evaluate(observe(0, LEADER, age=0.0), observe(1, FOLLOWER, age=30), observe(2, FOLLOWER, age=30))
    assert result.role is Role.UNCONFIRMED
    assert not services_run(result, result.confirmed, NOW, LIMITS)


@pytest.mark.parametrize("age", [2.1, 30.0])
def test_stale_local_status_does_not_confirm_leadership(age: float) -> None:
    result = evaluate(observe(0, LEADER, age=age, failure=TIMEOUT), observe(1, FOLLOWER), observe(2, FOLLOWER))
    assert result.role is Role.UNCONFIRMED
    assert f"{age:.1f} s ago: no response within 2 s" in result.reason


def test_single_timeout_does_not_end_leadership() -> None:
    assert evaluate(observe(0, LEADER, age=1.9, failure=TIMEOUT), observe(1, FOLLOWER), observe(2, FOLLOWER)).leads


def test_stopped_oned_does_not_lead() -> None:
    result = evaluate(observe(0, LEADER, age=0.1, failure=REFUSED), observe(1, FOLLOWER), observe(2, FOLLOWER))
    assert result.role is Role.GONE


@pytest.mark.parametrize(("failure", "gone"), [(TIMEOUT, True), (Failure(FailureKind.CREDENTIALS, "no"), False)])
def test_oned_that_refused_a_connection_counts_as_stopped_until_it_responds(failure: Failure, gone: bool) -> None:
    """Requests to a starting oned time out, so a timeout does not mean that a stopped oned is back."""
    own = observe(0, LEADER).failed(TIMEOUT)
    assert not own.gone
    assert own.failed(REFUSED).failed(failure).failed(failure).gone is gone


def test_peer_with_stopped_oned_does_not_confirm_leadership() -> None:
    gone = observe(1, FOLLOWER, failure=REFUSED)
    assert evaluate(observe(0, LEADER), gone, observe(2, None)).role is Role.UNCONFIRMED


@pytest.mark.parametrize("state", [FOLLOWER, LEADER])
def test_higher_term_deposes_leader(state: ServerState) -> None:
    result = evaluate(observe(0, LEADER, 5), observe(1, FOLLOWER, 5), observe(2, state, 6))
    assert result.role is Role.FOLLOWS
    assert "but one3 is in term 6" in result.reason


def test_candidates_higher_term_does_not_depose_leader() -> None:
    """A partitioned candidate, or one with the wrong secret, must not take a working zone out of service."""
    assert evaluate(observe(0, LEADER, 5), observe(1, FOLLOWER, 5), observe(2, CANDIDATE, 66)).leads


def test_newer_of_two_leaders_wins() -> None:
    old, new, follower = observe(0, LEADER, 5), observe(1, LEADER, 6), observe(2, FOLLOWER, 6)
    assert evaluate(new, old, follower).leads
    assert evaluate(old, new, follower).role is Role.FOLLOWS


def test_neither_of_two_leaders_in_one_term_leads() -> None:
    one, two, follower = observe(0, LEADER), observe(1, LEADER), observe(2, FOLLOWER)
    for own, other in ((one, two), (two, one)):
        result = evaluate(own, other, follower)
        assert result.role is Role.FOLLOWS
        assert "both claim leadership in term 5" in result.reason


def test_stale_higher_term_does_not_override_current_quorum() -> None:
    """A stale higher term comes from a dead server after the zone was redeployed or restored from a dump."""
    assert evaluate(observe(0, LEADER, 5), observe(1, FOLLOWER, 5), observe(2, FOLLOWER, 90, age=10.1)).leads
    assert not evaluate(observe(0, LEADER, 5), observe(1, FOLLOWER, 5), observe(2, FOLLOWER, 90, age=9.9)).leads


def test_followers_in_an_older_term_do_not_confirm_leadership() -> None:
    assert evaluate(observe(0, LEADER, 6), observe(1, FOLLOWER, 5), observe(2, FOLLOWER, 5)).role is Role.UNCONFIRMED


def test_server_outside_the_zone_neither_leads_nor_confirms_leadership() -> None:
    two_members = members_of(3, listed=2)
    outsider = leadership(observe(2, LEADER), [observe(0, FOLLOWER), observe(1, FOLLOWER)], two_members, NOW, LIMITS)
    assert outsider.role is Role.FOLLOWS
    assert "does not list its endpoint http://10.0.0.3:2633/RPC2" in outsider.reason
    result = leadership(observe(0, LEADER), [observe(1, None), observe(2, FOLLOWER)], two_members, NOW, LIMITS)
    assert result.role is Role.UNCONFIRMED
    higher = leadership(observe(0, LEADER), [observe(1, FOLLOWER), observe(2, LEADER, 9)], two_members, NOW, LIMITS)
    assert higher.leads, "a removed server that still leads is ignored"


def test_leaders_own_and_duplicate_responses_do_not_count_twice_towards_the_quorum() -> None:
    own = observe(0, LEADER)
    assert not evaluate(own, replace(own, raft=raft(FOLLOWER)), observe(1, None), observe(2, None)).leads
    twice = [observe(1, FOLLOWER), observe(1, FOLLOWER)]
    assert not evaluate(own, *twice, *(observe(rank, None) for rank in (2, 3, 4)), size=5).leads


def test_endpoints_match_despite_case_and_trailing_slash() -> None:
    own = replace(observe(0, LEADER), endpoint="HTTP://10.0.0.1:2633/RPC2/")
    assert evaluate(own, observe(1, FOLLOWER), observe(2, None)).leads


def test_server_of_a_single_server_zone_leads_without_peers() -> None:
    for state in (SOLO, LEADER):
        assert evaluate(observe(0, state, 0), size=1).leads
        assert evaluate(observe(0, state, 0, age=2.5), size=1).role is Role.UNCONFIRMED
        assert evaluate(observe(0, state, failure=REFUSED), size=1).role is Role.GONE
    assert not evaluate(observe(0, FOLLOWER), size=1).leads
    # While the zone lists no servers, the inventory determines its size.
    serverless = Zone(0, "OpenNebula", True, "", ())
    assert membership(serverless, ENDPOINTS[:3]).total == 3
    assert leadership(observe(0, SOLO), [], membership(None, ENDPOINTS[:1]), NOW, LIMITS).leads
    assert not leadership(observe(0, SOLO), [], membership(None, ENDPOINTS[:3]), NOW, LIMITS).leads


def test_solo_server_with_peers_does_not_lead() -> None:
    for listed in (1, 3):
        result = evaluate(observe(0, SOLO), observe(1, FOLLOWER), observe(2, FOLLOWER), listed=listed)
        assert result.role is Role.FOLLOWS
        assert "the zone should have 3 servers" in result.reason


def test_single_server_zone_beside_the_real_zone_does_not_lead() -> None:
    """A server that was reinstalled by mistake lists only itself."""
    result = evaluate(observe(0, LEADER, 9), observe(1, LEADER, 5), observe(2, FOLLOWER, 5), listed=1)
    assert result.role is Role.FOLLOWS
    assert "a single-server zone" in result.reason
    assert evaluate(observe(0, LEADER), observe(1, None), observe(2, None), listed=1).leads, "a zone that grows"


def test_old_quorum_that_returns_after_disaster_recovery_yields_to_the_recovered_server() -> None:
    """The lost servers still have the old server list, and form a quorum of it."""
    survivor, first, second = observe(0, LEADER, LEAP + 3), observe(1, LEADER, 4), observe(2, FOLLOWER, 4)
    assert evaluate(survivor, first, second, listed=1).leads
    assert evaluate(first, survivor, second).role is Role.FOLLOWS
    assert "the zone was recovered from one1" in refuse_reads(first, survivor, second)
    assert "the zone was recovered from one1" in refuse_reads(second, survivor, first)
    # A server whose password was once rejected is in the maximum term, which is not a sign of recovery.
    assert refuse_reads(first, observe(0, CANDIDATE, 2**32 - 1), second) == ""


def test_quorum_matches_oned_for_even_sizes_and_duplicate_entries() -> None:
    assert members_of(2).quorum == 2
    assert members_of(4).quorum == 3
    assert not evaluate(observe(0, LEADER), observe(1, FOLLOWER), observe(2, None), observe(3, None), size=4).leads
    servers = tuple(ZoneServer(number, "x", ENDPOINTS[rank]) for number, rank in enumerate((0, 1, 2, 2)))
    members = membership(Zone(0, "OpenNebula", True, "", servers), ENDPOINTS[:3])
    assert members.quorum == 3
    assert not leadership(observe(0, LEADER), [observe(1, FOLLOWER)], members, NOW, LIMITS).leads


def test_oned_that_never_responded_is_not_a_confirmed_leader() -> None:
    result = evaluate(observe(0, None), observe(1, FOLLOWER), observe(2, FOLLOWER))
    assert result.role is Role.UNCONFIRMED
    assert "has not reported its state yet" in result.reason
    assert not services_run(result, NEVER, NOW, LIMITS)


def all_states() -> Iterator[tuple[Observation, Observation, Observation]]:
    ages = (0.0, 1.0, 5.0, 20.0)

    def peers(rank: int) -> list[Observation]:
        combinations = itertools.product((LEADER, FOLLOWER, CANDIDATE), (4, 5, 6), ages, (None, REFUSED))
        return [
            observe(rank, None),
            *(observe(rank, state, term, age, failure) for state, term, age, failure in combinations),
        ]

    others = peers(1)
    own = [
        observe(0, LEADER, 5, 0.5),
        observe(0, LEADER, 5, 0.5, TIMEOUT),
        observe(0, LEADER, 5, 3.0, TIMEOUT),
        observe(0, LEADER, 5, 0.5, REFUSED),
        observe(0, FOLLOWER, 5, 0.5),
    ]
    yield from itertools.product(own, others, peers(2))


def confirms(peer: Observation) -> bool:
    status = peer.raft
    return status is not None and (status.state, status.term) == (FOLLOWER, 5) and peer.failure is None


def contradicts(peer: Observation) -> bool:
    status = peer.raft
    if status is None or peer.failure is not None or NOW - peer.seen > 10:
        return False
    return (status.state in (LEADER, FOLLOWER) and status.term == 6) or (status.state, status.term) == (LEADER, 5)


def test_leadership_is_correct_in_every_state_of_three_servers() -> None:
    """Compare the leadership decision with an independent, plain statement of its rules."""
    counts = dict.fromkeys(Role, 0)
    members = members_of(3)
    for own, one, two in all_states():
        result = leadership(own, (one, two), members, NOW, LIMITS)
        counts[result.role] += 1
        assert own.raft is not None
        if own.failure is REFUSED:
            expected = Role.GONE
        elif own.raft.state is FOLLOWER or contradicts(one) or contradicts(two):
            expected = Role.FOLLOWS
        elif NOW - own.seen > 2 or not any(confirms(peer) and NOW - peer.seen <= 1.2 for peer in (one, two)):
            expected = Role.UNCONFIRMED
        else:
            expected = Role.LEADS
        assert result.role is expected, (own, one, two, result)
        assert result.reason
        if result.leads:
            assert NOW - result.confirmed <= 1.2
            assert services_run(result, NEVER, NOW, LIMITS)
        # No peer that observes this leader considers itself the leader too.
        if result.leads and one.raft is not None and one.failure is None:
            other = leadership(one, (own, two), members, NOW, LIMITS)
            assert not other.leads
    assert min(counts.values()) > 300


# When the services that run only on the leader may run


@pytest.mark.parametrize(
    ("result", "since", "run"),
    [
        (Role.LEADS, None, True),
        (Role.LEADS, 100.0, True),
        (Role.FOLLOWS, 0.0, False),
        (Role.GONE, 0.0, False),
        (Role.UNCONFIRMED, 0.0, True),
        (Role.UNCONFIRMED, 10.0, True),
        (Role.UNCONFIRMED, 10.1, False),
        (Role.UNCONFIRMED, None, False),
    ],
)
def test_leader_services_run_only_if_a_quorum_recently_confirmed_the_leadership(
    result: Role, since: float | None, run: bool
) -> None:
    confirmed = NEVER if since is None else NOW - since
    assert services_run(Leadership(result, "", 5), confirmed, NOW, LIMITS) is run


# Routing of writes and reads

LEADS = Leadership(Role.LEADS, "one1 is the leader in term 5", 5, NOW)
FREE_DISK = (10**9, 10**10)


def refuse_writes(
    result: Leadership = LEADS,
    database: str = "",
    written: float = 0.5,
    disk: tuple[int, int] | None = FREE_DISK,
    disk_age: float = 1.0,
    limits: Limits = LIMITS,
) -> str:
    return write_refusal(result, database, NOW - written, disk, NOW - disk_age, NOW, limits)


def test_writes_require_a_leader_with_a_writable_database() -> None:
    assert refuse_writes() == ""
    assert refuse_writes(Leadership(Role.FOLLOWS, "one1 is follower in term 5")) == "one1 is follower in term 5"
    assert refuse_writes(Leadership(Role.UNCONFIRMED, "only 1 of 3")) == "only 1 of 3"
    assert refuse_writes(database="connection refused") == "the database does not accept writes: connection refused"
    assert refuse_writes(written=3.0) == ""
    assert refuse_writes(written=3.1) == "last successful database write: 3.1 s ago"
    assert write_refusal(LEADS, "", NEVER, FREE_DISK, NOW, NOW, LIMITS) == "last successful database write: never"


def test_writes_wait_until_new_leader_has_replicated_its_log() -> None:
    """Only the previous leader's records delay writes, and only early in the new term."""
    new = replace(raft(LEADER), log_term=4, commit=8)

    def refusal(status: RaftStatus | None, ago: float = 1.0) -> str:
        return catching_up(replace(observe(0, LEADER), raft=status, entered=NOW - ago), NOW)

    assert refusal(new) == "one1 is the leader in term 5 but is still replicating 2 records"
    assert [refusal(replace(new, commit=10)), refusal(replace(new, log_term=5)), refusal(new, 10.1), refusal(None)] == [
        ""
    ] * 4
    assert catching_up(replace(observe(0, LEADER), raft=new), NOW) == ""


def test_writes_require_free_disk_space() -> None:
    minimum = 128 * 1024 * 1024
    assert refuse_writes(disk=(minimum, 10**12)) == ""
    assert (
        refuse_writes(disk=(minimum - 1, 10**12))
        == f"only {minimum - 1} bytes of disk space are free, and the minimum is {minimum}"
    )
    assert "last successful check of free disk space" in refuse_writes(disk=None)
    assert "30.1 s ago" in refuse_writes(disk_age=30.1)
    tenth = Limits(disk_share=0.1)
    assert min_free_bytes(10**10, tenth) == 10**9
    assert refuse_writes(disk=(10**9 - 1, 10**10), limits=tenth) != ""
    assert refuse_writes(disk=(10**9, 10**10), limits=tenth) == ""


def refuse_reads(own: Observation, *peers: Observation, readable: float = 0.5, size: int = 3) -> str:
    return read_refusal(own, NOW - readable, peers, members_of(size), NOW, LIMITS)


@pytest.mark.parametrize("state", [LEADER, FOLLOWER, CANDIDATE])
def test_reads_require_contact_with_a_quorum(state: ServerState) -> None:
    assert refuse_reads(observe(0, state), observe(1, CANDIDATE, 9, age=2.0), observe(2, None)) == ""
    assert "only 1 of 3 servers" in refuse_reads(observe(0, state), observe(1, FOLLOWER, age=2.1), observe(2, None))
    assert "only 1 of 3" in refuse_reads(observe(0, state), observe(1, FOLLOWER, failure=REFUSED), observe(2, None))


def test_returning_server_serves_no_reads_until_it_has_caught_up() -> None:
    own, leader = observe(0, FOLLOWER), observe(1, LEADER)

    def ahead(records):
        return replace(leader, raft=replace(leader.raft, commit=own.raft.log_index + records))

    assert refuse_reads(own, ahead(30_000)) == "one1 is 30000 records behind the leader one2"
    assert refuse_reads(own, ahead(200)) == ""


def test_reads_require_a_working_local_oned() -> None:
    own, peer = observe(0, FOLLOWER), observe(1, LEADER)
    assert "is not running" in refuse_reads(replace(own, failure=REFUSED), peer)
    assert "has not reported its state yet" in refuse_reads(observe(0, None), peer)
    assert "last reported its state 2.1 s ago" in refuse_reads(observe(0, FOLLOWER, age=2.1), peer)
    assert "last successful read from oned on one1: 6.1 s ago" in refuse_reads(own, peer, readable=6.1)
    assert "runs in solo mode" in refuse_reads(observe(0, SOLO), peer)
    assert refuse_reads(observe(0, SOLO), size=1) == ""
    assert "only 1 of 3" in refuse_reads(own, own, own), "a server does not count as its own peer"


def test_zone_is_leaderless_without_a_recent_leader_response() -> None:
    assert not leaderless([observe(0, FOLLOWER), observe(1, LEADER, age=0.9)], NOW, 1.0)
    assert leaderless([observe(0, FOLLOWER), observe(1, LEADER, age=1.1)], NOW, 1.0)
    assert leaderless([observe(0, FOLLOWER), observe(1, LEADER, failure=REFUSED)], NOW, 1.0)
    assert leaderless([observe(0, FOLLOWER), observe(1, CANDIDATE), observe(2, None)], NOW, 1.0)
    assert not leaderless([observe(0, SOLO)], NOW, 1.0)
