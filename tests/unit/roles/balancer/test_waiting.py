"""A call that reached no server waits for the next leader, and is sent only to that leader."""

from __future__ import annotations

import socket
import threading
import time
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.unit.roles.balancer.conftest import Balancer, Said, balanced
from tests.unit.roles.balancer.frontends import Listener, Manner
from tests.unit.roles.balancer.proxy import wait_until
from tests.unit.roles.balancer.test_balancer import LEADERS, PARTS, numbered

# Seconds for which the balancer holds a call. No test waits for this, so it can be far above any delay on a busy host.
HOLD_S = 600
SLEPT = 4.0


@pytest.fixture
def patient(tmp_path: Path) -> Iterator[Balancer]:
    """Yield a balancer that holds calls for longer than any test takes."""
    with balanced(tmp_path, balancer_leader_wait_s=HOLD_S) as running:
        yield running


def told(balancer: Balancer, line: str, column: str) -> int:
    """Return a column of HAProxy's statistics, from the row that starts with `line`."""
    head, *rest = balancer.proxy.say("show stat").lstrip("# ").splitlines()
    return int(next(found for found in rest if found.startswith(line)).split(",")[head.split(",").index(column)])


def held(balancer: Balancer, name: str) -> int:
    """Count the calls that are waiting or in progress on a port."""
    return told(balancer, f"{name}_waits,F", "scur")


@pytest.mark.parametrize("name", LEADERS)
def test_a_call_waits_for_the_next_leader(patient: Balancer, name: str) -> None:
    patient.zone.lead()
    patient.settled()
    waiting = [patient.begin(name, body) for body in numbered("waits", 5)]
    wait_until("all are held", lambda: held(patient, name) == 5)
    assert patient.zone.received(PARTS[name]) == []
    patient.zone.lead("fe3")
    assert {(said.status, said.server) for said in (call.result() for call in waiting)} == {(200, "fe3")}
    assert sorted(patient.zone.received(PARTS[name])) == [("fe3", body) for body in numbered("waits", 5)]


@pytest.mark.parametrize("size", [10, 10_000])
def test_refused_call_waits_for_the_next_leader(patient: Balancer, size: int) -> None:
    """The leader's oned has exited, and its agent has not noticed yet."""
    patient.zone["fe1"].oned.close()
    waiting = [patient.begin("api", body.ljust(size)) for body in numbered("refused", 5)]
    time.sleep(0.5)
    assert not any(call.done() for call in waiting)
    patient.zone.lead("fe2")
    assert {(said.status, said.server) for said in (call.result() for call in waiting)} == {(200, "fe2")}
    assert Counter(body.strip() for _, body in patient.zone.received()) == dict.fromkeys(numbered("refused", 5), 1)


@pytest.mark.parametrize("refused", [False, True])
def test_abandoned_call_is_not_forwarded(patient: Balancer, refused: bool) -> None:
    if refused:
        patient.zone["fe1"].oned.close()
    else:
        patient.zone.lead()
        patient.settled()
    assert patient.ask("api", "given up", 0.5) == Said(0)
    stays = patient.begin("api", "stays")
    wait_until("one is held", lambda: held(patient, "api") == 1)
    patient.zone.lead("fe2")
    assert stays.result().server == "fe2"
    time.sleep(0.3)
    assert patient.zone.received() == [("fe2", "stays")]


def test_call_fails_early_without_a_quorum(patient: Balancer) -> None:
    patient.zone.lead()
    for server in patient.zone:
        server.agent.serves = False
    patient.settled()
    began = time.monotonic()
    said = patient.ask("api", "x")
    assert (said.status, said.body.partition(",")[0]) == (503, "The zone has no leader")
    assert 2 < time.monotonic() - began < HOLD_S / 2


def test_held_calls_respect_the_new_leaders_connection_limit(tmp_path: Path) -> None:
    with balanced(tmp_path, balancer_leader_wait_s=HOLD_S, balancer_api_connections=4) as balancer:
        most = Most(balancer.zone["fe2"].oned)
        balancer.zone.lead()
        balancer.settled()
        waiting = []
        for number in range(30):
            waiting.append(balancer.begin("api", str(number)))
            wait_until("it is held", lambda: held(balancer, "api") == len(waiting))
        balancer.zone.lead("fe2")
        assert Counter(call.result().status for call in waiting) == {200: 30}
        assert 2 <= most.seen <= 4
        # Calls are served in order of arrival.
        order = [int(body) for _, body in balancer.zone.received()]
        assert sorted(order) == list(range(30))
        # A call that oned is slow to record is overtaken by many. In random order, the mean offset would be 10.
        assert sum(abs(place - number) for place, number in enumerate(order)) <= 4 * len(order), order


