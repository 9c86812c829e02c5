# SPDX-License-Identifier: Apache-2.0
"""The budget of attempts."""

from __future__ import annotations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from plugins.daemons.api_gate.throttle import RefusalPace, Throttle

HERE = "192.0.2.7"


@pytest.fixture
def spent():
    throttle = Throttle()
    assert [throttle.reserve(HERE, "alice", str(guess), 0) for guess in range(9)] == [0, 0, 0, 0, 0, 3, 6, 9, None]
    return throttle


@given(st.lists(st.floats(0, 5), max_size=60))
def test_no_timing_gets_more_than_one_guess_in_three_seconds(pauses):
    throttle, now, checked = Throttle(), 0.0, 0
    for guess, pause in enumerate(pauses):
        now += pause
        if (delay := throttle.reserve(HERE, "alice", str(guess), now)) is not None:
            checked += 1
            assert checked <= 5.001 + (now + delay) / 3


@pytest.mark.parametrize("name", ["ALICE", "àlice", "%61lice", "alice@example.org", "EXAMPLE\\alice"])
def test_spellings_of_a_name_share_a_budget(spent, name):
    assert spent.reserve(HERE, name, "guess", 0) is None


def test_known_password_gets_no_faster_answer(spent):
    assert spent.reserve(HERE, "alice", "1", 3) == spent.reserve(HERE, "alice", "guess", 3) == 9


def test_other_users_other_addresses_and_tokens_do_not_wait(spent):
    for attempt in ((HERE, "bob", "a"), ("192.0.2.8", "alice", "a"), (HERE, "alice", "a" * 64)):
        assert spent.reserve(*attempt, 0) == 0


def test_guessed_tokens_are_slowed_without_slowing_the_password():
    throttle = Throttle()
    assert [throttle.reserve(HERE, "alice", f"{guess:064x}", 0) for guess in range(9)][4:] == [0, 3, 6, 9, None]
    assert throttle.reserve(HERE, "alice", "password", 0) == 0


def test_outdated_password_slows_nobody_and_raises_no_alert():
    throttle = Throttle()
    for _ in range(100):
        assert throttle.reserve(HERE, "alice", "old", 0) == throttle.reserve(HERE, "alice", "new", 0) == 0
        throttle.add_failure(HERE, "alice", "old", 0)
    assert throttle.summarize(1) == {"failed_logins": 100, "guessing": []}


def test_one_password_for_many_users_raises_an_alert_for_ten_minutes():
    throttle = Throttle()
    for user in range(20):
        throttle.add_failure(HERE, f"user{user}", "summer", 0)
    assert throttle.summarize(599)["guessing"] == [{"address": HERE, "user": "user0", "count": 20}]
    assert throttle.summarize(600)["guessing"] == []


def test_only_an_address_with_a_stream_of_refusals_waits_for_them():
    pace = RefusalPace()
    delays = [pace.reserve("192.0.2.1", 0.0) for _ in range(1000)]
    assert (any(delays[:40]), all(delays[60:])) == (False, True)
    assert pace.reserve("192.0.2.2", 0.0) == pace.reserve("192.0.2.1", 1.0) == 0
