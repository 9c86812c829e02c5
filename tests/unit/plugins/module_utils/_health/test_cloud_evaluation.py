# SPDX-License-Identifier: Apache-2.0
"""Evaluation of the whole cloud, when healthy and with several faults at once."""

from __future__ import annotations

import re
from dataclasses import replace

from ansible_collections.nebula.ha.plugins.module_utils._api.model import FailureKind, ServerState
from ansible_collections.nebula.ha.plugins.module_utils._health import cloud_evaluation
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import CHECKS, KINDS
from ansible_collections.nebula.ha.plugins.module_utils._health.reports.terminal import cloud_lines

from .._api.zones import down, up, zone
from .clouds import Scenario, haproxy_servers, host, host_pool, server


def test_problem_codes_are_unique_across_checks() -> None:
    assert sum(len(checks.kinds) for checks in CHECKS) == len(KINDS)
    assert {code for kind in KINDS.values() for code in kind.after} <= set(KINDS)


def test_cloud_without_a_leader_is_out_of_service() -> None:
    scenario = Scenario()
    scenario.responses = [up(n, ServerState.CANDIDATE, zone(3)) for n in range(3)]
    health = scenario.evaluate()
    assert health.leader is None
    assert health.sentence.startswith(
        "Cloud OpenNebula is out of service: 9 hosts, lb1 holds 10.0.0.100. The zone has no leader"
    )


def test_api_url_points_to_the_leader_without_balancers() -> None:
    scenario = Scenario({f"fe{n}": ("frontends",) for n in (1, 2, 3)}, vip="")
    document = zone(3)
    scenario.responses = [
        up(0, ServerState.FOLLOWER, document),
        up(1, ServerState.LEADER, document),
        up(2, ServerState.FOLLOWER, document),
    ]
    assert scenario.evaluate().api == "http://10.0.0.2:2633/RPC2"


def test_dead_host_is_reported_once() -> None:
    """The zone, the balancers and the host pool also report the dead host, which must not add problems."""
    scenario = Scenario()
    document = zone(3)
    scenario.responses = [
        up(0, ServerState.LEADER, document),
        up(1, ServerState.FOLLOWER, document),
        down(2, FailureKind.UNREACHABLE),
    ]
    for name in ("lb1", "lb2"):
        haproxy_servers(name, server("web", "fe3", "down"), server("api_read", "fe3", "down"))(scenario)
    host_pool(host("node1", 0), host("node2", 1, "ERROR", "no route"))(scenario)
    scenario.unreachable("fe3", "node2")
    health = scenario.evaluate()
    assert [(item.code, item.machine) for item in health.problems] == [
        ("machine_unreachable", "fe3"),
        ("machine_unreachable", "node2"),
    ]


def test_healthy_cloud_has_a_summary_and_urls() -> None:
    health = Scenario().evaluate()
    assert health.sentence == "Cloud OpenNebula is healthy: 9 hosts, fe1 leads 3 of 3 servers, lb1 holds 10.0.0.100."
    assert (health.web, health.api) == ("https://10.0.0.100/", "https://10.0.0.100:2633/RPC2")
    assert health.reads == "https://10.0.0.100:2643/RPC2"
    assert (health.flow, health.gate) == ("https://10.0.0.100:2474/", "http://10.0.0.100:5030/")
    assert (health.leader, health.holder, health.package, health.asked) == ("fe1", "lb1", "6.10.5-1", 9)


def test_cloud_counts_as_not_installed_only_if_front_ends_report_no_package() -> None:
    scenario = Scenario()
    scenario.probes("fe1")["package"]["version"] = None
    assert (scenario.evaluate().bare, scenario.evaluate().package) == (False, "6.10.5-1")
    for name in ("fe2", "fe3"):
        scenario.probes(name)["package"]["version"] = None
    assert (scenario.evaluate().bare, scenario.evaluate().package) == (True, None)
    for name in ("fe1", "fe2", "fe3"):
        scenario.unreachable(name)
    assert (scenario.evaluate().bare, scenario.evaluate().package) == (False, None)


def test_summary_names_the_two_worst_problems_and_counts_the_rest() -> None:
    scenario = Scenario()
    scenario.unreachable("node1")
    scenario.fail("cache1", "cache")
    scenario.fail("lb1", "haproxy")
    scenario.fail("fe2", "web")
    assert scenario.evaluate().sentence == (
        "Cloud OpenNebula is out of service: 9 hosts, fe1 leads 3 of 3 servers, lb1 holds 10.0.0.100. "
        "HAProxy on lb1 does not respond: connection refused, and lb1 holds 10.0.0.100. "
        "node1 (10.0.0.8) is unreachable "
        "over SSH: connect to host x port 22: No route to host. (2 more problems)"
    )


def test_urls_use_the_service_name() -> None:
    scenario = Scenario()
    scenario.cloud = replace(scenario.cloud, service_name="cloud.example.org", web_port=8443, api_port=443)
    health = scenario.evaluate()
    assert (health.web, health.api) == ("https://cloud.example.org:8443/", "https://cloud.example.org/RPC2")
    assert health.codes() == ()


def test_hosts_that_were_not_probed_are_left_out_of_the_health_evaluation() -> None:
    scenario = Scenario()
    scenario.only(["lb2", "cache1"])
    scenario.zone_known = False
    health = scenario.evaluate()
    assert health.codes() == ()
    assert health.sentence == (
        "Cloud OpenNebula is healthy: 9 hosts. This status covers only the 2 of 9 hosts that were checked."
    )
    assert {item.name for item in health.machines if item.state != "unknown"} == {"lb2", "cache1"}


