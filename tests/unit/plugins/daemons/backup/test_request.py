"""The command that requests a backup and waits for it."""

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup import request, run_progress
from ansible_collections.nebula.ha.plugins.daemons.backup.run_progress import PROGRESS_ATTRIBUTE
from ansible_collections.nebula.ha.plugins.daemons.backup.state import REQUEST_ATTRIBUTE, STATE_ATTRIBUTE, State
from ansible_collections.nebula.ha.plugins.daemons.backup.status import RunProgress
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.system import CloudError
from hypothesis import given, settings
from hypothesis import strategies as st

from .oned import Oned
from .samples import DAY, START

RUNNING = RunProgress(START, "saving VM 7", 1, 3, 2**30, 2**40, 7200)
LINE = "The backup is saving VM 7, 1 of 3 VMs done, 1.0 GiB of 1.0 TiB, about 2 h 0 min left."


@pytest.fixture(name="zone")
def fixture_zone(monkeypatch):
    """A zone whose service is alive, and takes two days for a request."""

    def serve():
        state = State.parse(zone.template.get(STATE_ATTRIBUTE, ""))
        if (pending := zone.template[REQUEST_ATTRIBUTE]) != state.accepted:
            state = State(request=state.request, accepted=pending, asked=zone.now)
        elif zone.now >= state.asked + 2 * DAY:
            state = State(request=pending, accepted=pending, asked=state.asked)
        zone.template[STATE_ATTRIBUTE] = state.serialize()
        zone.template[PROGRESS_ATTRIBUTE] = run_progress.serialize(RUNNING, zone.now)

    zone = Oned(START, [])
    zone.on_sleep = serve
    monkeypatch.setattr(request, "time", zone)
    monkeypatch.setattr(request, "POLL_S", 200)
    monkeypatch.setattr(request.Zone, "of_leader", lambda _config: zone)
    return zone


def test_command_shows_progress_for_days_and_lets_a_pending_request_finish_first(zone):
    zone.template[REQUEST_ATTRIBUTE] = "earlier"
    *_lines, last_progress, result = request.back_up(None, 0)
    assert (last_progress, result.startswith("The backup was completed")) == (LINE, True)
    assert zone.now > START + 4 * DAY


def test_named_request_is_made_once_however_often_its_sender_returns(zone):
    assert list(request.back_up(None, DAY + 1000, "mine"))[-1] == LINE
    assert "completed" in list(request.back_up(None, DAY + 1000, "mine"))[-1]


def test_timeout_is_an_error_without_a_named_request(zone):
    with pytest.raises(CloudError, match="Timed out after 600 s"):
        list(request.back_up(None, 600))
    assert zone.template[REQUEST_ATTRIBUTE]


def test_dead_service_is_reported(zone):
    zone.on_sleep = lambda: None
    with pytest.raises(CloudError, match="has not responded"):
        list(request.back_up(None, 0))


@settings(max_examples=50)
@given(st.text(st.characters(codec="utf-8"), min_size=1), st.none() | st.integers(0, 2**50))
def test_progress_round_trips_and_any_attribute_can_be_read(text, number):
    progress = RunProgress(START, text, bytes_total=number or 0, remaining_s=number)
    assert run_progress.parse(run_progress.serialize(progress, START)) == progress
    assert run_progress.describe(run_progress.parse(f"step=x&vms_total={text}"))
