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
from tests.unit.roles.balancer.conftest import ADDRESS, Balancer, Said, balanced
from tests.unit.roles.balancer.frontends import Manner, Zone
from tests.unit.roles.balancer.proxy import wait_until
from tests.unit.roles.balancer.resets import Busy

LEADERS = ("api", "flow", "gate")
PARTS = {"api": "oned", "api_read": "oned", "flow": "flow", "gate": "gate"}


def numbered(name: str, calls: int) -> list[str]:
    return [f"{name} {number}" for number in range(calls)]


@pytest.mark.parametrize("name", LEADERS)
def test_calls_go_only_to_the_leader(balancer: Balancer, name: str) -> None:
    said = [balancer.ask(name, body) for body in numbered(name, 12)]
    assert {(one.status, one.server) for one in said} == {(200, "fe1")}
    assert balancer.zone.received(PARTS[name]) == [("fe1", body) for body in numbered(name, 12)]


def test_reads_are_balanced_across_serving_servers(balancer: Balancer) -> None:
    # Shares are equal, except when a call arrives before HAProxy has seen the previous one end.
    said = Counter(balancer.ask("api_read", body).server for body in numbered("read", 30))
    assert said.keys() == {"fe1", "fe2", "fe3"} and min(said.values()) >= 5, said
    balancer.zone["fe2"].agent.serves = False
    wait_until("fe2 is down in api_read", lambda: balancer.proxy.up("api_read") == ["fe1", "fe3"])
    said = Counter(balancer.ask("api_read", body).server for body in numbered("again", 20))
    assert said.keys() == {"fe1", "fe3"} and min(said.values()) >= 5, said
    # The leader check is independent of the read check.
    assert balancer.proxy.up("api") == ["fe1"]


def under_way(balancer: Balancer, name: str, body: str, manner: Manner) -> tuple[Future[Said], str]:
    """Start a call that a front-end holds open, and return it with that front-end's name. Later calls succeed."""
    part = PARTS[name]
    for server in balancer.zone:
        getattr(server, part).manner = manner
    call = balancer.begin(name, body)
    wait_until("the call has arrived", lambda: [said for _, said in balancer.zone.received(part)] == [body])
    for server in balancer.zone:
        getattr(server, part).manner = "answer"
    return call, balancer.zone.received(part)[0][0]


@pytest.mark.parametrize("name", LEADERS)
def test_leader_change_aborts_open_call_and_reroutes_new_ones(balancer: Balancer, name: str) -> None:
    part = PARTS[name]
    hanging, leader = under_way(balancer, name, "hangs", "hang")
    assert leader == "fe1"
    balancer.zone.lead("fe3")
    wait_until("the call is cut", hanging.done)
    assert hanging.result().status in (0, 502)
    wait_until("another server responds", lambda: balancer.ask(name, "next").server == "fe3")
    # The aborted call is not sent to another server.
    assert balancer.zone.received(part).count(("fe1", "hangs")) == 1
    assert [who for who, body in balancer.zone.received(part) if body == "hangs"] == ["fe1"]


@pytest.mark.parametrize("name", PARTS)
def test_gracefully_stopping_frontend_finishes_open_calls_and_gets_no_new_ones(balancer: Balancer, name: str) -> None:
    part = PARTS[name]
    open_, ends = under_way(balancer, name, "open", "late")
    balancer.zone[ends].agent.leaves = True
    wait_until("the server gets no new calls", lambda: ends not in balancer.proxy.up(name))
    others = balancer.begin(name, "new")
    if name == "api_read":
        assert others.result().server != ends
    else:
        assert (others.result().status, balancer.zone.received(part)) == (503, [(ends, "open")])
    assert not open_.done()
    getattr(balancer.zone[ends], part).go_on.set()
    assert (open_.result().status, open_.result().server) == (200, ends)
    balancer.zone[ends].agent.leaves = False
    wait_until("the server is up again", lambda: ends in balancer.proxy.up(name))


