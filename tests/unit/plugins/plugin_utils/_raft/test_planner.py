# SPDX-License-Identifier: Apache-2.0
"""The deployment plan for each state of the front-ends, and completion of a run that was killed after any step."""

from __future__ import annotations

import copy
import itertools
from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.plugin_utils._raft.planner import Plan, member_from, plan_zone

KEY = {".one/one_key": "k 0600 9869", ".ssh/id_rsa": "s 0600 9869"}


def endpoint(rank: int) -> str:
    return f"http://10.0.0.{rank + 1}:2633/RPC2"


def servers(count: int) -> list[dict[str, Any]]:
    return [{"id": rank, "name": f"fe{rank + 1}", "endpoint": endpoint(rank)} for rank in range(count)]


def fresh(rank: int) -> dict[str, Any]:
    """Build a host on which OpenNebula is installed and configured but has never started."""
    return {
        "name": f"fe{rank + 1}",
        "endpoint": endpoint(rank),
        "installed": True,
        "server_id": -1,
        "unit": "inactive",
        "running": None,
        "database": {"populated": False},
        "stale": False,
        "database_stale": False,
        "credentials": {".ssh/id_rsa": f"own{rank} 0600 9869"},
    }


def healthy(rank: int, count: int = 3, leader: int = 0) -> dict[str, Any]:
    member = fresh(rank)
    member.update(
        server_id=rank,
        unit="active",
        running={"server_id": rank, "state": "leader" if rank == leader else "follower", "term": 2},
        database={
            "populated": True,
            "formed": True,
            "used": True,
            "born": "1 6.10.0",
            "index": 40,
            "term": 2,
            "oldest": 5,
            "skipped": 0,
            "servers": servers(count),
        },
        credentials=dict(KEY),
    )
    return member


def stopped(rank: int, count: int = 3) -> dict[str, Any]:
    member = healthy(rank, count)
    member.update(unit="inactive", running=None)
    return member


def plan(found: list[dict[str, Any]], **options: Any) -> Plan:
    return plan_zone([member_from(item) for item in found], **options)


def joins(result: Plan) -> list[tuple[str, str, int | None]]:
    return [(item["name"], item["kind"], item["id"]) for item in result.join]


def order(result: Plan) -> list[tuple[str, str]]:
    return [(step["do"], " ".join(step["hosts"])) for step in result.steps]


def is_empty(result: Plan) -> bool:
    names = ("zone_name", "zone_endpoint", "leader", "seed", "seed_address", "credentials_from", "run")
    return not any(value for name, value in result.to_dict().items() if name not in names)


@pytest.mark.parametrize("count", [3, 5])
def test_healthy_zone_needs_no_steps(count: int) -> None:
    assert is_empty(plan([healthy(rank, count, leader=1) for rank in range(count)]))


def test_new_zone_is_bootstrapped_from_the_first_hosts_database() -> None:
    result = plan([fresh(rank) for rank in range(3)])
    assert result.bootstrap
    assert result.solo
    assert result.seed == "fe1"
    assert not result.join


def test_oned_in_solo_mode_on_a_future_follower_is_stopped_before_bootstrap() -> None:
    found = [fresh(rank) for rank in range(3)]
    found[1].update(unit="active", running={"server_id": -1, "state": "solo", "term": 0})
    assert plan(found).stop == ["fe2"]


def test_existing_database_stays_the_bootstrap_source_after_inventory_reordering() -> None:
    found = [fresh(rank) for rank in range(3)]
    found[2]["database"] = {"populated": True, "formed": False, "index": 0, "term": 0, "servers": servers(2)}
    result = plan(found)
    assert (result.bootstrap, result.seed, result.solo) == (True, "fe3", True)


def test_standalone_server_with_data_bootstraps_a_single_server_zone_first() -> None:
    found = [fresh(rank) for rank in range(3)]
    found[0]["database"] = {"populated": True, "used": True, "born": "1 6.10.0", "index": 0, "term": 0}
    result = plan(found)
    assert (result.seed, result.solo, result.together, result.run, result.again) == (
        "fe1",
        True,
        ["fe1"],
        ["fe1"],
        True,
    )
    # Once its zone lists the other servers, the first server needs them for a quorum.
    found[0]["database"]["servers"] = servers(3)
    result = plan(found)
    assert (result.solo, result.together, result.again) == (False, ["fe1", "fe2", "fe3"], False)


