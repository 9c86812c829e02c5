# SPDX-License-Identifier: Apache-2.0
"""The role frontend takes over a front-end with SQLite that is not the first in the inventory."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from tests.unit.plugins.plugin_utils._raft.test_planner import healthy
from tests.unit.roles.simulated_hosts import role_play, run_play

BLANK = {"backend": "sqlite", "mariadb": "empty", "sqlite": "empty", "bytes": 0}
HOSTS = {"fe1": {"one_address": "10.0.0.1"}, "fe2": {"one_address": "10.0.0.2"}}
RESULTS: dict[str, Any] = {
    "all": {"frontend_files": [{"archive": "files"}]},
    "fe1": {
        "database_backend_info": [BLANK],
        "stat": [{"stat": {"exists": False}}],
        "zone_member": [{"member": healthy(0, 2)}],
    },
    "fe2": {
        "database_backend_info": [BLANK | {"sqlite": "used", "bytes": 2**30}],
        "stat": [{"stat": {"exists": True}}],
        "zone_member": [{"member": healthy(1, 2)}],
    },
}


def run(directory: Path, *options: str, status: int = 0) -> list[tuple[str, str]]:
    variables: dict[str, Any] = {"one_adopt": True, "frontend_zone_name": "", "frontend_packages": []}
    calls = run_play(directory, role_play("frontend"), HOSTS, RESULTS, *options, status=status, **variables)
    return [(host, module) for host, module, _ in calls if module not in ("stat", "database_backend_info")]


def test_files_and_database_are_taken_over_before_oned_is_configured(tmp_path: Path) -> None:
    assert run(tmp_path)[:4] == [
        ("fe2", "frontend_files"),
        ("fe1", "frontend_files"),
        ("fe2", "leader_operations"),
        ("fe2", "database_convert"),
    ]


def test_check_mode_shows_the_pause_and_plans_no_new_zone(tmp_path: Path) -> None:
    assert ("fe2", "zone_member") not in run(tmp_path, "--check")
    assert "The API pauses for about" in (tmp_path / "output").read_text()


def test_oned_conf_is_not_switched_by_a_run_that_may_not_stop_oned(tmp_path: Path) -> None:
    assert run(tmp_path, "--tags=configure", status=2) == []
    assert "fe2 still uses SQLite" in (tmp_path / "output").read_text()
