# SPDX-License-Identifier: Apache-2.0
"""Checks of the backups."""

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import backup

from ..clouds import DAY, NOW, Fault, check, check_texts, fails, says

STATUS = {"at": NOW, "saved": NOW - 7200, "overdue": False, "error": "", "restored": "", "total": 2, "without": []}
MISSING = {"id": 7, "name": "web", "saved": None, "overdue": True, "reason": "has a virtiofs disk"}
LEADER = ("fe1", "healthy", "leader")


def reports(**changes):
    return says("fe1", "backup", status={**STATUS, **changes}, age=3)


FAULTS: dict[str, Fault] = {
    "the service is stopped": (
        fails("fe2", "backup", "it is not running"),
        ["backup_service_down"],
        "degraded",
        ("fe2", "degraded", "backup service down"),
    ),
    "the service hangs": (
        says("fe1", "backup", status=STATUS, age=500),
        ["backup_service_down"],
        "degraded",
        ("fe1", "degraded", "backup service down"),
    ),
    "the last run failed": (reports(error="The repository is full"), ["backup_failed"], "healthy", LEADER),
    "no backup for days": (reports(saved=NOW - 3 * DAY, overdue=True), ["backup_overdue"], "degraded", LEADER),
    "a VM has no backup": (reports(without=[MISSING]), ["vms_without_backup"], "healthy", LEADER),
    "a restore is pending": (reports(restored="abcd1234"), ["restore_unconfirmed"], "healthy", LEADER),
}


@pytest.mark.parametrize("fault", FAULTS)
def test_fault_is_reported(fault):
    check(FAULTS[fault])


def test_messages_match_the_recorded_text(fixtures):
    check_texts(fixtures / "cloud/verdicts/backup.txt", FAULTS, backup.KINDS)
