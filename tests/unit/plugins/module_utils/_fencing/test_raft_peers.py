# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

from dataclasses import replace
from itertools import permutations
from typing import Literal, get_args

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._api.model import RaftStatus, ServerState
from ansible_collections.nebula.ha.plugins.module_utils._fencing.raft_peers import Fence, PeerState, Snapshot

NOW, LIMIT = 10.0, 0.8
FENCED = {"one1": Fence("a", 5)}
# The fenced leader has responded again, and all servers have been polled since.
RESUMED = {"one1": Fence("a", 5, awake=9.5)}


def raft(state: ServerState, term: int) -> RaftStatus:
    return RaftStatus(0, state, term, -1, 9, 9, term, -1)


OLD_LEADER, OLD_FOLLOWER = raft(ServerState.LEADER, 5), raft(ServerState.FOLLOWER, 5)
NEW_FOLLOWER, CANDIDATE, NEW_LEADER = (
    raft(state, 6) for state in (ServerState.FOLLOWER, ServerState.CANDIDATE, ServerState.LEADER)
)


def old_leader(
    heard: float, state: RaftStatus | None = OLD_LEADER, start: str = "a", refused: bool = False
) -> PeerState:
    return PeerState("one1", state, heard, start, heard, 1.0, refused)


def other_peer(state: RaftStatus | None = OLD_FOLLOWER, heard: float = 9.9, since: float = 1.0) -> PeerState:
    return PeerState("one2", state, heard, "b", heard, since)


def snapshot(*peers: PeerState, own: RaftStatus | None = OLD_FOLLOWER) -> Snapshot:
    """Build the view that one3, the local server, has of its peers."""
    return Snapshot(own, 9.9, peers, 2, NOW, LIMIT)


@pytest.mark.parametrize(
    ("peer", "expected"),
    [
        (old_leader(9.3), {}),
        (old_leader(9.1), FENCED),
        (old_leader(9.1, OLD_FOLLOWER), {}),
        (old_leader(9.1, None), {}),
        # A leader whose oned has no start ID is not fenced: its restart, which lifts the fence, could not be detected.
        (old_leader(9.1, start=""), {}),
        (old_leader(9.1, refused=True), {}),
    ],
)
def test_only_an_unresponsive_leader_is_fenced(peer: PeerState, expected: dict[str, Fence]) -> None:
    assert snapshot(peer, other_peer()).fences({}) == expected


@pytest.mark.parametrize(
    "other",
    [
        pytest.param(other_peer(heard=9.2), id="just partitioned from both peers"),
        pytest.param(other_peer(since=9.9), id="reconnected, but only one peer has responded"),
        pytest.param(other_peer(since=9.2, heard=10.0), id="reconnected, but a lost poll has not timed out"),
        pytest.param(other_peer(heard=2.0), id="long partitioned from both peers"),
    ],
)
def test_isolated_server_fences_no_peer(other: PeerState) -> None:
    assert snapshot(old_leader(9.1), other).fences({}) == {}


def test_leader_that_froze_while_a_follower_was_down_is_fenced_after_the_followers_return() -> None:
    assert snapshot(old_leader(2.0), other_peer(heard=1.5), own=CANDIDATE).fences({}) == {}
    assert snapshot(old_leader(2.0), other_peer(since=8.0), own=CANDIDATE).fences({}) == FENCED
    assert snapshot(old_leader(2.0), other_peer(since=9.9), own=CANDIDATE).fences({}) == {}
    assert snapshot(old_leader(2.0), other_peer(since=9.9), own=NEW_LEADER).fences({}) == FENCED


@pytest.mark.parametrize(("start", "stays"), [("a", True), ("restarted", False), ("", False)])
def test_new_agent_fences_the_leader_that_a_peer_reports_until_it_has_restarted(start: str, stays: bool) -> None:
    unknown, reporter = old_leader(float("-inf"), None, ""), replace(other_peer(NEW_FOLLOWER), overtaken=("a",))
    assert snapshot(unknown, other_peer(NEW_FOLLOWER), own=NEW_LEADER).fences({}) == {}
    frozen = snapshot(unknown, reporter, own=NEW_LEADER)
    fences = frozen.fences({})
    # An empty start ID would stop every oned that is about to start.
    assert (list(fences), frozen.overtaken(fences)) == (["one1"], ())
    resumed = snapshot(old_leader(9.9, start=start), reporter, own=NEW_LEADER)
    for _poll in range(3):
        fences = resumed.fences(fences)
        assert (list(fences), resumed.overtaken(fences)) == ((["one1"], ("a",)) if stays else ([], ()))


