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


def test_migration_is_awaited_while_auto_converge_slows_the_guest_further():
    ended, _reason = find_end(lambda now: Job(RATE * now, GIB, SIZE, min(99, now // 1200 * 10)))
    assert ended == 10 * 1200 + 4 * 600 + 300


def test_total_limit_ends_a_migration_that_makes_progress():
    assert find_end(lambda now: Job(now, GIB, SIZE), Limits(20, 300, 1800)) == (20, "has not finished in 20 s")


def test_vm_that_transfers_nothing_gets_the_idle_timeout():
    assert [bool(Progress(0, 0, now).find_timeout(LIMITS, now, transfers=False)) for now in (1799, 1800)] == [
        False,
        True,
    ]


def test_long_preparation_does_not_count_as_a_stalled_transfer():
    assert not Progress(0, 0, 900).observe(Job(), 900).find_timeout(LIMITS, 900, transfers=True)
