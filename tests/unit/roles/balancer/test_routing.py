"""The balancer routes calls by the agents' checks, never sends one twice, and shields oned from aborted calls."""

from __future__ import annotations

import contextlib
import http.client
import select
import threading
import time
from collections import Counter
from concurrent.futures import Future
from pathlib import Path

import pytest

from tests.support.client.abort import abort
from tests.support.pace import quickest
from tests.support.ports import free_port
from tests.unit.roles.balancer.conftest import ADDRESS, Balancer, Response, running_balancer
from tests.unit.roles.balancer.frontends import Behavior, Zone
from tests.unit.roles.balancer.proxy import wait_until
from tests.unit.roles.balancer.resets import BusyOned

LEADER_BACKENDS = ("api", "flow", "gate")
SERVICE_OF = {"api": "oned", "api_read": "oned", "flow": "flow", "gate": "gate"}


def numbered_bodies(name: str, calls: int) -> list[str]:
    return [f"{name} {number}" for number in range(calls)]


@pytest.mark.parametrize("name", LEADER_BACKENDS)
def test_calls_go_only_to_the_leader(balancer: Balancer, name: str) -> None:
    responses = [balancer.request(name, body) for body in numbered_bodies(name, 12)]
    assert {(response.status, response.server) for response in responses} == {(200, "fe1")}
    assert balancer.zone.received(SERVICE_OF[name]) == [("fe1", body) for body in numbered_bodies(name, 12)]


def test_reads_are_balanced_across_the_front_ends_that_can_serve_them(balancer: Balancer) -> None:
    # The servers get equal shares of reads, except when one arrives before HAProxy has seen the previous one end.
    shares = Counter(balancer.request("api_read", body).server for body in numbered_bodies("read", 30))
    assert shares.keys() == {"fe1", "fe2", "fe3"} and min(shares.values()) >= 5, shares
    balancer.zone["fe2"].agent.serves = False
    wait_until("fe2 is down in api_read", lambda: balancer.proxy.up("api_read") == ["fe1", "fe3"])
    shares = Counter(balancer.request("api_read", body).server for body in numbered_bodies("again", 20))
    assert shares.keys() == {"fe1", "fe3"} and min(shares.values()) >= 5, shares
    # Taking a follower out of the read backend leaves the leader up in the write backend.
    assert balancer.proxy.up("api") == ["fe1"]


def start_open_call(balancer: Balancer, name: str, body: str, behavior: Behavior) -> tuple[Future[Response], str]:
    """Start a call that a front-end holds open, and return it with that front-end's name. Later calls succeed."""
    part = SERVICE_OF[name]
    for server in balancer.zone:
        getattr(server, part).behavior = behavior
    call = balancer.request_async(name, body)
    wait_until("the call has arrived", lambda: [received for _, received in balancer.zone.received(part)] == [body])
    for server in balancer.zone:
        getattr(server, part).behavior = "respond"
    return call, balancer.zone.received(part)[0][0]


@pytest.mark.parametrize("name", LEADER_BACKENDS)
def test_leader_change_aborts_open_call_and_reroutes_new_ones(balancer: Balancer, name: str) -> None:
    part = SERVICE_OF[name]
    hanging, leader = start_open_call(balancer, name, "hangs", "hang")
    assert leader == "fe1"
    balancer.zone.set_leaders("fe3")
    wait_until("the call is aborted", hanging.done)
    assert hanging.result().status in (0, 502)
    wait_until("another server responds", lambda: balancer.request(name, "next").server == "fe3")
    # The aborted call is not sent to another server.
    assert balancer.zone.received(part).count(("fe1", "hangs")) == 1
    assert [who for who, body in balancer.zone.received(part) if body == "hangs"] == ["fe1"]


@pytest.mark.parametrize("name", SERVICE_OF)
def test_gracefully_stopping_frontend_finishes_open_calls_and_gets_no_new_ones(balancer: Balancer, name: str) -> None:
    part = SERVICE_OF[name]
    open_call, stopping = start_open_call(balancer, name, "open", "late")
    balancer.zone[stopping].agent.draining = True
    wait_until("the server gets no new calls", lambda: stopping not in balancer.proxy.up(name))
    others = balancer.request_async(name, "new")
    if name == "api_read":
        assert others.result().server != stopping
    else:
        assert (others.result().status, balancer.zone.received(part)) == (503, [(stopping, "open")])
    assert not open_call.done()
    getattr(balancer.zone[stopping], part).release.set()
    assert (open_call.result().status, open_call.result().server) == (200, stopping)
    balancer.zone[stopping].agent.draining = False
    wait_until("the server is up again", lambda: stopping in balancer.proxy.up(name))


