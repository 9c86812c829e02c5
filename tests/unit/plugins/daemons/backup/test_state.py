"""When a run is due, and the stored state that decides it."""

from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup.state import State, is_due
from hypothesis import given, settings
from hypothesis import strategies as st

from .samples import DONE, NOW, START


@pytest.mark.parametrize(
    ("state", "request_id", "due"),
    [
        pytest.param(DONE, "", False, id="done"),
        pytest.param(DONE, "new", True, id="requested"),
        pytest.param(replace(DONE, request="old"), "old", False, id="request already served"),
        pytest.param(State(since=START + 1), "", False, id="enabled after the scheduled time"),
        pytest.param(State(since=START - 1), "", True, id="first, or interrupted"),
        pytest.param(replace(DONE, control_run=0), "", True, id="only the control plane failed"),
        pytest.param(replace(DONE, vms_run=0, finished=NOW - 60), "", False, id="failed just now"),
        pytest.param(replace(DONE, vms_run=0), "", True, id="failed an hour ago"),
    ],
)
def test_stored_backup_state_and_schedule_determine_whether_a_run_is_due(state, request_id, due):
    assert is_due(state, request_id, ["02:00"], NOW) == due


@settings(max_examples=100)
@given(st.text(max_size=200), st.integers(0, 2**40))
def test_backup_state_round_trips_without_characters_that_oned_interprets(error, moment):
    state = State(saved=moment, timings="1.2.3_" * 999, vms_error=error)
    assert State.parse(state.serialize()) == state
    assert not set('"\\\n<$') & set(state.serialize())
    assert isinstance(State.parse(error), State)