def test_followers_are_polled_slowly_but_a_new_leader_is_found_at_once(balancer: Balancer) -> None:
    """Users wait for the new leader, so its agent answers the pending long poll immediately."""
    follower = balancer.zone["fe2"].agent
    before = follower.asked
    assert wait_until("the follower gets five more checks", lambda: follower.asked >= before + 5, 5) > 5 / 3

    def found() -> float:
        """Return the slower of two detections, because one may coincide with a new check by chance."""
        took = []
        for name in ("fe2", "fe3"):
            balancer.zone.lead()
            balancer.settled()
            balancer.zone.lead(name)
            began = time.monotonic()
            balancer.settled(name)
            took.append(time.monotonic() - began)
        return max(took)

    assert quickest(found, 0.25) < 0.25


def test_server_with_stopped_agent_is_marked_down(balancer: Balancer) -> None:
    balancer.zone["fe1"].agent.close()
    wait_until("fe1 is down", lambda: balancer.proxy.up("api") == [])
    wait_until("others are read", lambda: balancer.proxy.up("api_read") == ["fe2", "fe3"])


def test_server_with_unresponsive_agent_is_marked_down(balancer: Balancer) -> None:
    """On a frozen host, the kernel accepts connections but the agent never responds."""
    balancer.zone["fe1"].agent.silent = True
    wait_until("fe1 is down", lambda: balancer.proxy.up("api") == [])


@pytest.mark.parametrize("manner", ["close", "reset"])
@pytest.mark.parametrize("name", PARTS)
def test_possibly_executed_call_is_not_retried(balancer: Balancer, name: str, manner: Manner) -> None:
    """The server read the request and closed the connection without a response. Two other servers are available."""
    for server in balancer.zone:
        getattr(server, PARTS[name]).manner = manner
    assert balancer.ask(name, "once").status == 502
    time.sleep(0.3)
    assert [body for _, body in balancer.zone.received(PARTS[name])] == ["once"]


def test_refused_read_is_retried_on_another_server(balancer: Balancer) -> None:
    """A refused connection carried no request, so the retry cannot duplicate it."""
    balancer.zone["fe2"].oned.close()
    said = [balancer.ask("api_read", body) for body in numbered("read", 9)]
    assert {one.status for one in said} == {200}
    assert {one.server for one in said} == {"fe1", "fe3"}
    assert sorted(body for _, body in balancer.zone.received()) == numbered("read", 9)


def test_call_refused_by_the_leader_is_not_sent_to_a_follower(balancer: Balancer) -> None:
    """The balancer tries the leader once more, and then reports that the call was not forwarded."""
    balancer.zone["fe1"].oned.close()
    said = balancer.ask("api", "refused")
    assert (said.status, "was not forwarded" in said.body) == (503, True)
    assert balancer.zone.received() == []


@pytest.mark.parametrize("name", LEADERS)
def test_client_gets_503_without_a_leader(balancer: Balancer, name: str) -> None:
    balancer.zone.lead()
    balancer.settled()
    said = balancer.ask(name, "x")
    assert (said.status, said.body.partition(",")[0]) == (503, "The zone has no leader")
    assert balancer.ask("api_read", "x").status == 200


@pytest.mark.parametrize("name", LEADERS)
def test_no_call_is_forwarded_while_two_servers_claim_to_lead(balancer: Balancer, name: str) -> None:
    """A stale leader would accept a write that no other server ever sees."""
    balancer.zone.lead("fe1", "fe2")
    balancer.settled("fe1", "fe2")
    wait_until("calls are refused", lambda: balancer.ask(name, "early").status == 503)
    said = [balancer.ask(name, body) for body in numbered("late", 6)]
    assert {one.status for one in said} == {503}
    assert [body for _, body in balancer.zone.received(PARTS[name]) if body != "early"] == []
    balancer.zone.lead("fe2")
    balancer.settled("fe2")
    assert balancer.ask(name, "after").server == "fe2"


def test_balancer_start_loses_no_call(tmp_path: Path) -> None:
    """All servers count as up until their first check, so an early call must wait for the real leader."""
    zone = Zone({name: free_port("127.0.7.1") for name in ("agent", "oned", "flow", "gate")})
    balancer = Balancer(tmp_path, zone, balancer_leader_wait_s=10)

    def call(body: str) -> Said:
        """Retry until HAProxy listens."""
        for _ in range(400):
            said = balancer.ask("api", body, 20)
            if said.status:
                break
            time.sleep(0.02)
        return said

    try:
        early = [balancer.clients.submit(call, body) for body in numbered("early", 9)]
        with balancer.proxy.running():
            assert {(said.status, said.server) for said in (one.result() for one in early)} == {(200, "fe1")}
        assert sorted(zone.received()) == [("fe1", body) for body in numbered("early", 9)]
    finally:
        zone.close()


