# SPDX-License-Identifier: Apache-2.0
"""Health checks of the load balancers."""

from __future__ import annotations

import socket
import threading
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._api.model import ServerState
from ansible_collections.nebula.ha.plugins.module_utils._health import problems
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import balancer

from tests.unit.plugins.module_utils._api import zones

from ..clouds import (
    FLOATING,
    Break,
    Case,
    Scene,
    all_of,
    assert_catalog_is_covered,
    assert_reported,
    fails,
    leads,
    login,
    says,
    server,
    servers,
)
from ..probing import ask


def holds(*names: str) -> Break:
    def moves(scene: Scene) -> None:
        for name in scene.of("balancers"):
            addresses = scene.looks(name)["addresses"]["addresses"]
            addresses[:] = [item for item in addresses if item != FLOATING] + [FLOATING] * (name in names)

    return moves


CASES = {
    "no fault": Case(all_of(), {}, "healthy", ("lb1", "healthy", "active, 7 of 7 up")),
    "no balancer holds the VIP": Case(
        holds(),
        {"no_holder": [None]},
        "no_service",
        ("lb1", "healthy", "standby, 7 of 7 up"),
        ["10.0.0.100", "Start keepalived on lb1, lb2"],
    ),
    "both balancers hold the VIP": Case(
        holds("lb1", "lb2"),
        {"two_holders": ["lb1", "lb2"]},
        "degraded",
        ("lb2", "degraded", "duplicate virtual IP"),
        ["at the same time as lb2"],
    ),
    "the holder's HAProxy is dead": Case(
        fails("lb1", "haproxy"),
        {"holder_down": ["lb1"]},
        "no_service",
        ("lb1", "down", "active, but HAProxy is unresponsive"),
        ["connection refused"],
    ),
    "the backup's HAProxy is dead": Case(
        fails("lb2", "haproxy"),
        {"balancer_down": ["lb2"]},
        "degraded",
        ("lb2", "down", "HAProxy unresponsive"),
        ["connection refused"],
    ),
    "keepalived is dead": Case(
        says("lb2", "units", units={"keepalived": "failed"}),
        {"keepalived_down": ["lb2"]},
        "degraded",
        ("lb2", "degraded", "keepalived not running"),
        ["is failed"],
    ),
    "a server is down on both balancers": Case(
        all_of(*(servers(lb, server("web", "fe2", "down", "L4CON")) for lb in ("lb1", "lb2"))),
        {"server_down": ["fe2"]},
        "degraded",
        ("fe2", "degraded", "marked down by the load balancers"),
        ["health check for web"],
    ),
    "an agent is down on the active balancer": Case(
        servers("lb1", server("api_read", "fe2", "down", "L4CON")),
        {"server_down": ["fe2"]},
        "degraded",
        ("fe2", "degraded", "marked down by the load balancers"),
        ["On fe2: systemctl status nebula-health-agent"],
    ),
    "the active balancer sees no leader": Case(
        leads(),
        {"api_closed": ["lb1"]},
        "no_service",
        ("lb1", "degraded", "no API route to the leader"),
        ["run on fe1:"],
    ),
    "the standby balancer sees no leader": Case(
        leads(of="lb2"),
        {"standby_closed": ["lb2"]},
        "degraded",
        ("lb2", "degraded", "standby has no API route to the leader"),
        ["no route to the leader fe1"],
    ),
    "the active balancer sees two leaders": Case(
        leads("fe1", "fe3"),
        {"api_double": ["lb1"]},
        "no_service",
        ("lb1", "degraded", "two leaders, API traffic blocked"),
        ["run on fe1 and fe3:"],
    ),
    "the standby balancer sees two leaders": Case(
        leads("fe1", "fe3", of="lb2"),
        {"standby_closed": ["lb2"]},
        "degraded",
        ("lb2", "degraded", "standby has no API route to the leader"),
        ["fe1 and fe3 each claim leadership"],
    ),
    "the active balancer sees the wrong leader": Case(
        leads("fe2"),
        {"api_misled": ["lb1"]},
        "degraded",
        ("lb1", "degraded", "routes API calls to a non-leader"),
        ["run on fe2:"],
    ),
    "the standby balancer sees the wrong leader": Case(
        leads("fe2", of="lb2"),
        {"api_misled": ["lb2"]},
        "degraded",
        ("lb2", "degraded", "routes API calls to a non-leader"),
    ),
    "no OneFlow server is up": Case(
        leads(ways=("flow",)),
        {"service_closed": ["lb1"]},
        "degraded",
        ("lb1", "degraded", "no route to the leader's services"),
        ["no server is up in flow."],
    ),
    "the leader is in maintenance mode": Case(
        servers("lb1", *(server(way, "fe1", "maint", "") for way in (*balancer.LEADER_BACKENDS, "api_read"))),
        {"api_closed": ["lb1"], "server_drained": ["fe1"]},
        "no_service",
        ("fe1", "degraded", "drained at the load balancers"),
        ["drained in api, flow, gate and api_read"],
    ),
    "a follower is drained": Case(
        servers("lb1", *(server(way, "fe2", "drain") for way in ("web", "api_read")), server("api", "fe2", "down")),
        {"server_drained": ["fe2", "fe2"]},
        "degraded",
        ("fe2", "degraded", "drained at the load balancers"),
    ),
    "a server outside the inventory is down": Case(
        servers("lb1", server("mine", "x", "down", ""), server("mine", "y")),
        {"server_down": [None]},
        "degraded",
        ("fe2", "healthy", "follower"),
        ["x is down in mine"],
    ),
    "a server is drained": Case(
        servers("lb1", server("web", "fe2", "drain")),
        {"server_drained": ["fe2"]},
        "degraded",
        ("fe2", "degraded", "drained at the load balancers"),
    ),
    "all web servers are down": Case(
        servers("lb1", *(server("web", f"fe{n}", "down") for n in (1, 2, 3))),
        {"backend_down": ["lb1"], "server_down": ["fe1", "fe2", "fe3"]},
        "no_service",
        ("lb1", "degraded", "backend has no server up"),
        ["backend web (3 servers configured)"],
    ),
}


