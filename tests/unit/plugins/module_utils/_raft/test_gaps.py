# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._api.model import (
    DatabaseState,
    HostFacts,
    LogFacts,
    RaftStatus,
    ServerState,
)
from ansible_collections.nebula.ha.plugins.module_utils._raft import gaps

LOG = LogFacts(1, 100, 100, terms=((1, 5),))
LEADER, FOLLOWER, CANDIDATE = ServerState.LEADER, ServerState.FOLLOWER, ServerState.CANDIDATE


def effects(*without: int, first: int = 1, last: int = 100, term: int = 5) -> gaps.Effects:
    return gaps.Effects(first, last, tuple((index, term) for index in without))


def raft(state: ServerState, term: int = 5, index: int = 100) -> RaftStatus:
    return RaftStatus(0, state, term, -1, index, index, 5, -1)


@pytest.mark.parametrize(
    ("own", "peer", "refused"),
    [
        pytest.param(effects(10, 20, 30), effects(20), [10, 30], id="refused here"),
        pytest.param(effects(10), effects(10), [], id="no effect anywhere"),
        pytest.param(effects(10), effects(last=9), [], id="not applied there yet"),
        pytest.param(effects(10), effects(first=11), [], id="not watched there"),
        pytest.param(effects(10), gaps.Effects(), [], id="no triggers there"),
        pytest.param(effects(10, term=4), effects(), [], id="another record there"),
        pytest.param(effects(10, 30), effects(20), [10, 30], id="the peer has a gap too"),
    ],
)
def test_record_is_refused_only_if_it_had_an_effect_on_the_peer(own, peer, refused) -> None:
    assert gaps.find_refused(own, peer, LOG) == refused


def test_leader_doubts_only_uncompared_records_of_earlier_terms() -> None:
    assert [gaps.find_doubt(effects(10, 20), *given) for given in ((10, 6), (20, 6), (10, 5))] == [20, 0, 0]


def test_gap_that_was_also_skipped_counts_once() -> None:
    log = gaps.add_gaps(LogFacts(1, 100, 100, (7,), 1), (3, 7, 9), 2)
    assert log == LogFacts(1, 100, 100, (3, 7), 3)


@pytest.mark.parametrize(
    "peer",
    [
        (None, HostFacts(log=LOG)),
        (raft(FOLLOWER), None),
        (raft(FOLLOWER), HostFacts()),
        (raft(FOLLOWER), HostFacts(log=LOG, stall="record 101 is overdue")),
        (raft(ServerState.SOLO), HostFacts(log=LOG)),
        (raft(FOLLOWER, index=99), HostFacts(log=LOG)),
        (raft(FOLLOWER), HostFacts(DatabaseState.REFUSES_WRITES, log=LOG)),
        (raft(FOLLOWER), HostFacts(log=LogFacts(1, 100, 100, (7,), 1))),
    ],
)
def test_peer_in_doubt_is_not_complete(peer) -> None:
    assert gaps.list_complete([peer, (raft(LEADER), HostFacts(log=LOG))], 1100) == [raft(LEADER)]


@pytest.mark.parametrize(
    ("follower", "last_term", "found"),
    [(raft(FOLLOWER), 5, True), (raft(FOLLOWER), 6, False), (raft(FOLLOWER, 6), 5, False), (raft(CANDIDATE), 5, False)],
)
def test_only_a_confirmed_leader_of_a_recent_term_is_copied(follower, last_term, found) -> None:
    assert gaps.find_source([follower, raft(LEADER)], 2, last_term) == (raft(LEADER) if found else None)


@pytest.mark.parametrize(("state", "term"), [(LEADER, 6), (CANDIDATE, 5), (FOLLOWER, 5)])
def test_server_yields_only_to_one_that_can_win_the_election(state, term) -> None:
    assert gaps.find_yielding_term(raft(state), [raft(FOLLOWER)]) == term
    assert gaps.find_yielding_term(raft(state), [raft(FOLLOWER, index=99)]) is None
    assert gaps.find_yielding_term(raft(state), []) is None
