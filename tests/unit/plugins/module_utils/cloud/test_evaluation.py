# SPDX-License-Identifier: Apache-2.0
"""The verdict on a cloud as a whole: what it says when all is well, and what it makes of several faults at once."""

from __future__ import annotations

import re
from dataclasses import replace

from ansible_collections.nebula.ha.plugins.module_utils.cloud import evaluation
from ansible_collections.nebula.ha.plugins.module_utils.cloud.checks import CHECKS, KINDS
from ansible_collections.nebula.ha.plugins.module_utils.zone.model import FailureKind, ServerState

from ..zone.zones import down, up, zone
from .clouds import Scene, host, hosts, server, servers


def test_a_code_stands_in_one_table() -> None:
    assert sum(len(checks.kinds) for checks in CHECKS) == len(KINDS)
    assert {code for kind in KINDS.values() for code in kind.after} <= set(KINDS)


def test_a_zone_without_a_leader() -> None:
    scene = Scene()
    scene.answers = [up(n, ServerState.CANDIDATE, zone(3)) for n in range(3)]
    verdict = scene.verdict()
    assert verdict.leader is None
    assert verdict.sentence.startswith(
        "Cloud OpenNebula is out of service: 9 hosts, lb1 holds 10.0.0.100. The zone has no leader"
    )


def test_the_api_of_front_ends_alone_is_the_leaders() -> None:
    scene = Scene({f"fe{n}": ("frontends",) for n in (1, 2, 3)}, floating="")
    of = zone(3)
    scene.answers = [up(0, ServerState.FOLLOWER, of), up(1, ServerState.LEADER, of), up(2, ServerState.FOLLOWER, of)]
    assert scene.verdict().api == "http://10.0.0.2:2633/RPC2"


def test_a_dead_machine_is_told_once() -> None:
    """The zone, the balancers and the pool of hosts say it as well: that is no news."""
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


def test_the_sentence_of_a_healthy_cloud() -> None:
    verdict = Scene().verdict()
    assert verdict.sentence == "Cloud OpenNebula is healthy: 9 hosts, fe1 leads 3 of 3 servers, lb1 holds 10.0.0.100."
    assert (verdict.web, verdict.api) == ("https://10.0.0.100/", "https://10.0.0.100:2633/RPC2")
    assert verdict.reads == "https://10.0.0.100:2643/RPC2"
    assert (verdict.flow, verdict.gate) == ("https://10.0.0.100:2474/", "http://10.0.0.100:5030/")
    assert (verdict.leader, verdict.holder, verdict.package, verdict.asked) == ("fe1", "lb1", "6.10.5-1", 9)


def test_a_cloud_is_bare_where_front_ends_say_that_they_have_no_package() -> None:
    scene = Scene()
    scene.looks("fe1")["package"]["version"] = None
    assert (scene.verdict().bare, scene.verdict().package) == (False, "6.10.5-1")
    for name in ("fe2", "fe3"):
        scene.looks(name)["package"]["version"] = None
    assert (scene.verdict().bare, scene.verdict().package) == (True, None)
    for name in ("fe1", "fe2", "fe3"):
        scene.unreachable(name)
    assert (scene.verdict().bare, scene.verdict().package) == (False, None)


def test_the_sentence_names_the_two_gravest_and_counts_the_rest() -> None:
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


def test_a_name_is_what_users_type() -> None:
    scene = Scene()
    scene.cloud = replace(scene.cloud, service_name="cloud.example.org", web_port=8443, api_port=443)
    verdict = scene.verdict()
    assert (verdict.web, verdict.api) == ("https://cloud.example.org:8443/", "https://cloud.example.org/RPC2")
    assert verdict.codes() == ()


def test_what_was_left_out_is_not_judged() -> None:
    scene = Scene()
    scene.only(["lb2", "cache1"])
    scene.zone_known = False
    verdict = scene.verdict()
    assert verdict.codes() == ()
    assert verdict.sentence == (
        "Cloud OpenNebula is healthy: 9 hosts. This status covers only the 2 of 9 hosts that were checked."
    )
    assert {machine.name for machine in verdict.machines if machine.state != "unknown"} == {"lb2", "cache1"}


def test_front_ends_alone() -> None:
    scene = Scene({f"fe{n}": ("frontends",) for n in (1, 2, 3)}, floating="")
    verdict = scene.verdict()
    assert verdict.codes() == ()
    assert (verdict.web, verdict.api, verdict.holder) == (None, "http://10.0.0.1:2633/RPC2", None)
    assert (verdict.reads, verdict.flow, verdict.gate) == (None, None, None)


def test_three_machines_that_carry_everything() -> None:
    every = ("balancers", "sunstones", "caches", "frontends", "nodes")
    scene = Scene({f"fe{n}": every for n in (1, 2, 3)})
    scene.fail("fe2", "cache")
    verdict = scene.verdict()
    assert verdict.codes() == ("cache_dead",)
    assert [part.state for part in verdict.machines[1].parts] == ["healthy", "healthy", "down", "healthy", "healthy"]
    assert verdict.machines[1].state == "degraded"


def test_web_machines_without_a_balancer_are_reached_directly() -> None:
    scene = Scene({"fe1": ("frontends", "sunstones")}, floating="")
    assert scene.verdict().web == "http://10.0.0.1:9869/"


def test_a_front_end_has_the_name_that_the_inventory_gives_it_now() -> None:
    """Nothing renames a server of a zone; balancers and services go by the inventory."""
    scene = Scene()
    old = replace(zone(3), servers=tuple(replace(item, name=f"old{item.id}") for item in zone(3).servers))
    scene.answers = [up(0, ServerState.LEADER, old), *(up(n, ServerState.FOLLOWER, old) for n in (1, 2))]
    verdict = scene.verdict()
    assert (verdict.codes(), verdict.leader) == ((), "fe1")
    scene.answers[2] = down(2)
    assert scene.said("server_unreachable")[0][0] == "fe3"


def test_the_view_of_most_answers_counts() -> None:
    alone = {"sentence": "a", "serving": False, "answering": 1}
    most = {"sentence": "b", "serving": True, "answering": 2}
    assert evaluation.best_zone([alone, most, {"msg": "one_auth is missing"}]) == most
    assert evaluation.best_zone([{"msg": "one_auth is missing"}]) is None


def test_a_command_can_be_copied_to_its_end() -> None:
    """Nothing but units follows, up to a semicolon or the end."""
    commands = [
        text for kind in KINDS.values() for step in kind.steps for text in re.findall(r": (systemctl [^;]*)", step)
    ]
    assert len(commands) > 20
    assert [text for text in commands if not re.fullmatch(r"systemctl \w+( [a-z-]+(\.timer)?| \{units\})+", text)] == []


def test_a_verdict_is_plain_values() -> None:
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