@pytest.mark.parametrize("case", CASES)
def test_balancer_state_gives_the_expected_health_and_problems(case: str) -> None:
    assert_reported(CASES[case])


def test_every_problem_code_and_next_step_has_a_case() -> None:
    assert_catalog_is_covered(CASES, balancer.KINDS)


def test_server_down_on_both_balancers_is_reported_once() -> None:
    scene = Scene()
    for name in ("lb1", "lb2"):
        servers(name, server("web", "fe2", "down", "L4CON Connection refused"))(scene)
    assert scene.said("server_down") == [
        ("fe2", "fe2 is down in web, according to lb1 and lb2 (L4CON Connection refused).")
    ]


def test_leader_backends_expect_one_server_up() -> None:
    """Two of three servers down is healthy. One message covers all affected backends."""
    scene = Scene()
    assert sum(item["state"] == "down" for item in scene.looks("lb1")["haproxy"]["servers"]) == 6
    assert scene.verdict().codes() == ()
    leads()(scene)
    assert scene.said("api_closed") == [
        ("lb1", "lb1 has no route to the leader fe1: no server is up in api, flow and gate.")
    ]
    leads("fe1", "fe2")(scene)
    assert scene.said("api_double") == [
        ("lb1", "lb1 blocks traffic to api, flow and gate: the health agents on fe1 and fe2 each claim leadership.")
    ]
    leads("fe3")(scene)
    assert scene.said("api_misled") == [("lb1", "lb1 routes api, flow and gate to fe3, but the leader is fe1.")]


def test_empty_leader_backends_are_not_reported_without_a_leader() -> None:
    scene = Scene()
    scene.answers = [zones.up(n, ServerState.CANDIDATE, zones.zone(3)) for n in range(3)]
    for name in ("lb1", "lb2"):
        leads(of=name)(scene)
    assert set(scene.verdict().codes()) <= set(problems.CODES)
    leads("fe2")(scene)
    assert set(scene.verdict().codes()) <= set(problems.CODES)
    leads("fe2", "fe3")(scene)
    assert "api_double" in scene.verdict().codes()


def test_empty_backend_is_reported_when_the_zone_is_unknown() -> None:
    scene = Scene()
    scene.only(["lb1", "lb2"])
    scene.zone_known = False
    assert scene.verdict().codes() == ()
    (holder,) = [machine for machine in scene.verdict().machines if machine.name == "lb1"]
    assert holder.does == "active, 7 of 7 up"
    leads(of="lb2")(scene)
    assert scene.verdict().codes() == ()
    leads()(scene)
    assert scene.said("backend_down")[0] == ("lb1", "lb1 has no server up in the backend api (3 servers configured).")


@pytest.mark.parametrize(
    ("fault", "does"),
    [
        (all_of(), "active, 7 of 7 up"),
        (leads("fe2"), "active, 6 of 7 up"),
        (leads("fe1", "fe2"), "active, 6 of 7 up"),
        (leads(ways=("gate",)), "active, 6 of 7 up"),
        (servers("lb1", server("api_read", "fe3", "down")), "active, 6 of 7 up"),
        # Servers that point to HAProxy itself are not counted.
        (servers("lb1", server("api_users", "api_waits"), server("changes", "itself")), "active, 7 of 7 up"),
    ],
)
def test_up_count_covers_only_servers_that_should_be_up(fault: Break, does: str) -> None:
    scene = Scene()
    fault(scene)
    view = scene.view()
    assert balancer.summarize_state(view, view.by_name["lb1"]) == does


