# SPDX-License-Identifier: Apache-2.0
"""A login is valid on every web host and a logout applies to all of them, even when the cache fails."""

from __future__ import annotations

import json
import signal
import socket
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import web as health

from lab.standin.sunstone.tests.services import Cache
from tests.support.pace import TIMEOUT_S, wait_until
from tests.unit.roles.fireedge.web import WebHost

# The time within which a login or a logout must take effect on all web hosts.
PROPAGATION_MS = 500


def synchronize(*hosts: WebHost) -> int:
    """Wait for one complete synchronization of each host in turn. Return the sum of their longest pauses in ms."""
    total = 0
    for web in hosts:
        # The first synchronization to end may already have been in progress.
        wanted = len(json.loads(web.request("pauses"))) + 2
        wait_until("a synchronization", lambda web=web, wanted=wanted: len(json.loads(web.request("pauses"))) >= wanted)
        total += max(json.loads(web.request("pauses")))
    return total


def read_cached_item(cache: Cache) -> bytes:
    """Return the single item that the web hosts keep in the cache."""
    listed: dict[str, int] = {}

    def lists() -> bool:
        listed.update(cache.keys())
        return bool(listed)

    wait_until("memcached lists its items", lists)  # memcached lists nothing while busy with its items
    (item,) = listed
    with (
        socket.create_connection(("127.0.0.1", cache.port), TIMEOUT_S) as connection,
        connection.makefile("rwb") as stream,
    ):
        stream.write(f"get {item}\r\n".encode())
        stream.flush()
        return stream.read(int(stream.readline().split()[3]))


@pytest.fixture
def cache() -> Iterator[Cache]:
    found = Cache()
    found.start()
    yield found
    found.stop()


@pytest.fixture
def start_host(tmp_path: Path, cache: Cache) -> Iterator[Callable[..., WebHost]]:
    """Yield a function that starts a named web host."""
    started: list[WebHost] = []

    def make(name: str, **given: str) -> WebHost:
        started.append(WebHost(tmp_path, name, cache.port, manual_timeouts=True, **given))
        started[-1].start()
        return started[-1]

    yield make
    for web in started:
        web.kill()


@pytest.fixture
def hosts(start_host: Callable[..., WebHost]) -> tuple[WebHost, WebHost]:
    return start_host("a"), start_host("b")


def test_login_and_logout_apply_to_all_web_hosts(hosts: tuple[WebHost, WebHost]) -> None:
    a, b = hosts
    token = a.login("ada")
    wait_until("b knows ada", lambda: b.knows("ada", token))
    assert b.login("ada") == token, "b issued a different token for the same user"
    assert not b.knows("ada", "forged")
    other = b.login("bob")
    wait_until("a knows bob", lambda: a.knows("bob", other))
    b.request("logout", token=token)
    wait_until("ada is logged out", lambda: not (a.knows("ada", token) or b.knows("ada", token)))
    assert a.knows("bob", other) and b.knows("bob", other)


def test_logins_and_logouts_propagate_quickly(hosts: tuple[WebHost, WebHost]) -> None:
    """Every login of a user gets the same token, because it is derived from the user and the expiry time."""
    a, b = hosts
    expires = int(time.time()) + 3600
    for _ in range(3):
        token = a.request("login", user="ada", expires=expires)
        assert synchronize(a, b) < PROPAGATION_MS
        assert b.knows("ada", token)
        a.request("logout", token=token)
        assert synchronize(a, b) < PROPAGATION_MS
        assert not b.knows("ada", token)


def test_logins_survive_while_at_least_one_web_host_or_the_cache_is_up(
    hosts: tuple[WebHost, WebHost], cache: Cache
) -> None:
    a, b = hosts
    token = a.login("ada")
    wait_until("b knows ada", lambda: b.knows("ada", token))
    a.kill()
    assert b.knows("ada", token)
    cache.stop()
    other = b.login("bob")
    cache.start()
    a.start()
    wait_until("a knows both again", lambda: a.knows("ada", token) and a.knows("bob", other))
    a.kill()
    b.kill()
    b.start()
    assert b.knows("ada", token) and b.knows("bob", other), "b knows the logins from its first response on"


