# SPDX-License-Identifier: Apache-2.0
"""Evaluation of the whole cloud, when healthy and with several faults at once."""

from __future__ import annotations

import re
from dataclasses import replace

from ansible_collections.nebula.ha.plugins.module_utils._api.model import FailureKind, ServerState
from ansible_collections.nebula.ha.plugins.module_utils._health import cloud_evaluation
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import CHECKS, KINDS

from .._api.zones import down, up, zone
from .clouds import Scene, host, hosts, server, servers


def test_problem_codes_are_unique_across_checks() -> None:
    assert sum(len(checks.kinds) for checks in CHECKS) == len(KINDS)
    assert {code for kind in KINDS.values() for code in kind.after} <= set(KINDS)


def test_cloud_without_a_leader_is_out_of_service() -> None:
    scene = Scene()
    scene.answers = [up(n, ServerState.CANDIDATE, zone(3)) for n in range(3)]
    verdict = scene.verdict()
    assert verdict.leader is None
    assert verdict.sentence.startswith(
        "Cloud OpenNebula is out of service: 9 hosts, lb1 holds 10.0.0.100. The zone has no leader"
    )


def test_api_url_is_the_leaders_without_balancers() -> None:
    scene = Scene({f"fe{n}": ("frontends",) for n in (1, 2, 3)}, floating="")
    of = zone(3)
    scene.answers = [up(0, ServerState.FOLLOWER, of), up(1, ServerState.LEADER, of), up(2, ServerState.FOLLOWER, of)]
    assert scene.verdict().api == "http://10.0.0.2:2633/RPC2"


def test_dead_host_is_reported_once() -> None:
    """The zone, the balancers and the host pool also report the host, which must not add problems."""
    scene = Scene()
    of = zone(3)
    scene.answers = [
        up(0, ServerState.LEADER, of),
        up(1, ServerState.FOLLOWER, of),
        down(2, FailureKind.UNREACHABLE),
    ]
    for name in ("lb1", "lb2"):
        servers(name, server("web", "fe3", "down"), server("api_read", "fe3", "down"))(scene)
    hosts(host("node1", 0), host("node2", 1, "ERROR", "no route"))(scene)
    scene.unreachable("fe3", "node2")
    verdict = scene.verdict()
    assert [(item.code, item.machine) for item in verdict.problems] == [
        ("machine_unreachable", "fe3"),
        ("machine_unreachable", "node2"),
    ]


def test_healthy_cloud_has_a_summary_and_urls() -> None:
    verdict = Scene().verdict()
    assert verdict.sentence == "Cloud OpenNebula is healthy: 9 hosts, fe1 leads 3 of 3 servers, lb1 holds 10.0.0.100."
    assert (verdict.web, verdict.api) == ("https://10.0.0.100/", "https://10.0.0.100:2633/RPC2")
    assert verdict.reads == "https://10.0.0.100:2643/RPC2"
    assert (verdict.flow, verdict.gate) == ("https://10.0.0.100:2474/", "http://10.0.0.100:5030/")
    assert (verdict.leader, verdict.holder, verdict.package, verdict.asked) == ("fe1", "lb1", "6.10.5-1", 9)


def test_cloud_is_bare_only_if_front_ends_report_no_package() -> None:
    scene = Scene()
    scene.looks("fe1")["package"]["version"] = None
    assert (scene.verdict().bare, scene.verdict().package) == (False, "6.10.5-1")
    for name in ("fe2", "fe3"):
        scene.looks(name)["package"]["version"] = None
    assert (scene.verdict().bare, scene.verdict().package) == (True, None)
    for name in ("fe1", "fe2", "fe3"):
        scene.unreachable(name)
    assert (scene.verdict().bare, scene.verdict().package) == (False, None)


def test_summary_names_the_two_worst_problems_and_counts_the_rest() -> None:
    scene = Scene()
    scene.unreachable("node1")
    scene.fail("cache1", "cache")
    scene.fail("lb1", "haproxy")
    scene.fail("fe2", "web")
    assert scene.verdict().sentence == (
        "Cloud OpenNebula is out of service: 9 hosts, fe1 leads 3 of 3 servers, lb1 holds 10.0.0.100. "
        "HAProxy on lb1 does not respond: connection refused, and lb1 holds 10.0.0.100. "
        "node1 (10.0.0.8) is unreachable "
        "over SSH: connect to host x port 22: No route to host. (2 more problems)"
    )


