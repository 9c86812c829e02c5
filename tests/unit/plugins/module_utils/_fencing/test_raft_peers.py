# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

from itertools import permutations
from typing import Literal, get_args

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._api.model import RaftStatus, ServerState
from ansible_collections.nebula.ha.plugins.module_utils._fencing.raft_peers import Fence, PeerState, Snapshot

NOW, LIMIT = 10.0, 0.8
UP = {"one1": Fence("a", 5)}
# The fenced leader has responded again, and all servers have been polled since.
AWAKE = {"one1": Fence("a", 5, awake=9.5)}


def raft(state: ServerState, term: int) -> RaftStatus:
    return RaftStatus(0, state, term, -1, 9, 9, term, -1)


LED, FOLLOWED = raft(ServerState.LEADER, 5), raft(ServerState.FOLLOWER, 5)
FOLLOWS, STANDS, LEADS = (raft(state, 6) for state in (ServerState.FOLLOWER, ServerState.CANDIDATE, ServerState.LEADER))


def sight(heard: float, state: RaftStatus | None = LED, start: str = "a", refused: bool = False) -> PeerState:
    return PeerState("one1", state, heard, start, heard, 1.0, refused)


def another(state: RaftStatus | None = FOLLOWED, heard: float = 9.9, since: float = 1.0) -> PeerState:
    return PeerState("one2", state, heard, "b", heard, since)


def look(*sights: PeerState, own: RaftStatus | None = FOLLOWED) -> Snapshot:
    """Build the snapshot that the third of three servers has."""
    return Snapshot(own, 9.9, sights, 2, NOW, LIMIT)


@pytest.mark.parametrize(
    ("seen", "expected"),
    [
        (sight(9.3), {}),
        (sight(9.1), UP),
        (sight(9.1, FOLLOWED), {}),
        (sight(9.1, None), {}),
        # Without a start ID, the fence could never be lifted.
        (sight(9.1, start=""), {}),
        (sight(9.1, refused=True), {}),
    ],
)
def test_only_an_unresponsive_leader_is_fenced(seen: PeerState, expected: dict[str, Fence]) -> None:
    assert look(seen, another()).fences({}) == expected


@pytest.mark.parametrize(
    "other",
    [
        pytest.param(another(heard=9.2), id="just partitioned from both peers"),
        pytest.param(another(since=9.9), id="reconnected, but only one peer has responded"),
        pytest.param(another(heard=2.0), id="alone"),
    ],
)
def test_isolated_server_fences_no_peer(other: PeerState) -> None:
    assert look(sight(9.1), other).fences({}) == {}


@pytest.mark.parametrize(
    ("seen", "other", "expected"),
    [
        # The old leader became unresponsive again.
        (sight(2.0), FOLLOWED, UP),
        (sight(2.0), LEADS, UP),
        # The old leader resumed, and may have stepped down, but it is the same oned with the same records.
        (sight(9.9), LEADS, AWAKE),
        (sight(9.9, FOLLOWS), LEADS, AWAKE),
        (sight(9.9, None), LEADS, AWAKE),
        # No successor was elected.
        (sight(9.9), FOLLOWED, {}),
        # The old leader's oned restarted, or its host rebooted.
        (sight(9.9, FOLLOWS, "b"), LEADS, {}),
        (sight(9.9, None, ""), LEADS, {}),
        (sight(2.0, refused=True), LEADS, {}),
    ],
)
def test_fence_is_lifted_after_oned_restart_or_without_successor(
    seen: PeerState, other: RaftStatus, expected: dict[str, Fence]
) -> None:
    assert look(seen, another(other)).fences(AWAKE) == expected


Event = Literal["election", "one1 is asked", "one1 answers", "one2 is asked", "one3 is asked", "look"]
EVENTS: tuple[Event, ...] = (*get_args(Event), "look")


def test_leader_that_resumes_after_an_election_stays_fenced_in_any_event_order() -> None:
    """On one3, the polls of one2 and of the local oned may predate the election while that of one1 follows it."""
    slipped, let_in = [], 0
    for order in set(permutations(EVENTS)):
        asked = {"one1": 0.0, "one2": 0.0, "one3": 0.0}
        known = {"one2": FOLLOWED, "one3": FOLLOWED}
        heard, fences, elected, behind = -LIMIT * 100, UP, False, False
        for now, event in enumerate(order, 1):
            server = event[:4]
            if event == "election":
                elected = True
            elif event == "one1 answers":
                heard, behind = asked["one1"], elected
            elif event == "look":
                one1 = PeerState("one1", LED, heard, "a", heard, heard)
                one2 = PeerState("one2", known["one2"], asked["one2"], "b", now, -100.0)
                fences = Snapshot(known["one3"], asked["one3"], [one1, one2], 2, now, 50.0).fences(fences)
                if not fences:
                    let_in += 1
                    slipped += [order] if behind else []
            else:
                asked[server] = now
                if elected and server in known:
                    known[server] = LEADS if server == "one2" else FOLLOWS
    assert slipped == []
    assert let_in > 0


def test_fence_is_dropped_when_server_leaves_inventory() -> None:
    assert look(another(LEADS)).fences(UP) == {}


@pytest.mark.parametrize(
    ("own", "other", "over"),
    [
        (FOLLOWED, another(), False),
        (FOLLOWS, another(LEADS), True),
        (None, another(LEADS, heard=2.0), True),
        # A quorum is in a newer term, so a leader may be elected before any poll shows it.
        (FOLLOWS, another(STANDS), True),
        (STANDS, another(), True),
        # A lone candidate cannot win, and the resumed leader may have to keep leading.
        (STANDS, another(None), False),
        (STANDS, another(FOLLOWS, heard=9.1), False),
        (None, another(STANDS), False),
    ],
)
def test_fenced_oned_must_stop_once_a_successor_is_possible(
    own: RaftStatus | None, other: PeerState, over: bool
) -> None:
    woke = look(sight(9.9), other, own=own)
    assert woke.overtaken(AWAKE) == (("a",) if over else ())
    assert ("one1" in woke.fences(AWAKE)) is over
