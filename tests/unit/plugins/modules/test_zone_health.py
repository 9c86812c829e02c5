# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

import contextlib
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.daemons.lib.health.config import Config
from ansible_collections.nebula.ha.plugins.daemons.monitoring import prober
from ansible_collections.nebula.ha.plugins.module_utils._api import client
from ansible_collections.nebula.ha.plugins.module_utils._api.model import HostFacts, LogFacts, ServerState
from ansible_collections.nebula.ha.plugins.module_utils._health.zone_evaluation import ZoneHealth, evaluate_zone
from ansible_collections.nebula.ha.plugins.modules import zone_health
from ansible_collections.nebula.ha.plugins.modules.zone_health import PERSIST_SECONDS, watch

from tests.support.doubles.oned import SESSION, Oned
from tests.support.doubles.servers import Fake
from tests.support.pace import TIMEOUT_S
from tests.support.ports import free_port

from ..module_utils._api.clock import Clock, clock
from ..module_utils._api.test_client_polling import agent, status
from ..module_utils._api.zones import down, up, zone
from .conftest import Run

__all__ = ["clock"]
pytestmark = pytest.mark.usefixtures("clock")


@pytest.fixture
def auth(tmp_path: Path) -> str:
    path = tmp_path / "one_auth"
    path.write_text(SESSION + "\n")
    return str(path)


class ThreeServerZone:
    """Three fake oned servers, with fe1 as the leader."""

    def __init__(self) -> None:
        self.servers = [Oned(state=3 if n == 0 else 2, server_id=n) for n in range(3)]
        entries = [(n, f"fe{n + 1}", server.url) for n, server in enumerate(self.servers)]
        for server in self.servers:
            server.servers = entries

    @property
    def expected(self) -> list[dict[str, str]]:
        return [{"name": f"fe{n + 1}", "endpoint": server.url} for n, server in enumerate(self.servers)]

    def __enter__(self) -> ThreeServerZone:
        for server in self.servers:
            server.__enter__()
        return self

    def __exit__(self, *arguments: object) -> None:
        for server in self.servers:
            server.__exit__(*arguments)


@contextlib.contextmanager
def between_polls(*changes: Callable[[], None]) -> Iterator[None]:
    """Apply one change after each poll of the zone."""
    remaining, look = list(changes), client.poll_zone

    def poll_and_change(*arguments: Any, **options: Any) -> client.Poll:
        poll = look(*arguments, **options)
        if remaining:
            remaining.pop(0)()
        return poll

    with pytest.MonkeyPatch.context() as patch:
        for module in (client, zone_health):
            patch.setattr(module, "poll_zone", poll_and_change)
        yield
    assert not remaining


def run_module(run: Run, auth: str, port: int, module: str = "zone_health", **arguments: Any) -> dict[str, Any]:
    return run(module, host="127.0.0.1", port=port, auth_file=auth, **{"timeout": 2, **arguments})


def test_healthy_zone_is_reported_with_its_leader_and_servers(run: Run, auth: str) -> None:
    with ThreeServerZone() as cluster:
        result = run_module(run, auth, cluster.servers[1].port, servers=cluster.expected, wait=5)
    assert (result["failed"], result["changed"], result["healthy"], result["state"]) == (False, False, True, "healthy")
    assert result["leader"] == {"name": "fe1", "id": 0, "endpoint": cluster.servers[0].url}
    assert (result["quorum"], result["answering"], result["following"], result["codes"]) == (2, 3, 3, [])
    assert [server["state"] for server in result["servers"]] == ["leader", "follower", "follower"]
    assert len(result["history"]) == 1
    assert SESSION.split(":")[1] not in str(result)


def test_other_servers_are_queried_if_the_local_one_is_down(run: Run, auth: str) -> None:
    with ThreeServerZone() as cluster:
        result = run_module(run, auth, free_port(), servers=cluster.expected)
    assert result["healthy"], result["sentence"]


def test_unhealthy_zone_fails_the_module_only_with_the_wait_option(run: Run, auth: str) -> None:
    result = run_module(run, auth, free_port())
    assert (result["failed"], result["state"], result["codes"]) == (
        False,
        "no_service",
        ["no_zone", "server_unreachable"],
    )


def test_wait_for_a_healthy_zone_times_out_with_the_reasons_and_the_next_steps(run: Run, auth: str) -> None:
    with ThreeServerZone() as cluster:
        cluster.servers[0].state = 1
        start = time.monotonic()
        result = run_module(run, auth, cluster.servers[1].port, wait=0.8)
        assert 0.7 < time.monotonic() - start < TIMEOUT_S / 2
    assert result["failed"] and result["state"] == "no_service"
    assert "is not healthy after" in result["msg"] and "[no_leader]" in result["msg"] and "[candidate]" in result["msg"]