def test_first_deployment_refuses_to_replace_another_zones_database() -> None:
    found = [fresh(rank) for rank in range(3)]
    found[0]["database"] = {"populated": True, "born": "1 6.10.0", "index": 0, "term": 0, "servers": servers(3)}
    found[1]["database"] = {"populated": True, "born": "2 6.10.0", "index": 0, "term": 0, "used": True}
    assert "fe2 has the database of another zone" in plan(found).refuse[0]
    assert plan(found, replace=["fe2"]).keep == ["fe2"]
    found[1]["database"]["used"] = False
    result = plan(found)
    assert (result.refuse, result.keep) == ([], [])


def test_stopped_server_is_started() -> None:
    result = plan([healthy(0), stopped(1), healthy(2)])
    assert result.start == ["fe2"]
    assert not result.restart
    assert not result.join


def test_fully_stopped_zone_is_started() -> None:
    result = plan([stopped(rank) for rank in range(3)])
    assert result.start == ["fe1", "fe2", "fe3"]
    assert not result.bootstrap
    assert not result.refuse


def test_additional_front_ends_join_the_existing_zone() -> None:
    result = plan([*(healthy(rank, leader=1) for rank in range(3)), fresh(3), fresh(4)])
    assert joins(result) == [("fe4", "join", None), ("fe5", "join", None)]
    assert result.seed == "fe2"
    assert result.credentials_from == "fe2"
    assert not result.credentials, "a joining server gets the credentials while it joins"


def copied_before_its_entry() -> dict[str, Any]:
    member = stopped(1, 2)
    member["database"]["servers"] = servers(1)
    return member


@pytest.mark.parametrize(
    "second",
    [fresh(1), copied_before_its_entry(), stopped(1, 2) | {"server_id": -1, "own": []}],
    ids=["no database", "an older list of servers", "no ID"],
)
def test_interrupted_join_of_a_second_server_keeps_its_entry(second: dict[str, Any]) -> None:
    steps = plan([healthy(0, 2), second, fresh(2)]).steps
    assert [(step["do"], step["awaited"]) for step in steps] == [("refresh", True), ("join", False)]


def test_first_server_without_database_rejoins_instead_of_bootstrapping() -> None:
    result = plan([fresh(0), healthy(1, leader=1), healthy(2, leader=1)])
    assert not result.bootstrap
    assert joins(result) == [("fe1", "rejoin", 0)]
    assert result.seed == "fe2"


def test_edited_server_id_of_running_server_is_restored() -> None:
    found = [healthy(rank) for rank in range(3)]
    found[1]["server_id"] = -1
    result = plan(found)
    assert result.ids == {"fe2": 1}
    assert result.restart == ["fe2"]
    assert not result.join


def solo(rank: int) -> dict[str, Any]:
    """Build a member that runs in solo mode (server ID -1), so its writes are not replicated."""
    member = healthy(rank)
    member.update(server_id=-1, running={"server_id": -1, "state": "solo", "term": 0})
    return member


ROWS = [{"table": "document_pool", "count": 3, "keys": ["7", "8"]}]


def test_database_of_a_solo_member_is_compared_with_the_zones_before_replacement() -> None:
    found = [healthy(0), solo(1), healthy(2)]
    result = plan(found)
    assert (joins(result), result.compare, result.refuse) == ([("fe2", "refresh", 1)], ["fe2"], [])
    found[1]["own"] = []
    result = plan(found)
    assert (joins(result), result.compare, result.refuse, result.keep) == ([("fe2", "refresh", 1)], [], [], [])


def test_database_with_writes_made_in_solo_mode_is_replaced_only_after_confirmation_and_a_dump() -> None:
    found = [healthy(0), solo(1), healthy(2)]
    found[1]["own"] = ROWS
    result = plan(found)
    assert " ".join(result.refuse) == (
        "fe2 runs in solo mode although it is server 1 of the zone, and a copy of the zone's database would "
        "overwrite rows that the zone never had: 3 in document_pool (7, 8, ...). To allow that, run nebula.ha.site "
        'with -e \'{"frontend_replace_databases": ["fe2"]}\'; it saves a dump on that host first.'
    )
    assert ([(confirmation["name"], confirmation["word"]) for confirmation in result.words], result.keep) == (
        [("fe2", "replace")],
        [],
    )
    result = plan(found, replace=["fe2"])
    assert (result.refuse, result.words, result.keep) == ([], [], ["fe2"])


