"""A client outside, which asks a virtual machine for one record after the other, and what its answers prove."""

from __future__ import annotations

import dataclasses
import itertools
import threading
import time
from collections.abc import Sequence

from tests.client.rpc import NotAnsweredError, NotReachedError, request

# A lost first packet is sent again after a second, so a longer patience would measure that.
EVERY_S, PATIENCE_S = 0.05, 0.4


@dataclasses.dataclass(frozen=True)
class Record:
    """What the virtual machine wrote: the number, and which start of it did."""

    number: int
    boot: str


@dataclasses.dataclass(frozen=True)
class Answer:
    """An answer, and when it was whole."""

    at: float
    record: Record


def parse(line: str) -> Record:
    """Read a line as the guest writes it."""
    number, boot = line.split()
    return Record(int(number), boot)


def ask(address: str, what: str, patience: float = PATIENCE_S) -> str:
    """Ask once; nothing if there is no whole answer."""
    try:
        response = request("GET", f"http://{address}/cgi-bin/{what}", patience)
    except (NotReachedError, NotAnsweredError):
        return ""
    return response.body.decode() if response.status == 200 else ""


class Client:
    """Asks until it is told to end."""

    def __init__(self, address: str, patience: float = PATIENCE_S, interval: float = EVERY_S) -> None:
        self.address = address
        self._patience = patience
        self.interval = interval
        self.answers: list[Answer] = []
        self._ends = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def _run(self) -> None:
        while not self._ends.wait(self.interval):
            if told := ask(self.address, "record", self._patience).strip():
                self.answers.append(Answer(time.monotonic(), parse(told)))

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *_error: object) -> None:
        """Stop the requests, which would otherwise reach the next VM with this address."""
        self._ends.set()
        self._thread.join()

    def end(self) -> list[str]:
        """Stop asking, and say what the disk proves to be wrong."""
        self.__exit__()
        # A block that was never written is zeros: its record is missing.
        disk = ask(self.address, "records", 10).replace("\0", "")
        return wrong(self.answers, [parse(line) for line in disk.splitlines()])


def pause(answers: Sequence[Answer]) -> float:
    """The longest time without an answer."""
    return max((later.at - earlier.at for earlier, later in itertools.pairwise(answers)), default=0.0)


def wrong(answers: Sequence[Answer], disk: Sequence[Record]) -> list[str]:
    """What must never be: an answered record that is not on the disk, or two that were there at once."""
    told = [answer.record for answer in answers]
    found = [f"record {one.number} was answered and is not on the disk" for one in told if one not in disk]
    boots = [boot for boot, _group in itertools.groupby(one.boot for one in told)]
    if len(boots) > len(set(boots)):
        found.append("two starts of it answered in turns")
    written = [boot for boot, _group in itertools.groupby(one.boot for one in disk)]
    if len(written) > len(set(written)):
        found.append("two starts of it wrote in turns")
    if [one.number for one in told] != sorted({one.number for one in told}):
        found.append("a number came twice")
    return found
