# SPDX-License-Identifier: Apache-2.0
"""How a rejoining server handles the unapplied records at the end of its Raft log."""

from __future__ import annotations

from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._api.model import (
    Awaited,
    Failure,
    FailureKind,
    LogFacts,
    RaftStatus,
    ServerState,
)
from ansible_collections.nebula.ha.plugins.module_utils._raft.leadership import NEVER, Observation
from ansible_collections.nebula.ha.plugins.module_utils._raft.log_tail import WAIT_TIMEOUT, Peer, Step, decide, outlived

CANDIDATE, FOLLOWER, LEADER = ServerState.CANDIDATE, ServerState.FOLLOWER, ServerState.LEADER


def log(*terms: int, applied: int = 0, first: int = 1) -> LogFacts:
    """Build a log with one record for each of the given terms."""
    begins = [(first + offset, term) for offset, term in enumerate(terms) if offset == 0 or terms[offset - 1] != term]
    return LogFacts(first, first + len(terms) - 1, applied, terms=tuple(begins))


def peer(name: str, own: LogFacts | None, state: ServerState | None = None, term: int = 0) -> Peer:
    """Build a peer whose Raft status matches its log. Without a state, its oned is not running."""
    raft = None
    if state is not None:
        end = (0, 0) if own is None else (own.newest, own.last_term)
        raft = RaftStatus(0, state, term, -1, 0, *end, -1)
    return Peer(name, True, raft, own)


UNRESPONSIVE = Peer("one3")
# The local server led in term 1 and was partitioned with records 4 and 5 unapplied. Its peers moved on to term 2.
LOCAL_LOG = log(1, 1, 1, 1, 1, applied=3)
PEER_LOG = log(1, 1, 1)
LEADER_WITH_STALE_LOG = replace(peer("one2", log(1, 1, 1, 1, 1, 2), LEADER, 2), log=PEER_LOG)


def test_server_with_a_fully_applied_log_starts_without_waiting_for_peers() -> None:
    assert decide(log(1, 1, 1, applied=3), [UNRESPONSIVE, UNRESPONSIVE], 0.0).step is Step.START


@pytest.mark.parametrize(
    ("others", "last"),
    [
        ([peer("one2", log(1, 1, 1, 2), LEADER, 2), peer("one3", log(1, 1, 1, 2), FOLLOWER, 2)], 3),
        # A record that was committed before the partition stays: its quorum may have included this server.
        ([peer("one2", log(1, 1, 1, 1, 2), LEADER, 2), peer("one3", log(1, 1, 1), FOLLOWER, 2)], 4),
        # The new leader has written no record in its term yet.
        ([peer("one2", log(1, 1, 1), LEADER, 2), peer("one3", log(1, 1, 1), FOLLOWER, 2)], 3),
        # Without a leader, one peer's log is enough to identify the uncommitted records.
        ([peer("one2", log(1, 1, 1, 2)), UNRESPONSIVE], 3),
        ([peer("one2", log(1, 1, 1, 2), CANDIDATE, 9), peer("one3", log(1, 1, 1))], 3),
        # The newest of the peers' logs decides which records are removed.
        ([peer("one2", log(1, 1, 1, 1, 2)), peer("one3", log(1, 1, 1, 3))], 3),
        # A purged log is compared as far back as it reaches.
        ([peer("one2", log(1, 2, 2, first=4)), UNRESPONSIVE], 4),
    ],
)
def test_uncommitted_records_are_removed_from_a_rejoining_servers_log(others: list[Peer], last: int) -> None:
    decision = decide(LOCAL_LOG, others, 0.0)
    assert (decision.step, decision.last) == (Step.REMOVE, last)
    assert "Removing uncommitted" in decision.sentence


def test_log_is_truncated_at_the_first_record_whose_term_differs_from_the_peers() -> None:
    own = log(1, 1, 3, 3, applied=2)
    # Both logs have term 3, and the records of one term are identical on all servers.
    assert decide(own, [peer("one2", log(1, 1, 3, 4)), UNRESPONSIVE], 0.0).last == 3
    # The peer's log is shorter than the local one, but ends in a newer term.
    assert decide(own, [peer("one2", log(1, 4)), UNRESPONSIVE], 0.0).last == 2
    # The peer has a record of term 2 where this server has one of term 3: the leader of term 4 lacked it.
    assert decide(own, [peer("one2", log(1, 1, 2, 2, 4)), UNRESPONSIVE], 0.0).last == 2


