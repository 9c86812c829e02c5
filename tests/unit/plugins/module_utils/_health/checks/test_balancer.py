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
    VIP,
    Case,
    Injection,
    Scenario,
    all_of,
    assert_catalog_is_covered,
    assert_reported,
    haproxy_leaders,
    haproxy_servers,
    login_fails,
    probe_fails,
    probe_returns,
    server,
)
from ..probing import run_probe


def vip_on(*names: str) -> Injection:
    def move_vip(scenario: Scenario) -> None:
        for name in scenario.members("balancers"):
            addresses = scenario.probes(name)["addresses"]["addresses"]
            addresses[:] = [item for item in addresses if item != VIP] + [VIP] * (name in names)

    return move_vip


CASES = {
    "a load balancer cannot reach a running API gate": Case(
        haproxy_servers("lb1", server("api_gates", "fe1"), server("api_gates", "fe2", "down")),
        {"server_down": ["fe2"]},
        "degraded",
        ("fe2", "degraded", "marked down"),
        ["port 2651"],
    ),
    "no fault": Case(all_of(), {}, "healthy", ("lb1", "healthy", "active, 7 of 7 up")),
    "no balancer holds the VIP": Case(
        vip_on(),
        {"no_holder": [None]},
        "no_service",
        ("lb1", "healthy", "standby, 7 of 7 up"),
        ["10.0.0.100", "Start keepalived on lb1, lb2"],
    ),
    "both balancers hold the VIP": Case(
        vip_on("lb1", "lb2"),
        {"two_holders": ["lb1", "lb2"]},
        "degraded",
        ("lb2", "degraded", "duplicate virtual IP"),
        ["at the same time as lb2"],
    ),
    "the active balancer's HAProxy is dead": Case(
        probe_fails("lb1", "haproxy"),
        {"holder_down": ["lb1"]},
        "no_service",
        ("lb1", "down", "active, but HAProxy is unresponsive"),
        ["connection refused"],
    ),
    "the standby balancer's HAProxy is dead": Case(
        probe_fails("lb2", "haproxy"),
        {"balancer_down": ["lb2"]},
        "degraded",
        ("lb2", "down", "HAProxy unresponsive"),
        ["connection refused"],
    ),
    "keepalived is dead": Case(
        probe_returns("lb2", "units", units={"keepalived": "failed"}),
        {"keepalived_down": ["lb2"]},
        "degraded",
        ("lb2", "degraded", "keepalived not running"),
        ["is failed"],
    ),
    "a server is down on both balancers": Case(
        all_of(*(haproxy_servers(lb, server("web", "fe2", "down", "L4CON")) for lb in ("lb1", "lb2"))),
        {"server_down": ["fe2"]},
        "degraded",
        ("fe2", "degraded", "marked down by the load balancers"),
        ["health check for web"],
    ),
    "an agent is down on the active balancer": Case(
        haproxy_servers("lb1", server("api_read", "fe2", "down", "L4CON")),
        {"server_down": ["fe2"]},
        "degraded",
        ("fe2", "degraded", "marked down by the load balancers"),
        ["On fe2: systemctl status nebula-health-agent"],
    ),
    "the active balancer sees no leader": Case(
        haproxy_leaders(),
        {"api_closed": ["lb1"]},
        "no_service",
        ("lb1", "degraded", "no API route to the leader"),
        ["run on fe1:"],
    ),
    "the standby balancer sees no leader": Case(
        haproxy_leaders(on="lb2"),
        {"standby_closed": ["lb2"]},
        "degraded",
        ("lb2", "degraded", "standby has no API route to the leader"),
        ["no route to the leader fe1"],
    ),
    "the active balancer sees two leaders": Case(
        haproxy_leaders("fe1", "fe3"),
        {"api_double": ["lb1"]},
        "no_service",
        ("lb1", "degraded", "two leaders, API traffic blocked"),
        ["run on fe1 and fe3:"],
    ),
    "the standby balancer sees two leaders": Case(
        haproxy_leaders("fe1", "fe3", on="lb2"),
        {"standby_closed": ["lb2"]},
        "degraded",
        ("lb2", "degraded", "standby has no API route to the leader"),
        ["fe1 and fe3 each claim leadership"],
    ),
    "the active balancer sees the wrong leader": Case(
        haproxy_leaders("fe2"),
        {"api_misled": ["lb1"]},
        "degraded",
        ("lb1", "degraded", "routes API calls to a non-leader"),
        ["run on fe2:"],
    ),
    "the standby balancer sees the wrong leader": Case(
        haproxy_leaders("fe2", on="lb2"),
        {"api_misled": ["lb2"]},
        "degraded",
        ("lb2", "degraded", "routes API calls to a non-leader"),
    ),
    "no OneFlow server is up": Case(
        haproxy_leaders(backends=("flow",)),
        {"service_closed": ["lb1"]},
        "degraded",
        ("lb1", "degraded", "no route to the leader's services"),
        ["no server is up in flow."],
    ),
    "the leader is in maintenance mode": Case(
        haproxy_servers(
            "lb1", *(server(backend, "fe1", "maint", "") for backend in (*balancer.LEADER_BACKENDS, "api_read"))
        ),
        {"api_closed": ["lb1"], "server_drained": ["fe1"]},
        "no_service",
        ("fe1", "degraded", "drained at the load balancers"),
        ["drained in api, flow, gate and api_read"],
    ),
    "a follower is drained": Case(
        haproxy_servers(
            "lb1", *(server(backend, "fe2", "drain") for backend in ("web", "api_read")), server("api", "fe2", "down")
        ),
        {"server_drained": ["fe2", "fe2"]},
        "degraded",
        ("fe2", "degraded", "drained at the load balancers"),
    ),
    "a server outside the inventory is down": Case(
        haproxy_servers("lb1", server("mine", "x", "down", ""), server("mine", "y")),
        {"server_down": [None]},
        "degraded",
        ("fe2", "healthy", "follower"),
        ["x is down in mine"],
    ),
    "a server is drained": Case(
        haproxy_servers("lb1", server("web", "fe2", "drain")),
        {"server_drained": ["fe2"]},
        "degraded",
        ("fe2", "degraded", "drained at the load balancers"),
    ),
    "all web servers are down": Case(
        haproxy_servers("lb1", *(server("web", f"fe{n}", "down") for n in (1, 2, 3))),
        {"backend_down": ["lb1"], "server_down": ["fe1", "fe2", "fe3"]},
        "no_service",
        ("lb1", "degraded", "backend has no server up"),
        ["backend web (3 servers configured)"],
    ),
}


