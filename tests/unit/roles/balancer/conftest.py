"""A balancer in front of three front-ends, all on the loopback interface."""

from __future__ import annotations

import http.client
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

import pytest

from tests.support.pace import TIMEOUT_S
from tests.support.ports import free_port
from tests.unit.roles.balancer.frontends import Zone
from tests.unit.roles.balancer.proxy import ROOT, Proxy, render_template, wait_until, write_certificate

ADDRESS = "127.0.0.77"
INTERVAL_MS = 100


@dataclass(frozen=True)
class Response:
    """The response that a client received. Status 0 means no response."""

    status: int
    body: str = ""
    server: str = ""


class Balancer:
    """An HAProxy with the balancer role's configuration, and a client for its ports."""

    def __init__(self, directory: Path, zone: Zone, **settings: object) -> None:
        self.zone = zone
        self.ports = {name: free_port(ADDRESS) for name in ("web", "redirect", "api", "api_read", "flow", "gate")}
        admin = directory / "admin.sock"
        certificate = directory / "one.pem"
        write_certificate(certificate, ADDRESS)
        hosts = [server.name for server in zone]
        variables = {
            "inventory_hostname": "lb1",
            "hostvars": {server.name: {"one_address": server.address} for server in zone},
            "balancer_user_address": ADDRESS,
            "balancer_web_port": self.ports["web"],
            "balancer_redirect_port": self.ports["redirect"],
            "balancer_stats_port": free_port(),
            **{f"balancer_{name}_port": self.ports[name] for name in ("api", "api_read", "flow", "gate")},
            "__balancer_acme": "",
            "__balancer_api_gate_port": 0,
            "__balancer_onegate_json": True,
            "__balancer_web": "sunstone",
            "balancer_web_servers": hosts,
            "balancer_web_server_port": free_port(),
            "balancer_api_servers": hosts,
            "balancer_status_servers": [],
            "balancer_api_server_port": zone.ports["oned"],
            "balancer_flow_server_port": zone.ports["flow"],
            "balancer_gate_server_port": zone.ports["gate"],
            "balancer_check_port": zone.ports["agent"],
            "balancer_check_interval_ms": INTERVAL_MS,
            "balancer_api_connections": 50,
            "balancer_leader_wait_s": 1,
            "__balancer_certificate": str(certificate),
            "__balancer_socket": str(admin),
            "__balancer_lua": str(ROOT / "roles/balancer/files/wait_for_leader.lua"),
            "__balancer_socket_prefix": f"nebula-ha-{free_port()}",
            **settings,
        }
        self.proxy = Proxy(directory, render_template("balancer", "haproxy.cfg.j2", variables), admin)
        self.clients = ThreadPoolExecutor(60)

    def request(self, name: str, body: str = "", timeout: float = TIMEOUT_S) -> Response:
        """Send one request, without retries."""
        if name == "gate":
            connection = http.client.HTTPConnection(ADDRESS, self.ports[name], timeout=timeout)
        else:
            connection = http.client.HTTPSConnection(
                ADDRESS, self.ports[name], timeout=timeout, context=self.proxy.context()
            )
        try:
            connection.request("POST", "/RPC2", body)
            response = connection.getresponse()
            return Response(response.status, response.read().decode(), response.headers["X-Served-By"] or "")
        except (OSError, http.client.HTTPException):
            return Response(0)
        finally:
            connection.close()

    def request_async(self, name: str, body: str) -> Future[Response]:
        """Send a request in the background."""
        return self.clients.submit(self.request, name, body)

    def wait_for_leaders(self, *names: str) -> None:
        """Wait until HAProxy's checks show exactly these servers as leaders, not just its initial all-up state."""
        wait_until(f"{names} are up in api", lambda: self.proxy.up("api") == list(names))


@contextmanager
def running_balancer(directory: Path, oned_port: int = 0, **settings: object) -> Iterator[Balancer]:
    """Run a balancer and its three front-ends for the duration of the block."""
    ports = {name: free_port("127.0.7.1") for name in ("agent", "oned", "flow", "gate")}
    zone = Zone(ports | ({"oned": oned_port} if oned_port else {}))
    try:
        balancer = Balancer(directory, zone, **settings)
        with balancer.proxy.running():
            balancer.wait_for_leaders("fe1")
            yield balancer
    finally:
        zone.close()


Start = Callable[..., Balancer]


@pytest.fixture
def balancer(tmp_path: Path) -> Iterator[Balancer]:
    """Yield a balancer whose zone is led by fe1, with all servers serving reads."""
    with running_balancer(tmp_path) as running:
        yield running