def test_wait_ends_when_the_zone_becomes_healthy(run: Run, auth: str) -> None:
    with ThreeServerZone() as cluster:
        cluster.servers[0].state = 2

        def elect() -> None:
            cluster.servers[0].state = 3

        with between_polls(elect):
            result = run_module(run, auth, cluster.servers[1].port, wait=TIMEOUT_S)
    assert result["healthy"] and 0.4 < result["waited"] < TIMEOUT_S / 2
    assert len(result["history"]) == 2
    assert "is out of service" in result["history"][0] and "is healthy" in result["history"][1]


def test_waiting_only_for_a_leader_accepts_a_degraded_zone(run: Run, auth: str) -> None:
    with ThreeServerZone() as cluster:
        cluster.servers[2].__exit__()
        cluster.servers[2].__exit__ = lambda *_arguments: None  # type: ignore[method-assign]
        assert run_module(run, auth, cluster.servers[0].port, wait=5, until="leader")["state"] == "degraded"
        result = run_module(run, auth, cluster.servers[0].port, wait=0.3, until="healthy")
        assert result["failed"] and "[server_unreachable]" in result["msg"]


def test_server_declared_missing_is_not_awaited(
    run: Run, auth: str, clock: Clock, monkeypatch: pytest.MonkeyPatch
) -> None:
    with ThreeServerZone() as cluster:
        monkeypatch.setattr(cluster.servers[2], "_zone_raftstatus", clock.hang)
        port, gone = cluster.servers[0].port, cluster.servers[2].url
        assert "[server_unreachable] fe3" in run_module(run, auth, port, wait=0.5)["msg"]
        assert not run_module(run, auth, port, wait=0.5, missing=[gone])["failed"]
        # With fe3 missing, stopping fe2 would leave no quorum.
        stopping = cluster.servers[1].url
        result = run_module(run, auth, port, wait=0.5, missing=[gone], stopping=stopping)
        assert f"would have no quorum without {stopping}" in result["msg"]


def test_stopping_a_server_is_allowed_while_quorum_remains(run: Run, auth: str) -> None:
    with ThreeServerZone() as cluster:
        for server in cluster.servers:
            assert not run_module(run, auth, cluster.servers[0].port, wait=0.5, stopping=server.url)["failed"]


def test_check_mode_polls_once_and_never_fails(run: Run, auth: str, tmp_path: Path) -> None:
    start = time.monotonic()
    result = run_module(run, auth, free_port(), wait=TIMEOUT_S, check=True)
    assert not result["failed"] and result["state"] == "no_service"
    result = run_module(run, str(tmp_path / "no"), free_port(), wait=TIMEOUT_S, check=True)
    assert not result["failed"] and "does not exist" in str(result["warnings"])
    assert time.monotonic() - start < TIMEOUT_S / 2
    assert run_module(run, str(tmp_path / "no"), free_port())["failed"]


def test_two_unresponsive_servers_delay_the_health_check_by_only_one_timeout(run: Run, auth: str, clock: Clock) -> None:
    with ThreeServerZone() as cluster, Fake(clock.hang) as one, Fake(clock.hang) as two:
        entries = [*cluster.servers[0].servers, (3, "fe4", one.url), (4, "fe5", two.url)]
        for server in cluster.servers:
            server.servers = entries
        result = run_module(run, auth, cluster.servers[0].port, timeout=5)
    assert (result["state"], result["answering"], clock.now) == ("degraded", 3, 5.0)


@pytest.mark.parametrize("agents", [False, True])
def test_two_unresponsive_inventory_servers_are_polled_once_and_cost_one_timeout(
    run: Run, auth: str, clock: Clock, agents: bool
) -> None:
    with ThreeServerZone() as cluster, contextlib.ExitStack() as stack:
        unresponsive = [stack.enter_context(Fake(clock.hang, f"127.0.0.{n}")) for n in (4, 5)]
        port = free_port() if agents else 0
        if agents:
            stack.enter_context(agent("127.0.0.1", port, status()))
            stack.enter_context(Fake(clock.hang, "127.0.0.5", port))
        entries = [*cluster.servers[0].servers, (3, "fe4", unresponsive[0].url), (4, "fe5", unresponsive[1].url)]
        for server in cluster.servers:
            server.servers = entries
        named = [{"name": name, "endpoint": url} for _number, name, url in entries]
        result = run_module(run, auth, cluster.servers[0].port, timeout=5, servers=named, agent_port=port)
        # Responsive servers get two polls of three calls; unresponsive ones are polled only once.
        assert [len(server.calls) for server in cluster.servers] == [6, 6, 6]
        assert [len(fake.bodies) for fake in unresponsive] == [1, 1]
    assert (result["state"], result["answering"], result["codes"]) == ("degraded", 3, ["server_unreachable"])
    assert clock.now == 5.0