@pytest.mark.parametrize("case", CASES)
def test_balancer_state_gives_the_expected_health_and_problems(case: str) -> None:
    assert_reported(CASES[case])


def test_cases_cover_every_health_problem_code_and_its_suggested_fixes() -> None:
    assert_catalog_is_covered(CASES, balancer.KINDS)


def test_server_down_on_both_balancers_is_reported_once() -> None:
    scenario = Scenario()
    for name in ("lb1", "lb2"):
        haproxy_servers(name, server("web", "fe2", "down", "L4CON Connection refused"))(scenario)
    assert scenario.messages("server_down") == [
        ("fe2", "fe2 is down in web, according to lb1 and lb2 (L4CON Connection refused).")
    ]


def test_leader_only_haproxy_backends_are_healthy_if_exactly_the_leader_is_up() -> None:
    """In a leader-only backend, two of three servers down is healthy. One message covers all affected backends."""
    scenario = Scenario()
    assert sum(item["state"] == "down" for item in scenario.probes("lb1")["haproxy"]["servers"]) == 6
    assert scenario.evaluate().codes() == ()
    haproxy_leaders()(scenario)
    assert scenario.messages("api_closed") == [
        ("lb1", "lb1 has no route to the leader fe1: no server is up in api, flow and gate.")
    ]
    haproxy_leaders("fe1", "fe2")(scenario)
    assert scenario.messages("api_double") == [
        ("lb1", "lb1 blocks traffic to api, flow and gate: the health agents on fe1 and fe2 each claim leadership.")
    ]
    haproxy_leaders("fe3")(scenario)
    assert scenario.messages("api_misled") == [("lb1", "lb1 routes api, flow and gate to fe3, but the leader is fe1.")]


def test_empty_leader_only_haproxy_backends_are_not_reported_while_there_is_no_leader() -> None:
    scenario = Scenario()
    scenario.responses = [zones.up(n, ServerState.CANDIDATE, zones.zone(3)) for n in range(3)]
    for name in ("lb1", "lb2"):
        haproxy_leaders(on=name)(scenario)
    assert set(scenario.evaluate().codes()) <= set(problems.CODES)
    haproxy_leaders("fe2")(scenario)
    assert set(scenario.evaluate().codes()) <= set(problems.CODES)
    haproxy_leaders("fe2", "fe3")(scenario)
    assert "api_double" in scenario.evaluate().codes()


