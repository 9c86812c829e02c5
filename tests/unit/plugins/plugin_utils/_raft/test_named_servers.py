# SPDX-License-Identifier: Apache-2.0
"""The plan for a zone that lists its servers by host name, as one-deploy leaves it."""

from __future__ import annotations

from typing import Any

from .test_planner import endpoint, fresh, healthy, order, plan, stopped


def by_name(member: dict[str, Any], port: int = 2633) -> dict[str, Any]:
    for server in member["database"]["servers"]:
        server["endpoint"] = f"http://{server['name']}:{port}/RPC2"
    return member


def test_running_servers_get_their_addresses_and_restart_one_at_a_time() -> None:
    result = plan([{**by_name(healthy(rank, leader=1)), "stale": True} for rank in range(3)])
    assert order(result) == [("relist", "fe2"), *[("restart", "fe1 fe2 fe3")] * 3]
    assert result.steps[0]["endpoints"] == {f"fe{rank + 1}": endpoint(rank) for rank in range(3)}


def test_stopped_server_that_missed_the_change_does_not_stop_the_others() -> None:
    assert order(plan([healthy(0), healthy(1), by_name(stopped(2))])) == [("relist", "fe1"), ("start", "fe3")]


def test_servers_without_a_running_quorum_are_updated_offline() -> None:
    assert order(plan([by_name(healthy(0)), by_name(stopped(1)), by_name(stopped(2))])) == [("move", "fe1 fe2 fe3")]


def test_servers_on_another_port_count_as_moved() -> None:
    assert plan([by_name(healthy(rank), 2733) for rank in range(3)]).move == ["fe1", "fe2", "fe3"]


def test_only_a_solo_server_in_use_finishes_its_operations_before_the_bootstrap() -> None:
    single = healthy(0, count=0)
    single.update(server_id=-1, running={"server_id": -1, "state": "solo", "term": 0})
    single["database"]["formed"] = False
    assert plan([single, fresh(1), fresh(2)]).steps[0]["in_use"]
    assert not plan([fresh(rank) for rank in range(3)]).steps[0]["in_use"]
