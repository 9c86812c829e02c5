# SPDX-License-Identifier: Apache-2.0
"""A zone that has its quorum but commits nothing, and the timers that large objects need."""

from __future__ import annotations

import copy
import re
from pathlib import Path
from typing import Any

from ansible_collections.nebula.ha.plugins.plugin_utils._raft.timing import VOTE_MS

from tests.unit.plugins.plugin_utils._raft.test_planner import healthy
from tests.unit.roles.simulated_hosts import Call, role_play, run_play

HOSTS = {f"fe{number}": {"one_address": f"10.0.0.{number}"} for number in (1, 2, 3)}
# The next play stands for site.yml.
RECOVER = (
    role_play("recover") + "- {hosts: frontends, gather_facts: false, tasks: [ansible.builtin.getent: {database: x}]}"
)


def zone(before: int, after: int, **results: Any) -> dict[str, Any]:
    """Return the results of a zone that fe1 leads, with its applied index at the first and at later calls."""
    found: dict[str, Any] = {"all": {"zone_log": [{"records": []}], **results}}
    for rank, name in enumerate(HOSTS):
        states = [copy.deepcopy(healthy(rank, 3)) for _ in range(2)]
        for state, applied in zip(states, (before, after), strict=True):
            state["database"]["applied"] = applied
        found[name] = {"zone_member": [{"member": state} for state in states]}
    return found


def assert_long_timers(timers: list[dict[str, Any]]) -> None:
    assert [one["XMLRPC_TIMEOUT_MS"] for one in timers] == [10_000] * 3
    first, second, third = sorted(one["ELECTION_TIMEOUT_MS"] for one in timers)
    assert first == 4000
    assert min(second - first, third - second) >= 10_000 + VOTE_MS, "two candidates would refuse each other forever"


def list_killed(calls: list[Call]) -> list[str]:
    return [host for host, module, _given in calls if module == "command"]


def test_large_record_gets_both_limits_raised_and_the_leader_restarts_last(tmp_path: Path) -> None:
    results = zone(40, 41)
    results["fe1"]["zone_size_info"] = [{"records": [41]}]
    calls = run_play(tmp_path, RECOVER, HOSTS, results)
    modules = [module for _host, module, _given in calls]
    assert modules[: modules.index("command")].count("mariadb_variables") == 3
    assert_long_timers([given["settings"]["RAFT"] for _host, module, given in calls if module == "oned_conf"])
    assert list_killed(calls) == ["fe2", "fe3", "fe1"]
    assert modules[-1] == "getent"


def test_stall_that_remains_ends_the_run_with_its_next_step(tmp_path: Path) -> None:
    results = zone(40, 40, zone_size_info=[{"records": [41]}], oned_conf=[{"changed": False}])
    results["fe2"] = zone(40, 41)["fe2"]
    results["fe3"]["zone_member"][0]["member"]["stale"] = True
    calls = run_play(tmp_path, RECOVER, HOSTS, results, status=2, frontend_health_timeout_s=0)
    assert list_killed(calls) == ["fe3"], "an interrupted run had restarted the others"
    assert "getent" not in [module for _host, module, _given in calls]
    output = (tmp_path / "output").read_text()
    assert re.search("Log record 41 is still not applied.*set one_xmlrpc_timeout_ms higher", output)
    assert output.splitlines()[-1].startswith("Next step")


def test_leader_that_stays_stalled_with_long_timers_is_restarted(tmp_path: Path) -> None:
    """The last applied record is large, but it is not the cause."""
    results = zone(40, 41, zone_size_info=[{"records": [40]}], oned_conf=[{"changed": False}])
    results["fe1"]["zone_health"] = [{"codes": ["commits_stalled"]}]
    assert list_killed(run_play(tmp_path, RECOVER, HOSTS, results)) == ["fe1"]


def test_site_keeps_long_timers_on_all_servers_while_one_has_a_large_object(tmp_path: Path) -> None:
    results = zone(40, 40)
    results["fe2"]["zone_size_info"] = [{"objects": ["template 1 (6.0 MiB)"]}]
    calls = run_play(tmp_path, role_play("frontend"), HOSTS, results, frontend_zone_name="", frontend_packages=[])
    assert_long_timers(
        [given["files"][0]["settings"]["RAFT"] for _host, module, given in calls if module == "oned_conf"]
    )