def test_reload_loses_no_call(balancer: Balancer) -> None:
    """As under systemd, the new process takes over the sockets and the old one exits after its last call."""
    for server in balancer.zone:
        server.oned.pause = 0.01
    over = threading.Event()

    def call() -> list[int]:
        return [balancer.ask("api", "x").status for _ in iter(over.is_set, True)]

    callers = [balancer.clients.submit(call) for _ in range(4)]
    try:
        for _ in range(2):
            balancer.proxy.reload()
            balancer.settled("fe1")
    finally:
        over.set()
    statuses = [status for future in callers for status in future.result()]
    assert Counter(statuses) == {200: len(statuses)}
    assert len(statuses) > 20


def test_keep_alive_connection_survives_a_reload(balancer: Balancer) -> None:
    """If the idle connection were closed, the browser would lose the next form that it sends on it."""
    page = http.client.HTTPSConnection(ADDRESS, balancer.ports["web"], timeout=5, context=balancer.proxy.context())
    with contextlib.closing(page):

        def loaded() -> http.client.HTTPResponse:
            page.request("GET", "/")
            answer = page.getresponse()
            answer.read()
            return answer

        before = loaded()
        kept = page.sock
        assert kept is not None
        balancer.proxy.reload()
        assert select.select([kept], [], [], 1.0)[0] == [], "the old process closed the connection"
        after = loaded()
    assert (after.status, after.headers["Connection"]) == (before.status, "close")


def test_incomplete_request_is_not_forwarded(balancer: Balancer) -> None:
    counts = abort(f"https://{ADDRESS}:{balancer.ports['api']}/RPC2", ca(balancer), 60, 20, ["half", "headers"])
    assert counts == {"half": 30, "headers": 30}
    assert balancer.ask("api", "whole").status == 200
    assert balancer.zone.received() == [("fe1", "whole")]
    assert balancer.zone["fe1"].oned.halves == 0


def ca(balancer: Balancer) -> str:
    return str(balancer.proxy.certificate)


@pytest.mark.parametrize("name", ["api", "api_read"])
def test_mass_client_aborts_crash_no_oned(tmp_path: Path, name: str) -> None:
    """The fake oned crashes on a connection that is reset before it is accepted. None may reach it."""
    # A long check interval keeps a busy test host from looking like an unresponsive agent.
    with balanced(tmp_path, balancer_check_interval_ms=1000) as balancer:
        for server in balancer.zone:
            server.oned.pause = 0.02
        counts = abort(f"https://{ADDRESS}:{balancer.ports[name]}/RPC2", ca(balancer), 900, 40)
        assert counts["whole"] >= 100 and counts["late"] >= 100
        assert [server.name for server in balancer.zone if server.oned.ended] == []
        assert balancer.zone.received() != []
        assert balancer.ask(name, "alive").status == 200


def test_fake_oned_crashes_on_direct_client_aborts() -> None:
    """Control for the previous test: oned accepts the connections only after all of them were reset."""
    oned = Busy("127.0.0.1", free_port(), "busy")
    assert abort(f"http://127.0.0.1:{oned.port}/RPC2", "", 20, 20, ["connect"]) == {"connect": 20}
    oned.make_room(20)
    wait_until("oned has crashed", lambda: oned.ended)


def test_drained_server_is_removed_from_all_backends(balancer: Balancer) -> None:
    """The command that tasks/drain.yml sends for the backend api also covers the backends that track it."""
    balancer.proxy.say("set server api/fe1 state maint")
    balancer.proxy.say("set server api_read/fe1 state maint")
    states = {(item["backend"], item["state"]) for item in balancer.proxy.servers() if item["server"] == "fe1"}
    assert states >= {(name, "maint") for name in PARTS}
    assert balancer.ask("flow", "x").status == balancer.ask("gate", "x").status == 503
    balancer.proxy.say("set server api/fe1 state ready")
    balancer.settled("fe1")
    assert balancer.ask("flow", "x") == Said(200, balancer.ask("flow", "x").body, "fe1")
