"""When and how much is pruned and verified."""

import random

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup import upkeep
from ansible_collections.nebula.ha.plugins.daemons.backup.upkeep import Check, Pruning

from .samples import DAY, HOUR, NOW

LINK = 100 * 10**6 // 8


@pytest.mark.parametrize(
    ("days_ahead", "uploading", "make_room", "due"),
    [
        (0.5, False, False, False),
        (0, False, False, True),
        (0.5, False, True, True),
        (400, False, False, True),
        (-20, True, True, False),
        (-21, True, False, True),
    ],
)
def test_prune_is_due_by_date_or_request_and_waits_three_weeks_for_an_upload(days_ahead, uploading, make_room, due):
    record = Pruning(NOW + days_ahead * DAY, 14 * DAY)
    assert upkeep.is_prune_due(record, NOW, uploading=uploading, make_room=make_room) == due


@pytest.mark.parametrize(("size", "days"), [(0, 1), (10**8, 1), (10**11, 32), (10**13, 256)])
def test_daily_checks_cover_a_repository_and_each_takes_less_than_an_hour(size, days):
    parts = {upkeep.select_part(count, size // upkeep.PACK, upkeep.budget(0)) for count in range(5, 5 + days)}
    assert parts == {f"{part}/{days}" for part in range(1, days + 1)}
    assert size / days / LINK < HOUR


def test_low_bandwidth_limit_makes_the_checked_part_smaller():
    assert upkeep.select_part(0, 10**11 // upkeep.PACK, upkeep.budget(128)) == "1/256"


def test_records_survive_the_zone_and_edits_never_raise():
    rng = random.Random(1)
    for _ in range(200):
        records = {f"vms/job_{n}": Check(*rng.choices(range(2**31), k=4)) for n in range(rng.randrange(4))}
        text = upkeep.serialize(records, "abc")
        assert upkeep.parse(text, "abc", Check) == records
        assert upkeep.parse(text, "another", Check) == {}
        cut = rng.randrange(len(text))
        edited = text[:cut] + rng.choice("-&=%x²") + text[cut + 1 :]
        assert len(upkeep.parse(edited, "abc", Check)) <= len(records)
