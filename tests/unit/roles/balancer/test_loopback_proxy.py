"""Sunstone's loopback proxy: it routes to a working oned, preferably the local one, and to the leader's OneFlow."""

from __future__ import annotations

import http.client
import xmlrpc.client
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path

import pytest

from tests.support.ports import free_port
from tests.unit.roles.balancer.frontends import Zone
from tests.unit.roles.balancer.proxy import Proxy, render_template, wait_until

NAMES = ["fe1", "fe2", "fe3"]


class Web:
    """A web host and its loopback proxy."""

    def __init__(
        self, directory: Path, name: str, zone: Zone, users_to_leader: bool = False, gate_port: int = 0
    ) -> None:
        self.zone = zone
        self.ports = {"oned": free_port(), "flow": free_port(), "own": free_port()}
        self.admin = directory / "admin.sock"
        variables = {
            "inventory_hostname": name,
            "hostvars": {server.name: {"one_address": server.address} for server in zone},
            "loopback_proxy_address": zone["fe1"].address,
            "loopback_proxy_web_servers": [name],
            "loopback_proxy_frontends": NAMES,
            "loopback_proxy_balancers": [],
            "loopback_proxy_caches": [],
            "loopback_proxy_oned_port": self.ports["oned"],
            "loopback_proxy_flow_port": self.ports["flow"],
            "loopback_proxy_rpc_port": zone.ports["oned"],
            "loopback_proxy_flow_server_port": zone.ports["flow"],
            "loopback_proxy_health_port": zone.ports["agent"],
            "loopback_proxy_memcached_port": free_port(),
            "__loopback_proxy_web": True,
            "__loopback_proxy_api_gate_port": gate_port,
            "__loopback_proxy_local_oned": False,
            "__loopback_proxy_users_to_leader": users_to_leader,
            "__loopback_proxy_nearest": [other for other in NAMES if other == name]
            + [other for other in NAMES if other != name],
        }
        text = render_template("loopback_proxy", "loopback.cfg.j2", variables)
        self.proxy = Proxy(directory, text.replace("/run/nebula-loopback/admin.sock", str(self.admin)), self.admin)

    def request(self, name: str, body: str = "x") -> tuple[int, str]:
        """Send one request, and return the status (0 for no response) and the responding server."""
        connection = http.client.HTTPConnection("127.0.0.1", self.ports[name], timeout=10)
        try:
            connection.request("POST", "/RPC2", body)
            response = connection.getresponse()
            response.read()
            return response.status, response.headers["X-By"] or ""
        except http.client.HTTPException:
            return 0, ""
        finally:
            connection.close()


@contextmanager
def running_proxy(directory: Path, name: str, users_to_leader: bool = False) -> Iterator[Web]:
    """Run the proxy of the named web host, which may or may not be a front-end."""
    zone = Zone({part: free_port("127.0.7.1") for part in ("agent", "oned", "flow", "gate")})
    try:
        web = Web(directory, name, zone, users_to_leader)
        with web.proxy.running():
            wait_until("the leader is known", lambda: web.proxy.up("flow") == ["fe1"])
            yield web
    finally:
        zone.close()


def test_local_oned_is_preferred_with_fallback_to_another(tmp_path: Path) -> None:
    with running_proxy(tmp_path, "fe2") as web:
        assert {web.request("oned") for _ in range(6)} == {(200, "fe2")}
        # Send no call during the switch: a connection reset before oned accepts it crashes oned (see reset_guard).
        web.zone["fe2"].agent.serves = False
        wait_until("the local oned is down", lambda: "fe2" not in web.proxy.up("oned"))
        assert web.request("oned") == (200, "fe1")
        web.zone["fe2"].agent.serves = True
        wait_until("the local oned is up", lambda: "fe2" in web.proxy.up("oned"))
        assert web.request("oned") == (200, "fe2")


def test_dedicated_web_host_uses_the_first_available_frontend(tmp_path: Path) -> None:
    with running_proxy(tmp_path, "web1") as web:
        assert web.request("oned") == (200, "fe1")
        web.zone["fe1"].agent.close()
        wait_until("another oned responds", lambda: web.request("oned") == (200, "fe2"))


def test_oneflow_requests_go_to_the_leader(tmp_path: Path) -> None:
    with running_proxy(tmp_path, "fe2") as web:
        assert {web.request("flow") for _ in range(4)} == {(200, "fe1")}
        web.zone.set_leaders("fe3")
        wait_until("the new leader's OneFlow responds", lambda: web.request("flow") == (200, "fe3"))
        web.zone.set_leaders()
        wait_until("no OneFlow responds", lambda: web.request("flow")[0] == 503)


def test_with_tenants_users_reach_the_leader_and_oneadmin_does_not_depend_on_it(tmp_path: Path) -> None:
    body = xmlrpc.client.dumps(("@",), "one.user.info")
    with running_proxy(tmp_path, "fe2", users_to_leader=True) as web:

        def reaches(session: str, server: str) -> bool:
            return web.request("oned", body.replace("@", session)) == (200, server)

        wait_until("the leader is known", lambda: web.proxy.up("leader") == ["fe1"])
        for session in ("alice:secret", "serveradmin:alice:token", "<![CDATA[alice:<>oneadmin:]]>"):
            wait_until("the leader gets the user's call", partial(reaches, session, "fe1"))
        for session in ("serveradmin:oneadmin:token", "oneadmin:secret"):
            wait_until("the local oned gets the call", partial(reaches, session, "fe2"))
        web.zone.set_leaders()
        wait_until("the local oned gets the user's call", partial(reaches, "alice:secret", "fe2"))


@pytest.mark.parametrize("behavior", ["close", "reset"])
def test_loopback_proxy_does_not_resend_a_call_whose_connection_broke(tmp_path: Path, behavior: str) -> None:
    with running_proxy(tmp_path, "fe2") as web:
        for server in web.zone:
            server.oned.behavior = "close" if behavior == "close" else "reset"
        assert web.request("oned", "once")[0] == 502
        assert web.zone.received() == [("fe2", "once")]


def test_loopback_proxy_started_before_the_health_agents_serves_once_they_are_up(tmp_path: Path) -> None:
    """In a first deployment, the proxy starts long before its backends."""
    zone = Zone({part: free_port("127.0.7.1") for part in ("agent", "oned", "flow", "gate")})
    ports = zone.ports
    zone.close()
    web = Web(tmp_path, "fe1", zone)
    with web.proxy.running():
        wait_until("all servers are down", lambda: web.proxy.up("oned") == web.proxy.up("flow") == [])
        assert web.request("oned")[0] == web.request("flow")[0] == 503
        new_zone = Zone(ports)
        try:
            wait_until("all are up", lambda: web.proxy.up("oned") == NAMES and web.proxy.up("flow") == ["fe1"])
            assert web.request("oned") == web.request("flow") == (200, "fe1")
        finally:
            new_zone.close()
