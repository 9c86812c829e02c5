"""Single steps of the Raft state machine: the real oned's behaviour, and how it differs without oned's bugs."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable
from dataclasses import replace

import pytest

from lab.standin.oned.raft import (
    NO_OP,
    RECORDED,
    Action,
    NotLeader,
    Quirks,
    Raft,
    Record,
    Replicate,
    Response,
    Role,
    Send,
    State,
    Timers,
    VoteRequest,
)
from lab.standin.tests.simulated.network import MemoryDisk

TIMERS = Timers(election=5.0, broadcast=0.5, warmup=15.0)
SAFE_TAIL = replace(RECORDED, stale_tail=False)


def server(me: int = 0, members: Iterable[int] = (0, 1, 2), records: Iterable[int] = (), applied: int = 0) -> Raft:
    """Return a server whose log has one record for each term in `records`."""
    disk = MemoryDisk(Counter())
    for index, term in enumerate(records, 1):
        disk.append(Record(index, term, f"sql {index}"))
        disk.term = max(disk.term, term)
    disk.applied = applied
    return Raft(me, members, TIMERS, disk, 100.0, lambda: 0.5, SAFE_TAIL)


def sent(raft: Raft, kind: type[Action]) -> list[Action]:
    return [action for action in raft.take() if isinstance(action, kind)]


def elect(raft: Raft) -> None:
    raft.tick(120.0)
    (ask,) = sent(raft, VoteRequest)
    assert isinstance(ask, VoteRequest)
    raft.vote_answered(120.0, ask, Response(True, 0))
    assert raft.state is State.LEADER


def record(index: int, term: int, prev_term: int, commit: int = 0, leader: int = 1) -> Replicate:
    return Replicate(leader, commit, term, index, term, index - 1, prev_term, f"sql {index} of {term}")


def heartbeat(term: int, commit: int, commit_term: int) -> Replicate:
    return Replicate(1, commit, term, 0, 0, commit, commit_term, "")


def test_first_election_starts_after_the_startup_delay_plus_the_election_timeout() -> None:
    raft = server()
    assert raft.wakeup() == 120.0
    raft.tick(119.9)
    assert raft.state is State.FOLLOWER
    raft.tick(120.0)
    assert (raft.status()["STATE"], raft.status()["VOTEDFOR"]) == (State.CANDIDATE, 0)


def test_votes_are_requested_sequentially_until_quorum() -> None:
    raft = server(members=range(5))
    raft.tick(120.0)
    asked = []
    for ok in (False, True, True):
        (ask,) = sent(raft, VoteRequest)
        assert isinstance(ask, VoteRequest)
        asked.append(ask.peer)
        raft.vote_answered(120.0, ask, Response(ok, 0, "" if ok else "Already voted for another candidate"))
    assert asked == [1, 2, 3]
    assert raft.state is State.LEADER
    assert not sent(raft, VoteRequest)


def test_losing_candidate_reports_no_vote_and_retries_after_a_random_delay() -> None:
    raft = server()
    raft.tick(120.0)
    for _ in range(2):
        (ask,) = sent(raft, VoteRequest)
        assert isinstance(ask, VoteRequest)
        raft.vote_failed(121.0, ask, "refused")
    assert raft.wakeup() == 123.5
    assert (raft.status()["STATE"], raft.status()["VOTEDFOR"], raft.disk.voted_for) == (1, -1, 0)
    raft.tick(123.5)
    assert raft.disk.term == 2


def test_vote_response_has_the_previous_term_and_keeps_the_election_timer() -> None:
    raft = server(records=[3])
    assert raft.vote(101.0, 7, 1, 1, 3) == Response(True, 3)
    assert raft.disk.term == 7
    assert raft.wakeup() == 120.0
    assert raft.vote(102.0, 7, 2, 9, 9) == Response(False, 7, "Already voted for another candidate")
    assert raft.vote(102.0, 7, 1, 1, 3).ok
    assert raft.vote(102.0, 6, 2, 9, 9) == Response(False, 7, "Candidate's term is outdated")


@pytest.mark.parametrize(("index", "term"), [(1, 2), (9, 1), (0, 2)])
def test_outdated_candidate_gets_no_vote_but_deposes_leader(index: int, term: int) -> None:
    raft = server(records=[1, 2])
    elect(raft)
    assert raft.vote(121.0, 9, 1, index, term) == Response(False, 3, "Candidate's log is outdated")
    assert (raft.state, raft.disk.term, raft.disk.voted_for) == (State.FOLLOWER, 9, -1)
    assert Role(leader=False) in raft.take()
    # The deposed leader waits a whole election timeout before it becomes a candidate.
    assert raft.wakeup() == 126.0


def test_single_server_zone_commits_records_without_peers() -> None:
    raft = server(members=[0])
    raft.tick(120.0)
    assert raft.state is State.LEADER
    assert raft.propose(120.0, "sql") == raft.commit == 1


def test_new_leader_appends_a_no_op_only_if_its_log_ends_in_uncommitted_records() -> None:
    committed = server(records=[1, 1], applied=2)
    elect(committed)
    assert (committed.disk.last(), committed.commit, committed.ready_index) == ((2, 1), 2, 2)
    uncommitted = server(records=[1, 1], applied=1)
    elect(uncommitted)
    assert (uncommitted.disk.last(), uncommitted.commit, uncommitted.ready_index) == ((3, 2), 1, 3)
    filler = uncommitted.disk.record(3)
    assert filler is not None
    assert filler.sql == NO_OP


def test_older_records_commit_only_with_record_of_current_term() -> None:
    raft = server(records=[1, 1], applied=0)
    elect(raft)
    (first,) = [send for send in sent(raft, Send) if isinstance(send, Send) and send.message.index and send.peer == 1]
    assert isinstance(first, Send)
    raft.replicate_answered(121.0, Send(1, Replicate(0, 0, 2, 2, 1, 1, 1, "sql 2")), Response(True, 2))
    assert raft.commit == 0
    assert first.message.sql == NO_OP
    raft.replicate_answered(121.0, first, Response(True, 2))
    assert raft.commit == 3


def test_leader_backtracks_one_record_per_request_for_a_lagging_follower() -> None:
    raft = server(records=[1, 1, 1], applied=3)
    elect(raft)
    raft.take()
    assert raft.propose(121.0, "new") == 4
    asked = []
    for _ in range(3):
        send = next(s for s in sent(raft, Send) if isinstance(s, Send) and s.peer == 1)
        asked.append(send.message.index)
        raft.replicate_answered(121.0, send, Response(False, 2, "Error loading previous log record"))
    assert asked == [4, 3, 2]
    send = next(s for s in sent(raft, Send) if isinstance(s, Send) and s.peer == 1)
    assert (send.message.index, send.message.prev_index, send.message.prev_term) == (1, 0, 0)
    for index in (2, 3, 4):
        raft.replicate_answered(121.0, send, Response(True, 2))
        send = next(s for s in sent(raft, Send) if isinstance(s, Send) and s.peer == 1)
        assert send.message.index == index
    raft.replicate_answered(121.0, send, Response(True, 2))
    assert raft.commit == 4


def test_leader_resends_a_rejected_record_after_a_delay() -> None:
    raft = server(records=[1, 1], applied=2)
    elect(raft)
    raft.take()
    raft.propose(121.0, "new")
    send = next(s for s in sent(raft, Send) if isinstance(s, Send) and s.peer == 1)
    raft.replicate_answered(121.0, send, Response(False, 2, "Record 3 is committed here with another term"))
    assert not sent(raft, Send)
    raft.tick(124.0)
    assert send in sent(raft, Send)


def test_record_that_timed_out_is_resent_once_the_follower_responds_to_a_heartbeat() -> None:
    raft = server(applied=0)
    elect(raft)
    beat = next(s for s in sent(raft, Send) if isinstance(s, Send) and s.peer == 1)
    raft.propose(121.0, "new")
    lost = next(s for s in sent(raft, Send) if isinstance(s, Send) and s.peer == 1)
    raft.replicate_failed(121.0, lost, "timed out")
    assert not sent(raft, Send)
    raft.replicate_answered(121.2, beat, Response(True, 1))
    assert [s.message.index for s in sent(raft, Send) if isinstance(s, Send)] == [1]


def test_server_reset_makes_replication_to_that_peer_continue_after_the_leaders_last_record() -> None:
    raft = server(records=[1, 1], applied=2)
    elect(raft)
    raft.propose(121.0, "a")
    raft.take()
    raft.reset(121.0, 2)
    assert not sent(raft, Send)
    raft.propose(121.0, "b")
    assert [s.message.index for s in sent(raft, Send) if isinstance(s, Send) and s.peer == 2] == [4]


def test_follower_replaces_stale_tail_but_not_committed_records() -> None:
    raft = server(records=[1, 1, 1], applied=1)
    assert raft.replicate(101.0, record(3, 2, 2)) == Response(False, 2, "Error loading previous log record")
    assert raft.replicate(101.0, record(2, 2, 1, commit=2)).ok
    assert (raft.disk.last(), raft.commit) == ((2, 2), 2)
    raft.replicate(101.0, record(3, 2, 2, commit=3))
    refused = raft.replicate(102.0, Replicate(1, 3, 3, 3, 3, 2, 2, "other"))
    assert not refused.ok
    assert raft.disk.term_at(3) == 2


def test_heartbeat_advances_the_commit_index_only_if_the_logs_match() -> None:
    raft = server(records=[1, 1], applied=0)
    assert raft.replicate(101.0, heartbeat(2, 2, 2)).ok
    assert raft.commit == 0
    raft.replicate(101.0, heartbeat(2, 1, 1))
    assert raft.commit == 1
    # The real oned's heartbeat has 0 as its previous index and term, which do not identify a log.
    raft.replicate(101.0, Replicate(1, 2, 2, 0, 0, 0, 0, ""))
    assert raft.commit == 1


def test_restarted_server_reports_commit_0_until_the_first_heartbeat() -> None:
    raft = server(records=[1, 1], applied=2)
    assert raft.status()["COMMIT"] == 0
    raft.replicate(101.0, heartbeat(1, 2, 1))
    assert raft.status()["COMMIT"] == 2


def test_outdated_leader_is_rejected_with_current_term() -> None:
    raft = server(records=[5])
    assert raft.replicate(101.0, record(2, 4, 5)) == Response(False, 5, "Leader term (4) is outdated (5)")
    assert raft.leader is None


def test_follower_ignores_a_record_whose_index_and_term_it_already_has() -> None:
    raft = server(records=[1], applied=1)
    assert raft.replicate(101.0, Replicate(1, 1, 1, 2, 1, 1, 1, "by hand")).ok
    assert raft.replicate(101.0, Replicate(1, 1, 1, 2, 1, 1, 1, "the leader's")).ok
    assert raft.disk.record(2) == Record(2, 1, "by hand")


def test_only_the_leader_accepts_new_records_and_it_can_step_down() -> None:
    raft = server()
    with pytest.raises(NotLeader):
        raft.propose(101.0, "sql")
    elect(raft)
    raft.take()
    raft.resign(121.0)
    assert sent(raft, Role) == [Role(leader=False)]
    assert raft.state is State.FOLLOWER


def test_quorum_follows_membership_changes() -> None:
    raft = server(members=[0])
    raft.tick(120.0)
    raft.set_members([0, 1])
    raft.propose(121.0, "waits")
    assert raft.commit == 0
    raft.set_members([0])
    assert raft.commit == 1
    raft.set_members([1, 2])
    raft.propose(122.0, "led from outside")
    for send in sent(raft, Send):
        assert isinstance(send, Send)
        raft.replicate_answered(122.0, send, Response(False, 1, "Error loading previous log record"))
    assert raft.commit == 1


def test_follower_that_granted_a_vote_still_times_out_and_wins_the_next_term() -> None:
    """Voting does not reset the timer, so equal timeouts elect two leaders in consecutive terms."""
    first, second = server(1), server(2)
    first.tick(120.0)
    (ask, *_) = sent(first, VoteRequest)
    assert isinstance(ask, VoteRequest)
    first.vote_failed(120.0, ask, "refused")
    (ask,) = sent(first, VoteRequest)
    assert isinstance(ask, VoteRequest)
    first.vote_answered(120.01, ask, second.vote(120.005, ask.term, 1, ask.log_index, ask.log_term))
    assert (first.state, first.disk.term) == (State.LEADER, 1)
    second.tick(120.007)
    ask = next(ask for ask in sent(second, VoteRequest) if isinstance(ask, VoteRequest))
    second.vote_failed(120.01, ask, "refused")
    ask = next(ask for ask in sent(second, VoteRequest) if isinstance(ask, VoteRequest))
    second.vote_answered(120.02, ask, first.vote(120.015, ask.term, 2, ask.log_index, ask.log_term))
    assert (second.state, second.disk.term, first.state) == (State.LEADER, 2, State.FOLLOWER)


def test_follower_checks_its_election_timeout_at_fixed_intervals() -> None:
    disk = MemoryDisk(Counter())
    raft = Raft(0, (0, 1, 2), Timers(5.0, 0.5, 15.0, 0.05), disk, 100.0, lambda: 0.5, SAFE_TAIL)
    assert raft.wakeup() == pytest.approx(120.025)
    raft.replicate(101.01, heartbeat(1, 0, 0))
    assert raft.wakeup() == pytest.approx(106.025)
    raft.tick(raft.wakeup())
    assert raft.state is State.CANDIDATE


# The recording of a partitioned leader that rejoins with a pending write (facts/ex-leader-tail-overwritten).
# Servers 0 to 2 are fe1 to fe3. Records 1 to 3 of term 16 are 751 to 753, record 4 is the pending one, and records 4 to
# 11 of term 17 are the new leader's. A row is (index, term, applied).
OLD = [(1, 16, 1), (2, 16, 1), (3, 16, 1)]
NEW = [(index, 17) for index in range(4, 12)]


class TrackedServer:
    """A server that tracks its applied records, as oned does."""

    def __init__(self, records: Iterable[int], quirks: Quirks) -> None:
        self.raft = server(0, records=records, applied=3)
        self.raft.quirks = quirks
        self.applied = {(index, 16) for index in (1, 2, 3)}

    def receive(self, message: Replicate) -> bool:
        answer = self.raft.replicate(101.0, message)
        disk = self.raft.disk
        while disk.applied < self.raft.commit and (record := disk.record(disk.applied + 1)) is not None:
            self.applied.add((record.index, record.term))
            disk.applied = record.index  # type: ignore[misc]
        return answer.ok

    def rows(self) -> list[tuple[int, int, int]]:
        last, _ = self.raft.disk.last()
        terms = [(index, self.raft.disk.term_at(index) or 0) for index in range(1, last + 1)]
        return [(index, term, int((index, term) in self.applied)) for index, term in terms]


def rejoin(quirks: Quirks, heartbeat_first: bool) -> list[tuple[int, int, int]]:
    """Return the former leader's log after it rejoins, receiving either a heartbeat or a record first."""
    row = TrackedServer([16, 16, 16, 16], quirks)
    assert row.rows() == [*OLD, (4, 16, 0)]
    beat = Replicate(1, 11, 17, 0, 0, 0, 0, "") if quirks.stale_tail else heartbeat(17, 11, 17)
    records = [Replicate(1, 11, 17, index, 17, index - 1, 16 if index == 4 else 17, "new") for index, _ in NEW]
    # The former leader rejects the new leader's last record as too far ahead, so replication steps back to the first
    # one that fits.
    assert not row.receive(records[-1])
    if heartbeat_first:
        assert row.receive(beat)
        # The former leader commits up to its own last record, or to the last one that it shares with the new leader.
        assert row.raft.commit == (4 if quirks.stale_tail else 3)
    assert all(row.receive(record) for record in records)
    assert row.receive(beat)
    return row.rows()


