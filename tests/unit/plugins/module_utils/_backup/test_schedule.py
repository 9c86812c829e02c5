# SPDX-License-Identifier: Apache-2.0
"""Start times of scheduled backups."""

from ansible_collections.nebula.ha.plugins.module_utils._backup.schedule import last_start

from tests.unit.plugins.daemons.backup.samples import HOUR, START


def test_last_scheduled_backup_time_may_be_on_the_previous_day():
    assert last_start(["02:00", "22:30"], START - 1) == START - 3.5 * HOUR
    assert last_start(["02:00", "22:30"], START) == START