def test_stopped_member_that_needs_purged_records_gets_a_database_copy_without_a_row_comparison() -> None:
    found = [healthy(0), stopped(1), healthy(2)]
    found[1]["database"]["index"] = 4
    result = plan(found)
    assert (joins(result), result.compare, result.keep) == ([("fe2", "refresh", 1)], [], [])
    assert "fe2 has a log that ends at record 4, while the leader's begins at 5" in result.why[0]


def test_stopped_follower_is_only_started_if_its_last_record_is_still_in_the_leaders_log() -> None:
    found = [healthy(0), stopped(1), healthy(2)]
    found[1]["database"]["index"] = 5
    assert plan(found).start == ["fe2"]
    for item in found:
        item["database"]["oldest"] = 1
    found[1]["database"]["index"] = 0
    assert plan(found).start == ["fe2"]


def test_database_of_a_removed_server_is_compared_with_the_zones_when_it_returns() -> None:
    found = [*(healthy(rank) for rank in range(3)), stopped(3, count=4)]
    assert plan(found).compare == ["fe4"]
    found[3]["own"] = []
    result = plan(found)
    assert (joins(result), result.keep, result.refuse) == ([("fe4", "join", None)], [], [])
    # Rows that predate the server's log and that the zone has since changed are no evidence of solo writes.
    found[3]["own"] = ROWS
    result = plan(found)
    assert (joins(result), result.keep, result.refuse) == ([("fe4", "join", None)], ["fe4"], [])
    # The server applied records that the zone's log lacks: the zone continued without it and lost them.
    found[3]["apart"] = True
    assert [(confirmation["name"], confirmation["word"]) for confirmation in plan(found).words] == [("fe4", "replace")]


def test_database_with_records_that_the_zone_lacks_is_replaced_only_after_a_dump_or_confirmation() -> None:
    """Records that oned wrote by itself need no confirmation. A user's deletion does, although it leaves no row."""
    found = [*(healthy(rank) for rank in range(3)), stopped(3, count=4)]
    found[3].update(own=[], apart=True)
    result = plan(found)
    assert (joins(result), result.keep, result.words) == ([("fe4", "join", None)], ["fe4"], [])
    found[3]["acted"] = True
    (confirmation,) = plan(found).words
    assert (confirmation["word"], confirmation["loses"]) == ("replace", "changes that the zone never had")


def test_old_leader_that_returns_after_disaster_recovery_joins_the_recovered_zone() -> None:
    found = [stopped(0), healthy(1, leader=1), healthy(2, leader=1)]
    found[0]["database"].update(servers=servers(1), term=1_000_002, index=41)
    for item in found[1:]:
        item["own"] = []
    result = plan(found)
    assert (result.start, joins(result)) == (["fe1"], [("fe3", "join", None), ("fe2", "join", None)])


def test_zone_without_quorum_is_lost_even_if_last_server_claims_to_lead() -> None:
    """A leader without a quorum still claims leadership. A host that is merely not in the inventory may be running."""
    for leader in (0, 1):
        found = [healthy(0, leader=leader)]
        result = plan(found, missing=["fe2", "fe3"])
        assert result.lost
        assert "Only 1 of the zone's 3 servers can run, and a quorum needs 2" in result.refuse[0]
        assert "bring fe2, fe3 back" in result.refuse[0]
        assert "nebula.ha.recover" in result.refuse[0]
        assert not plan(found).lost
        assert not plan(found, missing=["fe3"]).lost


def test_requested_database_replacement_applies_to_a_healthy_server() -> None:
    result = plan([healthy(rank) for rank in range(3)], replace=["fe3"])
    assert (joins(result), result.keep) == ([("fe3", "refresh", 2)], ["fe3"])


