# SPDX-License-Identifier: Apache-2.0
"""The policy for discretionary stops of oned and OSDs."""

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._raft.stop_policy import (
    LeaderStops,
    Stop,
    back_off,
    find_objection,
    has_quorum_without,
)


@pytest.mark.parametrize(
    ("working", "servers", "expected"),
    [
        ("abc", 3, True),
        ("bc", 3, True),
        ("ab", 3, False),
        ("abb", 3, False),
        ("a", 1, False),
        ("ab", 2, False),
        ("abc", 4, False),
        ("abc", 5, False),
        ("abcd", 5, True),
    ],
)
def test_only_the_other_servers_count_towards_the_quorum(working, servers, expected):
    assert has_quorum_without("a", working, servers) is expected


@pytest.mark.parametrize("stop", Stop)
def test_only_a_handover_ignores_the_pause(stop):
    assert not find_objection(stop)
    assert find_objection(stop, needed=True)
    assert find_objection(stop, waiting=True)
    assert bool(find_objection(stop, paused=True)) is (stop is not Stop.HANDOVER)


def test_wait_doubles_up_to_its_limit():
    assert [back_off(60, repeats, 200) for repeats in (0, 1, 2, 5000)] == [60, 120, 200, 200]


def test_refused_stop_does_not_delay_the_next():
    stops = LeaderStops(Stop.STEP_DOWN)
    assert not stops.grant(0, needed=True)
    assert not stops.grant(1, needed=False, paused=True)
    assert [now for now in range(2, 1000) if stops.grant(now, needed=False)] == [2, 302, 902]
