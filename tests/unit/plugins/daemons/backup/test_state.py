"""Which backups are due, and the stored state that decides it."""

from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup.state import Due, State, find_due
from hypothesis import given, settings
from hypothesis import strategies as st

from .samples import DONE, NOW, START


@pytest.mark.parametrize(
    ("state", "request_id", "due"),
    [
        pytest.param(DONE, "", Due(False, False), id="done"),
        pytest.param(DONE, "new", Due(True, True, True), id="requested"),
        pytest.param(replace(DONE, request="old"), "old", Due(False, False), id="request already served"),
        pytest.param(State(since=START + 1), "", Due(False, False), id="enabled after the scheduled time"),
        pytest.param(State(since=START - 1), "", Due(True, True), id="first, or interrupted"),
        pytest.param(replace(DONE, control_run=0), "", Due(False, True), id="only the control plane failed"),
        pytest.param(replace(DONE, vms_run=0, finished=NOW - 60), "", Due(False, False), id="failed just now"),
        pytest.param(replace(DONE, vms_run=0), "", Due(True, True), id="failed an hour ago"),
    ],
)
def test_stored_backup_state_and_schedule_determine_which_backups_are_due(state, request_id, due):
    assert find_due(state, request_id, ["02:00"], NOW) == due


@settings(max_examples=100)
@given(st.text(max_size=200), st.integers(0, 2**40))
def test_backup_state_round_trips_without_characters_that_oned_interprets(error, moment):
    state = State(saved=moment, vms_error=error)
    assert State.parse(state.serialize()) == state
    assert not set('"\\\n<$') & set(state.serialize())
    assert isinstance(State.parse(error), State)