def test_urls_use_the_service_name() -> None:
    scene = Scene()
    scene.cloud = replace(scene.cloud, service_name="cloud.example.org", web_port=8443, api_port=443)
    verdict = scene.verdict()
    assert (verdict.web, verdict.api) == ("https://cloud.example.org:8443/", "https://cloud.example.org/RPC2")
    assert verdict.codes() == ()


def test_unchecked_hosts_are_not_evaluated() -> None:
    scene = Scene()
    scene.only(["lb2", "cache1"])
    scene.zone_known = False
    verdict = scene.verdict()
    assert verdict.codes() == ()
    assert verdict.sentence == (
        "Cloud OpenNebula is healthy: 9 hosts. This status covers only the 2 of 9 hosts that were checked."
    )
    assert {machine.name for machine in verdict.machines if machine.state != "unknown"} == {"lb2", "cache1"}


def test_cloud_of_front_ends_only_is_healthy() -> None:
    scene = Scene({f"fe{n}": ("frontends",) for n in (1, 2, 3)}, floating="")
    verdict = scene.verdict()
    assert verdict.codes() == ()
    assert (verdict.web, verdict.api, verdict.holder) == (None, "http://10.0.0.1:2633/RPC2", None)
    assert (verdict.reads, verdict.flow, verdict.gate) == (None, None, None)


def test_host_with_all_roles_has_a_state_per_role() -> None:
    every = ("balancers", "sunstones", "caches", "frontends", "nodes")
    scene = Scene({f"fe{n}": every for n in (1, 2, 3)})
    scene.fail("fe2", "cache")
    verdict = scene.verdict()
    assert verdict.codes() == ("cache_dead",)
    assert [part.state for part in verdict.machines[1].parts] == ["healthy", "healthy", "down", "healthy", "healthy"]
    assert verdict.machines[1].state == "degraded"


def test_web_url_is_the_web_host_without_a_balancer() -> None:
    scene = Scene({"fe1": ("frontends", "sunstones")}, floating="")
    assert scene.verdict().web == "http://10.0.0.1:9869/"


def test_front_end_is_reported_by_its_inventory_name() -> None:
    """Servers in a zone are never renamed, but balancers and services use the inventory's names."""
    scene = Scene()
    old = replace(zone(3), servers=tuple(replace(item, name=f"old{item.id}") for item in zone(3).servers))
    scene.answers = [up(0, ServerState.LEADER, old), *(up(n, ServerState.FOLLOWER, old) for n in (1, 2))]
    verdict = scene.verdict()
    assert (verdict.codes(), verdict.leader) == ((), "fe1")
    scene.answers[2] = down(2)
    assert scene.said("server_unreachable")[0][0] == "fe3"


def test_zone_view_with_the_most_responses_wins() -> None:
    alone = {"sentence": "a", "serving": False, "answering": 1}
    most = {"sentence": "b", "serving": True, "answering": 2}
    assert cloud_evaluation.best_zone([alone, most, {"msg": "one_auth is missing"}]) == most
    assert cloud_evaluation.best_zone([{"msg": "one_auth is missing"}]) is None


def test_advised_systemctl_commands_can_be_pasted() -> None:
    """Only unit names may follow the verb, up to a semicolon or the end of the text."""
    commands = [
        text for kind in KINDS.values() for step in kind.steps for text in re.findall(r": (systemctl [^;]*)", step)
    ]
    assert len(commands) > 20
    assert [text for text in commands if not re.fullmatch(r"systemctl \w+( [a-z-]+(\.timer)?| \{units\})+", text)] == []


def test_status_serializes_to_plain_values() -> None:
    scene = Scene()
    scene.fail("cache1", "cache")
    plain = scene.verdict().as_dict()
    assert plain["codes"] == ["cache_dead"]
    assert plain["problems"][0]["severity"] == "warning"
    assert plain["machines"][0]["parts"][0] == {
        "part": "sunstones",
        "state": "healthy",
        "does": "serves the web UI",
        "marked": False,
    }


def test_cloud_json_marks_the_leader_and_the_vip_holder_and_counts_responses() -> None:
    scene = Scene()
    scene.unreachable("node2")
    health = scene.verdict().as_dict()
    marked = [(item["name"], part["part"]) for item in health["machines"] for part in item["parts"] if part["marked"]]
    assert marked == [("fe1", "frontends"), ("lb1", "balancers")]
    assert (health["address"], health["host"]) == ("10.0.0.100", "10.0.0.100")
    assert (health["asked"], health["answered"]) == (9, 8)