def test_healthy_zone_is_polled_once(run: Run, auth: str) -> None:
    with ThreeServerZone() as cluster:
        assert run_module(run, auth, cluster.servers[0].port)["healthy"]
        assert [len(server.calls) for server in cluster.servers] == [3, 3, 3]


def test_second_poll_distinguishes_transient_from_lasting_elections(run: Run, auth: str) -> None:
    with ThreeServerZone() as cluster:
        cluster.servers[2].state = 1
        assert run_module(run, auth, cluster.servers[0].port)["codes"] == ["candidate"]
        with between_polls(lambda: setattr(cluster.servers[2], "state", 2)):
            assert run_module(run, auth, cluster.servers[0].port)["healthy"]


def test_second_poll_detects_stalled_replication(run: Run, auth: str) -> None:
    with ThreeServerZone() as cluster:
        for server in cluster.servers[:2]:
            server.index = 60
        assert run_module(run, auth, cluster.servers[0].port)["healthy"]

        def write() -> None:
            for server in cluster.servers[:2]:
                server.index = 61

        with between_polls(write):
            result = run_module(run, auth, cluster.servers[0].port)
    assert (result["codes"], result["problems"][0]["server"]) == (["out_of_window"], "fe3")


def test_wait_continues_while_any_server_is_a_candidate(run: Run, auth: str) -> None:
    with ThreeServerZone() as cluster:
        cluster.servers[2].state = 1
        result = run_module(run, auth, cluster.servers[0].port, wait=0.3)
        assert result["failed"] and result["codes"] == ["candidate"]
        cluster.servers[1].state, cluster.servers[2].state = 2, 2
        cluster.servers[0].state = 2

        def elect() -> None:
            cluster.servers[0].state, cluster.servers[2].state = 3, 1

        # The wait must not end while one server has just become a candidate, even if the rest is healthy.
        before = len(cluster.servers[0].calls)
        with between_polls(elect, lambda: setattr(cluster.servers[2], "state", 2)):
            result = run_module(run, auth, cluster.servers[0].port, wait=TIMEOUT_S)
    assert result["healthy"] and len(cluster.servers[0].calls) - before == 3 * 3


def test_health_agent_status_reveals_skipped_raft_records(run: Run, auth: str) -> None:
    port = free_port()
    lost = HostFacts(log=LogFacts(1, 50, 50, (44,), 1))
    with ThreeServerZone() as cluster:
        # A missing agent is not a problem.
        assert run_module(run, auth, cluster.servers[0].port, agent_port=port)["healthy"]
        with agent("127.0.0.1", port, status(lost)):
            result = run_module(run, auth, cluster.servers[0].port, agent_port=port)
        assert run_module(run, auth, cluster.servers[0].port)["healthy"]
    assert result["codes"] == ["record_skipped"]
    assert "(index 44)" in result["problems"][0]["sentence"]


def test_zone_info_lists_servers_and_their_responses(run: Run, auth: str) -> None:
    with ThreeServerZone() as cluster:
        result = run_module(run, auth, cluster.servers[1].port, module="zone_info")
        assert [server["name"] for server in result["zone"]["servers"]] == ["fe1", "fe2", "fe3"]
        by_endpoint = {response["endpoint"]: response for response in result["answers"]}
        assert by_endpoint[cluster.servers[0].url]["raft"]["state"] == "leader"
        assert by_endpoint[cluster.servers[2].url]["version"] == "6.10.5"
    result = run_module(run, auth, cluster.servers[1].port, module="zone_info")
    assert (result["failed"], result["zone"], result["answers"][0]["failure"]["kind"]) == (False, None, "refused")


@pytest.mark.parametrize("module", ["zone_info", "zone_health"])
def test_invalid_port_and_missing_credentials_are_reported(run: Run, auth: str, tmp_path: Path, module: str) -> None:
    assert "port is 0" in run_module(run, auth, 0, module=module)["msg"]
    assert "does not exist" in run_module(run, str(tmp_path / "no"), 1, module=module)["msg"]


