# SPDX-License-Identifier: Apache-2.0
"""Health checks of the backups."""

import pytest
from ansible_collections.nebula.ha.plugins.daemons.monitoring.status_page import render_status
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import backup

from tests.unit.plugins.daemons.monitoring.timeline import Timeline

from ..clouds import DAY, NOW, Case, assert_catalog_is_covered, assert_reported, probe_fails, probe_returns

STATUS = {"at": NOW, "saved": NOW - 7200, "overdue": False, "error": "", "restored": "", "total": 2, "without": []}
MISSING = {"id": 7, "name": "web", "saved": None, "overdue": True, "reason": "has a virtiofs disk"}
LATE = {**MISSING, "waiting": False}
RUN = {"began": NOW, "step": "saving VM web (7)", "vms_done": 3, "vms_total": 100, "remaining_s": 9 * DAY}
RUN.update(bytes_done=2**30, bytes_total=10 * 2**40)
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
    "an earlier release reports a VM without a backup": Case(
        backup_status(without=[MISSING]),
        {"vms_without_backup": [None]},
        "healthy",
        LEADER,
        ["web (7) has a virtiofs disk"],
    ),
    "a VM is late": Case(
        backup_status(without=[LATE], run=None), {"vms_without_backup": [None]}, "degraded", LEADER, ["web (7)"]
    ),
    "a VM waits in the first round": Case(
        backup_status(without=[{**MISSING, "reason": "", "waiting": True}], run=RUN),
        {"vms_without_backup": [None]},
        "healthy",
        LEADER,
        ["Wait for their turn"],
    ),
    "the link is too slow": Case(
        backup_status(too_slow={"needed_s": 30 * 3600, "available_s": DAY}),
        {"backup_too_slow": [None]},
        "degraded",
        LEADER,
        ["takes 30.0 hours, and has 24.0 hours"],
    ),
    "a repository is damaged": Case(
        backup_status(damaged=["vms/job_0"]), {"backup_damaged": [None]}, "degraded", LEADER, ["vms/job_0", "repair"]
    ),
    "a repository is not verified": Case(
        backup_status(unverified=["vms/job_0"]), {"backup_unverified": [None]}, "healthy", LEADER, ["vms/job_0"]
    ),
    "pruning falls behind": Case(
        backup_status(unpruned=["vms/job_0"]), {"backup_unpruned": [None]}, "healthy", LEADER, ["vms/job_0"]
    ),
    "a front-end lacks a tool": Case(
        backup_status(missing_tools="it lacks fuse3"),
        {"backup_unrestorable": ["fe1"]},
        "degraded",
        ("fe1", "degraded", "cannot be restored"),
        ["fuse3"],
    ),
    "a copy would not fit": Case(
        backup_status(unrestorable=[{"id": 7, "name": "web", "reason": "its data needs 9 MiB"}]),
        {"backup_unrestorable": [None]},
        "healthy",
        LEADER,
        ["web (7): its data needs 9 MiB"],
    ),
    "a restore brings back earlier problems": Case(
        backup_status(restored="abcd1234", without=[LATE], damaged=["vms/job_0"]),
        {"vms_without_backup": [None], "backup_damaged": [None], "restore_unconfirmed": [None]},
        "healthy",
        LEADER,
    ),
    "one of two protected copies is old": Case(
        backup_status(copies={"safe1": NOW - 3 * DAY, "safe2": NOW - DAY}),
        {"backup_copy_overdue": [None]},
        "degraded",
        LEADER,
        ["copy on safe1 is 3 days old."],
    ),
    "the first pull has not ended": Case(
        backup_status(copies={"safe1": None, "safe2": NOW}), {"backup_copy_overdue": [None]}, "healthy", LEADER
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


def test_status_page_and_metrics_show_a_runs_progress_until_it_ends(tmp_path):
    cloud = Timeline(tmp_path).run(10, backup_status(run=RUN))
    progress = "A backup is saving VM web (7): 3 of 100 VMs, 1.0 of 10240.0 GiB, about 9 days left."
    assert progress in render_status(cloud.snapshot, [], graphs=False)
    assert f"nebula_backup_run_remaining_seconds {9.0 * DAY}" in cloud.history[-1].splitlines()
    samples = [line for line in cloud.run(10, backup_status()).history[-1].splitlines() if line[0] != "#"]
    assert [line for line in samples if line.startswith("nebula_backup_run")] == ["nebula_backup_running 0.0"]


def test_status_page_shows_the_age_of_a_protected_copy(tmp_path):
    cloud = Timeline(tmp_path).run(10, backup_status(copies={"safe1": NOW - 5.5 * 3600}))
    assert "the copy on safe1 is 5 hours old" in render_status(cloud.snapshot, [], graphs=False)
