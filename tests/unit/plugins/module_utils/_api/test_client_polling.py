# SPDX-License-Identifier: Apache-2.0
"""Polling a zone: oned and the health agents under one timeout, then a second sample of the responsive servers."""

from __future__ import annotations

import json
import time
from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._api import client
from ansible_collections.nebula.ha.plugins.module_utils._api.client import poll_again, poll_agent, poll_zone
from ansible_collections.nebula.ha.plugins.module_utils._api.model import (
    AgentStatus,
    DatabaseState,
    FailureKind,
    HostFacts,
    status_dict,
)

from tests.support.doubles.servers import Fake, black_hole
from tests.support.pace import TIMEOUT_S
from tests.support.ports import free_port

from .clock import Clock, clock
from .test_client import SESSION, oned
from .zones import down

__all__ = ["clock"]


def status(facts: HostFacts | None = None, age: float = 0.1) -> str:
    return json.dumps(status_dict(AgentStatus("fe1", age, down(0), facts or HostFacts())))


def agent(host: str, port: int, text: str, code: int = 200) -> Fake:
    return Fake(lambda body: (code, text) if body == "GET /status" else (404, ""), host, port)


def test_health_agents_are_polled_together_with_oned() -> None:
    port = free_port()
    dead = HostFacts(database=DatabaseState.DEAD)
    urls: list[str] = []
    with (
        oned(0, 3, urls) as one,
        oned(1, 2, urls, host="127.0.0.2") as two,
        oned(2, 2, urls, host="127.0.0.3") as three,
    ):
        urls += [one.url, two.url, three.url]
        with agent("127.0.0.1", port, status()), agent("127.0.0.2", port, status(dead)):
            found = poll_zone([one.url], SESSION, TIMEOUT_S, agent_port=port)
            without_agents = poll_zone([one.url], SESSION, TIMEOUT_S)
    assert found.machines == {one.url: HostFacts(), two.url: dead}
    assert [response.failure for response in found.answers] == [None] * 3
    assert without_agents.machines == {}


@pytest.mark.parametrize(
    ("text", "code"),
    [
        (status(), 403),
        (status(age=client.AGENT_MAX_AGE + 1), 200),
        ("<html>", 200),
        ('{"name": "fe1"}', 200),
        ("[]", 200),
        (status()[:-20], 200),
    ],
)
def test_invalid_or_stale_health_agent_status_is_ignored(text: str, code: int) -> None:
    with agent("127.0.0.1", 0, text, code) as server:
        assert poll_agent("127.0.0.1", server.port, TIMEOUT_S) is None
    with agent("127.0.0.1", 0, status(age=client.AGENT_MAX_AGE - 1)) as server:
        assert poll_agent("127.0.0.1", server.port, TIMEOUT_S) is not None


def test_unreachable_agent_returns_no_status() -> None:
    assert poll_agent("127.0.0.1", free_port(), TIMEOUT_S) is None
    assert poll_agent("", free_port(), TIMEOUT_S) is None
    assert poll_agent("no-such-host.invalid", 1, TIMEOUT_S) is None
    with black_hole() as url:
        start = time.monotonic()
        assert poll_agent("127.0.0.1", int(url.split(":")[2].split("/")[0]), 0.3) is None
        assert 0.2 < time.monotonic() - start < TIMEOUT_S / 2


@pytest.mark.parametrize("agents", [False, True])
def test_two_unresponsive_servers_delay_two_successive_polls_by_only_one_timeout(clock: Clock, agents: bool) -> None:
    port = free_port()
    urls: list[str] = []
    with (
        oned(0, 3, urls) as one,
        oned(1, 2, urls, host="127.0.0.2") as two,
        oned(2, 2, urls, host="127.0.0.3") as three,
        Fake(clock.hang, "127.0.0.4") as four,
        Fake(clock.hang, "127.0.0.5") as five,
        Fake(clock.hang, "127.0.0.4", port) as fourth_agent,
        Fake(clock.hang, "127.0.0.5", port) as fifth_agent,
        agent("127.0.0.1", port, status()),
    ):
        urls += [one.url, two.url, three.url, four.url, five.url]
        first = poll_zone([four.url, one.url], SESSION, 5.0, agent_port=port if agents else 0)
        again = poll_again(first, SESSION, 5.0)
        assert clock.now == 5.0
        # Three requests per poll to each responsive server, and one in total to each unresponsive one.
        assert [len(server.bodies) for server in (one, two, three)] == [6, 6, 6]
        assert [len(server.bodies) for server in (four, five, fourth_agent, fifth_agent)] == [1, 1, agents, agents]
    assert [response.endpoint for response in again.answers] == [response.endpoint for response in first.answers]
    assert {response.endpoint for response in again.earlier} == {one.url, two.url, three.url}
    unresponsive = {response.endpoint for response in again.answers if response.failure}
    assert unresponsive == {four.url, five.url}
    assert again.machines == first.machines == ({one.url: HostFacts()} if agents else {})


def test_second_poll_of_a_zone_waits_for_the_minimum_interval(clock: Clock) -> None:
    times: list[float] = []

    def raft(body: str) -> None:
        if "raftstatus" in body:
            times.append(clock.now)

    urls: list[str] = []
    with oned(0, 3, urls, before=raft) as one:
        urls += [one.url]
        poll_again(poll_zone([one.url], SESSION, TIMEOUT_S), SESSION, TIMEOUT_S)
    assert times == [0.0, client.SAMPLE_GAP]


def test_servers_first_response_is_kept_if_the_second_poll_times_out(clock: Clock) -> None:
    urls: list[str] = []
    delay = [0.0]
    with oned(0, 3, urls) as one, oned(1, 2, urls, before=lambda _body: clock.delay(delay[0])) as two:
        urls += [one.url, two.url]
        first = poll_zone(urls, SESSION, 2.0)
        delay[0] = 9.0
        again = poll_again(first, SESSION, 2.0)
        assert clock.now == pytest.approx(client.SAMPLE_GAP + 2.0)
        # Once the timeout has passed, no server is polled again.
        assert poll_again(replace(first, started=first.started - 10), SESSION, 2.0).earlier == ()
        assert len(one.bodies) == 6
    assert again.answers[1] == first.answers[1] and again.answers[1].raft is not None
    assert [response.endpoint for response in again.earlier] == [one.url]


def test_server_that_stops_between_two_polls_is_reported_down(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(client, "SAMPLE_GAP", 0.0)
    urls: list[str] = []
    with oned(0, 3, urls) as one:
        with oned(1, 2, urls) as two:
            urls += [one.url, two.url]
            first = poll_zone(urls, SESSION, TIMEOUT_S)
        again = poll_again(first, SESSION, TIMEOUT_S)
    failure = again.answers[1].failure
    assert failure is not None and failure.kind is FailureKind.REFUSED


def test_second_poll_is_skipped_if_no_server_responded_to_the_first(clock: Clock) -> None:
    first = poll_zone([f"http://127.0.0.1:{free_port()}/RPC2"], SESSION, 1.0)
    assert poll_again(first, SESSION, 1.0) is first
    assert clock.now == 0.0


def test_agent_poll_is_a_single_get_request() -> None:
    seen: list[Any] = []

    def handler(body: str) -> tuple[int, str]:
        seen.append(body)
        return 200, status()

    with Fake(handler) as server:
        found = poll_agent("127.0.0.1", server.port, TIMEOUT_S)
    assert found is not None and found.name == "fe1"
    assert seen == ["GET /status"]
