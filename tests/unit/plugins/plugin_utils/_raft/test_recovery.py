# SPDX-License-Identifier: Apache-2.0
"""The plan of recover.yml for a zone that cannot recover by itself."""

from __future__ import annotations

from typing import Any

from ansible_collections.nebula.ha.plugins.plugin_utils._raft.planner import member_from, plan_zone
from ansible_collections.nebula.ha.plugins.plugin_utils._raft.recovery import Recovery, plan_recovery

from .test_planner import endpoint, fresh, healthy, stopped

LOST = [{"id": 2, "name": "fe3", "endpoint": endpoint(2)}]
LOGS: dict[str, dict[str, Any]] = {
    "fe1": {"sentence": "fe1 has the log up to record 41.", "term": 3, "index": 41, "lost": LOST},
    "fe2": {"sentence": "fe2 has the log up to record 40.", "term": 4, "index": 40, "lost": LOST},
}
REFUSED = {"records": [{"index": 4, "change": "a change of virtual machine 12", "why": "data too long"}]}


def recovery(found: list[dict[str, Any]], logs: dict[str, dict[str, Any]], **options: Any) -> Recovery:
    plan = plan_zone([member_from(item) for item in found], missing=options.get("missing", ()))
    return plan_recovery(plan.to_dict(), logs, **options)


def order(found: Recovery) -> list[tuple[str, str]]:
    return [(step["do"], " ".join(step["hosts"])) for step in found.steps]


def test_recovery_from_quorum_loss_asks_for_a_surviving_server_and_suggests_the_newest_log() -> None:
    found = [stopped(0, 5), stopped(1, 5)]
    missing = ["fe3", "fe4", "fe5"]
    prompt = (
        "If the other servers are permanently lost, choose the server to recover the zone from: -e recover_survivor=fe2"
    )
    result = recovery(found, LOGS, missing=missing)
    assert result.says == [
        (
            "Writes that reached only fe3 and fe4 and fe5 would be lost: "
            "all that are newer than the survivor's last record."
        ),
        "fe1 has the log up to record 41.",
        "fe2 has the log up to record 40.",
        prompt,
    ]
    assert (result.refuse, result.steps) == (prompt, [])
    assert recovery(found, LOGS, missing=missing, survivor="fe3").refuse == prompt
    check_mode_result = recovery(found, LOGS, missing=missing, survivor="fe1", check_mode=True)
    assert (check_mode_result.says, check_mode_result.refuse, check_mode_result.steps) == (result.says, "", [])


def test_all_servers_stop_before_the_zone_is_restored_from_the_surviving_server() -> None:
    result = recovery([stopped(0, 5), stopped(1, 5)], LOGS, missing=["fe3", "fe4", "fe5"], survivor="fe1")
    assert order(result) == [("stop", "fe1 fe2"), ("restore", "fe1")]
    assert result.steps[1]["lost"] == [{"name": "fe3", "endpoint": endpoint(2)}]


def test_hosts_without_the_zones_database_count_as_lost() -> None:
    """Two hosts were reinstalled before recover.yml ran, so they hold none of the zone's data."""
    logs = {"fe1": LOGS["fe1"], "fe2": {"skipped": True}, "fe3": {"skipped": True}}
    result = recovery([stopped(0), fresh(1), fresh(2)], logs, survivor="fe1")
    assert result.says[0].startswith("Writes that reached only fe2 and fe3 would be lost")
    assert order(result) == [("stop", "fe1"), ("restore", "fe1")]
    assert result.steps[1]["missing"] == []


def test_recovery_killed_before_the_survivor_started_is_completed() -> None:
    """The interrupted recovery left a zone of one server, and site.yml does not run while hosts are unreachable."""
    logs: dict[str, dict[str, Any]] = {"fe1": {"records": []}}
    missing = ["fe2", "fe3"]
    result = recovery([stopped(0, 1)], logs, missing=missing, survivor="fe1")
    assert (order(result), result.steps[0]["missing"]) == ([("start", "fe1")], [])
    # One of three hosts is off, and oned is stopped on the other two.
    result = recovery([stopped(0), stopped(1)], logs, missing=["fe3"])
    assert (order(result), result.steps[0]["missing"]) == ([("start", "fe1 fe2")], [endpoint(2)])


def test_raft_records_that_mariadb_rejects_are_skipped_on_followers_then_leader_then_followers() -> None:
    found = [healthy(rank, leader=1) for rank in range(3)]
    logs: dict[str, dict[str, Any]] = {"fe1": REFUSED, "fe2": {"records": []}, "fe3": REFUSED}
    result = recovery(found, logs)
    skips = [("skip", name) for name in ("fe1", "fe3", "fe2", "fe1", "fe3")]
    assert order(result) == [*skips, ("name", "fe2")]
    assert result.says[1:] == ["a change of virtual machine 12"]
    assert order(recovery(found, logs, check_mode=True)) == [("name", "fe2")]


def test_recovery_of_a_healthy_zone_only_enables_the_zone() -> None:
    found = [healthy(rank) for rank in range(3)]
    logs: dict[str, dict[str, Any]] = {item["name"]: {"records": []} for item in found}
    result = recovery(found, logs)
    assert (result.says, order(result), result.steps[0]["enable"]) == ([], [("name", "fe1")], True)
    assert order(recovery([*found[:2], stopped(2)], logs)) == []
    assert order(recovery([fresh(rank) for rank in range(3)], logs)) == []