def test_former_leader_applies_all_records_if_a_record_arrives_before_a_heartbeat() -> None:
    assert rejoin(RECORDED, heartbeat_first=False) == [*OLD, *((index, 17, 1) for index, _ in NEW)]


def test_former_leader_skips_a_record_if_a_heartbeat_arrives_first() -> None:
    """6 of 6 isolated real leaders skipped a record. Only the log's `applied` column shows the gap."""
    assert rejoin(RECORDED, heartbeat_first=True) == [*OLD, (4, 17, 0), *((index, 17, 1) for index, _ in NEW[1:])]
    whole = [*OLD, *((index, 17, 1) for index, _ in NEW)]
    assert rejoin(SAFE_TAIL, heartbeat_first=True) == rejoin(SAFE_TAIL, heartbeat_first=False) == whole


def test_leader_deposed_during_a_freeze_may_send_its_pending_record_in_the_newer_term() -> None:
    """Observed on 1 of 31 frozen real leaders.

    A follower that accepts the stale record drops those committed since the freeze.
    """
    resumed = server(records=[1, 1], applied=2)
    resumed.quirks = RECORDED
    elect(resumed)
    resumed.propose(121.0, "pending")
    beat = next(s for s in sent(resumed, Send) if isinstance(s, Send))
    resumed.random = lambda: 0.0
    resumed.replicate_answered(140.0, beat, Response(False, 3))
    borrowed = [s.message for s in sent(resumed, Send) if isinstance(s, Send)]
    assert [(message.term, message.index, message.record_term) for message in borrowed] == [(3, 3, 2)] * 2
    other = server(1, records=[1, 1, 3, 3, 3], applied=5)
    other.quirks = RECORDED
    other.disk.save_vote(3, 2)
    assert other.replicate(140.0, borrowed[0]).ok
    assert other.disk.last() == (3, 2)


def test_heartbeat_has_zero_prev_index_and_term_like_the_real_oned() -> None:
    for quirks, prev in ((RECORDED, (0, 0)), (SAFE_TAIL, (2, 1))):
        raft = server(records=[1, 1], applied=2)
        raft.quirks = quirks
        elect(raft)
        beat = next(s for s in sent(raft, Send) if isinstance(s, Send)).message
        assert (beat.commit, beat.prev_index, beat.prev_term) == (2, *prev)
