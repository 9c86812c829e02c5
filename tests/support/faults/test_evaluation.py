"""Evaluation of the observations of a failover drill."""

from __future__ import annotations

import dataclasses
from collections.abc import Mapping

import pytest

from tests.support.faults import evaluation
from tests.support.faults.drill import ABORTS, DATABASE, FAULTS, FROZEN, KILLED, cases, chosen
from tests.support.faults.evaluation import Observation, Record
from tests.support.zone.raft import CANDIDATE, FOLLOWER, LEADER, Server

CONF = """
# RAFT = [ ELECTION_TIMEOUT_MS = 9999 ]
FEDERATION = [ SERVER_ID = 1 ]
RAFT = [
    LIMIT_PURGE = 100000,  # ELECTION_TIMEOUT_MS = 1
    ELECTION_TIMEOUT_MS = "3000",
    BROADCAST_TIMEOUT_MS = 500
]
OTHER = [ ELECTION_TIMEOUT_MS = 8000 ]
"""


def raft_status(state: int, term: int) -> Server:
    return Server(0, state, term, 9, 9, {})


def observations(*seen: object) -> list[Observation]:
    """Build observations one second apart, starting at time 100."""
    return [Observation(100.0 + second, value) for second, value in enumerate(seen)]


def test_election_timeout_is_read_from_the_raft_block() -> None:
    """Comments and other blocks of oned.conf are ignored. A file with no RAFT block, or with two, is rejected."""
    assert evaluation.raft_block(CONF)["ELECTION_TIMEOUT_MS"] == 3000
    assert evaluation.raft_block("RAFT=[LIMIT_PURGE=1,ELECTION_TIMEOUT_MS=2000]")["ELECTION_TIMEOUT_MS"] == 2000
    for broken in ("", CONF + CONF):
        with pytest.raises(AssertionError, match="RAFT blocks"):
            evaluation.raft_block(broken)


BEHIND = (
    "Vote not granted from follower 2: [one.zone.voterequest] Candidate's log is outdated\nNo leader found, starting"
)
VOTED = "Vote not granted from follower 0: [one.zone.voterequest] Already voted for another candidate"


@pytest.mark.parametrize(
    ("logs", "expected"),
    [
        ({}, False),
        ({"b": "", "c": "Got majority of votes"}, False),
        ({"b": BEHIND}, False),
        ({"b": "", "c": VOTED}, True),
    ],
)
def test_split_vote_is_detected_in_the_logs(logs: Mapping[str, str], expected: bool) -> None:
    """A candidate that lost because its log was outdated is not a split vote."""
    assert evaluation.collided(logs) == expected


def test_elected_server_is_the_first_leader_in_a_higher_term() -> None:
    """Candidates, leaders of the old term and unresponsive servers do not count as the newly elected leader."""
    seen = observations(
        {"a": None, "b": raft_status(FOLLOWER, 4)},
        {"a": raft_status(LEADER, 4), "b": raft_status(CANDIDATE, 5)},
        {"a": None, "b": raft_status(LEADER, 5)},
        {"a": raft_status(LEADER, 6), "b": raft_status(FOLLOWER, 6)},
    )
    assert evaluation.elected(seen, 4) == ("b", 102.0)
    assert evaluation.elected(seen[:2], 4) is None


UP, DOWN = {"flow": "active", "gate": "active"}, {"flow": "inactive", "gate": "failed"}
PART = {"flow": "active", "gate": "activating"}


def test_systemd_units_are_classified_as_all_running_or_all_stopped() -> None:
    """A starting or stopping unit counts as neither running nor stopped, as do the units of an unresponsive host."""
    assert [evaluation.all_run(units) for units in (UP, PART, DOWN, None, {})] == [True, False, False, False, False]
    assert [evaluation.none_runs(units) for units in (UP, PART, DOWN, None, {})] == [False, False, True, False, False]


def test_holds_since_returns_the_time_from_which_the_condition_stayed_true() -> None:
    """An early success that did not last is ignored. A condition that is false at the end never held."""
    assert evaluation.holds_since(observations(DOWN, UP, PART, UP, UP), evaluation.all_run) == 103.0
    assert evaluation.holds_since(observations(UP, UP), evaluation.all_run) == 100.0
    assert evaluation.holds_since(observations(DOWN, UP, None, UP), evaluation.all_run) == 101.0
    assert evaluation.holds_since(observations(UP, None), evaluation.all_run) is None
    assert evaluation.holds_since([], evaluation.all_run) is None


def test_server_counts_as_receiving_traffic_while_haproxy_reports_it_up() -> None:
    """`UP 1/2` counts as up, and so does a server that HAProxy does not list. Polls without a response are ignored."""
    seen = observations({"api/a": "UP"}, {"api/a": "UP 1/2"}, {"api/a": "DOWN"}, {"api/a": "MAINT"}, {}, None)
    assert [observation.at for observation in evaluation.taken(seen, "api/a")] == [100.0, 101.0, 104.0]


RECORD = Record("default", KILLED, 0, "a", "b", 4.0, 4.4, 4.5, 0.2, 1, False, 3.0, 0, 200, 0, 45, 2)


def test_median_outage_is_compared_with_the_limit_per_fault() -> None:
    """Only trials of the given profile and fault count. The check fails without trials, or if an outage never ended."""
    slow, never = dataclasses.replace(RECORD, failing=5.2), dataclasses.replace(RECORD, failing=None)
    assert RECORD.ratio == pytest.approx(1.1)
    limits = {KILLED: 1.2}
    assert evaluation.broken([RECORD, RECORD, slow], "default", limits) == []
    assert "1.30" in evaluation.broken([RECORD, slow, slow], "default", limits)[0]
    assert evaluation.broken([RECORD, never, never], "default", limits)
    assert "no trial" in evaluation.broken([dataclasses.replace(RECORD, profile="fast")], "default", limits)[0]
    assert "no trial" in evaluation.broken([RECORD], "default", {FROZEN: 1.5})[0]


def test_drill_trials_are_selected_by_profiles_and_environment_variables() -> None:
    """Each fault runs as often as its timing profile says, by default once. One trial also runs the slow checks."""
    found = cases("default:2,upstream", 3)
    assert [case.profile for case in found].count("default") == 2 * len(FAULTS)
    assert [case.profile for case in found].count("upstream") == 3 * (len(FAULTS) - len(DATABASE))
    assert [case for case in found if case.thorough] == [next(case for case in found if case.fault == KILLED)]
    assert len({str(case) for case in found}) == len(found)
    found = chosen({})
    assert {case.profile for case in found} == {"default"}
    assert [(case.fault, case.thorough) for case in found] == [(fault, fault == KILLED) for fault in FAULTS]
    assert {case.fault for case in chosen({"DRILL_FAULTS": ABORTS, "DRILL_TRIALS": "4"})} == {ABORTS}
    with pytest.raises(ValueError, match="DRILL_FAULTS names"):
        chosen({"DRILL_FAULTS": "leader on holiday"})
