# SPDX-License-Identifier: Apache-2.0
"""Two web hosts, each behind its own loopback proxy, and two caches that fail in turn."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest

from lab.standin.sunstone.tests.services import Cache
from tests.support.pace import wait_until
from tests.support.ports import free_port
from tests.unit.roles.balancer.proxy import Proxy, render_template
from tests.unit.roles.fireedge.web import WebHost

ADDRESSES = {"a": "127.0.7.11", "b": "127.0.7.12", "first": "127.0.0.1", "second": "127.0.0.1"}


def proxy(directory: Path, name: str, port: int, peers: int, caches: list[Cache]) -> Proxy:
    """Build the role's loopback proxy for a host that runs only FireEdge."""
    first, second = (cache.port for cache in caches)
    given = {
        "inventory_hostname": name,
        "hostvars": {host: {"one_address": address} for host, address in ADDRESSES.items()},
        "loopback_proxy_address": ADDRESSES[name],
        "loopback_proxy_web_servers": ["a", "b"],
        "loopback_proxy_frontends": [],
        "loopback_proxy_balancers": [],
        "loopback_proxy_caches": ["first", "second"],
        "loopback_proxy_cache_port": port,
        "loopback_proxy_oned_port": free_port(),
        "loopback_proxy_flow_port": free_port(),
        "loopback_proxy_rpc_port": free_port(),
        "loopback_proxy_flow_server_port": free_port(),
        "loopback_proxy_health_port": free_port(),
        "loopback_proxy_memcached_port": first,
        "loopback_proxy_peers_port": peers,
        "__loopback_proxy_web": True,
        "__loopback_proxy_api_gate_port": 0,
        "__loopback_proxy_local_oned": False,
        "__loopback_proxy_users_to_leader": False,
        "__loopback_proxy_nearest": [],
    }
    directory.mkdir()
    text = render_template("loopback_proxy", "loopback.cfg.j2", given)
    text = text.replace(f"server second 127.0.0.1:{first}", f"server second 127.0.0.1:{second}")
    admin = directory / "admin.sock"
    return Proxy(directory, text.replace("/run/nebula-loopback/admin.sock", str(admin)), admin)


@pytest.fixture
def caches() -> Iterator[list[Cache]]:
    found = [Cache(), Cache()]
    for cache in found:
        cache.start()
    yield found
    for cache in found:
        cache.stop()


@pytest.fixture
def hosts(tmp_path: Path, caches: list[Cache]) -> Iterator[tuple[WebHost, WebHost]]:
    peers = free_port()
    with ExitStack() as stack:
        found = []
        for name in ("a", "b"):
            port = free_port()
            stack.enter_context(proxy(tmp_path / f"proxy-{name}", name, port, peers, caches).running())
            found.append(WebHost(tmp_path, name, port))
            found[-1].start()
            stack.callback(found[-1].kill)
        yield found[0], found[1]


def test_logins_and_logouts_survive_the_loss_of_either_cache(
    hosts: tuple[WebHost, WebHost], caches: list[Cache]
) -> None:
    """The first cache freezes, and returns with stale data when the second is lost."""
    a, b = hosts
    ada, bob = a.login("ada"), a.login("bob")
    wait_until("b knows both", lambda: b.knows("ada", ada) and b.knows("bob", bob))
    caches[0].freeze()
    b.request("logout", token=ada)
    eve = b.login("eve")
    wait_until("a gets the changes from the second cache", lambda: a.knows("eve", eve) and not a.knows("ada", ada))
    caches[0].thaw()
    caches[1].stop()
    zoe = a.login("zoe")
    wait_until("b gets zoe's login from the first cache", lambda: b.knows("zoe", zoe))
    for web in hosts:
        assert [web.knows(user, token) for user, token in (("ada", ada), ("bob", bob), ("eve", eve))] == [
            False,
            True,
            True,
        ]
