"""The client's parallel loops for writes, reads and the web interface, bounded in count and time."""

from __future__ import annotations

import dataclasses
import math
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import TextIO

from tests.support.client.calls import Call, Kind
from tests.support.client.rpc import Answer, call
from tests.support.client.web import open_browser

DOCUMENT_TYPE = 4200
REPLICATES_WITHIN = 1.0
LONGEST_S = 3600  # covers a takeover on a busy host
MIN_CONCURRENCY = 10  # minimum concurrency per kind of call, so that a hung call does not delay the next


@dataclasses.dataclass(frozen=True)
class Plan:
    server: str  # API endpoint
    session: str = dataclasses.field(repr=False)
    prefix: str
    interval: float = 0.2  # seconds between writes, and so the resolution of a measured outage
    timeout: float = 1.5
    seconds: float = 240.0
    stop_file: Path | None = None  # holds the epoch time at which to stop, once that is known
    web: str = ""  # URL of the web interface; empty to use only the API
    ca: str = ""  # CA certificate file for https
    read_server: str = ""  # endpoint for reads; empty to use `server`
    read_interval: float = 0.0  # seconds between reads and between web requests; 0 to use `interval`

    def __post_init__(self) -> None:
        if not self.server or min(self.interval, self.read_pace) < 0.02 or not 0 < self.seconds <= LONGEST_S:
            raise ValueError(f"the client needs a server, intervals of 0.02 s or more and an end within {LONGEST_S} s")

    @property
    def read_pace(self) -> float:
        return self.read_interval or self.interval

    def concurrency(self, interval: float) -> int:
        """Return the concurrency needed to keep the interval while calls hang until their timeout."""
        return max(MIN_CONCURRENCY, math.ceil(self.timeout / interval) + 1)


class Client:
    """Write documents, read one back and poll the web interface, each at its own rate and without retries."""

    def __init__(self, plan: Plan, log: TextIO) -> None:
        self._plan = plan
        self._log = log
        self._lock = threading.Lock()
        self._first: tuple[float, int] | None = None  # acknowledgment time and ID of the first document
        self._browser = open_browser(plan.web, plan.session, plan.ca, plan.timeout) if plan.web else None
        self._logged_in = False
        self._sessions = 0  # a lost session's requests may still be in progress when the next one starts
        self._logging_in = threading.Lock()

    def run(self) -> None:
        plan, end = self._plan, time.time() + self._plan.seconds
        steps: list[tuple[Callable[[int], None], float]] = [(self._write, plan.interval), (self._read, plan.read_pace)]
        steps += [(self._poll_web, plan.read_pace)] * bool(plan.web)
        threads = [threading.Thread(target=self._loop, args=(*step, end)) for step in steps]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()

    def _ticks(self, interval: float, end: float) -> Iterator[int]:
        start = time.monotonic()
        tick = 0
        while time.time() < min(end, self._read_stop_time()):
            yield tick
            tick += 1
            time.sleep(max(0.0, start + tick * interval - time.monotonic()))

    def _read_stop_time(self) -> float:
        path = self._plan.stop_file
        text = path.read_text().strip() if path and path.exists() else ""
        return float(text) if text else float("inf")

    def _loop(self, step: Callable[[int], None], interval: float, end: float) -> None:
        with ThreadPoolExecutor(self._plan.concurrency(interval)) as pool:
            futures = [pool.submit(step, tick) for tick in self._ticks(interval, end)]
        for done in futures:
            done.result()

    def _write(self, tick: int) -> None:
        name, sent = f"{self._plan.prefix}{tick:06d}", time.time()
        answer = self._call(self._plan.server, "one.document.allocate", f'NAME = "{name}"', DOCUMENT_TYPE)
        document = answer.payload if isinstance(answer.payload, int) else None
        if answer.outcome == "acknowledged" and document is not None:
            with self._lock:
                self._first = self._first or (time.time(), document)
        self._log_call("write", name, self._plan.server, sent, answer, document)

    def _read(self, tick: int) -> None:
        """Read the run's first document. Every server has it, so an error means an outage and not replication lag."""
        with self._lock:
            since, document = self._first or (float("inf"), -1)
        if since <= time.time() - REPLICATES_WITHIN:
            server, sent = self._plan.read_server or self._plan.server, time.time()
            self._log_call(
                "read", f"read {tick}", server, sent, self._call(server, "one.document.info", document, False)
            )

    def _poll_web(self, _tick: int) -> None:
        """Request the page that requires a login. Log in again only if the session is lost, one login at a time."""
        sent = time.time()
        session = self._sessions
        if self._logged_in:
            answer = self._browser.page()
            if answer.outcome == "logged out" and session == self._sessions:
                self._logged_in = False
            self._log_call("page", f"session {session}", self._plan.web, sent, answer)
        elif self._logging_in.acquire(blocking=False):
            try:
                answer = self._browser.login()
                self._sessions += 1
                self._logged_in = answer.outcome == "acknowledged"
            finally:
                self._logging_in.release()
            self._log_call("login", f"session {self._sessions}", self._plan.web, sent, answer)

    def _call(self, server: str, method: str, *arguments: object) -> Answer:
        plan = self._plan
        return call(server, method, (plan.session, *arguments), plan.timeout, plan.ca)

    def _log_call(
        self, kind: Kind, name: str, server: str, sent: float, answer: Answer, document: int | None = None
    ) -> None:
        entry = Call(
            kind,
            name,
            server,
            sent,
            time.time(),
            answer.outcome,
            document,
            answer.reason,
            answer.served_by,
            answer.balanced_by,
        )
        with self._lock:
            self._log.write(entry.to_line() + "\n")
            self._log.flush()
