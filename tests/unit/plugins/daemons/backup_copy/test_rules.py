# SPDX-License-Identifier: Apache-2.0
"""The protected copy's listing and retention."""

import random
from pathlib import PurePosixPath

from ansible_collections.nebula.ha.plugins.daemons.backup_copy import rules

DAY, START = 86400, 1_800_000_000
PACK = f"vms/job_1/data/ab/{'ab' * 32}"


def test_listing_yields_no_path_outside_the_repositories():
    rng, line = random.Random(1), f"12;{PACK}"
    assert rules.parse_listing(f"{line}\n3;vms/1/locks/{'a' * 64}\n") == {PACK: 12}
    for _ in range(2000):
        at = rng.randrange(len(line) + 1)
        text = line[:at] + rng.choice(["/", "../", "/..", "\n", ";", "-", "7", "\0"]) + line[at + rng.randrange(3) :]
        for path, size in rules.parse_listing(text).items():
            assert (size >= 0, PurePosixPath(path).parts[0], "." in path, path.count("/")) == (True, "vms", False, 4)


def test_three_years_of_pulls_keep_a_bounded_number_of_generations():
    kept = set()
    for day in range(1100):
        kept.add(rules.name_generation(START + day * DAY, complete=True))
        kept -= rules.find_expired(kept, 5, 3)
    dates = ["2029-11-01", "2029-12-01", "2030-01-01", *(f"2030-01-{day}" for day in range(14, 19))]
    assert [name[:10] for name in sorted(kept)] == dates


def test_incomplete_generations_expire_but_displace_no_complete_one():
    names = [rules.name_generation(START + day * DAY, complete=day < 3) for day in range(100)]
    assert rules.find_expired(names, 3, 0) == set(names[3:-3])


def test_many_pulls_after_a_jump_of_the_clock_count_as_one_day():
    moments = [START, START + DAY, *range(START + 999 * DAY, START + 999 * DAY + 50)]
    assert not rules.find_expired([rules.name_generation(one, complete=True) for one in moments], 3, 0)


def test_each_file_is_scrubbed_once_in_a_cycle():
    for step in (DAY // 4, 8 * DAY):
        pulls = range(START, START + rules.SCRUB_DAYS * DAY, step)
        assert {sum(rules.is_scrub_due(f"{end:02x}", at, at + step) for at in pulls) for end in range(256)} == {1}
