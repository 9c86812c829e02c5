"""Calls go to whom the agents name, once, and whoever breaks one off ends nobody."""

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

from tests.balancer.conftest import ADDRESS, Balancer, Said, balanced
from tests.balancer.frontends import Manner, Zone
from tests.balancer.proxy import wait_until
from tests.balancer.resets import Busy
from tests.client.abort import abort
from tests.pace import quickest
from tests.ports import free_port

LEADERS = ("api", "flow", "gate")
PARTS = {"api": "oned", "api_read": "oned", "flow": "flow", "gate": "gate"}


def numbered(name: str, calls: int) -> list[str]:
    return [f"{name} {number}" for number in range(calls)]


@pytest.mark.parametrize("name", LEADERS)
def test_calls_go_to_the_leader_alone(balancer: Balancer, name: str) -> None:
    said = [balancer.ask(name, body) for body in numbered(name, 12)]
    assert {(one.status, one.server) for one in said} == {(200, "fe1")}
    assert balancer.zone.received(PARTS[name]) == [("fe1", body) for body in numbered(name, 12)]


def test_reads_are_shared_by_all_that_can_serve_them(balancer: Balancer) -> None:
    # Equal parts, but for a call whose end HAProxy has not seen when the next one comes
    said = Counter(balancer.ask("api_read", body).server for body in numbered("read", 30))
    assert said.keys() == {"fe1", "fe2", "fe3"} and min(said.values()) >= 5, said
    balancer.zone["fe2"].agent.serves = False
    wait_until("fe2 is out of the reads", lambda: balancer.proxy.up("api_read") == ["fe1", "fe3"])
    said = Counter(balancer.ask("api_read", body).server for body in numbered("again", 20))
    assert said.keys() == {"fe1", "fe3"} and min(said.values()) >= 5, said
    # It may still lead: the other question is another
    assert balancer.proxy.up("api") == ["fe1"]


def under_way(balancer: Balancer, name: str, body: str, manner: Manner) -> tuple[Future[Said], str]:
    """A call that a front-end has and does not answer yet, and which one that is; the next ones are answered."""
    part = PARTS[name]
    for server in balancer.zone:
        getattr(server, part).manner = manner
    call = balancer.begin(name, body)
    wait_until("the call is there", lambda: [said for _, said in balancer.zone.received(part)] == [body])
    for server in balancer.zone:
        getattr(server, part).manner = "answer"
    return call, balancer.zone.received(part)[0][0]


@pytest.mark.parametrize("name", LEADERS)
def test_the_next_call_goes_to_the_new_leader_and_an_open_one_is_cut(balancer: Balancer, name: str) -> None:
    part = PARTS[name]
    hanging, leader = under_way(balancer, name, "hangs", "hang")
    assert leader == "fe1"
    balancer.zone.lead("fe3")
    wait_until("the call is cut", hanging.done)
    assert hanging.result().status in (0, 502)
    wait_until("another answers", lambda: balancer.ask(name, "next").server == "fe3")
    # The call that was cut is nobody else's
    assert balancer.zone.received(part).count(("fe1", "hangs")) == 1
    assert [who for who, body in balancer.zone.received(part) if body == "hangs"] == ["fe1"]


@pytest.mark.parametrize("name", PARTS)
def test_a_front_end_that_ends_in_order_answers_what_it_has_and_gets_nothing_new(balancer: Balancer, name: str) -> None:
    part = PARTS[name]
    open_, ends = under_way(balancer, name, "open", "late")
    balancer.zone[ends].agent.leaves = True
    wait_until("it gets nothing new", lambda: ends not in balancer.proxy.up(name))
    others = balancer.begin(name, "new")
    if name == "api_read":
        assert others.result().server != ends
    else:
        assert (others.result().status, balancer.zone.received(part)) == (503, [(ends, "open")])
    assert not open_.done()
    getattr(balancer.zone[ends], part).go_on.set()
    assert (open_.result().status, open_.result().server) == (200, ends)
    balancer.zone[ends].agent.leaves = False
    wait_until("it is back", lambda: ends in balancer.proxy.up(name))


def test_whoever_does_not_lead_is_asked_seldom_and_found_at_once(balancer: Balancer) -> None:
    """Users wait for the leader that is elected: its agent answers the question that it has."""
    follower = balancer.zone["fe2"].agent
    before = follower.asked
    assert wait_until("it is asked five times more", lambda: follower.asked >= before + 5, 5) > 5 / 3

    def found() -> float:
        """The slower of two: one may be asked anew at the right moment."""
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


def test_an_agent_that_is_gone_says_no(balancer: Balancer) -> None:
    balancer.zone["fe1"].agent.close()
    wait_until("fe1 is out", lambda: balancer.proxy.up("api") == [])
    wait_until("others are read", lambda: balancer.proxy.up("api_read") == ["fe2", "fe3"])


def test_an_agent_that_is_silent_says_no(balancer: Balancer) -> None:
    """A frozen machine: its kernel takes connections, and nobody says a word."""
    balancer.zone["fe1"].agent.silent = True
    wait_until("fe1 is out", lambda: balancer.proxy.up("api") == [])


@pytest.mark.parametrize("manner", ["close", "reset"])
@pytest.mark.parametrize("name", PARTS)
def test_a_call_that_may_have_been_carried_out_is_not_sent_again(balancer: Balancer, name: str, manner: Manner) -> None:
    """It was read, and the connection ended without an answer; two others would take it."""
    for server in balancer.zone:
        getattr(server, PARTS[name]).manner = manner
    assert balancer.ask(name, "once").status == 502
    time.sleep(0.3)
    assert [body for _, body in balancer.zone.received(PARTS[name])] == ["once"]


