# SPDX-License-Identifier: Apache-2.0
"""The timers that each profile gives a server of each rank."""

from __future__ import annotations

import itertools

import pytest
from ansible.errors import AnsibleFilterError
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.raft_timers import raft_timers
from ansible_collections.nebula.ha.plugins.plugin_utils._raft.timing import (
    OWN,
    PROFILES,
    UPSTREAM,
    is_set,
    parse_integer,
    timers,
)

EMPTY = dict.fromkeys(OWN, "")


@pytest.mark.parametrize(
    ("profile", "elections", "broadcast", "call"),
    [
        ("default", [4000, 5000, 6000, 7000, 8000], 500, 500),
        ("fast", [2000, 3000, 4000, 5000, 6000], 500, 500),
        ("upstream", [5000] * 5, 500, 1000),
    ],
)
def test_timing_profile_gives_each_server_its_raft_timers_by_position(
    profile: str, elections: list[int], broadcast: int, call: int
) -> None:
    by_rank = [timers(profile, rank, EMPTY) for rank in range(5)]
    assert [timer["election_timeout_ms"] for timer in by_rank] == elections
    assert {(timer["broadcast_timeout_ms"], timer["xmlrpc_timeout_ms"]) for timer in by_rank} == {(broadcast, call)}


@pytest.mark.parametrize("profile", [name for name in PROFILES if name != UPSTREAM])
def test_election_timeouts_are_staggered(profile: str) -> None:
    by_rank = [timers(profile, rank) for rank in range(9)]
    for one, other in itertools.pairwise(by_rank):
        assert other["election_timeout_ms"] - one["election_timeout_ms"] >= one["xmlrpc_timeout_ms"] + 300
    assert all(timer["election_timeout_ms"] % 1000 == 0 for timer in by_rank)
    assert all(timer["election_timeout_ms"] >= 4 * timer["broadcast_timeout_ms"] for timer in by_rank)


def test_fast_profile_detects_a_new_leader_within_3500_ms() -> None:
    """After the leader of rank 0 dies, its successor waits 3 s. Its agent's next probe then informs the balancers."""
    fast = timers("fast", 1)
    assert fast["election_timeout_ms"] + fast["probe_interval_ms"] <= 3500
    assert all(timers(name)["probe_interval_ms"] >= 200 for name in PROFILES)  # each probe is a call to oned


def test_explicit_raft_timers_override_the_timing_profile() -> None:
    overrides = {**EMPTY, "election_timeout_ms": "3000", "election_timeout_step_ms": 2000, "xmlrpc_timeout_ms": 700}
    found = timers("fast", 2, overrides)
    assert (found["election_timeout_ms"], found["broadcast_timeout_ms"], found["xmlrpc_timeout_ms"]) == (7000, 500, 700)
    assert timers("fast", 2, {"broadcast_timeout_ms": None}) == timers("fast", 2)


def test_raft_timers_filter_parses_and_validates_input() -> None:
    assert raft_timers("fast") == timers("fast")
    assert raft_timers("default", "2", EMPTY)["election_timeout_ms"] == 6000
    for profile, overrides, phrase in (
        ("quick", {}, "no timing profile 'quick'"),
        ("fast", {OWN[0]: "x"}, "not an integer"),
    ):
        with pytest.raises(AnsibleFilterError, match=phrase):
            raft_timers(profile, 0, overrides)
    with pytest.raises(AnsibleFilterError):
        raft_timers("fast", "first")


def test_blank_timer_value_counts_as_unset_and_only_whole_numbers_are_parsed() -> None:
    assert [is_set(value) for value in (None, "", " ", 0, "0", False)] == [False, False, False, True, True, True]
    assert [parse_integer(value) for value in (5, "5", " 5 ", -5, "-5", "5.0", 5.0, True, "", None)] == [
        *(5, 5, 5, -5, -5),
        *(None, None, None, None, None),
    ]
