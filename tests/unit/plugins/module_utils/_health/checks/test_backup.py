# SPDX-License-Identifier: Apache-2.0
"""Health checks of the backups."""

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import backup

from ..clouds import DAY, NOW, Case, assert_catalog_is_covered, assert_reported, probe_fails, probe_returns

STATUS = {"at": NOW, "saved": NOW - 7200, "overdue": False, "error": "", "restored": "", "total": 2, "without": []}
MISSING = {"id": 7, "name": "web", "saved": None, "overdue": True, "reason": "has a virtiofs disk"}
LEADER = ("fe1", "healthy", "leader")


def backup_status(**changes):
    return probe_returns("fe1", "backup", status={**STATUS, **changes}, age=3)


CASES = {
    "the service is stopped": Case(
        probe_fails("fe2", "backup", "it is not running"),
        {"backup_service_down": ["fe2"]},
        "degraded",
        ("fe2", "degraded", "backup service down"),
        ["it is not running"],
    ),
    "the service hangs": Case(
        probe_returns("fe1", "backup", status=STATUS, age=500),
        {"backup_service_down": ["fe1"]},
        "degraded",
        ("fe1", "degraded", "backup service down"),
        ["has stopped reporting"],
    ),
    "the last run failed": Case(
        backup_status(error="The repository is full"),
        {"backup_failed": [None]},
        "healthy",
        LEADER,
        ["The repository is full"],
    ),
    "no backup for days": Case(
        backup_status(saved=NOW - 3 * DAY, overdue=True), {"backup_overdue": [None]}, "degraded", LEADER, ["3 days ago"]
    ),
    "a VM has no backup": Case(
        backup_status(without=[MISSING]),
        {"vms_without_backup": [None]},
        "healthy",
        LEADER,
        ["web (7) has a virtiofs disk"],
    ),
    "a restore is pending": Case(
        backup_status(restored="abcd1234"), {"restore_unconfirmed": [None]}, "healthy", LEADER, ["abcd1234"]
    ),
}


@pytest.mark.parametrize("case", CASES)
def test_backup_state_gives_the_expected_health_and_problems(case):
    assert_reported(CASES[case])


def test_cases_cover_every_health_problem_code_and_its_suggested_fixes():
    assert_catalog_is_covered(CASES, backup.KINDS)