def test_hung_cache_does_not_delay_requests(hosts: tuple[WebHost, WebHost], cache: Cache) -> None:
    a, b = hosts
    token = a.login("ada")
    wait_until("b knows ada", lambda: b.knows("ada", token))
    cache.freeze()
    timed_out = "cannot share logins with other web hosts: timed out"
    wait_until("a logs the timeout", lambda: a.request("expire") and timed_out in a.log.read_text())
    wait_until("a waits for the cache again", lambda: a.request("pending") == "true")
    other = a.login("bob")
    assert a.knows("ada", token) and a.knows("bob", other)
    assert a.request("pending") == "true"
    cache.thaw()
    wait_until("b knows bob", lambda: b.knows("bob", other))
    wait_until("a logs the recovery", lambda: a.log.read_text().endswith("logins are shared again\n"))
    assert len(a.log.read_text().splitlines()) == 2


def test_host_frozen_during_a_logout_applies_it_after_resuming(hosts: tuple[WebHost, WebHost], cache: Cache) -> None:
    """The other hosts remember the logout even after the token has left the cache."""
    a, b = hosts
    token = a.login("ada")
    wait_until("b knows ada", lambda: b.knows("ada", token))
    a.process.send_signal(signal.SIGSTOP)
    b.request("logout", token=token)
    wait_until("b no longer knows ada", lambda: not b.knows("ada", token))
    b.request("later", seconds=100)
    before = read_cached_item(cache)
    b.login("bob")
    wait_until("the cache has bob's login and not ada's", lambda: read_cached_item(cache) != before)
    a.process.send_signal(signal.SIGCONT)
    wait_until("a no longer knows ada", lambda: not a.knows("ada", token))
    assert not b.knows("ada", token)


def test_login_expires_on_all_hosts(hosts: tuple[WebHost, WebHost]) -> None:
    a, b = hosts
    token = a.login("ada")
    wait_until("b knows ada", lambda: b.knows("ada", token))
    for web in hosts:
        web.request("later", seconds=3601)
    wait_until("the login expires", lambda: not (a.knows("ada", token) or b.knows("ada", token)))
    assert a.login("ada", 7200) != token


def test_logins_are_not_stored_in_the_cache_as_plaintext(hosts: tuple[WebHost, WebHost], cache: Cache) -> None:
    token = hosts[0].login("ada")
    wait_until("b knows ada", lambda: hosts[1].knows("ada", token))
    assert len(read_cached_item(cache)) > 40
    assert b"ada" not in read_cached_item(cache)


def test_web_host_with_another_key_shares_no_logins(
    hosts: tuple[WebHost, WebHost], start_host: Callable[..., WebHost]
) -> None:
    other = start_host("c", key="o" * 32)
    token = hosts[0].login("ada")
    wait_until("b knows ada", lambda: hosts[1].knows("ada", token))
    assert not other.knows("ada", token)


def test_fireedge_reaches_its_own_zone_through_the_loopback_proxy(hosts: tuple[WebHost, WebHost]) -> None:
    own = '{"id":"0","name":"here","rpc":"http://127.0.0.1:12633/RPC2"}'
    assert (
        hosts[0].request("zones")
        == f'["none",[{own},{{"id":"100","name":"elsewhere","rpc":"https://two.example/RPC2"}}]]'
    )


def test_fireedges_child_processes_do_not_inherit_the_preload_scripts(hosts: tuple[WebHost, WebHost]) -> None:
    assert hosts[0].request("options") == "none"


@pytest.mark.parametrize(
    ("given", "reason"),
    [
        ({"store": "private"}, "FireEdge stores sessions in an unknown way"),
        ({"store": "text"}, "FireEdge stores sessions in an unknown way"),
        ({"key": ""}, "fireedge_key is empty"),
    ],
)
def test_login_sharing_is_disabled_on_unknown_store_or_empty_key(
    start_host: Callable[..., WebHost],
    cache: Cache,
    given: dict[str, str],
    reason: str,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    web = start_host("a", **given)
    token = web.login("ada")
    monkeypatch.setattr(health, "installed", lambda: health.FIREEDGE)
    options = {"address": "127.0.0.1", "port": web.port, "timeout": 60}
    wait_until("health has the reason", lambda: health.probe_web(options) == {"unshared": reason})
    assert web.knows("ada", token)
    assert "http://127.0.0.1:12633/RPC2" in web.request("zones")
    (line,) = web.log.read_text().splitlines()
    assert line.endswith(f"login sharing is disabled: {reason}")
    assert cache.keys() == {}


def test_fireedge_exits_if_its_port_is_in_use(start_host: Callable[..., WebHost]) -> None:
    """A FireEdge without its port would otherwise keep running, and systemd would report it as active."""
    web = start_host("a")
    with web.log.open("w"):
        other = web.process
        web.spawn()
        assert web.process.wait(TIMEOUT_S) == 1
        web.process = other
    assert "EADDRINUSE" in web.log.read_text()
    assert web.login("ada")
