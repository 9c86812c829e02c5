# SPDX-License-Identifier: Apache-2.0
"""Start times and time windows of scheduled backups."""

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._backup.schedule import (
    is_open,
    last_start,
    longest_open_interval,
)

from tests.unit.plugins.daemons.backup.samples import HOUR, START


def test_last_scheduled_backup_time_may_be_on_the_previous_day():
    assert last_start(["02:00", "22:30"], START - 1) == START - 3.5 * HOUR
    assert last_start(["02:00", "22:30"], START) == START


@pytest.mark.parametrize(("window", "hours"), [("03:00-05:00", [3, 4]), ("23:00-02:00", [23, 24, 25])])
def test_window_includes_its_start_and_not_its_end(window, hours):
    assert [hour for hour in range(2, 26) if is_open(window, START + (hour - 2) * HOUR)] == hours


@pytest.mark.parametrize(
    ("times", "window", "hours"),
    [
        (["02:00"], "", 24),
        (["02:00"], "22:00-06:00", 8),
        (["12:00"], "22:00-06:00", 8),
        (["02:00", "14:00"], "01:00-06:00", 4),
        (["08:00", "14:00"], "22:00-06:00", 8),
    ],
)
def test_time_for_a_round_is_the_open_part_of_an_interval(times, window, hours):
    assert longest_open_interval(times, window) == hours * HOUR
