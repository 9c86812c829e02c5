"""Write to a zone during interrupted deployments and joins. Every acknowledged write must survive."""

from __future__ import annotations

import threading
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from types import TracebackType

from tests.support.client.calls import Call
from tests.support.client.rpc import call
from tests.support.client.run import DOCUMENT_TYPE

EVERY = 0.25
TIMEOUT = 1.5


class Writer:
    """Write a document every 0.25 s, to each endpoint in turn, whether or not a server runs there yet."""

    def __init__(self, endpoints: Sequence[str], session: str, prefix: str) -> None:
        self.prefix = prefix
        self.calls: list[Call] = []
        self._endpoints, self._session = endpoints, session
        self._stop = threading.Event()
        self._executor = ThreadPoolExecutor(1)

    def __enter__(self) -> Writer:
        """Start writing."""
        self._future = self._executor.submit(self._write)
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        """Stop writing, and raise any exception from the writer thread."""
        self._stop.set()
        self._executor.shutdown()
        if error is None:
            self._future.result()

    def _write(self) -> None:
        while not self._stop.wait(EVERY):
            endpoint = self._endpoints[len(self.calls) % len(self._endpoints)]
            name, sent = f"{self.prefix}{len(self.calls):06d}", time.time()
            arguments = (self._session, f'NAME = "{name}"', DOCUMENT_TYPE)
            answer = call(endpoint, "one.document.allocate", arguments, TIMEOUT)
            self.calls.append(Call("write", name, endpoint, sent, time.time(), answer.outcome, reason=answer.reason))