@pytest.mark.parametrize("fences", [FENCED, {"one1": Fence("", 0)}])
def test_report_of_a_dead_leader_fences_no_unresponsive_follower(fences: dict[str, Fence]) -> None:
    reporter, silent = replace(other_peer(NEW_LEADER), overtaken=("a",)), replace(other_peer(heard=5.0), name="one4")
    assert snapshot(old_leader(2.0), reporter, silent).fences(fences) == fences


@pytest.mark.parametrize(
    ("peer", "other", "expected"),
    [
        # The old leader became unresponsive again.
        (old_leader(2.0), OLD_FOLLOWER, FENCED),
        (old_leader(2.0), NEW_LEADER, FENCED),
        # The old leader resumed, and may have stepped down, but it is the same oned with the same records.
        (old_leader(9.9), NEW_LEADER, RESUMED),
        (old_leader(9.9, NEW_FOLLOWER), NEW_LEADER, RESUMED),
        (old_leader(9.9, None), NEW_LEADER, RESUMED),
        # No successor to the fenced leader was elected.
        (old_leader(9.9), OLD_FOLLOWER, {}),
        # The old leader's oned restarted, or its host rebooted.
        (old_leader(9.9, NEW_FOLLOWER, "b"), NEW_LEADER, {}),
        (old_leader(9.9, None, ""), NEW_LEADER, {}),
        # The old leader's agent restarts, and has yet to learn whether oned must stop.
        (old_leader(2.0, refused=True), NEW_LEADER, RESUMED),
        (old_leader(2.0, refused=True), OLD_FOLLOWER, {}),
    ],
)
def test_old_leader_is_unfenced_once_its_oned_restarts_or_if_no_successor_was_elected(
    peer: PeerState, other: RaftStatus, expected: dict[str, Fence]
) -> None:
    assert snapshot(peer, other_peer(other)).fences(RESUMED) == expected


Event = Literal["election", "one1 is polled", "one1 responds", "one2 is polled", "one3 is polled", "snapshot"]
EVENTS: tuple[Event, ...] = (*get_args(Event), "snapshot")


def test_leader_that_resumes_after_an_election_stays_fenced_in_any_event_order() -> None:
    """A server may poll its own oned and the other follower before the election, and the old leader after it."""
    unsafe_orders, lifted = [], 0
    for order in set(permutations(EVENTS)):
        polled = {"one1": 0.0, "one2": 0.0, "one3": 0.0}
        known = {"one2": OLD_FOLLOWER, "one3": OLD_FOLLOWER}
        heard, fences, elected, behind = -LIMIT * 100, FENCED, False, False
        for now, event in enumerate(order, 1):
            server = event[:4]
            if event == "election":
                elected = True
            elif event == "one1 responds":
                heard, behind = polled["one1"], elected
            elif event == "snapshot":
                one1 = PeerState("one1", OLD_LEADER, heard, "a", heard, heard)
                one2 = PeerState("one2", known["one2"], polled["one2"], "b", now, -100.0)
                fences = Snapshot(known["one3"], polled["one3"], [one1, one2], 2, now, 50.0).fences(fences)
                if not fences:
                    lifted += 1
                    unsafe_orders += [order] if behind else []
            else:
                polled[server] = now
                if elected and server in known:
                    known[server] = NEW_LEADER if server == "one2" else NEW_FOLLOWER
    assert unsafe_orders == []
    assert lifted > 0


def test_fence_is_dropped_when_server_leaves_inventory() -> None:
    assert snapshot(other_peer(NEW_LEADER)).fences(FENCED) == {}


@pytest.mark.parametrize(
    ("own", "other", "must_stop"),
    [
        (OLD_FOLLOWER, other_peer(), False),
        (NEW_FOLLOWER, other_peer(NEW_LEADER), True),
        (None, other_peer(NEW_LEADER, heard=2.0), True),
        # A quorum is in a newer term, so a leader may be elected before any poll shows it.
        (NEW_FOLLOWER, other_peer(CANDIDATE), True),
        (CANDIDATE, other_peer(), True),
        # A single candidate cannot win, and the resumed leader may have to keep leading.
        (CANDIDATE, other_peer(None), False),
        (CANDIDATE, other_peer(NEW_FOLLOWER, heard=9.1), False),
        (None, other_peer(CANDIDATE), False),
    ],
)
def test_fenced_leader_must_stop_once_a_successor_may_have_been_elected(
    own: RaftStatus | None, other: PeerState, must_stop: bool
) -> None:
    resumed = snapshot(old_leader(9.9), other, own=own)
    assert resumed.overtaken(RESUMED) == (("a",) if must_stop else ())
    assert ("one1" in resumed.fences(RESUMED)) is must_stop
