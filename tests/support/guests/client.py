"""An outside client that has a VM write records one by one, and the consistency checks on its responses."""

from __future__ import annotations

import dataclasses
import itertools
import threading
import time
from collections.abc import Sequence

from tests.support.client.rpc import NotAnsweredError, NotReachedError, request

# The request timeout is below a second, or it would measure TCP's retransmission of a lost SYN.
EVERY_S, REQUEST_TIMEOUT_S = 0.05, 0.4


@dataclasses.dataclass(frozen=True)
class Record:
    number: int
    boot: str


@dataclasses.dataclass(frozen=True)
class Answer:
    """A response, and the time at which it was complete."""

    at: float
    record: Record


def parse(line: str) -> Record:
    number, boot = line.split()
    return Record(int(number), boot)


def parse_disk(text: str) -> list[Record]:
    """An unwritten block reads as zeros, so its record counts as missing."""
    return [parse(line) for line in text.replace("\0", "").splitlines()]


def ask(address: str, what: str, timeout: float = REQUEST_TIMEOUT_S) -> str:
    """Send one request. Return the body, or an empty string without a complete, successful response."""
    try:
        response = request("GET", f"http://{address}/cgi-bin/{what}", timeout)
    except (NotReachedError, NotAnsweredError):
        return ""
    return response.body.decode() if response.status == 200 else ""


def run_script(address: str, script: str, timeout: float = 20) -> str:
    """Return a script's output in the guest lab/guest/shell, or an empty string if that does not respond."""
    try:
        return request("POST", f"http://{address}/cgi-bin/shell", timeout, script.encode()).body.decode().strip()
    except (NotAnsweredError, NotReachedError):
        return ""


class Client:
    """Request records in a background thread until stopped."""

    def __init__(self, address: str, timeout: float = REQUEST_TIMEOUT_S, interval: float = EVERY_S) -> None:
        self.address = address
        self._timeout = timeout
        self.interval = interval
        self.answers: list[Answer] = []
        self._ends = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def _run(self) -> None:
        while not self._ends.wait(self.interval):
            if received := ask(self.address, "record", self._timeout).strip():
                self.answers.append(Answer(time.monotonic(), parse(received)))

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *_error: object) -> None:
        """Stop the requests, which would otherwise reach the next VM with this address."""
        self._ends.set()
        self._thread.join()

    def end(self) -> list[str]:
        """Stop the requests, and return the inconsistencies between the responses and the disk."""
        self.__exit__()
        return wrong(self.answers, parse_disk(ask(self.address, "records", 10)))


def pause(answers: Sequence[Answer]) -> float:
    """Return the longest gap between two responses."""
    return max((later.at - earlier.at for earlier, later in itertools.pairwise(answers)), default=0.0)


def wrong(answers: Sequence[Answer], disk: Sequence[Record]) -> list[str]:
    """Return the violations: acknowledged records missing from the disk, or signs of two concurrent instances."""
    received = [answer.record for answer in answers]
    found = [f"record {one.number} was acknowledged but is not on the disk" for one in received if one not in disk]
    boots = [boot for boot, _group in itertools.groupby(one.boot for one in received)]
    if len(boots) > len(set(boots)):
        found.append("two instances of the VM responded alternately")
    written = [boot for boot, _group in itertools.groupby(one.boot for one in disk)]
    if len(written) > len(set(written)):
        found.append("two instances of the VM wrote alternately")
    if [one.number for one in received] != sorted({one.number for one in received}):
        found.append("a record number was repeated")
    return found