@pytest.mark.parametrize(
    "others",
    [
        # The term is unchanged, so the leader has all records of that term.
        [peer("one2", log(1, 1, 1, 1, 1, 1), LEADER, 1), peer("one3", log(1, 1, 1), FOLLOWER, 1)],
        # All unapplied records are in the new leader's log.
        [peer("one2", log(1, 1, 1, 1, 1, 2), LEADER, 2), peer("one3", log(1, 1, 1), FOLLOWER, 2)],
        # No leader can be elected without this server.
        [peer("one2", log(1, 1, 1), FOLLOWER, 1), UNRESPONSIVE],
        [peer("one2", log(1, 1, 1), CANDIDATE, 7), UNRESPONSIVE],
        [peer("one2", log(1, 1, 1)), peer("one3", log(1, 1, 1, 1))],
        # The peers' logs no longer reach back this far. The server needs a rebuild, which health reports.
        [peer("one2", log(8, 8, first=70), LEADER, 8), peer("one3", log(8, 8, first=70), FOLLOWER, 8)],
        # The agents report no log, and no oned is running.
        [peer("one2", None), peer("one3", None)],
    ],
)
def test_server_starts_if_no_peer_contradicts_its_records(others: list[Peer]) -> None:
    decision = decide(LOCAL_LOG, others, 0.0)
    assert decision.step is Step.START
    assert "records 4 to 5" in decision.sentence


def test_rejoining_server_with_unapplied_records_waits_indefinitely_without_a_quorum() -> None:
    decision = decide(LOCAL_LOG, [UNRESPONSIVE, Peer("one2")], 1e6)
    assert (decision.step, decision.awaited) == (Step.WAIT, Awaited.MAJORITY)
    assert decision.held.sentence == (
        "Waiting for a quorum to verify unapplied records 4 to 5: one3 and one2 do not respond."
    )
    of_five = [peer("one2", log(1, 1, 1)), UNRESPONSIVE, UNRESPONSIVE, UNRESPONSIVE]
    assert decide(LOCAL_LOG, of_five, 1e6).awaited is Awaited.MAJORITY
    assert decide(LOCAL_LOG, [*of_five[:3], peer("one5", log(1, 1, 1))], 0.0).step is Step.START


@pytest.mark.parametrize(
    ("others", "message"),
    [
        ([peer("one2", PEER_LOG, FOLLOWER, 1), peer("one3", PEER_LOG, CANDIDATE, 2)], "one2 and one3 are electing"),
        # A leader whose agent has not yet read the current term's log, and one whose agent reports no log.
        (
            [LEADER_WITH_STALE_LOG, peer("one3", None, FOLLOWER, 2)],
            "the health agent of the leader one2 has not reported",
        ),
        ([peer("one2", None, LEADER, 2), peer("one3", None, FOLLOWER, 2)], "the health agent of the leader one2"),
        # A partitioned leader does not count: the other peer follows in a newer term.
        ([peer("one2", log(1, 1, 1), LEADER, 1), peer("one3", log(1, 1, 1), FOLLOWER, 2)], "are electing a leader"),
    ],
)
def test_server_starts_with_an_unverified_log_after_the_wait_for_a_leader_times_out(
    others: list[Peer], message: str
) -> None:
    decision = decide(LOCAL_LOG, others, WAIT_TIMEOUT - 1)
    assert (decision.step, decision.awaited) == (Step.WAIT, Awaited.LEADER)
    assert message in decision.sentence
    late = decide(LOCAL_LOG, others, WAIT_TIMEOUT)
    assert late.step is Step.START
    assert "verification timed out after 60 s" in late.sentence


LEADER_STATUS = RaftStatus(0, LEADER, 5, 0, 3, 5, 5, -1)


def test_leader_with_unapplied_records_detects_quorum_loss() -> None:
    own = Observation("one1", "", LEADER_STATUS, 90.0)
    assert outlived(own, LOCAL_LOG, 97.0, 100.1, 3.0)
    assert not outlived(own, LOCAL_LOG, 97.0, 100.0, 3.0), "within the limit"
    assert not outlived(own, log(1, 1, applied=2), 0.0, 100.0, 3.0), "no unapplied records"
    assert not outlived(own, None, 0.0, 100.0, 3.0), "the log is unknown"
    assert not outlived(replace(own, raft=replace(LEADER_STATUS, state=FOLLOWER)), LOCAL_LOG, NEVER, 100.0, 3.0)
    assert not outlived(replace(own, raft=None), LOCAL_LOG, NEVER, 100.0, 3.0)
    assert not outlived(replace(own, failure=Failure(FailureKind.REFUSED, "")), LOCAL_LOG, NEVER, 100.0, 3.0), (
        "oned has exited"
    )