def test_cloud_of_front_ends_only_is_healthy() -> None:
    scenario = Scenario({f"fe{n}": ("frontends",) for n in (1, 2, 3)}, vip="")
    health = scenario.evaluate()
    assert health.codes() == ()
    assert (health.web, health.api, health.holder) == (None, "http://10.0.0.1:2633/RPC2", None)
    assert (health.reads, health.flow, health.gate) == (None, None, None)


def test_host_with_all_roles_has_a_state_per_role() -> None:
    all_groups = ("balancers", "sunstones", "caches", "frontends", "nodes")
    scenario = Scenario({f"fe{n}": all_groups for n in (1, 2, 3)})
    scenario.fail("fe2", "cache")
    health = scenario.evaluate()
    assert health.codes() == ("cache_dead",)
    assert [part.state for part in health.machines[1].parts] == ["healthy", "healthy", "down", "healthy", "healthy"]
    assert health.machines[1].state == "degraded"


def test_web_url_is_the_web_host_without_a_balancer() -> None:
    scenario = Scenario({"fe1": ("frontends", "sunstones")}, vip="")
    assert scenario.evaluate().web == "http://10.0.0.1:9869/"


def test_front_end_is_reported_by_its_inventory_name() -> None:
    """Servers in a zone are never renamed, but balancers and services use the inventory's names."""
    scenario = Scenario()
    old = replace(zone(3), servers=tuple(replace(item, name=f"old{item.id}") for item in zone(3).servers))
    scenario.responses = [up(0, ServerState.LEADER, old), *(up(n, ServerState.FOLLOWER, old) for n in (1, 2))]
    health = scenario.evaluate()
    assert (health.codes(), health.leader) == ((), "fe1")
    scenario.responses[2] = down(2)
    assert scenario.messages("server_unreachable")[0][0] == "fe3"


def test_zone_status_is_taken_from_the_front_end_that_reached_the_most_servers() -> None:
    isolated = {"sentence": "a", "serving": False, "answering": 1}
    majority = {"sentence": "b", "serving": True, "answering": 2}
    assert cloud_evaluation.best_zone([isolated, majority, {"msg": "one_auth is missing"}]) == majority
    assert cloud_evaluation.best_zone([{"msg": "one_auth is missing"}]) is None


def test_advised_systemctl_commands_can_be_pasted() -> None:
    """Only unit names may follow the systemctl verb, up to a semicolon or the end of the text."""
    commands = [
        text for kind in KINDS.values() for step in kind.steps for text in re.findall(r": (systemctl [^;]*)", step)
    ]
    assert len(commands) > 20
    pattern = r"systemctl (kill -s KILL|\w+)( [a-z-]+(\.timer|\.socket)?| \{units\})+"
    assert [text for text in commands if not re.fullmatch(pattern, text)] == []


def test_cloud_status_serializes_to_plain_data_types() -> None:
    scenario = Scenario()
    scenario.fail("cache1", "cache")
    plain = scenario.evaluate().as_dict()
    assert plain["codes"] == ["cache_dead"]
    assert plain["problems"][0]["severity"] == "warning"
    assert plain["machines"][0]["parts"][0] == {
        "part": "sunstones",
        "state": "healthy",
        "does": "serves the web UI",
        "marked": False,
    }


def test_cloud_json_marks_the_leader_and_the_vip_holder_and_counts_responses() -> None:
    scenario = Scenario()
    scenario.unreachable("node2")
    health = scenario.evaluate().as_dict()
    marked = [(item["name"], part["part"]) for item in health["machines"] for part in item["parts"] if part["marked"]]
    assert marked == [("fe1", "frontends"), ("lb1", "balancers")]
    assert (health["address"], health["host"]) == ("10.0.0.100", "10.0.0.100")
    assert (health["asked"], health["answered"]) == (9, 8)


def test_report_of_a_healthy_cloud_names_what_is_not_set_up():
    scenario = Scenario()
    scenario.cloud = replace(scenario.cloud, settings={"has_backups": False, "has_alerts": True})
    health = scenario.evaluate().as_dict()
    assert (health["healthy"], health["codes"], list(health["not_set_up"])) == (True, [], ["backups"])
    assert cloud_lines(health)[1].startswith("Backups are not set up: set one_backup_repository")


def test_cloud_may_settle_after_a_timeout_but_not_with_a_full_disk_or_a_dead_host():
    assert set(KINDS) >= cloud_evaluation.TRANSIENT
    scenario = Scenario()
    scenario.probes("node1")["share"]["free"] = 0
    assert (scenario.evaluate().codes(), scenario.evaluate().may_settle) == (("share_full",), False)
    scenario.fail("node1", "vm_filter", "timed out")
    assert scenario.evaluate().may_settle
    scenario.unreachable("node2")
    assert not scenario.evaluate().may_settle


def test_cloud_may_settle_without_a_host_that_the_run_has_left_out():
    scenario = Scenario()
    scenario.unreachable("node2")
    assert not replace(scenario.evaluate(), absent=("node2",)).may_settle
    scenario.fail("node1", "vm_filter", "timed out")
    assert replace(scenario.evaluate(), absent=("node2",)).may_settle