@pytest.mark.parametrize("port", [-1, 65536])
def test_invalid_agent_port_is_rejected(run: Run, auth: str, port: int) -> None:
    assert f"agent_port is {port}" in run_module(run, auth, 1, agent_port=port)["msg"]


def evaluate_good_and_bad_zone() -> tuple[ZoneHealth, ZoneHealth]:
    of = zone(3)
    good = evaluate_zone([up(0, ServerState.LEADER, of), *(up(n, ServerState.FOLLOWER, of) for n in (1, 2))])
    return good, evaluate_zone([down(0)])


def is_healthy(health: ZoneHealth) -> bool:
    return bool(health.healthy)


def never_hopeless(_verdict: ZoneHealth) -> bool:
    return False


def test_watch_polls_periodically_and_never_sleeps_past_the_deadline() -> None:
    good, bad = evaluate_good_and_bad_zone()
    now = [0.0]
    sleeps: list[float] = []

    def pause(seconds: float) -> None:
        sleeps.append(seconds)
        now[0] += seconds

    health, waited, history = watch(lambda: bad, is_healthy, 1.2, never_hopeless, lambda: now[0], pause)
    assert (health, len(history), sleeps[:2]) == (bad, 1, [0.5, 0.5]) and waited == pytest.approx(1.2, abs=0.02)
    polls = iter([bad, bad, good])
    health, waited, history = watch(lambda: next(polls), is_healthy, 60, never_hopeless, lambda: now[0], pause)
    assert (health, len(history), waited) == (good, 2, pytest.approx(1.0))
    # A problem that waiting cannot fix ends the wait only if it persists: seen once, it may just have been fixed.
    polls = iter([bad, *[good] * 10, *[bad] * 1000])
    health, waited, _ = watch(lambda: next(polls), lambda _: False, 300, lambda it: it is bad, lambda: now[0], pause)
    assert (health, waited) == (bad, pytest.approx(5.0 + PERSIST_SECONDS))


@pytest.mark.parametrize(("rate", "seconds"), [(100, 1000), (0, 120)])
def test_watch_waits_for_a_follower_only_while_it_catches_up(rate: int, seconds: int) -> None:
    good, bad = evaluate_good_and_bad_zone()
    now = [0.0]

    def pause(length: float) -> None:
        now[0] += length

    def lag(_health: ZoneHealth) -> int:
        return int(100_000 - rate * now[0])

    _, waited, _ = watch(lambda: bad if lag(bad) else good, is_healthy, 120, never_hopeless, lambda: now[0], pause, lag)
    assert waited == seconds


def test_wait_ends_early_on_a_problem_that_needs_repair(run: Run, auth: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(zone_health, "PERSIST_SECONDS", 0.5)
    with ThreeServerZone() as cluster:
        cluster.servers[2].server_id = 7
        result = run_module(run, auth, cluster.servers[0].port, wait=TIMEOUT_S)
        assert result["failed"]
        assert "[wrong_server_id]" in result["msg"]
        assert result["waited"] < TIMEOUT_S / 2
        assert not run_module(run, auth, cluster.servers[0].port, wait=TIMEOUT_S, until="leader")["failed"]


def test_wait_lasts_for_the_rebuild_of_a_server_that_skipped_a_record(run, auth, monkeypatch):
    monkeypatch.setattr(zone_health, "PERSIST_SECONDS", 0.5)
    port = free_port()
    lost = HostFacts(log=LogFacts(1, 50, 50, (44,), 1))
    with ThreeServerZone() as cluster, agent("127.0.0.1", port, status(lost)):
        result = run_module(run, auth, cluster.servers[0].port, agent_port=port, wait=3)
        assert "[record_skipped]" in result["msg"]
        assert result["waited"] >= 3


@pytest.mark.parametrize("caller", ["module", "prober"])
def test_one_slow_response_from_every_server_is_not_an_outage(
    run: Run, auth: str, clock: Clock, monkeypatch: pytest.MonkeyPatch, caller: str
) -> None:
    respond, delayed = Oned._zone_raftstatus, set()

    def respond_late_once(server: Oned) -> str:
        if server.server_id not in delayed:
            delayed.add(server.server_id)
            clock.delay(30)
        return respond(server)

    monkeypatch.setattr(Oned, "_zone_raftstatus", respond_late_once)
    with ThreeServerZone() as cluster:
        if caller == "module":
            result = run_module(run, auth, cluster.servers[0].port, servers=cluster.expected)
        else:
            result = prober.probe_zone(Config("fe1", {}, {"frontend": {"auth_file": auth}}, cluster.expected, 0))
    assert (result["state"], len(delayed)) == ("healthy", 3)