class Most:
    """Track the peak number of concurrent calls on a fake oned."""

    def __init__(self, oned: Listener) -> None:
        """Delay each response briefly, so that calls overlap."""
        self.seen = 0
        self._now = 0
        self._lock = threading.Lock()
        say = oned._say

        def counted(connection: socket.socket, manner: Manner) -> None:
            with self._lock:
                self._now += 1
                self.seen = max(self.seen, self._now)
            time.sleep(0.05)
            with self._lock:
                self._now -= 1
            say(connection, manner)

        oned._say = counted  # type: ignore[method-assign]


def test_calls_beyond_the_waiting_limit_are_rejected_immediately(tmp_path: Path) -> None:
    with balanced(tmp_path, balancer_leader_wait_s=HOLD_S, balancer_waiting_calls=3) as balancer:
        balancer.zone.lead()
        balancer.settled()
        waiting = [balancer.begin("api", body) for body in numbered("waits", 3)]
        wait_until("three are held", lambda: held(balancer, "api") == 3)
        # A new call never displaces a waiting one.
        assert [balancer.ask("api", "too many").status for _ in range(20)] == [503] * 20
        balancer.zone.lead("fe1")
        assert [call.result().status for call in waiting] == [200] * 3


def test_reload_hands_waiting_calls_to_the_new_process(patient: Balancer) -> None:
    """The old process no longer runs health checks."""
    patient.zone.lead()
    patient.settled()
    waiting = [patient.begin("api", body) for body in numbered("waits", 5)]
    wait_until("all are held", lambda: held(patient, "api") == 5)
    patient.proxy.reload()
    wait_until("the next process has them", lambda: held(patient, "api") == 5)
    patient.zone.lead("fe2")
    assert {call.result().server for call in waiting} == {"fe2"}
    assert sorted(patient.zone.received()) == [("fe2", body) for body in numbered("waits", 5)]


def test_clock_jump_does_not_extend_the_wait(tmp_path: Path) -> None:
    """While HAProxy is frozen, its internal clock stops and the host's clock advances."""
    hold_s = 10
    with balanced(tmp_path, balancer_leader_wait_s=hold_s) as balancer:
        balancer.proxy.sleep(SLEPT)
        balancer.settled("fe1")
        balancer.zone["fe1"].oned.close()
        waiting = balancer.begin("api", "refused")
        wait_until("fe1 has refused it", lambda: told(balancer, "api,fe1,", "econ") > 0)
        balancer.zone.lead("fe2")
        began = time.monotonic()
        assert waiting.result().server == "fe2"
        assert time.monotonic() - began < SLEPT - 0.5
        balancer.zone.lead()
        balancer.settled()
        began = time.monotonic()
        assert balancer.ask("api", "late", hold_s + 10).status == 503
        assert hold_s - 2 < time.monotonic() - began < hold_s + SLEPT - 0.5


def test_broken_lua_script_only_disables_waiting(tmp_path: Path) -> None:
    """Calls are handled as if there were no script."""
    broken = tmp_path / "broken.lua"
    broken.write_text('core.register_action("wait_for_leader", { "http-req" }, function(txn) error("broken") end, 3)\n')
    with balanced(tmp_path, balancer_leader_wait_s=HOLD_S, __balancer_lua=str(broken)) as balancer:
        assert balancer.ask("api", "served").status == 200
        balancer.zone.lead()
        balancer.settled()
        began = time.monotonic()
        assert balancer.ask("api", "x").status == 503
        assert time.monotonic() - began < HOLD_S / 2


def test_call_larger_than_the_buffer_waits_for_a_leader(patient: Balancer) -> None:
    """HAProxy keeps one buffer per call, and reads the rest once a server accepts the call."""
    patient.zone.lead()
    patient.settled()
    waiting = patient.begin("api", "x" * 200_000)
    wait_until("it is held", lambda: held(patient, "api") == 1)
    patient.zone.lead("fe2")
    assert waiting.result().status == 200
    assert [len(body) for _, body in patient.zone.received()] == [200_000]


def test_refused_call_larger_than_the_buffer_gets_503(patient: Balancer) -> None:
    patient.zone["fe1"].oned.close()
    said = patient.ask("api", "x" * 200_000)
    assert (said.status, "was not forwarded" in said.body) == (503, True)