@pytest.mark.parametrize(
    ("backend", "states"), [("web", ["degraded", "healthy"]), ("api_read", ["healthy", "degraded"])]
)
def test_down_server_degrades_the_role_behind_its_backend(backend: str, states: list[str]) -> None:
    scene = Scene()
    servers("lb1", server(backend, "fe2", "down"))(scene)
    (about,) = [machine for machine in scene.verdict().machines if machine.name == "fe2"]
    assert [part.state for part in about.parts] == states


def test_missing_vip_is_not_reported_while_a_balancer_is_unreachable() -> None:
    """The unreachable balancer may hold the VIP; the login through the VIP shows whether it does."""
    scene = Scene()
    scene.unreachable("lb1")
    verdict = scene.verdict()
    assert verdict.codes() == ("machine_unreachable",)
    assert verdict.holder is None
    login("connect")(scene)
    assert scene.verdict().codes() == ("web_unreachable", "machine_unreachable")
    scene = Scene()
    scene.fail("lb1", "addresses", "no response within 10.5 s")
    assert "no_holder" not in scene.verdict().codes()


def test_single_balancer_serves_on_its_own_address() -> None:
    scene = Scene({"fe1": ("frontends", "sunstones"), "lb1": ("balancers",)}, floating="")
    scene.zone_known = False
    scene.only(["lb1"])
    verdict = scene.verdict()
    assert (verdict.web, verdict.holder, verdict.codes()) == ("https://10.0.0.4/", "lb1", ())
    scene.fail("lb1", "haproxy")
    assert scene.verdict().codes() == ("holder_down",)


def test_haproxy_probe_reads_the_stats_socket(tmp_path: Path, fixtures: Path) -> None:
    path = tmp_path / "sock"
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(str(path))
        listener.listen()

        def talk() -> None:
            connection, _ = listener.accept()
            with connection:
                assert connection.recv(100) == b"show stat\n"
                connection.sendall((fixtures / "cloud" / "haproxy.show-stat.csv").read_bytes())

        threading.Thread(target=talk, daemon=True).start()
        assert len(ask(balancer.probe_haproxy, socket=str(path))["servers"]) == 5
    gone = str(tmp_path / "no.sock")
    assert ask(balancer.probe_haproxy, socket=gone)["failure"] == f"the socket {gone} does not exist"


def test_haproxy_stats_are_parsed(fixtures: Path) -> None:
    text = (fixtures / "cloud/haproxy.show-stat.csv").read_text()
    found = balancer.haproxy_servers(text)
    assert [(item["backend"], item["server"], item["state"]) for item in found] == [
        ("cache", "cache1", "up"),
        ("cache", "cache2", "up"),
        *(("oned", f"one{n}", "up") for n in (1, 2, 3)),
    ]
    assert found[0]["check"] == "Layer7 check passed: tcp-check"


@pytest.mark.parametrize(
    ("status", "state"),
    [
        ("UP", "up"),
        ("UP 1/2", "up"),
        ("no check", "up"),
        ("DOWN", "down"),
        ("DOWN 1/2", "down"),
        ("MAINT", "maint"),
        ("MAINT (via x/y)", "maint"),
        ("DRAIN", "drain"),
        ("NOLB", "drain"),
        ("something new", "down"),
    ],
)
def test_haproxy_status_maps_to_a_server_state(status: str, state: str) -> None:
    text = f"# pxname,svname,status,last_chk,check_desc,type\nweb,one1,{status},refused,Connection problem,2\n"
    assert balancer.haproxy_servers(text) == [
        {"backend": "web", "server": "one1", "state": state, "check": "Connection problem: refused"}
    ]


def test_haproxy_error_response_raises() -> None:
    with pytest.raises(ValueError, match="Permission denied"):
        balancer.haproxy_servers("Permission denied\n")


def test_state_of_tracking_servers_is_parsed(fixtures: Path) -> None:
    """In the recording fe1 leads and is drained in gate only, fe2's agent is down, and fe3 is disabled in api."""
    found = balancer.haproxy_servers((fixtures / "cloud/haproxy.balancer.show-stat.csv").read_text())
    states = {way: [item["state"] for item in found if item["backend"] == way] for way in ("api", "flow", "gate")}
    assert states == {
        "api": ["up", "down", "maint"],
        "flow": ["up", "down", "maint"],
        "gate": ["drain", "down", "maint"],
    }
    reads = [item for item in found if item["backend"] == "api_read"]
    assert [(item["state"], item["check"]) for item in reads] == [
        ("up", "Layer7 check passed"),
        ("down", "Layer4 connection problem: Connection refused"),
        ("up", "Layer7 check passed"),
    ]
