# SPDX-License-Identifier: Apache-2.0
"""Simulated time for the zone client, so that one timeout can cover both responsive and hung servers."""

from __future__ import annotations

import math
import queue
import threading
from collections.abc import Iterator
from types import SimpleNamespace

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._api import client

from tests.support.pace import TIMEOUT_S


class Clock:
    """A clock that advances only while the client sleeps, or while all its requests are held in `delay` or `hang`.

    Requests still use real sockets, but a responsive server takes no simulated time, however high the load is.
    """

    def __init__(self) -> None:
        self.now = 0.0
        self._advanced = threading.Condition()
        self._due: list[float] = []
        self._threads: list[threading.Thread] = []

    def monotonic(self) -> float:
        return self.now

    def sleep(self, seconds: float) -> None:
        self.advance_to(self.now + seconds)

    def advance_to(self, moment: float) -> None:
        with self._advanced:
            self.now = max(self.now, moment)
            self._advanced.notify_all()

    def delay(self, seconds: float) -> None:
        """Hold the request that the calling server thread is handling."""
        with self._advanced:
            due = self.now + seconds
            self._due.append(due)
            self._advanced.wait_for(lambda: self.now >= due)

    def hang(self, _body: str = "") -> tuple[int, str]:
        """Handle a request of a `Fake` by never responding."""
        self.delay(math.inf)
        return 0, ""

    def create_thread(self, **options) -> threading.Thread:
        self._threads.append(threading.Thread(**options))
        return self._threads[-1]

    def create_queue(self) -> SimpleNamespace:
        events = queue.Queue()
        return SimpleNamespace(put=events.put, get=lambda timeout: self._get(events, self.now + timeout))

    def _get(self, events: queue.Queue, deadline: float) -> object:
        while self.now < deadline:
            held = [due for due in self._due if due > self.now]
            if len(held) == sum(thread.is_alive() for thread in self._threads) and events.empty():
                self.advance_to(min([deadline, *held]))
                continue
            try:
                return events.get(timeout=0.01)
            except queue.Empty:
                continue
        raise queue.Empty


@pytest.fixture
def clock(monkeypatch: pytest.MonkeyPatch) -> Iterator[Clock]:
    """Run the zone client on a simulated clock, with socket timeouts that only a broken test reaches."""
    simulated, call, ask_agent = Clock(), client.Client.call, client.poll_agent

    def call_with_long_timeout(self: client.Client, *arguments: object) -> object:
        self.timeout = self.connect = TIMEOUT_S
        return call(self, *arguments)

    monkeypatch.setattr(client.Client, "call", call_with_long_timeout)
    monkeypatch.setattr(client, "poll_agent", lambda host, port, _timeout: ask_agent(host, port, TIMEOUT_S))
    monkeypatch.setattr(client, "time", simulated)
    monkeypatch.setattr(client, "threading", SimpleNamespace(Thread=simulated.create_thread))
    monkeypatch.setattr(client, "queue", SimpleNamespace(Queue=simulated.create_queue, Empty=queue.Empty))
    yield simulated
    simulated.advance_to(math.inf)