def test_another_zones_database_is_replaced_only_after_confirmation() -> None:
    found = [*(healthy(rank) for rank in range(3)), healthy(3)]
    found[3].update(running={"server_id": 0, "state": "leader", "term": 90}, server_id=0)
    found[3]["database"].update(born="2 6.10.0", index=9000, term=90, servers=servers(4)[3:])
    result = plan(found)
    assert (result.seed, result.compare) == ("fe1", ["fe4"])
    found[3]["own"] = ROWS
    assert [(confirmation["name"], confirmation["word"]) for confirmation in plan(found).words] == [("fe4", "replace")]
    assert plan(found, replace=["fe4"]).keep == ["fe4"]


def test_unused_database_is_replaced_without_confirmation() -> None:
    found = [*(healthy(rank) for rank in range(3)), healthy(3)]
    found[3].update(running={"server_id": -1, "state": "solo", "term": 0}, server_id=-1)
    found[3]["database"].update(born="2 6.10.0", used=False, formed=False, servers=[])
    result = plan(found)
    assert (joins(result), result.compare, result.refuse) == ([("fe4", "join", None)], [], [])


def test_server_with_an_outdated_oneadmin_password_gets_a_new_database_copy() -> None:
    found = [healthy(0), stopped(1), healthy(2)]
    found[1]["database"]["admits"] = False
    assert joins(plan(found)) == [("fe2", "refresh", 1)]
    # If all databases reject the password, the vault is not this zone's. Preflight reports that.
    for item in found:
        item["database"]["admits"] = False
    assert plan(found).start == ["fe2"]


def test_follower_that_skipped_a_raft_record_gets_a_new_database_copy() -> None:
    found = [healthy(rank) for rank in range(3)]
    found[2]["database"]["skipped"] = 1
    result = plan(found)
    assert (joins(result), result.seed) == ([("fe3", "refresh", 2)], "fe1")


def test_leader_that_skipped_a_raft_record_gets_a_database_copy_last_and_is_never_the_source() -> None:
    found = [healthy(rank) for rank in range(3)]
    found[0]["database"]["skipped"] = found[1]["database"]["skipped"] = 2
    result = plan(found)
    assert (joins(result), result.seed) == ([("fe2", "refresh", 1), ("fe1", "refresh", 0)], "fe3")


def test_plan_is_refused_if_all_servers_skipped_records() -> None:
    found = [healthy(rank) for rank in range(3)]
    for item in found:
        item["database"]["skipped"] = 1
    assert "No server has an intact copy of the zone's database (fe1, fe2, fe3 skipped" in plan(found).refuse[0]


def test_members_without_a_database_join_first_then_those_with_a_damaged_one_then_new_hosts() -> None:
    found = [*(healthy(rank, 5, leader=0) for rank in range(5)), fresh(5)]
    found[0]["database"]["skipped"] = found[2]["database"]["skipped"] = 1
    found[3] = fresh(3)
    assert joins(plan(found)) == [
        ("fe4", "rejoin", 3),
        ("fe3", "refresh", 2),
        ("fe1", "refresh", 0),
        ("fe6", "join", None),
    ]


def test_zone_server_missing_from_the_inventory_is_removed_only_on_request() -> None:
    found = [healthy(rank, 4) for rank in range(3)]
    gone = {"id": 3, "name": "fe4", "endpoint": endpoint(3)}
    result = plan(found)
    assert (result.gone, result.forget) == ([gone], [])
    assert [(confirmation["name"], confirmation["word"]) for confirmation in result.words] == [("fe4", "forget")]
    result = plan(found, forget=["fe4"])
    assert (result.gone, result.forget) == ([], [{**gone, "machine": ""}])


def test_leader_is_removed_from_the_zone_last() -> None:
    found = [healthy(rank, 5, leader=3) for rank in range(5)]
    result = plan(found, forget=["fe4", "fe5"])
    assert [(item["machine"], item["id"]) for item in result.forget] == [("fe5", 4), ("fe4", 3)]
    assert (result.gone, result.join, result.refuse) == ([], [], [])


def test_unused_duplicate_zone_server_entry_is_removed() -> None:
    found = [healthy(rank) for rank in range(3)]
    for item in found:
        item["database"]["servers"].append({"id": 3, "name": "fe2", "endpoint": endpoint(1)})
    found[1].update(server_id=3, running={"server_id": 3, "state": "follower", "term": 2})
    result = plan(found)
    assert ([item["id"] for item in result.forget], result.join) == ([1], [])


