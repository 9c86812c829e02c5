# SPDX-License-Identifier: Apache-2.0
"""A migration may take as long as it makes progress."""

from __future__ import annotations

import random
from collections.abc import Callable
from dataclasses import replace

import pytest

from plugins.module_utils._migration.progress import Job, Limits, Progress, parse_job

GIB = 1 << 30
SIZE = 64 * GIB
# A link of 1 Gbit/s needs ten minutes for one pass.
RATE = SIZE // 600
LIMITS = Limits(total=0, stall=300, idle=1800)
JOB = """Job type:         Unbounded
Operation:        Outgoing migration
Time elapsed:     91204        ms
Data processed:   9.500 GiB
Data remaining:   512.000 MiB
Data total:       64.000 GiB
Memory processed: 9.500 GiB
Dirty rate:       0            pages/s
Auto converge throttle: 30
"""


def test_outgoing_migration_is_parsed():
    job = parse_job(JOB)
    assert job == Job(19 * GIB // 2, GIB // 2, SIZE, 30)
    assert str(job) == "9728 MiB sent, 512 of 65536 MiB left, guest slowed by 30 %"


@pytest.mark.parametrize("text", ["", "Job type:         None        \n", JOB.replace("Outgoing migration", "Backup")])
def test_other_jobs_are_no_migration(text):
    assert parse_job(text) is None


def test_damaged_output_never_raises():
    chance = random.Random(4)
    for _case in range(500):
        job = parse_job("".join(chance.choice(":\n.9 ") if chance.random() < 0.02 else char for char in JOB))
        assert job is None or min(job.sent, job.remaining, job.total, job.throttle) >= 0


def find_end(sample: Callable[[int], Job], limits: Limits = LIMITS) -> tuple[int, str]:
    """Return when and why the wait for a migration that never finishes is over."""
    progress = Progress(0, 0, 0)
    for now in range(10, 100_000, 10):
        progress = replace(progress.observe(sample(now), now), heard=now)
        if reason := progress.find_timeout(limits, now, transfers=True):
            return now, reason
    raise AssertionError("the wait never ends")


def test_stalled_migration_ends_after_the_stall_timeout():
    assert find_end(lambda now: Job(RATE * min(now, 100), GIB, SIZE)) == (400, "has made no progress for 300 s")


def test_migration_that_copies_the_same_memory_again_and_again_ends_after_four_passes():
    assert find_end(lambda now: Job(RATE * now, SIZE - RATE * now % SIZE, SIZE))[0] == 4 * 600 + 300


def test_migration_ends_after_five_minutes_at_full_throttle():
    ended = find_end(lambda now: Job(RATE * now, GIB, SIZE, min(99, now // 1200 * 10)))
    assert ended == (10 * 1200 + 300, "has slowed the guest by 99 % for 300 s")


@pytest.mark.parametrize(("size", "rate"), [(96 << 20, 20_000), (128 * GIB, 500_000)])
def test_migration_that_crawls_over_a_lossy_link_ends(size, rate):
    assert find_end(lambda now: Job(rate * now, size - rate * now, size)) == (310, "has made no progress for 300 s")


@pytest.mark.parametrize(("size", "rate"), [(6 * GIB, 1 << 20), (2048 * GIB, 10 << 20)])
def test_migration_with_a_low_bandwidth_limit_is_awaited(size, rate):
    ended = find_end(lambda now: Job(rate * now, size - rate * now, size), Limits(5000, 300, 1800))
    assert ended == (5000, "has not finished in 5000 s")


def test_migration_survives_an_outage_of_its_link():
    ended = find_end(lambda now: Job(RATE * (min(now, 100) + max(now - 350, 0)), GIB, SIZE), Limits(2000, 300, 1800))
    assert ended == (2000, "has not finished in 2000 s")


def test_copy_of_a_disk_that_the_guest_outruns_ends():
    assert find_end(lambda now: Job(RATE * now, SIZE, SIZE + RATE * now))[0] < 3000


@pytest.mark.parametrize(
    ("passes", "throttle", "pause"),
    [(1, 0, 300), (1, 20, 300), (1, 30, 600), (1, 60, 1200), (1, 99, 2000), (2, 0, 600), (4, 0, 2000)],
)
def test_pause_grows_with_the_throttle_and_the_passes(passes, throttle, pause):
    job = Job(passes * SIZE, GIB, SIZE, throttle)
    assert Progress(0, 0, 0).observe(job, 1).select_pause(job, 2000) == pause


def test_total_limit_ends_a_migration_that_makes_progress():
    assert find_end(lambda now: Job(now, GIB, SIZE), Limits(20, 300, 1800)) == (20, "has not finished in 20 s")


def test_vm_that_transfers_nothing_gets_the_idle_timeout():
    assert [bool(Progress(0, 0, now).find_timeout(LIMITS, now, transfers=False)) for now in (1799, 1800)] == [
        False,
        True,
    ]


def test_long_preparation_does_not_count_as_a_stalled_transfer():
    assert not Progress(0, 0, 900).observe(Job(), 900).find_timeout(LIMITS, 900, transfers=True)
