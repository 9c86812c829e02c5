"""External web requests at a constant rate, independent of the responses, and bounded in rate and time."""

from __future__ import annotations

import contextlib
import dataclasses
import threading
import time
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor

from tests.support.client.rpc import SERVED_BY, request
from tests.support.pace import in_background

CONCURRENCY = 40
MAX_RATE = 50
MAX_SECONDS = 600.0


@dataclasses.dataclass(frozen=True)
class Result:
    """One request: its send time and duration, the responding host, and the error (empty on success)."""

    sent: float
    seconds: float
    served_by: str
    wrong: str


class Load:
    def __init__(self, url: str, ca: str, per_second: int, timeout: float) -> None:
        if not 0 < per_second <= MAX_RATE:
            raise ValueError(f"{per_second} requests per second: the rate must be from 1 to {MAX_RATE}")
        self._url, self._ca, self._pause, self._timeout = url, ca, 1 / per_second, timeout
        self._futures: list[Future[Result]] = []

    def ask(self) -> Result:
        """Send one request. Only a complete response with status 200 is a success."""
        sent = time.time()
        try:
            response = request("GET", self._url, self._timeout, ca=self._ca)
        except OSError as error:
            return Result(sent, time.time() - sent, "", str(error))
        wrong = "" if response.status == 200 else f"HTTP {response.status}"
        return Result(sent, time.time() - sent, response.headers.get(SERVED_BY, ""), wrong)

    def pace(self, ends: threading.Event) -> None:
        """Send requests at the fixed rate until stopped, without waiting for responses."""
        start = time.monotonic()
        with ThreadPoolExecutor(CONCURRENCY) as pool:
            while not ends.is_set() and time.monotonic() - start < MAX_SECONDS:
                self._futures.append(pool.submit(self.ask))
                ends.wait(max(0.0, start + len(self._futures) * self._pause - time.monotonic()))

    @property
    def asked(self) -> list[Result]:
        return [one.result() for one in self._futures if one.done()]

    @property
    def wrong(self) -> list[Result]:
        return [one for one in self.asked if one.wrong]

    def served(self, since: float = 0.0) -> set[str]:
        return {one.served_by for one in self.asked if one.sent >= since and one.served_by}


@contextlib.contextmanager
def load(url: str, ca: str, per_second: int, timeout: float = 10.0) -> Iterator[Load]:
    """Send requests for the duration of the block. All have completed when it exits."""
    generator = Load(url, ca, per_second, timeout)
    with in_background(generator.pace):
        yield generator
