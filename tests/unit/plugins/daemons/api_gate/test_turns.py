# SPDX-License-Identifier: Apache-2.0
"""A running gate beside a busy or slow client."""

from __future__ import annotations

import asyncio
import socket
import threading
import xmlrpc.client
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing

import pytest

from plugins.daemons.api_gate import turns
from plugins.daemons.api_gate.admission import Caller, Client
from plugins.daemons.api_gate.shares import Kind, Share, Ticket
from plugins.daemons.lib.user_input.calls import AUTHENTICATION, Refusal, Result
from tests.support.pace import TIMEOUT_S
from tests.support.zone.api import wait_for
from tests.unit.plugins.daemons.api_gate.conftest import GateClient

WRITE = "one.image.delete"
SERVICE = {"service": True}
SHARE_REQUESTS = 30


class PatientGate(GateClient):
    prelude = f"""
from plugins.daemons.api_gate import arrivals, shares, turns
shares.SHARE_REQUESTS = {SHARE_REQUESTS}
turns.MAX_WAIT_S = arrivals.HEADERS_S = {TIMEOUT_S}
"""


@pytest.fixture
def gate(oned, tmp_path):
    url = f"http://127.0.0.1:{oned.server_port}"
    with closing(PatientGate(tmp_path, url, url)) as running:
        running.read_status()
        yield running
        oned.released.set()


@pytest.fixture
def send_many(gate):
    """Return a function that sends calls and leaves their responses unread."""

    def send(count, method, session, service=False):
        connections = []
        for number in range(count):
            body = xmlrpc.client.dumps((session, number), method)
            address = (gate.address, gate.services if service else gate.public)
            connections.append(stack.enter_context(socket.create_connection(address, TIMEOUT_S)))
            connections[-1].sendall(f"POST /RPC2 HTTP/1.0\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
        gate.read_status()
        return connections

    with ExitStack() as stack:
        yield send


def count_calls(oned, session):
    return sum(call[1] == session for call in oned.received)


@pytest.mark.parametrize(("pattern", "way"), [("{}:right", {}), ("serveradmin:{}:token", SERVICE)])
def test_busy_user_is_refused_past_her_share_and_others_at_her_address_pass(gate, oned, send_many, pattern, way):
    busy, *others = (pattern.format(name) for name in ("alice", "zoé", "oneadmin"))
    assert gate.call(WRITE, busy, 0, **way)[0]
    oned.released.clear()
    connections = send_many(SHARE_REQUESTS, WRITE, busy, **way)
    success, message, *_ = gate.call(WRITE, busy, 999, **way)
    assert (success, "Too many of your requests" in message) == (False, True)
    assert gate.read_log("refusals")[-1]["user"] == "alice"
    with ThreadPoolExecutor(2) as pool:
        results = [pool.submit(gate.call, WRITE, session, 1, **way) for session in others]
        assert wait_for(lambda: all(count_calls(oned, session) for session in others), bool, TIMEOUT_S)
        assert count_calls(oned, busy) <= 1 + turns.CALLS_PER_SHARE
        oned.released.set()
        assert all(result.result()[0] for result in results)
    assert all(b"<boolean>1" in connection.makefile("rb").read() for connection in connections)
    assert count_calls(oned, busy) == 1 + SHARE_REQUESTS


def test_waiting_call_of_a_client_that_has_left_is_dropped(gate, oned, send_many):
    oned.released.clear()
    for connection in send_many(20, WRITE, "alice:right"):
        connection.close()
    gate.read_status()
    oned.released.set()
    assert gate.call(WRITE, "alice:right", 99)[0]
    assert len(oned.received) <= 1 + turns.CALLS_PER_SHARE


def test_slow_reader_holds_only_her_share_of_oneds_connections(gate, oned, send_many):
    oned.result = [True, "x" * 8_000_000, 0]
    send_many(20, "one.imagepool.info", "alice:right")
    assert wait_for(lambda: oned.received, bool, TIMEOUT_S)
    assert len(gate.call("one.imagepool.info", "zoé:right")[1]) == 8_000_000
    assert count_calls(oned, "alice:right") <= turns.CALLS_PER_SHARE


def test_busy_client_of_oneflow_leaves_it_threads_and_its_own_calls(gate, oned):
    released = threading.Event()
    oned.on_flow = lambda: released.wait(TIMEOUT_S)
    with ThreadPoolExecutor(21) as pool:
        results = [pool.submit(gate.flow, "GET", "/service", "alice:right") for _ in range(20)]
        assert wait_for(lambda: oned.received, bool, TIMEOUT_S)
        assert gate.call("one.user.info", "alice:right", -1, service=True, path="/oneflow/RPC2")[0]
        results.append(pool.submit(gate.flow, "GET", "/service", "zoé:right"))
        assert wait_for(lambda: count_calls(oned, "zoé:right"), bool, TIMEOUT_S)
        assert count_calls(oned, "alice:right") <= turns.FLOW_PER_SHARE
        released.set()
        assert {result.result()[0] for result in results} == {200}


@pytest.mark.parametrize(
    ("method", "result", "is_proof"),
    [
        ("one.vm.info", Result(True), True),
        ("one.vm.info", Result(False, code=0x400), True),
        ("one.vm.info", Result(False, code=0x100), False),
        ("one.vm.missing", Result(False), False),
        ("system.listMethods", Result(True), False),
    ],
)
def test_only_an_authenticated_call_gives_a_session_the_users_share(tmp_path, method, result, is_proof):
    gate, client = turns.Turns(tmp_path / "one_auth", 50), Client("192.0.2.1", "api", False)
    gate.learn("alice:secret", method, result)
    assert (gate._find_share(client, Caller("alice", "alice:secret")).kind is Kind.USER) == is_proof


def test_former_password_that_a_rules_lookup_finds_wrong_loses_the_users_share(tmp_path):
    gate = turns.Turns(tmp_path / "one_auth", 50)
    sender = Client("192.0.2.1", "api", False), Caller("alice", "alice:former")
    gate.learn("alice:former", WRITE, Result(True))

    async def call():
        async with gate.take(gate.writes, *sender, 0):
            raise Refusal("wrong", AUTHENTICATION)

    with pytest.raises(Refusal):
        asyncio.run(call())
    assert gate._find_share(*sender).user == ""


@pytest.mark.parametrize("code", [0, 0x100])
def test_first_response_takes_a_burst_out_of_the_way_of_its_address(tmp_path, code):
    gate, order = turns.Turns(tmp_path / "one_auth", 50), []

    async def call(session):
        async with gate.take(gate.writes, Client("192.0.2.1", "api", False), Caller(session[0], session), 0):
            order.append(session)
            await asyncio.sleep(0.001)
            gate.learn(session, WRITE, Result(not code, code=code))

    async def run():
        await asyncio.gather(*map(call, ["a:secret"] * 50 + ["b:secret"]))

    asyncio.run(run())
    assert order.index("b:secret") < 10
    assert not gate._anonymous


def test_request_that_gets_no_turn_in_time_is_refused_and_leaves_the_queue(monkeypatch):
    monkeypatch.setattr(turns, "MAX_WAIT_S", 0.01)
    lane, share = turns.Lane(1, 1, 50), Share(Kind.USER)

    async def take():
        async with lane.turn(Ticket(share)) as has_waited:
            return has_waited

    async def run():
        async with lane.turn(Ticket(share)):
            with pytest.raises(turns.Overload, match="was not executed"):
                await take()
        assert await take() is False

    asyncio.run(run())