def test_followers_are_polled_slowly_but_a_new_leader_is_found_at_once(balancer: Balancer) -> None:
    """Users wait for the new leader, so its agent answers the pending long poll immediately."""
    follower = balancer.zone["fe2"].agent
    before = follower.leader_checks
    assert wait_until("the follower gets five more checks", lambda: follower.leader_checks >= before + 5, 5) > 5 / 3

    def measure_detection() -> float:
        """Return how long HAProxy takes to find a new leader: the slower of two tries, as one may be lucky."""
        took = []
        for name in ("fe2", "fe3"):
            balancer.zone.set_leaders()
            balancer.wait_for_leaders()
            balancer.zone.set_leaders(name)
            began = time.monotonic()
            balancer.wait_for_leaders(name)
            took.append(time.monotonic() - began)
        return max(took)

    assert quickest(measure_detection, 0.25) < 0.25


def test_server_with_stopped_agent_is_marked_down(balancer: Balancer) -> None:
    balancer.zone["fe1"].agent.close()
    wait_until("fe1 is down", lambda: balancer.proxy.up("api") == [])
    wait_until("the other servers serve reads", lambda: balancer.proxy.up("api_read") == ["fe2", "fe3"])


def test_server_with_unresponsive_agent_is_marked_down(balancer: Balancer) -> None:
    """On a frozen host, the kernel accepts connections but the agent never responds."""
    balancer.zone["fe1"].agent.unresponsive = True
    wait_until("fe1 is down", lambda: balancer.proxy.up("api") == [])


@pytest.mark.parametrize("behavior", ["close", "reset"])
@pytest.mark.parametrize("name", SERVICE_OF)
def test_possibly_executed_call_is_not_retried(balancer: Balancer, name: str, behavior: Behavior) -> None:
    """The server read the request and closed the connection without a response. Two other servers are available."""
    for server in balancer.zone:
        getattr(server, SERVICE_OF[name]).behavior = behavior
    assert balancer.request(name, "once").status == 502
    time.sleep(0.3)
    assert [body for _, body in balancer.zone.received(SERVICE_OF[name])] == ["once"]


def test_refused_read_is_retried_on_another_server(balancer: Balancer) -> None:
    """A refused connection carried no request, so the retry cannot duplicate it."""
    balancer.zone["fe2"].oned.close()
    responses = [balancer.request("api_read", body) for body in numbered_bodies("read", 9)]
    assert {response.status for response in responses} == {200}
    assert {response.server for response in responses} == {"fe1", "fe3"}
    assert sorted(body for _, body in balancer.zone.received()) == numbered_bodies("read", 9)


def test_call_refused_by_the_leader_is_not_sent_to_a_follower(balancer: Balancer) -> None:
    """The balancer tries the refusing leader once more, and then tells the client that the call was not forwarded."""
    balancer.zone["fe1"].oned.close()
    response = balancer.request("api", "refused")
    assert (response.status, "was not forwarded" in response.body) == (503, True)
    assert balancer.zone.received() == []


@pytest.mark.parametrize("name", LEADER_BACKENDS)
def test_client_gets_503_without_a_leader(balancer: Balancer, name: str) -> None:
    balancer.zone.set_leaders()
    balancer.wait_for_leaders()
    response = balancer.request(name, "x")
    assert (response.status, response.body.partition(",")[0]) == (503, "The zone has no leader")
    assert balancer.request("api_read", "x").status == 200


@pytest.mark.parametrize("name", LEADER_BACKENDS)
def test_no_call_is_forwarded_while_two_servers_claim_to_lead(balancer: Balancer, name: str) -> None:
    """A stale leader would accept a write that no other server ever sees."""
    balancer.zone.set_leaders("fe1", "fe2")
    balancer.wait_for_leaders("fe1", "fe2")
    wait_until("calls are refused", lambda: balancer.request(name, "early").status == 503)
    responses = [balancer.request(name, body) for body in numbered_bodies("late", 6)]
    assert {response.status for response in responses} == {503}
    assert [body for _, body in balancer.zone.received(SERVICE_OF[name]) if body != "early"] == []
    balancer.zone.set_leaders("fe2")
    balancer.wait_for_leaders("fe2")
    assert balancer.request(name, "after").server == "fe2"


def test_balancer_start_loses_no_call(tmp_path: Path) -> None:
    """All servers count as up until their first check, so an early call must wait for the real leader."""
    zone = Zone({name: free_port("127.0.7.1") for name in ("agent", "oned", "flow", "gate")})
    balancer = Balancer(tmp_path, zone, balancer_leader_wait_s=10)

    def call(body: str) -> Response:
        """Retry until HAProxy listens."""
        for _ in range(400):
            response = balancer.request("api", body, 20)
            if response.status:
                break
            time.sleep(0.02)
        return response

    try:
        early = [balancer.clients.submit(call, body) for body in numbered_bodies("early", 9)]
        with balancer.proxy.running():
            assert {(response.status, response.server) for response in (future.result() for future in early)} == {
                (200, "fe1")
            }
        assert sorted(zone.received()) == [("fe1", body) for body in numbered_bodies("early", 9)]
    finally:
        zone.close()


