"""The log evaluation detects outages, lost writes and duplicated writes."""

from __future__ import annotations

import dataclasses

import pytest

from tests.support.client.calls import Call, Kind, Outcome, from_lines
from tests.support.client.evaluation import (
    Fault,
    compare_writes,
    find_avoidable_failures,
    measure_pause,
    measure_service,
)


def make(kind: Kind, sent: float, outcome: Outcome, took: float = 0.02, name: str = "") -> Call:
    """Build a call whose default name is derived from its send time."""
    return Call(kind, name or f"p-{sent:g}", "http://fe1:2633/RPC2", sent, sent + took, outcome)


FAULT = Fault(ordered=10.0, hit=10.5)
TRIAL = [
    make("write", 9.0, "acknowledged"),
    make("write", 9.8, "acknowledged"),
    make("write", 10.2, "acknowledged"),  # the fault has not taken effect yet: the old leader still responds
    make("write", 10.4, "unknown", took=1.5),
    make("write", 12.0, "failed"),
    make("write", 15.0, "acknowledged", took=0.5),
    make("write", 40.5, "acknowledged"),
]


def test_outage_lasts_from_fault_injection_to_the_first_successful_call_sent_after_the_fault() -> None:
    """A success before the fault takes effect does not count: it came from the server that was about to fail."""
    service = measure_service(TRIAL, "write", FAULT)
    assert service.outage == pytest.approx(5.5)
    assert service.before == 2
    assert service.watched == pytest.approx(30.02)
    assert service.counts == {"acknowledged": 5, "unknown": 1, "failed": 1}


def test_successful_call_sent_before_the_fault_does_not_end_the_outage() -> None:
    """A response in flight when the fault takes effect says nothing about the zone afterwards."""
    calls = [make("write", 10.4, "acknowledged", took=1.0), make("write", 14.0, "acknowledged")]
    assert measure_service(calls, "write", FAULT).outage == pytest.approx(4.02)


def test_outage_without_recovery_is_none_not_zero() -> None:
    """If the service never recovers, the longest gap extends to the end of the client's log."""
    service = measure_service(TRIAL[:5], "write", FAULT)
    assert service.outage is None
    assert service.longest_gap == pytest.approx(12.02 - 10.22)


def test_longest_gap_includes_a_second_outage_after_an_early_success() -> None:
    calls = [make("write", moment, "acknowledged") for moment in (9.0, 11.0, 31.0)]
    service = measure_service(calls, "write", FAULT)
    assert service.outage == pytest.approx(1.02)
    assert service.longest_gap == pytest.approx(20.0)


def test_read_and_write_outages_are_measured_separately() -> None:
    calls = [*TRIAL, make("read", 10.6, "acknowledged")]
    assert measure_service(calls, "read", FAULT).outage == pytest.approx(0.62)
    assert measure_service(calls, "write", FAULT).outage == pytest.approx(5.5)


def test_empty_client_log_does_not_count_as_a_recovery() -> None:
    """A client that made no call must not count as proof that the service recovered."""
    service = measure_service([], "write", FAULT)
    assert (service.outage, service.watched, service.before) == (None, 0.0, 0)


def test_service_pause_is_measured_from_the_first_failed_call_to_the_next_success() -> None:
    """The pause includes neither successful calls between the fault and the first failure, nor earlier failures."""
    calls = [make("write", 8.0, "failed"), make("write", 10.1, "acknowledged"), make("write", 10.2, "unknown", 1.5)]
    calls += [make("write", 10.3, "failed"), make("write", 12.4, "acknowledged"), make("write", 13.0, "acknowledged")]
    pause = measure_pause(calls, "write", FAULT)
    assert pause.failing == pytest.approx(2.22)
    assert pause.gap == pytest.approx(2.30)
    assert pause.failed == 2


def test_single_successful_call_between_failures_does_not_hide_a_longer_outage() -> None:
    """A server that stops gracefully answers some calls between failures."""
    calls = [make("write", moment, "failed") for moment in (10.0, 10.4, 10.6)]
    calls += [make("write", moment, "acknowledged") for moment in (10.2, 13.6)]
    assert measure_pause(calls, "write", FAULT).failing == pytest.approx(3.22)


