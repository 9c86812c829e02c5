"""A call that reached no server waits for the next leader, and is sent only to that leader."""

from __future__ import annotations

import socket
import threading
import time
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.unit.roles.balancer.conftest import Balancer, Response, running_balancer
from tests.unit.roles.balancer.frontends import Behavior, Listener
from tests.unit.roles.balancer.proxy import wait_until
from tests.unit.roles.balancer.test_routing import LEADER_BACKENDS, SERVICE_OF, numbered_bodies

# Seconds for which the balancer holds a call. No test waits for this, so it can be far above any delay on a busy host.
HOLD_S = 600
FREEZE_S = 4.0


@pytest.fixture
def holding_balancer(tmp_path: Path) -> Iterator[Balancer]:
    """Yield a balancer that holds calls for longer than any test takes."""
    with running_balancer(tmp_path, balancer_leader_wait_s=HOLD_S) as running:
        yield running


def read_statistic(balancer: Balancer, line: str, column: str) -> int:
    """Return a column of HAProxy's statistics, from the row that starts with `line`."""
    head, *rest = balancer.proxy.execute("show stat").lstrip("# ").splitlines()
    return int(next(found for found in rest if found.startswith(line)).split(",")[head.split(",").index(column)])


def count_held(balancer: Balancer, name: str) -> int:
    """Count the calls that are waiting or in progress on a port."""
    return read_statistic(balancer, f"{name}_waits,F", "scur")


@pytest.mark.parametrize("name", LEADER_BACKENDS)
def test_a_call_waits_for_the_next_leader(holding_balancer: Balancer, name: str) -> None:
    holding_balancer.zone.set_leaders()
    holding_balancer.wait_for_leaders()
    waiting = [holding_balancer.request_async(name, body) for body in numbered_bodies("waits", 5)]
    wait_until("all calls are held", lambda: count_held(holding_balancer, name) == 5)
    assert holding_balancer.zone.received(SERVICE_OF[name]) == []
    holding_balancer.zone.set_leaders("fe3")
    assert {(response.status, response.server) for response in (call.result() for call in waiting)} == {(200, "fe3")}
    assert sorted(holding_balancer.zone.received(SERVICE_OF[name])) == [
        ("fe3", body) for body in numbered_bodies("waits", 5)
    ]


@pytest.mark.parametrize("size", [10, 10_000])
def test_refused_call_waits_for_the_next_leader(holding_balancer: Balancer, size: int) -> None:
    """The leader's oned has exited, and its agent has not noticed yet."""
    holding_balancer.zone["fe1"].oned.close()
    waiting = [holding_balancer.request_async("api", body.ljust(size)) for body in numbered_bodies("refused", 5)]
    time.sleep(0.5)
    assert not any(call.done() for call in waiting)
    holding_balancer.zone.set_leaders("fe2")
    assert {(response.status, response.server) for response in (call.result() for call in waiting)} == {(200, "fe2")}
    assert Counter(body.strip() for _, body in holding_balancer.zone.received()) == dict.fromkeys(
        numbered_bodies("refused", 5), 1
    )


@pytest.mark.parametrize("refused", [False, True])
def test_abandoned_call_is_not_forwarded(holding_balancer: Balancer, refused: bool) -> None:
    if refused:
        holding_balancer.zone["fe1"].oned.close()
    else:
        holding_balancer.zone.set_leaders()
        holding_balancer.wait_for_leaders()
    assert holding_balancer.request("api", "given up", 0.5) == Response(0)
    stays = holding_balancer.request_async("api", "stays")
    wait_until("one call is held", lambda: count_held(holding_balancer, "api") == 1)
    holding_balancer.zone.set_leaders("fe2")
    assert stays.result().server == "fe2"
    time.sleep(0.3)
    assert holding_balancer.zone.received() == [("fe2", "stays")]


def test_call_fails_early_without_a_quorum(holding_balancer: Balancer) -> None:
    holding_balancer.zone.set_leaders()
    for server in holding_balancer.zone:
        server.agent.serves = False
    holding_balancer.wait_for_leaders()
    began = time.monotonic()
    response = holding_balancer.request("api", "x")
    assert (response.status, response.body.partition(",")[0]) == (503, "The zone has no leader")
    assert 2 < time.monotonic() - began < HOLD_S / 2


def test_held_calls_respect_the_new_leaders_connection_limit(tmp_path: Path) -> None:
    with running_balancer(tmp_path, balancer_leader_wait_s=HOLD_S, balancer_api_connections=4) as balancer:
        meter = ConcurrencyMeter(balancer.zone["fe2"].oned)
        balancer.zone.set_leaders()
        balancer.wait_for_leaders()
        waiting = []
        for number in range(30):
            waiting.append(balancer.request_async("api", str(number)))
            wait_until("the call is held", lambda: count_held(balancer, "api") == len(waiting))
        balancer.zone.set_leaders("fe2")
        assert Counter(call.result().status for call in waiting) == {200: 30}
        assert 2 <= meter.peak <= 4
        # Calls are served in order of arrival.
        order = [int(body) for _, body in balancer.zone.received()]
        assert sorted(order) == list(range(30))
        # The order is only roughly that of arrival, because oned may be slow to record a call. In random order, the
        # mean offset would be 10.
        assert sum(abs(place - number) for place, number in enumerate(order)) <= 4 * len(order), order