def test_member_running_with_another_servers_id_gets_a_new_database_copy() -> None:
    found = [healthy(rank) for rank in range(3)]
    found[1].update(server_id=2, running={"server_id": 2, "state": "follower", "term": 2})
    result = plan(found)
    assert (joins(result), result.compare) == ([("fe2", "refresh", 1)], [])


def test_solo_first_server_of_stopped_zone_does_not_bootstrap() -> None:
    found = [stopped(rank) for rank in range(3)]
    found[0]["server_id"] = -1
    result = plan(found)
    assert not result.bootstrap
    assert result.start == ["fe2", "fe3"]
    assert joins(result) == [("fe1", "refresh", 0)]


def test_plan_is_refused_without_a_possible_quorum() -> None:
    found = [stopped(0), fresh(1), fresh(2)]
    result = plan(found)
    assert not result.bootstrap
    assert len(result.refuse) == 1
    assert "Only 1 of the zone's 3 servers can run, and a quorum needs 2" in result.refuse[0]


@pytest.mark.parametrize("which", ["stale", "database_stale"])
def test_servers_with_stale_settings_are_restarted(which: str) -> None:
    found = [healthy(rank) for rank in range(3)]
    found[0][which] = found[2][which] = True
    assert plan(found).restart == ["fe1", "fe3"]


@pytest.mark.parametrize(
    ("present", "gone", "first"),
    [(3, 0, True), (5, 0, True), (5, 1, False), (2, 0, False), (1, 0, False)],
)
def test_restarts_precede_joins_if_quorum_allows(present: int, gone: int, first: bool) -> None:
    found = [healthy(rank, present) for rank in range(present - gone)]
    found[0]["stale"] = True
    assert not plan(found).restart_first
    result = plan([*found, fresh(7)])
    assert (result.restart, joins(result)) == (["fe1"], [("fe8", "join", None)])
    assert result.restart_first is first


def test_lost_database_is_restored_before_other_servers_restart() -> None:
    found = [healthy(0), healthy(1), healthy(2)]
    found[0]["stale"] = True
    found[2].update(running=None, unit="inactive", database={"populated": False})
    result = plan([*found, fresh(3)])
    assert [item["kind"] for item in result.join] == ["rejoin", "join"]
    assert not result.restart_first


def test_stopped_server_with_stale_settings_is_only_started() -> None:
    found = [healthy(0), stopped(1), healthy(2)]
    found[1]["stale"] = True
    result = plan(found)
    assert (result.start, result.restart) == (["fe2"], [])


def test_credentials_of_most_servers_override_those_of_the_leader() -> None:
    found = [healthy(rank, leader=0) for rank in range(3)]
    found[0]["credentials"] = {**KEY, ".one/one_key": "other 0600 9869"}
    result = plan(found)
    assert result.credentials == ["fe1"]
    assert result.credentials_from == "fe2"
    assert result.restart == ["fe1"]


def test_missing_credential_is_restored_and_extra_one_is_kept() -> None:
    found = [healthy(rank) for rank in range(3)]
    del found[1]["credentials"][".ssh/id_rsa"]
    assert plan(found).credentials == ["fe2"]
    found = [healthy(rank) for rank in range(3)]
    found[0]["credentials"][".one/mine"] = "m 0600 9869"
    assert is_empty(plan(found))


def test_bootstrap_is_followed_by_one_start_of_all_servers() -> None:
    result = plan([fresh(rank) for rank in range(3)], zone_name="Lisbon", zone_endpoint="https://one")
    assert order(result) == [("bootstrap", "fe1 fe2 fe3"), ("start", "fe1 fe2 fe3"), ("name", "fe1")]
    first, start, name = result.steps
    assert (first["seed"], first["seed_address"], first["followers"]) == ("fe1", "10.0.0.1", ["fe2", "fe3"])
    assert (start["missing"], start["reset"]) == ([], [])
    assert (name["name"], name["endpoint"]) == ("Lisbon", "https://one")


