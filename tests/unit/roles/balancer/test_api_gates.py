# SPDX-License-Identifier: Apache-2.0
"""The load balancer and the loopback proxy with real API gates behind them."""

from __future__ import annotations

import xmlrpc.client
from contextlib import ExitStack, closing
from types import SimpleNamespace

import pytest

from tests.support.api_gate import Gate
from tests.support.ports import free_port
from tests.unit.roles.balancer.conftest import running_balancer
from tests.unit.roles.balancer.proxy import wait_until
from tests.unit.roles.balancer.test_client_shares import BUSY, Clients
from tests.unit.roles.balancer.test_loopback_proxy import Web
from tests.unit.roles.balancer.test_wait_for_leader import count_held

CALL = xmlrpc.client.dumps(("alice:right", 3), "one.image.delete")
SERVER_CALL = xmlrpc.client.dumps(("serveradmin:alice:token", 3), "one.image.delete")


class GateWithoutAccounts(Gate):
    """The fake oned has no accounts, which a gate reads before a user's first request."""

    prelude = """
import asyncio
from plugins.daemons.api_gate.admission import Admission
Admission._check_stored_password = Admission.check_second_factor = lambda *arguments: asyncio.sleep(0)
"""


@pytest.fixture
def cloud(tmp_path):
    ports = (free_port(), free_port())
    with ExitStack() as stack:
        settings = {"__balancer_api_gate_port": ports[0], "balancer_leader_wait_s": 10}
        balancer = stack.enter_context(running_balancer(tmp_path, **settings))
        gates = {}
        for server in balancer.zone:
            urls = (f"http://{server.address}:{server.ports[name]}" for name in ("oned", "flow"))
            gate = GateWithoutAccounts(tmp_path / server.name, *urls, server.address, ports)
            gates[server.name] = stack.enter_context(closing(gate))
        web = Web(tmp_path / "fe1", "fe1", balancer.zone, gate_port=ports[1])
        stack.enter_context(web.proxy.running())
        wait_until("the gates are up", lambda: len(balancer.proxy.up("api_gates") + web.proxy.up("api_gates")) == 6)
        yield SimpleNamespace(balancer=balancer, web=web, zone=balancer.zone, gates=gates)


def receivers(cloud):
    return [name for name, _body in cloud.zone.received()]


def test_users_ports_and_the_web_interface_reach_different_sides_of_the_gate(cloud):
    for port in ("api", "api_read", "flow"):
        assert "one_server_accounts" in cloud.balancer.request(port, SERVER_CALL).body
    assert cloud.web.request("oned", SERVER_CALL)[0] == 200
    assert receivers(cloud) == ["fe1"]


def test_call_that_a_gate_could_not_forward_reaches_the_next_leader(cloud):
    cloud.zone["fe1"].oned.close()
    write = cloud.balancer.request_async("api", CALL)
    assert {cloud.balancer.request("api_read", CALL).status for _ in range(6)} == {200}
    cloud.zone.set_leaders("fe2")
    assert (write.result().status, write.result().server) == (200, "fe2")
    assert len(receivers(cloud)) == 7


def test_call_is_not_sent_again_after_oned_or_its_gate_has_failed(cloud):
    for server in cloud.zone:
        server.oned.behavior = "close"
    assert [cloud.balancer.request(port, CALL).status for port in ("api", "api_read")] == [502, 502]
    cloud.zone["fe1"].oned.behavior = "hang"
    write = cloud.balancer.request_async("api", CALL)
    wait_until("oned has the call", lambda: len(receivers(cloud)) == 3)
    cloud.gates["fe1"].close()
    assert (write.result().status, len(receivers(cloud))) == (502, 3)


def test_gate_of_a_follower_in_the_quorum_replaces_the_leaders(cloud):
    cloud.zone["fe2"].agent.serves = False
    wait_until("fe2 is out", lambda: "fe2" not in cloud.balancer.proxy.up("api_read") + cloud.web.proxy.up("oned"))
    cloud.gates["fe1"].close()
    assert [cloud.balancer.request(port, CALL).status for port in ("api", "api_read")] == [200, 200]
    wait_until("the web host has noticed", lambda: "fe1" not in cloud.web.proxy.up("api_gates"))
    assert cloud.web.request("oned", CALL)[0] == 200
    assert receivers(cloud) == ["fe3"] * 3

    cloud.gates["fe3"].close()
    assert cloud.balancer.request("api_read", CALL).status == cloud.web.request("oned", CALL)[0] == 503
    assert len(receivers(cloud)) == 3


def test_stalled_bodies_and_a_busy_user_leave_the_leader_to_others_at_their_address(cloud):
    oned = cloud.zone["fe1"].oned
    oned.behavior = "late"
    with Clients(cloud.balancer) as clients:
        for _ in range(60):
            clients.send("api", BUSY, "x" * 20_000, Content_Length="100000")
            clients.send("api", BUSY, CALL)
        wait_until("all requests are in", lambda: count_held(cloud.balancer, "api") == 120)
        clients.send("api", BUSY, CALL.replace("alice", "oneadmin"))
        wait_until("oned has the operator's call", lambda: "oneadmin" in str(oned.received), 9)
    wait_until("only the forwarded calls are left", lambda: count_held(cloud.balancer, "api") <= 9)
    oned.release.set()
    assert cloud.balancer.request("api", CALL).status == 200
    assert len(oned.received) <= 10