def test_service_pause_is_zero_without_failed_calls_and_none_without_recovery() -> None:
    """A failed call that was in flight when the fault took effect counts as the start of an outage."""
    assert measure_pause([make("write", 11.0, "acknowledged")], "write", FAULT).failing == 0
    assert measure_pause([make("write", 9.9, "unknown", took=1.5)], "write", FAULT).failing is None


def test_late_call_at_the_end_of_the_log_is_not_an_outage() -> None:
    """Writes recovered, and the client stopped while the last one was in flight."""
    calls = [make("write", 10.6, "failed"), make("write", 13.0, "acknowledged")]
    assert measure_pause([*calls, make("write", 20.0, "unknown", 1.0)], "write", FAULT).failing == pytest.approx(2.42)
    assert measure_pause([*calls, make("write", 20.0, "unknown", 2.5)], "write", FAULT).failing is None


HELD = ["p-9", "p-9.8", "p-10.2", "p-15", "p-40.5", "somebody-elses", "somebody-elses"]


def test_write_check_passes_if_every_database_has_each_acknowledged_write_once() -> None:
    ledger = compare_writes(TRIAL, {"fe1": HELD, "fe2": HELD}, "p-")
    assert ledger.sound
    assert len(ledger.acknowledged) == 5
    assert ledger.applied_unacknowledged == frozenset()


def test_acknowledged_write_missing_from_one_database_is_reported() -> None:
    ledger = compare_writes(TRIAL, {"fe1": HELD, "fe2": [name for name in HELD if name != "p-15"]}, "p-")
    assert not ledger.sound
    assert ledger.missing == {"fe1": frozenset(), "fe2": frozenset({"p-15"})}


@pytest.mark.parametrize("name", ["p-15", "p-10.4"])
def test_duplicated_write_is_reported_whether_acknowledged_or_not(name: str) -> None:
    """The client never retries, so two rows with one name mean that the zone applied a write twice."""
    ledger = compare_writes(TRIAL, {"fe1": [*HELD, name, name], "fe2": HELD}, "p-")
    assert not ledger.sound
    assert ledger.repeated["fe1"] == {name}


def test_applied_write_with_unknown_outcome_is_allowed_and_counted() -> None:
    ledger = compare_writes(TRIAL, {"fe1": [*HELD, "p-10.4"], "fe2": [*HELD, "p-10.4"]}, "p-")
    assert ledger.sound
    assert ledger.applied_unacknowledged == {"p-10.4"}


def test_write_check_fails_on_a_document_that_the_client_never_wrote() -> None:
    """If another writer used the client's name prefix, the comparison with the databases cannot be trusted."""
    assert not compare_writes(TRIAL, {"fe1": [*HELD, "p-999"]}, "p-").sound


def test_client_log_with_duplicate_document_names_is_rejected() -> None:
    """Without unique names, a duplicated write could not be distinguished from two writes."""
    with pytest.raises(ValueError, match="twice"):
        compare_writes([*TRIAL, make("write", 50.0, "acknowledged", name="p-9")], {"fe1": HELD}, "p-")


def test_call_round_trips_through_its_log_line() -> None:
    """Empty lines of the client's log are skipped. Any other line that is not a call is an error."""
    assert from_lines([TRIAL[3].to_line() + "\n", "\n"]) == [TRIAL[3]]
    with pytest.raises(TypeError):
        from_lines(['{"kind": "write"}'])


def test_long_timeout_client_may_lose_only_calls_on_the_failed_server() -> None:
    """The client must not lose a call that reached no server, or one sent after the balancers detected the failure."""
    calls = [
        make("write", 9.0, "acknowledged"),
        make("write", 10.4, "unknown", took=1.0, name="in flight"),
        dataclasses.replace(make("write", 10.6, "unknown", name="503"), reason="incomplete response: HTTP 503, x"),
        make("write", 13.0, "unknown", name="late"),
    ]
    assert [call.name for call in find_avoidable_failures(calls, FAULT)] == ["503", "late"]
    assert [call.name for call in find_avoidable_failures(calls)] == ["in flight", "503", "late"]
