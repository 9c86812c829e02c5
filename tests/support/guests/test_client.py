"""The client's consistency checks, on consistent and inconsistent responses."""

from tests.support.guests.client import Answer, Record, pause, wrong

FIRST, SECOND, THIRD = Record(1, "a"), Record(2, "a"), Record(3, "b")


def answers(*records: Record) -> list[Answer]:
    """Return one response per second."""
    return [Answer(float(second), record) for second, record in enumerate(records)]


def test_disk_records_from_two_consecutive_boots_of_a_vm_count_as_consistent() -> None:
    assert wrong(answers(FIRST, SECOND, THIRD), [FIRST, SECOND, THIRD]) == []


def test_acknowledged_record_missing_from_disk_is_reported() -> None:
    assert wrong(answers(FIRST, SECOND), [FIRST]) == ["record 2 was acknowledged but is not on the disk"]


def test_two_concurrent_instances_of_a_vm_are_detected_in_its_responses_and_on_its_disk() -> None:
    mixed = [FIRST, Record(2, "b"), Record(3, "a")]
    assert wrong(answers(*mixed), mixed) == [
        "two instances of the VM responded alternately",
        "two instances of the VM wrote alternately",
    ]


def test_vm_that_writes_the_same_record_number_twice_is_detected() -> None:
    """A VM that boots from an outdated disk repeats numbers."""
    again = [FIRST, Record(1, "b")]
    assert wrong(answers(*again), again) == ["a record number was repeated"]


def test_vm_downtime_is_the_longest_gap_between_its_responses() -> None:
    assert pause([Answer(1.0, FIRST), Answer(1.5, SECOND), Answer(4.0, THIRD)]) == 2.5