def test_standalone_server_with_data_is_started_first_and_a_second_plan_adds_the_others() -> None:
    found = [fresh(rank) for rank in range(3)]
    found[0]["database"] = {"populated": True, "used": True, "born": "1 6.10.0", "index": 0, "term": 0}
    found[1]["unit"] = "active"
    result = plan(found)
    assert order(result) == [("bootstrap", "fe1 fe2"), ("start", "fe1")]
    assert result.again


def test_outdated_packages_are_upgraded_before_a_new_zone_starts() -> None:
    """A later upgrade would restart the whole new zone. A server already in use is upgraded when it restarts."""
    found = [{**fresh(rank), "outdated": True} for rank in range(3)]
    assert plan(found).steps[1]["outdated"] == ["fe1", "fe2", "fe3"]
    found[0]["database"] = {"populated": True, "used": True, "born": "1 6.10.0", "index": 0, "term": 0}
    assert plan(found).steps[1]["outdated"] == []


def test_mariadb_is_reconfigured_while_a_new_server_is_stopped() -> None:
    """Where oned runs, the plan reconfigures MariaDB, not the database role.

    Doing so later would restart the server in the next run.
    """
    found = [fresh(0), {**fresh(1), "database_stale": True}, fresh(2)]
    assert plan(found).steps[1]["databases"] == ["fe2"]
    steps = plan([healthy(0, 1), *found[1:]]).steps
    assert [(step["name"], step["database"]) for step in steps] == [("fe2", True), ("fe3", False)]


def test_plan_orders_a_removal_database_copies_a_new_host_and_restarts_correctly() -> None:
    """Of five servers, one leaves, one lost its database and one skipped a record. A sixth host is new."""
    found = [*(healthy(rank, 5, leader=1) for rank in range(5)), fresh(5)]
    found[0]["stale"] = found[1]["stale"] = found[1]["database_stale"] = found[0]["outdated"] = True
    found[2]["database"]["skipped"] = 1
    found[3] = fresh(3)
    found[5]["unit"] = "active"
    del found[0]["credentials"][".ssh/id_rsa"]
    result = plan(found, forget=["fe5"])
    assert order(result) == [
        ("repair", "fe1"),
        ("stop", "fe6"),
        ("forget", "fe5"),
        ("rejoin", "fe4"),
        ("refresh", "fe3"),
        ("join", "fe6"),
        ("restart", "fe1 fe2"),
        ("restart", "fe1 fe2"),
    ]
    forget, rejoin, refresh, join = result.steps[2:6]
    # No step waits for servers that have yet to join or that are leaving.
    assert forget["missing"] == [endpoint(3), endpoint(2), endpoint(5)]
    assert [step["missing"] for step in (rejoin, refresh, join)] == [
        [endpoint(2), endpoint(5), endpoint(4)],
        [endpoint(5), endpoint(4)],
        [endpoint(4)],
    ]
    assert [step.get("id") for step in (rejoin, refresh, join)] == [3, 2, None]
    assert (refresh["force"], join["force"]) == (False, True)
    assert (result.steps[-1]["outdated"], result.steps[-1]["databases"]) == (["fe1"], ["fe2"])
    assert {(step["seed"], step["seed_address"]) for step in result.steps} == {("fe2", "10.0.0.2")}


def test_pending_restart_runs_before_a_new_host_joins() -> None:
    found = [*(healthy(rank) for rank in range(3)), fresh(3)]
    found[2]["stale"] = True
    assert order(plan(found)) == [("restart", "fe3"), ("join", "fe4")]


def test_stopped_servers_start_before_any_join() -> None:
    """The leader also resets its replication state for servers whose database a run may have replaced."""
    result = plan([healthy(0, 4), stopped(1, 4), fresh(2), healthy(3, 4)])
    assert (order(result), result.again) == ([("start", "fe2")], True)
    assert (result.steps[0]["reset"], result.steps[0]["missing"]) == ([endpoint(1)], [endpoint(2)])


def test_disabled_oned_unit_is_enabled_without_a_restart() -> None:
    found = [healthy(0), healthy(1), healthy(2)]
    found[1]["enabled"] = False
    result = plan(found)
    assert (order(result), result.steps[0]["enable"]) == ([("repair", "fe2")], ["fe2"])


def test_recovered_server_lifts_its_firewall_block_on_lost_servers_before_they_rejoin() -> None:
    found = [healthy(0, 1), fresh(1), fresh(2)]
    found[0]["closed"] = True
    assert order(plan(found)) == [("open", "fe1"), ("join", "fe2"), ("join", "fe3")]
    assert order(plan(found[:1])) == []