def test_a_call_that_was_refused_is_sent_to_another_once(balancer: Balancer) -> None:
    """Nothing was sent before, so nothing is sent twice."""
    balancer.zone["fe2"].oned.close()
    said = [balancer.ask("api_read", body) for body in numbered("read", 9)]
    assert {one.status for one in said} == {200}
    assert {one.server for one in said} == {"fe1", "fe3"}
    assert sorted(body for _, body in balancer.zone.received()) == numbered("read", 9)


def test_a_leader_that_refuses_is_not_replaced_by_a_follower(balancer: Balancer) -> None:
    """One more try at the leader, and a word that says that nobody has the call."""
    balancer.zone["fe1"].oned.close()
    said = balancer.ask("api", "refused")
    assert (said.status, "was not forwarded" in said.body) == (503, True)
    assert balancer.zone.received() == []


@pytest.mark.parametrize("name", LEADERS)
def test_with_nobody_leading_a_client_hears_so(balancer: Balancer, name: str) -> None:
    balancer.zone.lead()
    balancer.settled()
    said = balancer.ask(name, "x")
    assert (said.status, said.body.partition(",")[0]) == (503, "The zone has no leader")
    assert balancer.ask("api_read", "x").status == 200


@pytest.mark.parametrize("name", LEADERS)
def test_of_two_that_say_they_lead_neither_gets_a_call(balancer: Balancer, name: str) -> None:
    """A stale one would take a write that nobody else ever sees."""
    balancer.zone.lead("fe1", "fe2")
    balancer.settled("fe1", "fe2")
    wait_until("calls are refused", lambda: balancer.ask(name, "early").status == 503)
    said = [balancer.ask(name, body) for body in numbered("late", 6)]
    assert {one.status for one in said} == {503}
    assert [body for _, body in balancer.zone.received(PARTS[name]) if body != "early"] == []
    balancer.zone.lead("fe2")
    balancer.settled("fe2")
    assert balancer.ask(name, "after").server == "fe2"


def test_a_start_loses_no_call(tmp_path: Path) -> None:
    """Every server counts as up until it was checked: a call that comes before waits for the one that leads."""
    zone = Zone({name: free_port("127.0.7.1") for name in ("agent", "oned", "flow", "gate")})
    balancer = Balancer(tmp_path, zone, balancer_patience_s=10)

    def call(body: str) -> Said:
        """Ask until HAProxy listens."""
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


def test_a_reload_loses_no_call(balancer: Balancer) -> None:
    """As systemd does it: the new process takes the sockets over, the old one ends with its last call."""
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


def test_a_browser_that_keeps_its_connection_is_answered_after_a_reload(balancer: Balancer) -> None:
    """Closed between two pages, it would lose the next form that is sent over it."""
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
        assert select.select([kept], [], [], 1.0)[0] == [], "the old process closed it"
        after = loaded()
    assert (after.status, after.headers["Connection"]) == (before.status, "close")


def test_half_a_call_reaches_nobody(balancer: Balancer) -> None:
    counts = abort(f"https://{ADDRESS}:{balancer.ports['api']}/RPC2", ca(balancer), 60, 20, ["half", "headers"])
    assert counts == {"half": 30, "headers": 30}
    assert balancer.ask("api", "whole").status == 200
    assert balancer.zone.received() == [("fe1", "whole")]
    assert balancer.zone["fe1"].oned.halves == 0


def ca(balancer: Balancer) -> str:
    return str(balancer.proxy.certificate)


@pytest.mark.parametrize("name", ["api", "api_read"])
def test_masses_of_clients_that_give_up_end_no_oned(tmp_path: Path, name: str) -> None:
    """Each oned ends by a connection that is reset before it was taken, and meets none."""
    # A machine with much else to do may not be taken for an agent that is silent
    with balanced(tmp_path, balancer_check_interval_ms=1000) as balancer:
        for server in balancer.zone:
            server.oned.pause = 0.02
        counts = abort(f"https://{ADDRESS}:{balancer.ports[name]}/RPC2", ca(balancer), 900, 40)
        assert counts["whole"] >= 100 and counts["late"] >= 100
        assert [server.name for server in balancer.zone if server.oned.ended] == []
        assert balancer.zone.received() != []
        assert balancer.ask(name, "alive").status == 200


def test_this_oned_does_end_of_a_client_that_reaches_it() -> None:
    """What the test above would see: it takes their connections when all of them have been reset."""
    oned = Busy("127.0.0.1", free_port(), "busy")
    assert abort(f"http://127.0.0.1:{oned.port}/RPC2", "", 20, 20, ["connect"]) == {"connect": 20}
    oned.make_room(20)
    wait_until("it has ended", lambda: oned.ended)


def test_a_drained_machine_is_out_of_every_way(balancer: Balancer) -> None:
    """What tasks/drain.yml says to HAProxy for api covers the ways that follow it."""
    balancer.proxy.say("set server api/fe1 state maint")
    balancer.proxy.say("set server api_read/fe1 state maint")
    states = {(item["backend"], item["state"]) for item in balancer.proxy.servers() if item["server"] == "fe1"}
    assert states >= {(name, "maint") for name in PARTS}
    assert balancer.ask("flow", "x").status == balancer.ask("gate", "x").status == 503
    balancer.proxy.say("set server api/fe1 state ready")
    balancer.settled("fe1")
    assert balancer.ask("flow", "x") == Said(200, balancer.ask("flow", "x").body, "fe1")
