# SPDX-License-Identifier: Apache-2.0
"""The operator's settings are tried on one front-end at a time, and managed ones are refused."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from tests.unit.plugins.plugin_utils._raft.test_planner import endpoint, healthy, plan, stopped
from tests.unit.roles.simulated_hosts import role_play, run_play
from tests.unit.roles.test_preflight import PLAY, facts

HOSTS = {f"fe{number}": {"one_address": f"10.0.0.{number}"} for number in (1, 2, 3)}


def test_rollback_on_a_follower_ends_the_run_before_the_leader_restarts(tmp_path: Path) -> None:
    results: dict[str, Any] = {
        name: {"zone_member": [{"member": {**healthy(rank, 3), "staged": True}}]} for rank, name in enumerate(HOSTS)
    }
    results["all"] = {"zone_health": [{"leader": {"name": "fe1"}}]}
    results["fe3"]["zone_health"] = [{"failed": True, "msg": "fe3 lags."}]
    results["fe3"]["oned_trial"] = [{"changed": True}, {"failed": True, "msg": "It was rolled back."}]
    variables: dict[str, Any] = {
        "frontend_zone_name": "",
        "frontend_packages": [],
        "one_kvm_settings": {"disk": {"io": 1}},
    }
    calls = run_play(tmp_path, role_play("frontend"), HOSTS, results, status=2, **variables)
    files = next(given["files"] for _, module, given in calls if module == "oned_conf")
    (driver,) = (file for file in files if file["path"] == "/etc/one/vmm_exec/vmm_exec_kvm.conf")
    assert (driver["overrides"], driver["packaged"]) == ({"DISK/IO": "1"}, {"FEATURES/IOTHREADS": [0, 1]})
    assert [(host, given) for host, module, given in calls if module in ("oned_trial", "unit_started")] == [
        ("fe2", {"state": "started", "wait": 300}),
        ("fe2", {"state": "finished", "wait": 300, "problem": ""}),
        ("fe3", {"state": "started", "wait": 300}),
        ("fe3", {"state": "finished", "wait": 300, "problem": "fe3 lags."}),
    ]
    gates = [given["missing"] for host, module, given in calls if (host, module) == ("fe3", "zone_health")]
    assert gates == [[endpoint(0), endpoint(1)]]
    assert "It was rolled back. The rolling restart was stopped." in (tmp_path / "output").read_text()


def test_stopped_front_end_is_started_and_upgraded_before_it_tries_its_staged_settings() -> None:
    found = plan([healthy(0, 3), healthy(1, 3), {**stopped(2), "staged": True, "outdated": True}])
    assert [(step["do"], step["outdated"]) for step in found.steps] == [("start", ["fe3"]), ("restart", [])]
    assert list(found.steps[-1]["staged"]) == ["fe3"]


def test_database_of_a_front_end_with_staged_settings_is_replaced_once() -> None:
    found = plan([healthy(0, 3), healthy(1, 3), {**healthy(2, 3), "staged": True}], replace=["fe3"])
    assert ([step["do"] for step in found.steps], found.again) == (["refresh", "restart"], False)


def test_preflight_refuses_the_keys_that_the_role_writes(tmp_path: Path) -> None:
    variables: dict[str, Any] = {
        "one_version": "7.4.0",
        "one_oned_settings": {"raft": {"log_retention": 5}, "DB": {"PASSWD": "hidden"}, "TIMEOUT": 30},
        "one_monitord_settings": {"NETWORK": None},
    }
    run_play(
        tmp_path, PLAY, {"fe1": HOSTS["fe1"]}, {"all": facts("7.4.0-1")}, "--tags=configure", status=2, **variables
    )
    output = (tmp_path / "output").read_text()
    for refused in ("oned_settings sets RAFT/LOG_RETENTION", "sets DB/PASSWD", "monitord_settings sets NETWORK"):
        assert refused in output
    assert "TIMEOUT" not in output and "hidden" not in output
