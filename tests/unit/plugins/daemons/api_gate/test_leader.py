# SPDX-License-Identifier: Apache-2.0
"""A follower's gate has the leader judge users, because its own oned has outdated ACL rules."""

from __future__ import annotations

import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

import pytest

from tests.support.ports import free_port
from tests.support.zone.api import wait_for
from tests.unit.plugins.daemons.api_gate.conftest import Backend, GateClient, Handler


class WithAgent(Handler):
    def do_GET(self):  # noqa: N802  # the base class's name
        self.send_response(200 if self.server.leads else 503)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        self.wfile.write(b'{"term": 1}')


class QuickGate(GateClient):
    prelude = "from plugins.daemons.api_gate import leader\nleader.MAX_AGE_S, leader.ELECTION_S = 0.001, 3\n"


@pytest.fixture(scope="module")
def zone(tmp_path_factory):
    """The gate of the first of three front-ends, and the two that are up."""
    servers = [Backend(("127.0.0.1", free_port()), WithAgent) for _ in range(2)]
    urls = [f"http://127.0.0.1:{port}" for port in (*(server.server_port for server in servers), free_port())]
    for server in servers:
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
    directory = tmp_path_factory.mktemp("gate")
    settings = {"servers": {url: url for url in urls}, "leads": str(directory / "leads")}
    with closing(QuickGate(directory, urls[0], urls[0], **settings)) as gate:
        yield gate, *servers
    for server in servers:
        server.shutdown()
        server.server_close()


@pytest.fixture(autouse=True)
def second_leads(zone):
    for index, server in enumerate(zone[1:]):
        server.reset()
        server.leads, server.result = index == 1, [True, index, 0]


@pytest.mark.parametrize(
    ("session", "server"),
    [("alice:right", 1), ("serveradmin:alice:token", 1), ("oneadmin:right", 0), ("serveradmin:serveradmin:token", 0)],
)
def test_leader_serves_all_but_the_clouds_own_accounts(zone, session, server):
    assert zone[0].call("one.image.info", session, 3, service=True)[1] == server


def test_rights_for_a_write_are_the_leaders(zone):
    gate, own, leader = zone
    own.documents["one.image.info", 3] = lambda user: [True, "<IMAGE><ID>3</ID></IMAGE>", 0]
    revoked = {"alice": [False, "no", 512], "oneadmin": [True, "<IMAGE><ID>3</ID></IMAGE>", 0]}
    leader.documents["one.image.info", 3] = revoked.get
    assert "USE IMAGE [3]" in gate.call("one.vm.allocate", "alice:right", "DISK=[IMAGE_ID=3]", False)[1]


def test_without_a_leader_only_oneadmin_is_served(zone):
    gate, own, leader = zone
    leader.leads = False
    assert gate.call("one.image.info", "alice:right", 3) == 503
    assert gate.call("one.image.info", "oneadmin:right", 3)[0]
    threading.Timer(1, setattr, (own, "leads", True)).start()
    assert gate.call("one.image.info", "alice:right", 3)[1] == 0


def test_leader_needs_no_health_agent(zone):
    gate, _own, leader = zone
    leader.leads = False
    (gate.directory / "leads").touch()
    try:
        assert gate.call("one.image.info", "alice:right", 3)[1] == 0
    finally:
        (gate.directory / "leads").unlink()


def test_request_to_a_frozen_leader_ends_with_the_election(zone):
    gate, own, leader = zone
    leader.released.clear()
    with ThreadPoolExecutor() as pool:
        waiting = pool.submit(gate.call, "one.vm.lock", "alice:right", 7, 1)
        assert wait_for(lambda: leader.received, bool, 30)
        leader.leads, own.leads = False, True
        assert (waiting.result(), own.received) == (502, [])
    leader.released.set()
