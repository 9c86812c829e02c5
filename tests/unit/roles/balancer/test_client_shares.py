# SPDX-License-Identifier: Apache-2.0
"""A slow or busy address delays only itself, at every published port."""

from __future__ import annotations

import http.client
import socket
import ssl
import subprocess
from contextlib import ExitStack, closing, suppress

import pytest

from tests.support.pace import TIMEOUT_S
from tests.unit.roles.balancer.conftest import ADDRESS, running_balancer
from tests.unit.roles.balancer.proxy import wait_until
from tests.unit.roles.balancer.test_wait_for_leader import count_held

BUSY, OTHER = "127.0.0.201", "127.0.0.202"
PLAIN = ("redirect", "gate")
PORTS = ("web", "api", "api_read", "flow", *PLAIN)


class Clients(ExitStack):
    def __init__(self, balancer):
        super().__init__()
        self.balancer, self.context = balancer, balancer.proxy.context()

    def stall(self, name, source, count):
        address = (ADDRESS, self.balancer.ports[name])
        for _ in range(count):
            with suppress(ConnectionResetError):
                self.enter_context(socket.create_connection(address, TIMEOUT_S, (source, 0)))

    def send(self, name, source, body="x", **headers):
        options = {"timeout": TIMEOUT_S, "source_address": (source, 0)}
        if name in PLAIN:
            connection = http.client.HTTPConnection(ADDRESS, self.balancer.ports[name], **options)
        else:
            options["context"] = self.context
            connection = http.client.HTTPSConnection(ADDRESS, self.balancer.ports[name], **options)
        self.enter_context(closing(connection))
        connection.request("POST", "/RPC2", body, {key.replace("_", "-"): value for key, value in headers.items()})
        return connection

    def ask(self, name, source):
        try:
            with closing(self.send(name, source)) as connection:
                return connection.getresponse().status
        except (ConnectionError, ssl.SSLError):
            return 0

    def wait_for_count(self, source, count):
        def is_reached():
            entry = self.balancer.proxy.execute(f"show table client_connections key ::ffff:{source}")
            return f"conn_cur={count}\n" in entry

        wait_until(f"{source} has {count} connections", is_reached)


@pytest.fixture
def start(tmp_path):
    with ExitStack() as stack:
        yield lambda **settings: stack.enter_context(
            Clients(stack.enter_context(running_balancer(tmp_path, **settings)))
        )


def test_address_past_its_share_is_refused_at_every_port_and_others_are_served(start):
    clients = start(balancer_client_connections=40)
    clients.stall("api", BUSY, 40)
    clients.wait_for_count(BUSY, 40)
    assert set(clients.balancer.clients.map(clients.ask, PORTS, [BUSY] * 6)) == {429}
    assert b"too many connections" in clients.send("api", BUSY).getresponse().read()
    clients.stall("web", BUSY, 100)
    clients.wait_for_count(BUSY, 50)
    assert {clients.ask(name, BUSY) for name in PORTS} == {0}
    assert clients.balancer.zone.received() == []
    # The fixture has no web host.
    assert [clients.ask(name, OTHER) for name in PORTS] == [503, 200, 200, 200, 301, 200]
    clients.close()
    wait_until("the address is served again", lambda: clients.ask("api", BUSY) == 200)


def test_several_addresses_cannot_fill_haproxy(start):
    clients = start(balancer_connections=128)
    for number in range(10):
        clients.stall("api", f"127.0.1.{number + 1}", 32)
    assert clients.ask("api", OTHER) == 200
    clients.wait_for_count("127.0.1.1", 32)
    clients.wait_for_count("127.0.1.10", 1)


def test_zero_lifts_the_limit(start):
    clients = start(balancer_connections=40, balancer_client_connections=0)
    clients.stall("api", BUSY, 30)
    assert clients.ask("api", BUSY) == 200


@pytest.mark.parametrize(("path", "served"), [("/status/", 4), ("/", 8)])
def test_requests_on_one_http2_connection_count(start, path, served):
    """curl multiplexes its requests, and none gets an answer from the listener."""
    with socket.create_server(("127.0.7.1", 0)) as silent:
        settings = {"balancer_web_servers": ["fe1"], "balancer_web_server_port": silent.getsockname()[1]}
        clients = start(balancer_client_connections=8, __balancer_status_requests=4, **settings)
        for command in ("disable health web/fe1", "set server web/fe1 health up"):
            clients.balancer.proxy.execute(command)
        url = f"https://{ADDRESS}:{clients.balancer.ports['web']}{path}?[1-12]"
        options = ["--silent", "--http2", "--parallel", "--max-time", "4", "--noproxy", "*", "--output", "/dev/null"]
        options += ["--cacert", clients.balancer.proxy.certificate, "--write-out", "%{http_code} %{num_connects}\n"]
        output = subprocess.run(["curl", *options, url], capture_output=True, text=True, check=False).stdout
    statuses, connects = zip(*map(str.split, output.splitlines()), strict=True)
    assert (statuses.count("429"), sum(map(int, connects))) == (12 - served, 1)


def test_busy_address_leaves_others_a_place_to_wait_for_the_leader(start):
    clients = start(balancer_leader_wait_s=600, balancer_waiting_calls=100)
    clients.balancer.zone.set_leaders()
    clients.balancer.wait_for_leaders()
    for _ in range(100):
        clients.send("api", BUSY)
    wait_until("the calls are held", lambda: count_held(clients.balancer, "api") == 100)
    assert clients.ask("api", BUSY) == 503
    other = clients.send("api", OTHER)
    wait_until("the other call is held", lambda: count_held(clients.balancer, "api") == 101)
    clients.balancer.zone.set_leaders("fe2")
    assert other.getresponse().status == 200


def test_busy_vm_leaves_onegate_to_the_others_at_its_address(start):
    clients = start()
    onegate = clients.balancer.zone["fe1"].gate
    onegate.behavior = "late"
    busy = []
    for _ in range(30):
        busy.append(clients.send("gate", BUSY, "busy", X_OneGate_Token="a"))
        wait_until("the first requests have arrived", lambda: len(onegate.received) >= min(len(busy), 2))
    assert busy.pop().getresponse().status == 429
    other = clients.send("gate", BUSY, "other", X_OneGate_Token="b")
    wait_until("OneGate has the other VM's request", lambda: "other" in onegate.received)
    assert onegate.received.count("busy") == 2
    onegate.release.set()
    assert other.getresponse().status == 200
    assert [connection.getresponse().status for connection in busy].count(200) >= 18


def test_stalled_bodies_take_no_turn_from_onegates_short_requests(start):
    clients = start()
    for number in range(20):
        clients.send("gate", BUSY, "x" * 20_000, Content_Length="100000", X_OneGate_Token=str(number))
    wait_until("the requests have passed the buffer", lambda: count_held(clients.balancer, "gate") == 20)
    assert clients.ask("gate", BUSY) == 200


def test_many_vms_behind_one_address_all_reach_onegate_a_few_at_a_time(start):
    clients = start()
    onegate = clients.balancer.zone["fe1"].gate
    onegate.behavior = "late"
    booting = [clients.send("gate", BUSY, X_OneGate_Token=str(number)) for number in range(100)]
    wait_until("all requests are in", lambda: count_held(clients.balancer, "gate") == 100)
    other = clients.send("gate", OTHER, "other")
    wait_until("OneGate has the other address's request", lambda: "other" in onegate.received)
    assert len(onegate.received) < 15
    onegate.release.set()
    assert {connection.getresponse().status for connection in [other, *booting]} == {200}