def test_reload_loses_no_call(balancer: Balancer) -> None:
    """As under systemd, the new process takes over the sockets and the old one exits after its last call."""
    for server in balancer.zone:
        server.oned.pause = 0.01
    stop = threading.Event()

    def call() -> list[int]:
        return [balancer.request("api", "x").status for _ in iter(stop.is_set, True)]

    callers = [balancer.clients.submit(call) for _ in range(4)]
    try:
        for _ in range(2):
            balancer.proxy.reload()
            balancer.wait_for_leaders("fe1")
    finally:
        stop.set()
    statuses = [status for future in callers for status in future.result()]
    assert Counter(statuses) == {200: len(statuses)}
    assert len(statuses) > 20


def test_keep_alive_connection_survives_a_reload(balancer: Balancer) -> None:
    """If the idle connection were closed, the browser would lose the next form that it sends on it."""
    page = http.client.HTTPSConnection(ADDRESS, balancer.ports["web"], timeout=5, context=balancer.proxy.context())
    with contextlib.closing(page):

        def load_page() -> http.client.HTTPResponse:
            page.request("GET", "/")
            response = page.getresponse()
            response.read()
            return response

        before = load_page()
        connection = page.sock
        assert connection is not None
        balancer.proxy.reload()
        assert select.select([connection], [], [], 1.0)[0] == [], "the old process closed the connection"
        after = load_page()
    assert (after.status, after.headers["Connection"]) == (before.status, "close")


def test_incomplete_request_is_not_forwarded(balancer: Balancer) -> None:
    counts = abort(f"https://{ADDRESS}:{balancer.ports['api']}/RPC2", ca_file(balancer), 60, 20, ["half", "headers"])
    assert counts == {"half": 30, "headers": 30}
    assert balancer.request("api", "whole").status == 200
    assert balancer.zone.received() == [("fe1", "whole")]
    assert balancer.zone["fe1"].oned.incomplete == 0


def ca_file(balancer: Balancer) -> str:
    return str(balancer.proxy.certificate)


@pytest.mark.parametrize("name", ["api", "api_read"])
def test_mass_client_aborts_crash_no_oned(tmp_path: Path, name: str) -> None:
    """The fake oned crashes on a connection that is reset before it is accepted. No such reset may reach it."""
    # A long check interval keeps a busy test host from looking like an unresponsive agent.
    with running_balancer(tmp_path, balancer_check_interval_ms=1000) as balancer:
        for server in balancer.zone:
            server.oned.pause = 0.02
        counts = abort(f"https://{ADDRESS}:{balancer.ports[name]}/RPC2", ca_file(balancer), 900, 40)
        assert counts["whole"] >= 100 and counts["late"] >= 100
        assert [server.name for server in balancer.zone if server.oned.crashed] == []
        assert balancer.zone.received() != []
        assert balancer.request(name, "alive").status == 200


def test_fake_oned_crashes_on_direct_client_aborts() -> None:
    """Shows that the fake oned can crash: it accepts the connections only after all of them were reset."""
    oned = BusyOned("127.0.0.1", free_port(), "busy")
    assert abort(f"http://127.0.0.1:{oned.port}/RPC2", "", 20, 20, ["connect"]) == {"connect": 20}
    oned.allow_connections(20)
    wait_until("oned has crashed", lambda: oned.crashed)


def test_drained_server_is_removed_from_all_backends(balancer: Balancer) -> None:
    """The command that tasks/drain.yml sends for the backend api also covers the backends that track it."""
    balancer.proxy.execute("set server api/fe1 state maint")
    balancer.proxy.execute("set server api_read/fe1 state maint")
    states = {(item["backend"], item["state"]) for item in balancer.proxy.servers() if item["server"] == "fe1"}
    assert states >= {(name, "maint") for name in SERVICE_OF}
    assert balancer.request("flow", "x").status == balancer.request("gate", "x").status == 503
    balancer.proxy.execute("set server api/fe1 state ready")
    balancer.wait_for_leaders("fe1")
    assert balancer.request("flow", "x") == Response(200, balancer.request("flow", "x").body, "fe1")


@pytest.mark.parametrize("web", ["sunstone", "fireedge"])
def test_status_page_without_monitoring_says_how_to_get_it(tmp_path: Path, web: str) -> None:
    def get(path: str) -> tuple[int, bool]:
        client = http.client.HTTPSConnection(ADDRESS, balancer.ports["web"], context=balancer.proxy.context())
        with contextlib.closing(client):
            client.request("GET", path)
            response = client.getresponse()
            return response.status, b"one_monitoring: true" in response.read()

    with running_balancer(tmp_path, __balancer_web=web) as balancer:
        assert get("/status") == get("/status/") == (404, True)
        # No web host runs.
        assert get("/") == get("/statuses") == (503, False)