def test_plan_for_removing_a_server_omits_all_other_steps() -> None:
    found = [*(healthy(rank, 5) for rank in range(5)), fresh(5)]
    found[2]["stale"] = True
    assert order(plan(found, forget=["fe4"], only=["move", "forget"])) == [("forget", "fe4")]


def test_refused_zone_plan_has_no_steps() -> None:
    assert plan([stopped(0), fresh(1), fresh(2)]).steps == []


def test_check_mode_announces_steps_that_cannot_be_simulated() -> None:
    found = [healthy(0), stopped(1), healthy(2), fresh(3)]
    found[0]["stale"] = found[1]["outdated"] = True
    result = plan(found, check_mode=True)
    assert order(result) == [("start", "fe2"), ("announce", "fe1 fe4")]
    assert (result.steps[0]["reset"], result.steps[0]["outdated"], result.again) == ([], [], False)
    assert result.steps[1]["says"] == {
        "fe1": ["fe1: oned would restart with its new settings."],
        "fe4": ["fe4 would get a copy of the zone's database."],
    }


def test_zone_is_renamed_only_if_name_or_endpoint_differs() -> None:
    found = [healthy(rank) for rank in range(3)]
    for item in found:
        item["database"].update(zone_name="Lisbon", zone_endpoint="https://one")
    assert is_empty(plan(found, zone_name="Lisbon", zone_endpoint="https://one"))
    assert is_empty(plan(found, zone_name="Lisbon"))
    assert order(plan(found, zone_name="Lisbon", zone_endpoint="https://other")) == [("name", "fe1")]
    assert order(plan(found, zone_name="Porto")) == [("name", "fe1")]


class SimulatedZone:
    """Three simulated hosts that carry out the plan's steps one task at a time."""

    def __init__(self) -> None:
        self.found = [fresh(rank) for rank in range(3)]

    def named(self, name: str) -> dict[str, Any]:
        return next(item for item in self.found if item["name"] == name)

    def steps(self) -> list[Any]:
        """Return the tasks of one run as functions. The plan is made once, at the start of the run."""
        planned = plan(self.found)
        assert not planned.refuse
        tasks: list[Any] = []
        for step in planned.steps:
            tasks += getattr(self, step["do"])(step)
        return tasks

    def bootstrap(self, step: dict[str, Any]) -> list[Any]:
        """Mirror the tasks of bootstrap.yml."""
        seed = self.named(step["seed"])
        followers = [self.named(name) for name in step["followers"]]
        tasks: list[Any] = [lambda name=name: self.stop(self.named(name)) for name in step["stop"]]
        if step["solo"]:
            tasks.append(lambda: self.solo(seed))
            tasks += [lambda item=item: self.add(seed, item) for item in step["servers"]]
        tasks.append(lambda: self.stop(seed))
        tasks += [lambda item=item: item.update(credentials=dict(seed["credentials"])) for item in followers]
        tasks += [lambda item=item: self.clone(seed, item) for item in followers]
        tasks += [lambda item=item: self.set_id(item) for item in followers]
        return [*tasks, lambda: self.set_id(seed)]

    def start(self, step: dict[str, Any]) -> list[Any]:
        """Mirror the tasks of start.yml."""
        tasks: list[Any] = [lambda name=name: self.run(self.named(name)) for name in step["hosts"]]
        return [*tasks, self.elect]

    @staticmethod
    def stop(item: dict[str, Any]) -> None:
        item.update(unit="inactive", running=None)

    @staticmethod
    def solo(item: dict[str, Any]) -> None:
        assert item["server_id"] == -1, "a member must never run solo"
        item.update(unit="active", running={"server_id": -1, "state": "solo", "term": 0})
        item["credentials"].update(KEY)
        if not item["database"]["populated"]:
            item["database"].update(populated=True, index=0, term=0)

    @staticmethod
    def add(seed: dict[str, Any], item: dict[str, Any]) -> None:
        known = seed["database"].setdefault("servers", [])
        if all(server["endpoint"] != item["endpoint"] for server in known):
            known.append({"id": len(known), "name": item["name"], "endpoint": item["endpoint"]})

    @staticmethod
    def clone(seed: dict[str, Any], item: dict[str, Any]) -> None:
        assert seed["running"] is None, "the copy would not be consistent"
        assert item["running"] is None, "its oned would write into the copy"
        item["database"] = copy.deepcopy(seed["database"])

    @staticmethod
    def set_id(item: dict[str, Any]) -> None:
        ids = [server["id"] for server in item["database"]["servers"] if server["endpoint"] == item["endpoint"]]
        item["server_id"] = ids[0]

    def run(self, item: dict[str, Any]) -> None:
        if item["running"] is None:
            assert item["server_id"] >= 0, "a server without its id would run solo"
            assert all(other["database"]["servers"] == item["database"]["servers"] for other in self.found)
            item.update(unit="active", running={"server_id": item["server_id"], "state": "follower", "term": 0})

    def elect(self) -> None:
        running = [item for item in self.found if item["running"] is not None]
        if len(running) > len(self.found) // 2:
            running[0]["running"]["state"] = "leader"
            for item in running:
                item["running"]["term"] = max(1, item["running"]["term"])
                item["database"].update(formed=True, index=1, term=1)