def test_empty_haproxy_backend_is_reported_when_the_zones_state_is_unknown() -> None:
    scenario = Scenario()
    scenario.only(["lb1", "lb2"])
    scenario.zone_known = False
    assert scenario.evaluate().codes() == ()
    (holder,) = [host for host in scenario.evaluate().machines if host.name == "lb1"]
    assert holder.does == "active, 7 of 7 up"
    haproxy_leaders(on="lb2")(scenario)
    assert scenario.evaluate().codes() == ()
    haproxy_leaders()(scenario)
    assert scenario.messages("backend_down")[0] == (
        "lb1",
        "lb1 has no server up in the backend api (3 servers configured).",
    )


@pytest.mark.parametrize(
    ("inject", "status"),
    [
        (all_of(), "active, 7 of 7 up"),
        (haproxy_leaders("fe2"), "active, 6 of 7 up"),
        (haproxy_leaders("fe1", "fe2"), "active, 6 of 7 up"),
        (haproxy_leaders(backends=("gate",)), "active, 6 of 7 up"),
        (haproxy_servers("lb1", server("api_read", "fe3", "down")), "active, 6 of 7 up"),
        # Backend servers that point to HAProxy itself are not counted.
        (haproxy_servers("lb1", server("api_users", "api_waits"), server("changes", "itself")), "active, 7 of 7 up"),
    ],
)
def test_balancer_summary_counts_only_backend_servers_that_should_be_up(inject: Injection, status: str) -> None:
    scenario = Scenario()
    inject(scenario)
    view = scenario.view()
    assert balancer.summarize_state(view, view.by_name["lb1"]) == status


@pytest.mark.parametrize(
    ("backend", "states"), [("web", ["degraded", "healthy"]), ("api_read", ["healthy", "degraded"])]
)
def test_server_down_in_haproxy_marks_the_hosts_matching_role_as_degraded(backend: str, states: list[str]) -> None:
    scenario = Scenario()
    haproxy_servers("lb1", server(backend, "fe2", "down"))(scenario)
    (affected,) = [host for host in scenario.evaluate().machines if host.name == "fe2"]
    assert [part.state for part in affected.parts] == states


def test_missing_vip_is_not_reported_while_a_balancer_is_unreachable() -> None:
    """The unreachable balancer may hold the VIP; the login through the VIP shows whether it does."""
    scenario = Scenario()
    scenario.unreachable("lb1")
    health = scenario.evaluate()
    assert health.codes() == ("machine_unreachable",)
    assert health.holder is None
    login_fails("connect")(scenario)
    assert scenario.evaluate().codes() == ("web_unreachable", "machine_unreachable")
    scenario = Scenario()
    scenario.fail("lb1", "addresses", "no response within 10.5 s")
    assert "no_holder" not in scenario.evaluate().codes()


def test_single_balancer_serves_on_its_own_address() -> None:
    scenario = Scenario({"fe1": ("frontends", "sunstones"), "lb1": ("balancers",)}, vip="")
    scenario.zone_known = False
    scenario.only(["lb1"])
    health = scenario.evaluate()
    assert (health.web, health.holder, health.codes()) == ("https://10.0.0.4/", "lb1", ())
    scenario.fail("lb1", "haproxy")
    assert scenario.evaluate().codes() == ("holder_down",)


def test_haproxy_probe_reads_the_stats_socket(tmp_path: Path, fixtures: Path) -> None:
    path = tmp_path / "sock"
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(str(path))
        listener.listen()

        def handle() -> None:
            connection, _ = listener.accept()
            with connection:
                assert connection.recv(100) == b"show stat\n"
                connection.sendall((fixtures / "cloud" / "haproxy.show-stat.csv").read_bytes())

        threading.Thread(target=handle, daemon=True).start()
        assert len(run_probe(balancer.probe_haproxy, socket=str(path))["servers"]) == 5
    gone = str(tmp_path / "no.sock")
    assert run_probe(balancer.probe_haproxy, socket=gone)["failure"] == f"the socket {gone} does not exist"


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


def test_state_of_haproxy_servers_that_track_another_server_is_parsed(fixtures: Path) -> None:
    """In the recording fe1 leads and is drained in gate only, fe2's agent is down, and fe3 is disabled in api."""
    found = balancer.haproxy_servers((fixtures / "cloud/haproxy.balancer.show-stat.csv").read_text())
    states = {
        backend: [item["state"] for item in found if item["backend"] == backend] for backend in ("api", "flow", "gate")
    }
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