class ConcurrencyMeter:
    """Track the peak number of concurrent calls on a fake oned."""

    def __init__(self, oned: Listener) -> None:
        """Delay each response briefly, so that calls overlap."""
        self.peak = 0
        self._now = 0
        self._lock = threading.Lock()
        respond = oned._respond

        def counted(connection: socket.socket, behavior: Behavior) -> None:
            with self._lock:
                self._now += 1
                self.peak = max(self.peak, self._now)
            time.sleep(0.05)
            with self._lock:
                self._now -= 1
            respond(connection, behavior)

        oned._respond = counted  # type: ignore[method-assign]


def test_calls_beyond_the_waiting_limit_are_rejected_immediately(tmp_path: Path) -> None:
    with running_balancer(tmp_path, balancer_leader_wait_s=HOLD_S, balancer_waiting_calls=3) as balancer:
        balancer.zone.set_leaders()
        balancer.wait_for_leaders()
        waiting = [balancer.request_async("api", body) for body in numbered_bodies("waits", 3)]
        wait_until("three calls are held", lambda: count_held(balancer, "api") == 3)
        # A new call never displaces a waiting one.
        assert [balancer.request("api", "too many").status for _ in range(20)] == [503] * 20
        balancer.zone.set_leaders("fe1")
        assert [call.result().status for call in waiting] == [200] * 3


def test_reload_hands_waiting_calls_to_the_new_process(holding_balancer: Balancer) -> None:
    """After a reload, HAProxy's old process runs no health checks, so it could never find the next leader."""
    holding_balancer.zone.set_leaders()
    holding_balancer.wait_for_leaders()
    waiting = [holding_balancer.request_async("api", body) for body in numbered_bodies("waits", 5)]
    wait_until("all calls are held", lambda: count_held(holding_balancer, "api") == 5)
    holding_balancer.proxy.reload()
    wait_until("the new process holds the calls", lambda: count_held(holding_balancer, "api") == 5)
    holding_balancer.zone.set_leaders("fe2")
    assert {call.result().server for call in waiting} == {"fe2"}
    assert sorted(holding_balancer.zone.received()) == [("fe2", body) for body in numbered_bodies("waits", 5)]


def test_clock_jump_does_not_extend_the_wait(tmp_path: Path) -> None:
    """While HAProxy is frozen, its internal clock stops and the host's clock advances."""
    hold_s = 10
    with running_balancer(tmp_path, balancer_leader_wait_s=hold_s) as balancer:
        balancer.proxy.freeze(FREEZE_S)
        balancer.wait_for_leaders("fe1")
        balancer.zone["fe1"].oned.close()
        waiting = balancer.request_async("api", "refused")
        wait_until("fe1 has refused the call", lambda: read_statistic(balancer, "api,fe1,", "econ") > 0)
        balancer.zone.set_leaders("fe2")
        began = time.monotonic()
        assert waiting.result().server == "fe2"
        assert time.monotonic() - began < FREEZE_S - 0.5
        balancer.zone.set_leaders()
        balancer.wait_for_leaders()
        began = time.monotonic()
        assert balancer.request("api", "late", hold_s + 10).status == 503
        assert hold_s - 2 < time.monotonic() - began < hold_s + FREEZE_S - 0.5


def test_broken_lua_script_only_stops_haproxy_from_holding_calls_for_a_leader(tmp_path: Path) -> None:
    """If the Lua script fails, HAProxy still serves calls, and answers 503 at once without a leader."""
    broken = tmp_path / "broken.lua"
    action = 'core.register_action("wait_for_%s", { "http-req" }, function(txn) error("broken") end, %d)\n'
    broken.write_text(action % ("leader", 3) + action % ("share", 0))
    with running_balancer(tmp_path, balancer_leader_wait_s=HOLD_S, __balancer_lua=str(broken)) as balancer:
        assert balancer.request("api", "served").status == 200
        balancer.zone.set_leaders()
        balancer.wait_for_leaders()
        began = time.monotonic()
        assert balancer.request("api", "x").status == 503
        assert time.monotonic() - began < HOLD_S / 2


def test_call_larger_than_haproxys_buffer_waits_for_a_leader(holding_balancer: Balancer) -> None:
    """HAProxy keeps one buffer per call, and reads the rest once a server accepts the call."""
    holding_balancer.zone.set_leaders()
    holding_balancer.wait_for_leaders()
    waiting = holding_balancer.request_async("api", "x" * 200_000)
    wait_until("the call is held", lambda: count_held(holding_balancer, "api") == 1)
    holding_balancer.zone.set_leaders("fe2")
    assert waiting.result().status == 200
    assert [len(body) for _, body in holding_balancer.zone.received()] == [200_000]


def test_refused_call_larger_than_haproxys_buffer_gets_503(holding_balancer: Balancer) -> None:
    holding_balancer.zone["fe1"].oned.close()
    response = holding_balancer.request("api", "x" * 200_000)
    assert (response.status, "was not forwarded" in response.body) == (503, True)