def test_bootstrap_killed_twice_at_any_step_is_completed_by_the_next_run() -> None:
    total = len(SimulatedZone().steps())
    assert total > 12
    tried = 0
    for first, second in itertools.product(range(total + 1), repeat=2):
        zone = SimulatedZone()
        for limit in (first, second, None):
            for step in zone.steps()[:limit]:
                step()
        assert is_empty(plan(zone.found)), f"killed after {first}, then after {second} steps"
        assert [item["server_id"] for item in zone.found] == [0, 1, 2]
        assert all(item["credentials"] == zone.found[0]["credentials"] for item in zone.found)
        tried += 1
    assert tried == (total + 1) ** 2


def moved(member: dict[str, Any]) -> dict[str, Any]:
    """Return the front-end with an address in another network."""
    return {**member, "endpoint": member["endpoint"].replace("10.0.0.", "198.51.100.")}


@pytest.mark.parametrize("state", [healthy, stopped])
def test_zone_keeps_its_servers_when_all_their_ip_addresses_change(state: Any) -> None:
    result = plan([moved(state(rank)) for rank in range(3)])
    assert (result.move, result.refuse, result.join, result.gone) == (["fe1", "fe2", "fe3"], [], [], [])
    assert (order(result), result.again) == ([("move", "fe1 fe2 fe3")], True)
    # The run was interrupted after the first database got the new addresses.
    found = [moved(stopped(rank)) for rank in range(3)]
    found[0]["database"]["servers"] = [moved(server) for server in servers(3)]
    assert plan(found).move == ["fe2", "fe3"]
    for member in found:
        member["database"]["servers"] = [moved(server) for server in servers(3)]
    assert (plan(found).move, plan(found).start, plan(found).refuse) == ([], ["fe1", "fe2", "fe3"], [])


def test_single_server_whose_ip_address_changed_rejoins_at_the_new_address() -> None:
    result = plan([healthy(0), healthy(1), moved(healthy(2))])
    assert (result.move, result.refuse, result.gone) == ([], [], [])
    assert [(item["id"], item["machine"]) for item in result.forget] == [(2, "")]
    assert joins(result) == [("fe3", "join", None)]


def test_new_host_with_an_existing_servers_name_is_refused() -> None:
    result = plan([healthy(0), healthy(1), moved(fresh(2))])
    assert "the zone lists it at http://10.0.0.3:2633/RPC2" in " ".join(result.refuse)


@pytest.mark.parametrize("reason", ["stale", "staged", "database_stale"])
def test_restarts_are_postponed_while_a_server_is_missing(reason: str) -> None:
    found = [member_from({**healthy(rank, leader=1), reason: True}) for rank in (1, 2)]
    result = plan_zone(found, missing=["fe1"])
    assert (result.steps, result.refuse, result.postponed) == ([], [], ["fe2", "fe3"])


def test_no_zone_is_created_while_a_server_is_missing() -> None:
    result = plan_zone([member_from(fresh(rank)) for rank in (1, 2)], missing=["fe1"])
    assert result.refuse and not result.steps
